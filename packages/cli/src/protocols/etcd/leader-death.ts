// Kills the leader during a test run, and restores it before the next run.
import { killAsLeader } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import type { FaithfulProxy } from '@corral/witness';

const electionLimitMs = 30_000;
const returnLimitMs = 60_000;
/** With fewer members, the survivors have no quorum to elect a new leader. */
export const membersToLoseOne = 3;

export class LeaderDeath {
  readonly #cluster: Cluster;
  readonly #members: readonly string[];
  /** Forwards to the last member, which is never killed. */
  readonly #side: FaithfulProxy;
  #death: Promise<string> | undefined;
  #election: Promise<unknown> = Promise.resolve();

  constructor(cluster: Cluster, members: readonly string[], side: FaithfulProxy) {
    this.#cluster = cluster;
    this.#members = members;
    this.#side = side;
  }

  /**
   * Makes the member at `url`, which the application is connected to, the leader and kills it. The
   * last member must survive, so the first one is killed in its place.
   */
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

  /** Restarts the killed member and waits until the cluster is healthy. Returns false if no kill was attempted. */
  async undo(): Promise<boolean> {
    if (this.#death === undefined) return false;
    // If the kill failed, the reason is already recorded with the request.
    await this.#death.catch(() => undefined);
    await this.#election;
    this.#death = undefined;
    await this.#cluster.heal();
    await this.#cluster.waitFor.healthy({ within: returnLimitMs });
    return true;
  }
}
