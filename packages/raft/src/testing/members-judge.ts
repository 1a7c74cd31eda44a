// The members by the entries of the log alone, whatever the cores make of them: what a core says of its
// voters has to agree, and what is committed has to be on the disks of more than half of them.
import type { Entry, MembershipChange, NodeId } from '../messages.js';

type Members = { readonly voters: readonly NodeId[]; readonly learners: readonly NodeId[] };

/** A log up to an entry, by the entry's index and the hash of all that it ends. */
type Prefix = { readonly index: number; readonly chain: number };

export class MembersJudge {
  /** The last entry of each prefix. */
  readonly #lasts = new Map<number, { readonly term: number; readonly change: Entry['change'] }>();
  /** By the committed entry that made them so, ascending. */
  readonly #committed: (Members & { readonly from: number })[] = [
    { from: 0, voters: [], learners: [] },
  ];

  /** A member holds such a log. */
  saw(prefix: Prefix, { term, change }: Entry): void {
    this.#lasts.set(keyOf(prefix), { term, change });
  }

  /** The next entry is committed. */
  committed(prefix: Prefix): void {
    const change = this.#lasts.get(keyOf(prefix))?.change;
    if (change === undefined) return;
    this.#committed.push({ from: prefix.index, ...changed(this.at(prefix.index), change) });
  }

  /** The members when everything up to `index` is committed. */
  at(index: number): Members {
    return this.#committed.findLast(({ from }) => from <= index) ?? { voters: [], learners: [] };
  }

  /** The voters, one after the other, while the commit index went on from `previousCommit` to `index`. */
  votersBetween(before: number, index: number): readonly (readonly NodeId[])[] {
    const since = this.#committed.filter(({ from }) => from > before && from < index);
    return [this.at(before), ...since].map(({ voters }) => voters);
  }

  /** The term of the last entry, if somebody was seen to hold it. */
  termOf(prefix: Prefix): number | undefined {
    return this.#lasts.get(keyOf(prefix))?.term;
  }
}

/** In words that are equal for equal members. */
export function membersText({
  voters,
  learners,
}: {
  readonly voters: Iterable<NodeId>;
  readonly learners: Iterable<NodeId>;
}): string {
  const [names, others] = [voters, learners].map((ids) => [...ids].sort().join(' '));
  return others === '' ? `${names}` : `${names}; learners ${others}`;
}

function changed({ voters, learners }: Members, { kind, node }: MembershipChange): Members {
  const without = (ids: readonly NodeId[]): readonly NodeId[] => ids.filter((id) => id !== node);
  switch (kind) {
    case 'add':
      return { voters: [...without(voters), node], learners: without(learners) };
    case 'addLearner':
      return voters.includes(node)
        ? { voters, learners }
        : { voters, learners: [...without(learners), node] };
    case 'remove':
      return { voters: without(voters), learners: without(learners) };
    case 'update':
      return { voters, learners };
  }
}

function keyOf({ index, chain }: Prefix): number {
  return index * 2 ** 32 + chain;
}
