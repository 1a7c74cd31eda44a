// Checks the invariants that must hold after every scenario: the cluster recovers, no acknowledged
// write is lost, the history is linearizable, all members converge, and no term had two leaders.
import { acknowledgedChanges, checkHistory, checkLocks, checkWatch } from '@corral/checker';
import type { History } from '@corral/checker';
import type { OperationCounts } from '@corral/cluster';
import { waitTimeoutMs } from './context.js';
import type { ScenarioContext } from './context.js';

/**
 * Heals the remaining faults, lets the workloads make some more progress, and checks everything
 * that they recorded.
 */
export async function checkInvariants(context: ScenarioContext): Promise<void> {
  const { cluster, workloads, leaders } = context;
  await cluster.heal();
  await context.waitForHealthy(waitTimeoutMs);
  for (const workload of workloads) await context.waitForWrites(workload, 20);
  for (const workload of workloads) {
    checkLinearizability(context, await workload.stop(waitTimeoutMs));
    context.recordMetric('linearizable operations', countCompleted(workload.counts), '', {
      min: 1,
    });
  }
  await checkV2Watchers(context);
  const convergenceMs = await context.measureMs(async () => {
    leaders.record(await cluster.waitFor.converged({ within: waitTimeoutMs, api: context.api }));
  });
  context.recordMetric('stores converged after', convergenceMs, 'ms', { max: 10_000 });
  context.recordMetric('host slowdown', context.slowdown, 'times');
  const { termsWithMultipleLeaders } = leaders;
  if (termsWithMultipleLeaders.length > 0)
    context.violations.push(`two leaders in one term: ${termsWithMultipleLeaders.join('; ')}`);
}

/** Counts the operations that got a definite response. */
export function countCompleted({ operations, notTaken, unknown }: OperationCounts): number {
  return operations - notTaken - unknown;
}

/** Also detects lost writes, because the history ends with a read of every key. */
function checkLinearizability(context: ScenarioContext, history: History): void {
  checkWatchesAndLocks(context, history);
  const verdict = checkHistory(history);
  if (verdict.kind === 'linearizable') {
    context.recordMetric('writes with an unknown outcome', verdict.open);
    return;
  }
  if (verdict.kind === 'unknown') {
    context.violations.push(
      `the checker could not decide whether the history of ${verdict.key} is linearizable`,
    );
    return;
  }
  const sampleOperations = verdict.operations
    .slice(0, 6)
    .map((operation) => JSON.stringify(operation));
  context.violations.push(
    `not linearizable: ${verdict.reason} (${verdict.key}): ${sampleOperations.join(' ')}`,
  );
}

function checkWatchesAndLocks(context: ScenarioContext, history: History): void {
  const { watchers, holds } = history;
  if (watchers !== undefined) {
    const verdict = checkWatch(watchers, acknowledgedChanges(history), { transactions: true });
    if (verdict.kind === 'violation') context.violations.push(verdict.reason);
    else context.recordMetric('changes watched', verdict.changes, '', { min: 1 });
  }
  if (holds === undefined) return;
  const verdict = checkLocks(history);
  if (verdict.kind === 'violation') context.violations.push(`${verdict.lock}: ${verdict.reason}`);
  else context.recordMetric('locks held', verdict.holds, '', { min: 1 });
}

/** Checks that the v2 watchers received every change exactly once and in order. */
async function checkV2Watchers(context: ScenarioContext): Promise<void> {
  for (const workload of context.workloads) {
    const watchers = context.watchers.filter((watcher) => watcher.workload === workload);
    if (watchers.length === 0) continue;
    const watchRecords = [];
    for (const watcher of watchers) watchRecords.push(await watcher.stop());
    const verdict = checkWatch(watchRecords, acknowledgedChanges(workload.history));
    if (verdict.kind === 'violation') context.violations.push(verdict.reason);
    else
      context.recordMetric('changes watched', watchRecords[0]?.changes.length ?? 0, '', { min: 1 });
  }
}
