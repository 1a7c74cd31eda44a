// vitest fixtures that give each test a cluster, and matchers that check the history of its
// clients. The matchers are defined in packages/harness/check/src/check/vitest.ts.
import { test as base } from '@corral/check/vitest';
import type { Cluster } from './client/cluster.js';
import { createFailoverTest } from './testing/failover-test.js';
import { shouldKeepOnFailure } from './testing/kept-clusters.js';
import { SharedCluster } from './testing/shared-cluster.js';
import { bootTestCluster, defaultSpec } from './testing/test-cluster.js';
import type { TestSpec } from './testing/test-cluster.js';
import { createEvidenceSaver } from './testing/test-failure.js';
import { locateClusterFile, raiseDefaultTimeouts } from './testing/vitest-defaults.js';

raiseDefaultTimeouts();

/**
 * vitest's `test` with a `cluster` fixture, which is booted when a test uses it and removed
 * afterwards. Configure it through the `spec` fixture: `test.override('spec', { central: 5 })`. The
 * `seed` fixture seeds workloads; set CORRAL_SEED to repeat a run. A failed test saves all units' logs,
 * and the histories of its workloads. With CORRAL_KEEP_ON_FAILURE=1, it also keeps its cluster.
 */
export const test = base
  .extend('spec', defaultSpec)
  .extend('cluster', async ({ spec, task }, { onCleanup }) => {
    const cluster = await boot(spec);
    const saveEvidenceIfFailed = createEvidenceSaver(cluster, task, process.env);
    onCleanup(async () => {
      let isKept = false;
      try {
        isKept = await saveEvidenceIfFailed();
      } finally {
        if (!isKept) await cluster.down();
      }
    });
    return cluster;
  });

/**
 * Like `test`, but all tests of a file share one cluster, which is reset before each test. The
 * tests must not run concurrently.
 */
export const sharedTest = base
  .extend('spec', { scope: 'file' }, defaultSpec)
  .extend('booted', { scope: 'file' }, async ({ spec }, { onCleanup }) => {
    const isReplaceable = shouldKeepOnFailure(process.env);
    const shared = new SharedCluster(await boot(spec), () => boot(spec), isReplaceable);
    onCleanup(() => shared.close());
    return shared.handle;
  })
  .extend('cluster', async ({ booted, task }, { onCleanup }) => {
    const shared = SharedCluster.find(booted);
    const cluster = (await shared?.acquire()) ?? booted;
    // A cluster that the test file has booted itself cannot be replaced, so it is never kept.
    const environment = {
      ...process.env,
      ...(shared === undefined && { CORRAL_KEEP_ON_FAILURE: '0' }),
    };
    const saveEvidenceIfFailed = createEvidenceSaver(cluster, task, environment);
    const finish = async (fixtureError?: Error): Promise<void> => {
      const isKept = await saveEvidenceIfFailed(fixtureError);
      // Replace the cluster at once, because the file's hooks may use or remove `booted` before the next test.
      if (isKept) await shared?.replace();
    };
    await cluster.reset().catch(async (error: unknown) => {
      if (error instanceof Error) await finish(error);
      throw error;
    });
    onCleanup(() => finish());
    return cluster;
  });

/**
 * Like `test`, but afterwards the cluster is healed and must satisfy the invariants of
 * `ClusterMonitor`, which cover every request of the `client` and `startWorkload` fixtures. The tests
 * of a file reuse clusters, and may run concurrently. CORRAL_STORE, CORRAL_REPLACE and CORRAL_API select what they test.
 */
export const failoverTest = createFailoverTest(process.env);

function boot(spec: TestSpec): Promise<Cluster> {
  return bootTestCluster(locateClusterFile(spec), process.env);
}

export { expect } from '@corral/check/vitest';
export {
  loseResponseToWorker,
  readFromDeposedLeader,
  readFromLaggingFollower,
  runSequence,
  writeToIsolatedLeader,
} from '@corral/check/check';
export type { Sequence, SequenceResult } from '@corral/check/check';
export type { Cluster } from './client/cluster.js';
export type { ClusterMonitor } from './testing/cluster-monitor.js';
export type { ClusterPool } from './testing/cluster-pool.js';
export {
  addLearner,
  findUnusedPeerUrl,
  listByMemberId,
  repeatSetUp,
  restartAndWaitForLeader,
  waitForLocalValue,
  waitUntilLeaderless,
} from './testing/failover-steps.js';
export { testHome } from './testing/test-home.js';
export type { TestSpec } from './testing/test-cluster.js';
export type { ReplaceableName } from './model/plan/cluster-plan.js';
export { connectGrpc, getClientUrl } from './testing/node-connections.js';
export { compactLogs, healBySnapshot, saveSnapshots } from './testing/raft-snapshots.js';
export { RecordedWatch } from './testing/recorded-watch.js';
export type {
  RecordedEvent,
  RecordedProgress,
  RecordedWatchOptions,
} from './testing/recorded-watch.js';
export { resolvePrograms, withTimeToStepDown } from './testing/test-cluster.js';
export { TrackedLease } from './testing/tracked-lease.js';
