// Converts what the engine has run into the facts of a report, which are the same for all kinds of check.
import type { ClusterError } from '@corral/kit';
import { classifyRunError } from '../report/facts.js';
import type { RunFacts } from '../report/facts.js';
import { describeLastRound } from './runner.js';
import type { RoundsRun } from './runner.js';

type Ending = {
  readonly error: ClusterError | undefined;
  readonly hasLastRoundFailed: boolean;
  /** The indexes of the rounds that probably caused the failure. */
  readonly suspects?: readonly number[];
};

export function reportRounds(
  { injected, faults, situations }: Pick<RoundsRun, 'injected' | 'faults' | 'situations'>,
  { error, hasLastRoundFailed, suspects = [] }: Ending,
): Omit<RunFacts, 'target' | 'table'> {
  const counts = Object.entries(faults).map(([kind, count]) => `${kind} ${count}`);
  return {
    ...classifyRunError(error),
    rounds: injected.map((_, i) => ({
      text: describeLastRound({ injected: injected.slice(0, i + 1) }) ?? '',
      ...(hasLastRoundFailed && i === injected.length - 1 && { hasFailed: true }),
      ...(suspects.includes(i) && { isSuspected: true }),
    })),
    notes: counts.length === 0 ? [{ kind: 'no-fault' }] : [],
    details: {
      faults: counts.join(', ') || 'none',
      ...(situations.length > 0 && { situations: situations.join(', ') }),
    },
  };
}
