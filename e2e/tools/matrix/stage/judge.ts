// The checks that run after every scenario. The cluster must recover, lose no acknowledged write,
// and have a linearizable history. All members must converge, and no term may have had two leaders.
import { acknowledgedChanges, checkHistory, checkLocks, checkWatch } from '@corral/checker';
import type { History } from '@corral/checker';
import type { Counts } from '@corral/cluster';
import { patienceMs } from './stage.js';
import type { Stage } from './stage.js';

/**
 * Heals the remaining faults, lets the workloads make some more progress, and checks everything
 * that they recorded.
 */
export async function judge(context: Stage): Promise<void> {
  const { cluster, world: fixture, loads: workloads, leaders } = context;
  await cluster.heal();
  await fixture.healthy(patienceMs);
  for (const workload of workloads) await context.progress(workload, 20);
  for (const workload of workloads) {
    checkLinearizability(context, await workload.stop(patienceMs));
    context.saw('linearizable operations', answered(workload.counts), '', { least: 1 });
  }
  await checkV2Watchers(context);
  const convergenceMs = await context.time(async () => {
    leaders.note(await cluster.waitFor.converged({ within: patienceMs, api: context.api }));
  });
  context.saw('stores equal after', convergenceMs, 'ms', { most: 10_000 });
  context.saw('slowed down by others', context.slowdown, 'times');
  const { doubles: doubleLeaderTerms } = leaders;
  if (doubleLeaderTerms.length > 0)
    context.reasons.push(`two leaders in one term: ${doubleLeaderTerms.join('; ')}`);
}

/**
 * Counts the operations with a definite response. Requests that were not accepted or have an
 * unknown outcome prove nothing.
 */
export function answered({ operations, notTaken, unknown }: Counts): number {
  return operations - notTaken - unknown;
}

/** The history ends with a read of every key, so a lost write makes it non-linearizable. */
function checkLinearizability(context: Stage, history: History): void {
  checkWatchesAndLocks(context, history);
  const verdict = checkHistory(history);
  if (verdict.kind === 'linearizable') {
    context.saw('writes without an answer', verdict.open);
    return;
  }
  if (verdict.kind === 'unknown') {
    context.reasons.push(
      `the checker could not decide whether the history of ${verdict.key} is linearizable`,
    );
    return;
  }
  const sampleOperations = verdict.operations
    .slice(0, 6)
    .map((operation) => JSON.stringify(operation));
  context.reasons.push(
    `not linearizable: ${verdict.reason} (${verdict.key}): ${sampleOperations.join(' ')}`,
  );
}

/** Checks the v3 watchers and lock holders that a history recorded. */
function checkWatchesAndLocks(context: Stage, history: History): void {
  const { watchers, holds } = history;
  if (watchers !== undefined) {
    const verdict = checkWatch(watchers, acknowledgedChanges(history), { transactions: true });
    if (verdict.kind === 'violation') context.reasons.push(verdict.reason);
    else context.saw('changes watched', verdict.changes, '', { least: 1 });
  }
  if (holds === undefined) return;
  const verdict = checkLocks(history);
  if (verdict.kind === 'violation') context.reasons.push(`${verdict.lock}: ${verdict.reason}`);
  else context.saw('locks held', verdict.holds, '', { least: 1 });
}

/** Checks that the v2 watchers received every change exactly once and in order. */
async function checkV2Watchers(context: Stage): Promise<void> {
  for (const workload of context.loads) {
    const watchers = context.watchers.filter((watcher) => watcher.load === workload);
    if (watchers.length === 0) continue;
    const watchRecords = [];
    for (const watcher of watchers) watchRecords.push(await watcher.stop());
    const verdict = checkWatch(watchRecords, acknowledgedChanges(workload.history));
    if (verdict.kind === 'violation') context.reasons.push(verdict.reason);
    else context.saw('changes watched', watchRecords[0]?.changes.length ?? 0, '', { least: 1 });
  }
}
