// The death of the leader within a run, and its return before the next one.
import { killAsLeader } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import type { FaithfulProxy } from '@corral/witness';

const electionLimitMs = 30_000;
const returnLimitMs = 60_000;
/** With fewer members nobody is left to elect another leader. */
export const membersToLoseOne = 3;

export class LeaderDeath {
  readonly #cluster: Cluster;
  readonly #members: readonly string[];
  /** Leads to the last member, which lives in all runs. */
  readonly #side: FaithfulProxy;
  #death: Promise<string> | undefined;
  #election: Promise<unknown> = Promise.resolve();

  constructor(cluster: Cluster, members: readonly string[], side: FaithfulProxy) {
    this.#cluster = cluster;
    this.#members = members;
    this.#side = side;
  }

  /** The member that a program talks to dies as the leader; in place of the last one, the first one does. */
  readonly kill = async (url: string): Promise<void> => {
    const [first = url] = this.#members;
    this.#side.hold();
    this.#death = killAsLeader(this.#cluster, url === this.#members.at(-1) ? first : url);
    this.#election = this.#death
      .then((lost) => this.#cluster.settle({ lost, withinMs: electionLimitMs }))
      .catch(() => undefined)
      .then(() => this.#side.release());
    await this.#death;
  };

  /** Resolves when all members are there; true if one was dead. */
  async undo(): Promise<boolean> {
    if (this.#death === undefined) return false;
    // Why nobody died stands beside the request.
    await this.#death.catch(() => undefined);
    await this.#election;
    this.#death = undefined;
    await this.#cluster.heal();
    await this.#cluster.waitFor.healthy({ within: returnLimitMs });
    return true;
  }
}
