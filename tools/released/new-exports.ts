// The exports that the next release adds to the public entry points on purpose, and then has to keep.
// A name that only Corral's own packages need belongs in `@corral/NAME/internal` instead.

/** By entry point. Empty it after recording a release. */
export const intendedNewExports: Readonly<Record<string, readonly string[]>> = {
  // The types of public parameters and fields.
  '@corral/cluster': [
    'AddNodeOptions',
    'CloudConfigTarget',
    'NodeDamage',
    'NodeProblem',
    'RunOptions',
  ],
  // The failover test kit of docs/test-library.md, and the types in its signatures.
  '@corral/cluster/vitest': `
    Cluster ClusterMonitor ClusterPool RecordedEvent RecordedProgress RecordedWatch
    RecordedWatchOptions Sequence SequenceResult TrackedLease addLearner compactLogs connectGrpc
    failoverTest findUnusedPeerUrl getClientUrl healBySnapshot listByMemberId loseResponseToWorker
    readFromDeposedLeader readFromLaggingFollower repeatSetUp restartAndWaitForLeader runSequence
    saveSnapshots waitForLocalValue waitUntilLeaderless withTimeToStepDown writeToIsolatedLeader`
    .trim()
    .split(/\s+/),
  // The type of `EtcdRequestRecord.caller`.
  '@corral/witness': ['RequestCaller'],
};
