// Determines the contents of etcd at the end of a run, from a read of the cluster or from the recorded writes.
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import type { StoredKey, TestRun } from '@corral/fault-search';
import { notObserved, observed } from '@corral/kit';
import type { Observation } from '@corral/kit';
import { rangeBelow, replayWrites } from './replay.js';
import type { FinalState } from './replay.js';

/** What the fault proxy has recorded for one store: the cluster, or the servers that the test started. */
export type Recording = {
  readonly requests: readonly EtcdRequestRecord[];
  /** When the store stopped or the run ended, in milliseconds since the start of the run. */
  readonly endAt: number;
  /** Why the store may have had writes that are not in `requests`. Undefined if it had none. */
  readonly unrecordedWrites: string | undefined;
};

/** The v2 directories that the cluster keeps between runs. Their contents cannot be derived from one run's writes. */
const keptDirectories = ['coreos.com', '_coreos.com', '_etcd'];

/**
 * Returns the keys in the cluster and in any servers that the test started. `clusterKeys` is the result of
 * reading the cluster. The test's servers cannot be read, because they are gone by now, and often their data
 * too. Their keys are computed from the recorded writes.
 */
export function determineFinalState(
  clusterKeys: Observation<readonly StoredKey[]>,
  cluster: Recording,
  ownServers: Recording,
): NonNullable<TestRun['finalState']> {
  const clusterState = completeClusterState(clusterKeys, cluster);
  // The test's own servers can be ignored if no request to them was recorded, because the rules that check a
  // run only look at keys that appear in recorded requests.
  if (ownServers.requests.length === 0) return clusterState;
  if (ownServers.unrecordedWrites !== undefined) return notObserved(ownServers.unrecordedWrites);
  const ownState = replayWrites(ownServers.requests, ownServers.endAt);
  if (clusterState.kind === 'missing')
    return cluster.requests.length === 0 ? observed(ownState) : clusterState;
  const { keys, gaps } = clusterState.value;
  return observed({ keys: [...keys, ...ownState.keys], gaps: [...gaps, ...ownState.gaps] });
}

function completeClusterState(
  clusterKeys: Observation<readonly StoredKey[]>,
  { requests, endAt, unrecordedWrites }: Recording,
): Observation<FinalState> {
  if (clusterKeys.kind === 'present') return observed({ keys: clusterKeys.value, gaps: [] });
  const { reason } = clusterKeys;
  if (unrecordedWrites !== undefined) return notObserved(`${reason}, and ${unrecordedWrites}`);
  const { keys, gaps } = replayWrites(requests, endAt);
  const keptGaps = keptDirectories.map((name) => ({
    range: rangeBelow(`/v2/keys/${name}`),
    reason,
  }));
  return observed({ keys, gaps: [...gaps, ...keptGaps] });
}
