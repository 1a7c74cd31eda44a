// Settings for tests that need the leader to stay the same, for example because they send writes without
// retries, or inject a fault into a follower. By default, a stall of one second can cause an election.

/** An election that does become necessary starts within twice this time, which `cluster.waitFor` outlasts. */
const electionTimeoutMs = 5_000;

/** For a spec's `set`. Corral's etcd boots no slower, because its first campaign does not wait for the timeout. */
export const stableLeader = { 'election-timeout': electionTimeoutMs } as const;

/** The same setting for `corral up`. */
export const stableLeaderFlag = `--set=election-timeout=${electionTimeoutMs}`;
