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
export async function judge(stage: Stage): Promise<void> {
  const { cluster, world, loads, leaders } = stage;
  await cluster.heal();
  await world.healthy(patienceMs);
  for (const load of loads) await stage.progress(load, 20);
  for (const load of loads) {
    judgeHistory(stage, await load.stop(patienceMs));
    stage.saw('linearizable operations', answered(load.counts), '', { least: 1 });
  }
  await judgeWatchers(stage);
  const equalMs = await stage.time(async () => {
    leaders.note(await cluster.waitFor.converged({ within: patienceMs, api: stage.api }));
  });
  stage.saw('stores equal after', equalMs, 'ms', { most: 10_000 });
  stage.saw('slowed down by others', stage.slowdown, 'times');
  const { doubles } = leaders;
  if (doubles.length > 0) stage.reasons.push(`two leaders in one term: ${doubles.join('; ')}`);
}

/**
 * Counts the operations with a definite response. Requests that were not accepted or have an
 * unknown outcome prove nothing.
 */
export function answered({ operations, notTaken, unknown }: Counts): number {
  return operations - notTaken - unknown;
}

/** The history ends with a read of every key, so a lost write makes it non-linearizable. */
function judgeHistory(stage: Stage, history: History): void {
  judgeWitnesses(stage, history);
  const verdict = checkHistory(history);
  if (verdict.kind === 'linearizable') {
    stage.saw('writes without an answer', verdict.open);
    return;
  }
  if (verdict.kind === 'unknown') {
    stage.reasons.push(
      `the checker could not decide whether the history of ${verdict.key} is linearizable`,
    );
    return;
  }
  const part = verdict.operations.slice(0, 6).map((operation) => JSON.stringify(operation));
  stage.reasons.push(`not linearizable: ${verdict.reason} (${verdict.key}): ${part.join(' ')}`);
}

/** Checks the v3 watchers and lock holders that a history recorded. */
function judgeWitnesses(stage: Stage, history: History): void {
  const { watchers, holds } = history;
  if (watchers !== undefined) {
    const verdict = checkWatch(watchers, acknowledgedChanges(history), { transactions: true });
    if (verdict.kind === 'violation') stage.reasons.push(verdict.reason);
    else stage.saw('changes watched', verdict.changes, '', { least: 1 });
  }
  if (holds === undefined) return;
  const verdict = checkLocks(history);
  if (verdict.kind === 'violation') stage.reasons.push(`${verdict.lock}: ${verdict.reason}`);
  else stage.saw('locks held', verdict.holds, '', { least: 1 });
}

/** Checks that the v2 watchers received every change exactly once and in order. */
async function judgeWatchers(stage: Stage): Promise<void> {
  for (const load of stage.loads) {
    const watchers = stage.watchers.filter((watcher) => watcher.load === load);
    if (watchers.length === 0) continue;
    const heard = [];
    for (const watcher of watchers) heard.push(await watcher.stop());
    const verdict = checkWatch(heard, acknowledgedChanges(load.history));
    if (verdict.kind === 'violation') stage.reasons.push(verdict.reason);
    else stage.saw('changes watched', heard[0]?.changes.length ?? 0, '', { least: 1 });
  }
}
