// Why a failure has broken a program, and what helps: a sentence for each line.
import { counted } from '@corral/kit';
import type { Finding } from '../findings/findings.js';
import { retryOf } from '../runs/attempt.js';
import type { Attempt } from '../runs/attempt.js';
import type { Outcome } from '../runs/examine.js';
import { dialectOf, wordsOf } from './words.js';

export function adviceOn({ outcome, alike, givesUp }: Finding): readonly string[] {
  const { shown, failed, tries, plainFailed, plainTries } = outcome;
  const isAlways = alike.some((one) => one.failure.kind !== 'leader-killed');
  const why = isAlways ? 'It gives up at the first error: ' : '';
  return [
    ...dialectOf(shown).explain(shown),
    ...(givesUp
      ? [`${why}${counted(alike.length, 'other failure')} broke it in the same way.`]
      : []),
    ...adviceFor(outcome),
    `Failed ${failed} of ${tries} times with this failure, ${plainFailed} of ${plainTries} without it.`,
    ...ofTest(shown),
  ];
}

function adviceFor(outcome: Outcome): readonly string[] {
  const { advice, advisesRetry = false } = wordsOf(outcome);
  const hit = outcome.shown.seen.find((one) => one.failure !== undefined);
  const hasRetried = hit !== undefined && retryOf(hit, outcome.shown) !== undefined;
  return advisesRetry && hasRetried ? [] : [advice];
}

/** Nobody can tell requests of a test from those of its program, unless the test uses the other address. */
function ofTest(shown: Attempt): readonly string[] {
  const { failure, usesDirect } = shown;
  if (usesDirect !== false || failure?.name === '') return [];
  return [dialectOf(shown).ofTest];
}
