// Polls the cluster's status to count leader changes and to detect two leaders in one term.
import type { Cluster, ClusterStatus } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import { keepLooking } from './until.js';

const lookMs = 100;

export type Reign = { readonly at: number; readonly node: string; readonly term: number };

export class Leaders {
  readonly #cluster: Cluster;
  readonly #byTerm = new Map<number, Set<string>>();
  readonly #reigns: Reign[] = [];
  #highestTerm = 0;
  #end: (() => Promise<void>) | undefined;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  start(): void {
    this.#end = keepLooking(this.#cluster, lookMs, (status) => this.note(status));
  }

  async stop(): Promise<void> {
    await this.#end?.();
  }

  /** Every observed combination of leader and term, oldest first. */
  get reigns(): readonly Reign[] {
    return this.#reigns;
  }

  get highestTerm(): number {
    return this.#highestTerm;
  }

  /** Counts the leaders that were first observed at or after `since`, a `systemClock` time. */
  changesSince(at: number): number {
    return this.#reigns.filter((reign) => reign.at >= at).length;
  }

  /** Describes each term in which more than one node claimed to be the leader. */
  get doubles(): readonly string[] {
    return [...this.#byTerm]
      .filter(([, names]) => names.size > 1)
      .map(([term, names]) => `term ${term}: ${[...names].join(' and ')}`);
  }

  /** Records the leaders and terms in one status. */
  note(status: ClusterStatus): void {
    for (const { name, raft } of status.nodes) {
      if (raft === null) continue;
      this.#highestTerm = Math.max(this.#highestTerm, raft.term);
      if (raft.role !== 'leader') continue;
      const known = this.#byTerm.get(raft.term) ?? new Set();
      this.#byTerm.set(raft.term, known);
      if (known.has(name)) continue;
      known.add(name);
      this.#reigns.push({ at: systemClock.now(), node: name, term: raft.term });
    }
  }
}
