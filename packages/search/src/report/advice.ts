// Why a failure has broken a program, and what helps: a sentence for each line.
import { counted } from '@corral/kit';
import type { Finding } from '../findings/findings.js';
import { sentAgain } from '../runs/attempt.js';
import type { Attempt } from '../runs/attempt.js';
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
    ...(hasTriedAgain(shown) ? [] : [`It helps to ${wordsOf(outcome).helps}.`]),
    `Failed ${failed} of ${tries} times with this failure, ${plainFailed} of ${plainTries} without it.`,
    ...ofTest(shown),
  ];
}

/** It did what would have helped, and failed all the same. */
function hasTriedAgain({ failure, seen }: Attempt): boolean {
  if (failure?.kind !== 'refused' && failure?.kind !== 'no-leader') return false;
  const hit = seen.find((one) => one.failure !== undefined);
  return hit !== undefined && sentAgain(hit, seen) !== undefined;
}

/** Nobody can tell requests of a test from those of its program, unless the test uses the other address. */
function ofTest(shown: Attempt): readonly string[] {
  const { failure, usesDirect } = shown;
  if (usesDirect !== false || failure?.kind === 'late-start') return [];
  return [dialectOf(shown).ofTest];
}
