// Counts leader changes and detects two leaders in one term, from a cluster's status and its members' logs.
import { systemClock } from '@corral/kit';
import { parseElectionLog } from '../daemon/monitor/elections.js';
import type { ClusterStatus } from '../model/status/status.js';
import type { LogLine } from '../nodes/access/log-lines.js';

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
  /** Lower it to time leader changes. Ten polls a second cost twice as much CPU time as an idle cluster. */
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

  /** `since` is a `systemClock` time. */
  changesSince(since: number): number {
    return this.#leaderTerms.filter(({ observedAt }) => observedAt >= since).length;
  }

  get termsWithMultipleLeaders(): readonly string[] {
    const leadersByTerm = new Map<number, Set<string>>();
    for (const { node, term } of [...this.#leaderTerms, ...this.#loggedTerms])
      leadersByTerm.set(term, (leadersByTerm.get(term) ?? new Set<string>()).add(node));
    return [...leadersByTerm]
      .filter(([, nodes]) => nodes.size > 1)
      .map(([term, nodes]) => `term ${term}: ${[...nodes].join(' and ')}`);
  }

  /** The logs also show the leaders that came and went between two polls. */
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
