// Kills the leader during a test run, and restores it before the next run.
import { killAsLeader } from '@corral/cluster';
import type { Cluster } from '@corral/cluster';
import type { PassThroughProxy } from '@corral/fault-proxy';

const electionTimeoutMs = 30_000;
const recoveryTimeoutMs = 60_000;
/** The smallest cluster that still has a quorum after its leader is killed. */
export const failoverMembersMin = 3;

export class LeaderKiller {
  readonly #cluster: Cluster;
  readonly #members: readonly string[];
  /** The fault-free proxy for the test's own requests. It forwards to the last member, which is never killed. */
  readonly #directProxy: PassThroughProxy;
  #pendingKill: Promise<string> | undefined;
  #election: Promise<unknown> = Promise.resolve();

  constructor(cluster: Cluster, members: readonly string[], directProxy: PassThroughProxy) {
    this.#cluster = cluster;
    this.#members = members;
    this.#directProxy = directProxy;
  }

  /**
   * Makes the member at `url` the leader, and then kills it. The last member serves the direct
   * proxy and must survive, so if `url` is that member, the first one is killed instead.
   */
  readonly kill = async (url: string): Promise<void> => {
    const [first = url] = this.#members;
    // The test's own requests must not fail, so they wait until there is a new leader.
    this.#directProxy.hold();
    this.#pendingKill = killAsLeader(this.#cluster, url === this.#members.at(-1) ? first : url);
    this.#election = this.#pendingKill
      .then((killedNode) => this.#cluster.settle({ lost: killedNode, withinMs: electionTimeoutMs }))
      .catch(() => undefined)
      .then(() => this.#directProxy.release());
    await this.#pendingKill;
  };

  /** Restarts the killed member and waits until the cluster is healthy. Returns false if no kill was attempted. */
  async restore(): Promise<boolean> {
    if (this.#pendingKill === undefined) return false;
    // Ignore a failed kill, because its error is already recorded with the request that triggered it.
    await this.#pendingKill.catch(() => undefined);
    await this.#election;
    this.#pendingKill = undefined;
    await this.#cluster.heal();
    await this.#cluster.waitFor.healthy({ within: recoveryTimeoutMs });
    return true;
  }
}
