// Corral compares a run's objects just before the first write of the test's cleanup. It may pick the wrong
// write: while the cleanup waits for a mock server, the proxy may attribute the operator's writes to the test,
// and the comparison then misses them. This file checks whether such a mistake would change the result.
import { findTestWrites } from '@corral/fault-proxy/kubernetes';
import type { KubernetesRequestRecord } from '@corral/fault-proxy/kubernetes';
import type { TestRun } from '../../runs/test-run.js';
import { findDifferences } from './differences.js';
import { findCheckTime, getRequests } from './timeline.js';

/**
 * Whether the run would differ from its baseline runs if the test's cleanup had started at a later write than
 * assumed. It tries each write up to the first one that certainly comes from the test, or else up to the end of
 * the run.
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
    // Once the cleanup has deleted an object, ignore differences that only show that the operator is lagging.
    // The test does not wait for the operator to react to the delete, so they can occur in any run.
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
