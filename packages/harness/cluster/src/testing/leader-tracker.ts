// Polls a cluster's status to count leader changes and to detect two leaders in one term.
import { systemClock } from '@corral/kit';
import type { ClusterStatus } from '../model/status/status.js';

const pollIntervalMs = 100;

export type LeaderTerm = {
  /** A `systemClock` time. */
  readonly observedAt: number;
  readonly node: string;
  readonly term: number;
};

type RaftStates = {
  readonly nodes: readonly Pick<ClusterStatus['nodes'][number], 'name' | 'raft'>[];
};

export class LeaderTracker {
  readonly #leaderTerms: LeaderTerm[] = [];
  readonly #stopped = new AbortController();
  #highestTerm = 0;
  #pollLoop: Promise<void> | undefined;

  start(fetchStatus: () => Promise<RaftStates>): void {
    this.#pollLoop = this.#poll(fetchStatus);
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#pollLoop;
  }

  /** Every observed combination of leader and term, oldest first. */
  get leaderTerms(): readonly LeaderTerm[] {
    return this.#leaderTerms;
  }

  get highestTerm(): number {
    return this.#highestTerm;
  }

  /** `since` is a `systemClock` time. */
  changesSince(since: number): number {
    return this.#leaderTerms.filter(({ observedAt }) => observedAt >= since).length;
  }

  get termsWithMultipleLeaders(): readonly string[] {
    return [...new Set(this.#leaderTerms.map(({ term }) => term))].flatMap((term) => {
      const leaders = this.#leaderTerms.filter((entry) => entry.term === term);
      return leaders.length > 1
        ? `term ${term}: ${leaders.map(({ node }) => node).join(' and ')}`
        : [];
    });
  }

  record({ nodes }: RaftStates): void {
    for (const { name, raft } of nodes) {
      if (raft === null) continue;
      this.#highestTerm = Math.max(this.#highestTerm, raft.term);
      const isKnown = this.#leaderTerms.some(
        ({ node, term }) => node === name && term === raft.term,
      );
      if (raft.role === 'leader' && !isKnown)
        this.#leaderTerms.push({ observedAt: systemClock.now(), node: name, term: raft.term });
    }
  }

  async #poll(fetchStatus: () => Promise<RaftStates>): Promise<void> {
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      // Skip a failed query. A daemon that is busy injecting a fault will respond to a later one.
      const status = await fetchStatus().catch(() => undefined);
      if (status !== undefined) this.record(status);
      await systemClock.sleep(pollIntervalMs, { signal }).catch(() => undefined);
    }
  }
}
