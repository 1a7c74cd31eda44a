// Checks whether a comparison depends on which write has started the test's cleanup. While the cleanup waits for a
// mock, the proxy may attribute the operator's writes to the test. The objects are then compared before those writes.
import { findTestWrites } from '@corral/fault-proxy/kubernetes';
import type { KubernetesRequestRecord } from '@corral/fault-proxy/kubernetes';
import type { TestRun } from '../../runs/test-run.js';
import { findDifferences } from './differences.js';
import { findCheckTime, getRequests } from './timeline.js';

/**
 * Whether the run differs from its baseline runs if the cleanup really started at a later write. The last candidate
 * is the first write that certainly comes from the test, or else the end of the run.
 */
export function dependsOnCleanupStart(run: TestRun, baselines: readonly TestRun[]): boolean {
  const checkTime = findCheckTime(run);
  if (
    !getRequests(run).some(({ at, isSenderUnconfirmed }) => at === checkTime && isSenderUnconfirmed)
  )
    return false;
  const usualWrites = baselines.map(listCleanupWrites);
  let hasDeleted = false;
  const differsBefore = (index: number): boolean => {
    const findTime = (other: TestRun): number =>
      listCleanupWrites(other)[index]?.at ?? other.lengthMs;
    const differences = findDifferences(run, baselines, { findTime });
    // Nothing waits for the operator's reaction to a delete, so the operator may then lag behind in any run.
    return (
      differences.kind === 'missing' ||
      differences.value.some(({ isMinor, isLagging }) => !isMinor && !(isLagging && hasDeleted))
    );
  };
  const writes = listCleanupWrites(run);
  for (const [index, write] of writes.entries()) {
    const isUsual = usualWrites.some((usual) => usual[index]?.class === write.class);
    if (!isUsual || differsBefore(index)) return true;
    if (write.isSenderUnconfirmed !== true) return false;
    hasDeleted ||= write.verb === 'delete';
  }
  return differsBefore(writes.length);
}

function listCleanupWrites(run: TestRun): readonly KubernetesRequestRecord[] {
  const checkTime = findCheckTime(run);
  return findTestWrites(getRequests(run)).filter(({ at }) => at >= checkTime);
}
