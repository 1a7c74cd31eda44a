// Derives the membership from log entries alone, independently of the Raft cores. It is used to
// check that each core reports the same voters, and that committed entries are durable on a
// majority of them.
import type { Entry, MembershipChange, NodeId } from '../messages.js';

type Members = { readonly voters: readonly NodeId[]; readonly learners: readonly NodeId[] };

/** A log prefix. `index` is its last index, and `chain` is the hash of all its entries. */
type Prefix = { readonly index: number; readonly chain: number };

export class MembershipTracker {
  /** The last entry of each recorded log prefix, keyed by `prefixKey`. */
  readonly #lastEntries = new Map<
    number,
    { readonly term: number; readonly change: Entry['change'] }
  >();
  /** The membership after each committed change, in ascending order of index. */
  readonly #committed: (Members & { readonly from: number })[] = [
    { from: 0, voters: [], learners: [] },
  ];

  /** Records the voters of a snapshot from which the cluster boots. */
  recordVoters(index: number, voters: readonly NodeId[]): void {
    this.#committed.push({ from: index, voters, learners: [] });
  }

  recordPrefix(prefix: Prefix, { term, change }: Entry): void {
    this.#lastEntries.set(prefixKey(prefix), { term, change });
  }

  /** Records that the last entry of `prefix` is committed. Must be called in log order. */
  recordCommit(prefix: Prefix): void {
    const change = this.#lastEntries.get(prefixKey(prefix))?.change;
    if (change === undefined) return;
    this.#committed.push({ from: prefix.index, ...applyChange(this.at(prefix.index), change) });
  }

  /** Returns the membership once all entries up to `index` are committed. */
  at(index: number): Members {
    return this.#committed.findLast(({ from }) => from <= index) ?? { voters: [], learners: [] };
  }

  /** Returns each voter set that was in effect while the commit index advanced from `previousCommit` to `index`. */
  votersBetween(previousCommit: number, index: number): readonly (readonly NodeId[])[] {
    const intermediate = this.#committed.filter(
      ({ from }) => from > previousCommit && from < index,
    );
    return [this.at(previousCommit), ...intermediate].map(({ voters }) => voters);
  }

  /** Returns the term of the prefix's last entry, if the prefix has been recorded. */
  termOf(prefix: Prefix): number | undefined {
    return this.#lastEntries.get(prefixKey(prefix))?.term;
  }
}

/** Formats a membership canonically, so that equal memberships give equal strings. */
export function formatMembers({
  voters,
  learners,
}: {
  readonly voters: Iterable<NodeId>;
  readonly learners: Iterable<NodeId>;
}): string {
  const [voterList, learnerList] = [voters, learners].map((ids) => [...ids].sort().join(' '));
  return learnerList === '' ? `${voterList}` : `${voterList}; learners ${learnerList}`;
}

function applyChange({ voters, learners }: Members, { kind, node }: MembershipChange): Members {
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

function prefixKey({ index, chain }: Prefix): number {
  return index * 2 ** 32 + chain;
}
