// Picks the fault that is most likely to show new behavior.
import { countBy } from '../runs/collections.js';
import type { Candidate } from '../state/backlog.js';
import type { PlannedFault } from '../state/run-log.js';
import type { SearchState } from '../state/search-state.js';
import type { TestState } from '../state/test-state.js';
import { estimateStartupMs, switchesBatch } from './costs.js';
import type { RunningBatch } from './costs.js';

/**
 * Weights that lower a fault's priority when similar faults have already been tried. Each weight applies to one
 * count of tried faults. Each time the count doubles, the weight is added to the fault's tier, and higher tiers are
 * tried later.
 * - `triesOfShape`: faults of the same kind at similar requests.
 * - `triesInTest`: faults in the same test.
 * - `triesOfOperation`: faults with the same kind of error at the same operation.
 * - `hangsOfShape`, `hangsInTest`: faults that made a test hang, with the same kind of error at similar requests, or in
 *   the same test. A hang lasts until the timeout, so it costs as much as dozens of other runs.
 */
const penalties = {
  triesOfShape: 1.5,
  triesInTest: 1,
  triesOfOperation: 1,
  hangsOfShape: 10,
  hangsInTest: 3,
};

/** If runs are slow, this weight is added to a fault's tier each time the duration of its run doubles. */
const durationPenalty = 3;

export function selectFault(
  search: SearchState,
  candidates: readonly Candidate[],
  runningBatch: RunningBatch | undefined,
): Candidate | undefined {
  const { tests, settings } = search;
  const startupMs = estimateStartupMs(search);
  const estimateMs = (state: TestState): number =>
    state.durationMs + (switchesBatch(state, runningBatch) ? startupMs : 0);
  const durationWeight = settings.protocol.hasSlowRuns === true ? durationPenalty : 0;
  const trials = tests.flatMap((state) => state.trials);
  const triesOfShape = countBy(trials, ({ planned }) => planned.shape);
  const triesOfOperation = countBy(trials, ({ planned }) => planned.errorClass?.byOperation);
  const hangs = trials.filter(({ run }) => run.isHung);
  const hangsOfShape = countBy(hangs, ({ planned }) => getErrorShape(planned));
  const hangsInTest = countBy(hangs, ({ run }) => run.test);
  const best = minBy(
    candidates,
    ({ state, planned }) =>
      planned.tier +
      durationWeight * Math.log2(1 + estimateMs(state) / 1000) +
      penalties.triesOfShape * Math.log2(1 + triesOfShape(planned.shape)) +
      penalties.triesInTest * Math.log2(1 + state.trials.length) +
      penalties.hangsOfShape * Math.log2(1 + hangsOfShape(getErrorShape(planned))) +
      penalties.hangsInTest * Math.log2(1 + hangsInTest(state.test?.id)) +
      penalties.triesOfOperation *
        Math.log2(1 + (planned.errorClass ? triesOfOperation(planned.errorClass.byOperation) : 0)),
  );
  if (best === undefined || trials.some(({ planned }) => planned.key === best.planned.key)) {
    return best;
  }
  // No test has had this fault yet. Of the tests that send the same request, pick the fastest.
  const equivalents = candidates.filter(
    ({ planned }) => planned.key === best.planned.key && planned.tier === best.planned.tier,
  );
  return minBy([best, ...equivalents], ({ state }) => estimateMs(state));
}

function getErrorShape({ errorClass, shape }: PlannedFault): string {
  return errorClass?.byShape ?? shape;
}

/** Returns the first item with the lowest score. */
export function minBy<T>(items: readonly T[], getScore: (item: T) => number): T | undefined {
  let best: { readonly item: T; readonly score: number } | undefined;
  for (const item of items) {
    const score = getScore(item);
    if (best === undefined || score < best.score) best = { item, score };
  }
  return best?.item;
}
