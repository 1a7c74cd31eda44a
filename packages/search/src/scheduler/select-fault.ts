// Picks the fault that is most likely to show new behavior.
import { countBy } from '../state/backlog.js';
import type { Candidate } from '../state/backlog.js';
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
 */
const penalties = { triesOfShape: 1.5, triesInTest: 1, triesOfOperation: 1 };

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
  const best = minBy(
    candidates,
    ({ state, planned }) =>
      planned.tier +
      durationWeight * Math.log2(1 + estimateMs(state) / 1000) +
      penalties.triesOfShape * Math.log2(1 + triesOfShape(planned.shape)) +
      penalties.triesInTest * Math.log2(1 + state.trials.length) +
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

/** Returns the first item with the lowest score. */
export function minBy<T>(items: readonly T[], getScore: (item: T) => number): T | undefined {
  let best: { readonly item: T; readonly score: number } | undefined;
  for (const item of items) {
    const score = getScore(item);
    if (best === undefined || score < best.score) best = { item, score };
  }
  return best?.item;
}
