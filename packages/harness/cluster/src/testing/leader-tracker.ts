// Counts leader changes and detects two leaders in one term, from a cluster's status and its members' logs.
import { LeadersByTerm } from '@corral/check/check';
import { systemClock } from '@corral/kit';
import { parseElectionLog } from '../daemon/monitor/elections.js';
import type { ClusterStatus } from '../model/status/status.js';
import type { LogLine } from '../nodes/access/log-lines.js';

type LeaderTerm = {
  /** When this leader was first seen in this term, as a `systemClock.now()` time. */
  readonly observedAt: number;
  readonly node: string;
  readonly term: number;
};

type RaftStates = {
  readonly nodes: readonly Pick<ClusterStatus['nodes'][number], 'name' | 'raft'>[];
};

export class LeaderTracker {
  /**
   * The time between status polls. Lower it to measure the times of leader changes, but note that ten polls a
   * second cost twice as much CPU time as an idle cluster.
   */
  pollIntervalMs = 1_000;
  readonly #leaderTerms: LeaderTerm[] = [];
  readonly #loggedTerms: Omit<LeaderTerm, 'observedAt'>[] = [];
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

  /** Counts the leader changes that were observed from `since` on, which is a `systemClock.now()` time. */
  changesSince(since: number): number {
    return this.#leaderTerms.filter(({ observedAt }) => observedAt >= since).length;
  }

  get termsWithMultipleLeaders(): readonly string[] {
    const leadersByTerm = new LeadersByTerm();
    for (const { node, term } of [...this.#leaderTerms, ...this.#loggedTerms])
      leadersByTerm.record(term, node);
    return leadersByTerm.contestedTerms.map(
      ({ term, leaders }) => `term ${term}: ${leaders.join(' and ')}`,
    );
  }

  /**
   * Records the election wins in the members' logs, which include leaders that came and went between two
   * polls.
   */
  recordLogs(lines: readonly Pick<LogLine, 'node' | 'text'>[]): void {
    const steps = lines.flatMap(({ node, text }) => parseElectionLog(node, [text], (id) => id));
    this.#loggedTerms.push(...steps.filter(({ did }) => did === 'won'));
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
      await systemClock.sleep(this.pollIntervalMs, { signal }).catch(() => undefined);
    }
  }
}
