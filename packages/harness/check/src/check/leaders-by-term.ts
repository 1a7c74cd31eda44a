// Detects violations of Raft's election safety: a term has at most one leader (Raft thesis, figure 3.2).

type ContestedTerm = {
  readonly term: number;
  /** The term's leaders, in the order in which they were recorded. */
  readonly leaders: readonly string[];
};

export class LeadersByTerm {
  readonly #leaders = new Map<number, Set<string>>();

  record(term: number, leader: string): void {
    this.#leaders.getOrInsert(term, new Set()).add(leader);
  }

  /** The terms that have had more than one leader. */
  get contestedTerms(): readonly ContestedTerm[] {
    return [...this.#leaders]
      .filter(([, leaders]) => leaders.size > 1)
      .map(([term, leaders]) => ({ term, leaders: [...leaders] }));
  }
}
