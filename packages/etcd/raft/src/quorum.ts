// Quorum arithmetic: pure functions over small arrays.

export function quorumSize(size: number): number {
  return Math.floor(size / 2) + 1;
}

/** Returns the highest index that a majority of `matches` has reached, or 0 if there are no members. */
export function majorityIndex(matches: readonly number[]): number {
  if (matches.length === 0) return 0;
  const sorted = [...matches].sort((a, b) => b - a);
  return sorted[quorumSize(sorted.length) - 1] ?? 0;
}

type VoteResult = 'won' | 'lost' | 'open';

/** Votes from non-voters are ignored. */
export function tallyVotes<Id>(voters: Iterable<Id>, votes: ReadonlyMap<Id, boolean>): VoteResult {
  let size = 0;
  let granted = 0;
  let rejected = 0;
  for (const voter of voters) {
    size += 1;
    const vote = votes.get(voter);
    if (vote === true) granted += 1;
    else if (vote === false) rejected += 1;
  }
  const needed = quorumSize(size);
  if (size > 0 && granted >= needed) return 'won';
  return size - rejected < needed ? 'lost' : 'open';
}
