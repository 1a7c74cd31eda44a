// Picks the fault that is most likely to show new behavior.
import { countBy } from '../state/backlog.js';
import type { Candidate } from '../state/backlog.js';
import type { TestState } from '../state/test-state.js';

/**
 * Weights that lower a fault's priority when similar faults have already been tried. Each weight applies to one
 * count of tried faults. Each time the count doubles, the weight is added to the fault's tier, and higher tiers are
 * tried later.
 * - `triesOfShape`: faults of the same kind at similar requests.
 * - `triesInTest`: faults in the same test.
 * - `triesOfOperation`: faults with the same kind of error at the same operation.
 */
const penalties = { triesOfShape: 1.5, triesInTest: 1, triesOfOperation: 1 };

export function selectFault(
  tests: readonly TestState[],
  candidates: readonly Candidate[],
): Candidate | undefined {
  const trials = tests.flatMap((state) => state.trials);
  const triesOfShape = countBy(trials, ({ planned }) => planned.shape);
  const triesOfOperation = countBy(trials, ({ planned }) => planned.errorClass?.byOperation);
  const best = minBy(
    candidates,
    ({ state, planned }) =>
      planned.tier +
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
  return minBy([best, ...equivalents], ({ state }) => state.durationMs);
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
