// Why a fault has broken an application, and what helps: a sentence for each line.
import type { Finding } from '../findings/findings.js';
import { findFaultedRequest, findRetry } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import { isSilent } from '../runs/examine.js';
import type { Outcome } from '../runs/examine.js';
import { dialectOf, wordsOf } from './words.js';

export function adviceOn({ outcome, ranking }: Finding): readonly string[] {
  const { shown, failed, tries, plainFailed, plainTries } = outcome;
  return [
    ...(ranking.said === '' ? [] : [ranking.said]),
    ...dialectOf(shown).explain(shown),
    ...adviceFor(outcome),
    `${isSilent(outcome) ? 'Seen' : 'Failed'} in ${failed} of ${tries} runs with this fault, and in ${plainFailed} of ${plainTries} without it.`,
    ...ofTest(shown),
  ];
}

function adviceFor(outcome: Outcome): readonly string[] {
  const { advice, advisesRetry = false } = wordsOf(outcome);
  const hit = findFaultedRequest(outcome.shown);
  const hasRetried = hit !== undefined && findRetry(hit, outcome.shown) !== undefined;
  return advisesRetry && hasRetried ? [] : [advice];
}

/** Nobody can tell requests of a test from those of its application, unless the test uses the other address. */
function ofTest(shown: TestRun): readonly string[] {
  const { failure, usesDirect } = shown;
  if (usesDirect !== false || failure?.name === '') return [];
  return [dialectOf(shown).ofTest ?? []].flat();
}
