// Polls the cluster's status to count leader changes and to detect two leaders in one term.
import type { Cluster, ClusterStatus } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import { pollStatus } from './polling.js';

const pollIntervalMs = 100;

export type LeaderTerm = {
  readonly observedAt: number;
  readonly node: string;
  readonly term: number;
};

export class LeaderTracker {
  readonly #cluster: Cluster;
  readonly #leadersByTerm = new Map<number, Set<string>>();
  readonly #leaderTerms: LeaderTerm[] = [];
  #highestTerm = 0;
  #stopPolling: (() => Promise<void>) | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  start(): void {
    this.#stopPolling = pollStatus(this.#cluster, pollIntervalMs, (status) => this.record(status));
  }

  async stop(): Promise<void> {
    await this.#stopPolling?.();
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
    return this.#leaderTerms.filter((leaderTerm) => leaderTerm.observedAt >= since).length;
  }

  get termsWithMultipleLeaders(): readonly string[] {
    return [...this.#leadersByTerm]
      .filter(([, names]) => names.size > 1)
      .map(([term, names]) => `term ${term}: ${[...names].join(' and ')}`);
  }

  record(status: ClusterStatus): void {
    for (const { name, raft } of status.nodes) {
      if (raft === null) continue;
      this.#highestTerm = Math.max(this.#highestTerm, raft.term);
      if (raft.role !== 'leader') continue;
      const leaders = this.#leadersByTerm.get(raft.term) ?? new Set();
      this.#leadersByTerm.set(raft.term, leaders);
      if (leaders.has(name)) continue;
      leaders.add(name);
      this.#leaderTerms.push({ observedAt: systemClock.now(), node: name, term: raft.term });
    }
  }
}
