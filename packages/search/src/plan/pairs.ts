// Two failures in a row, for programs that survive each single one: the second hits the request that was sent again.
import type { Failure } from '@corral/witness';
import { retryOf } from '../runs/attempt.js';
import type { Outcome } from '../runs/examine.js';

export function pairsOf(outcomes: readonly Outcome[]): readonly Failure[] {
  return outcomes.flatMap(({ failure, verdict, shown }) => {
    const isKnown = failure.kind === 'answer-lost' || failure.kind === 'refused';
    const hit = shown.seen.find((one) => one.failure !== undefined);
    const isPair = verdict === 'survived' && isKnown && hit?.sort === 'write';
    return isPair && retryOf(hit, shown) !== undefined ? [{ ...failure, times: 2 }] : [];
  });
}
