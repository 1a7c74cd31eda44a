// Tracks a cluster's status for commands that display it repeatedly. It subscribes to the daemon,
// which polls the nodes once for all subscribers, and falls back to querying the cluster directly.
import type { Cluster } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import type { StatusView } from '../render/status.js';
import { viewOf } from './report.js';

export class Standing {
  readonly #signal: AbortSignal;
  /** The daemon's last update. Undefined while there is no subscription. */
  #told: Pick<StatusView, 'status' | 'faults'> | undefined;
  #isFollowing = false;

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  async look(cluster: Cluster): Promise<StatusView> {
    if (!this.#isFollowing) await this.#follow(cluster);
    if (this.#told === undefined) return viewOf(cluster);
    return { ...this.#told, wallTime: systemClock.wallTime() };
  }

  /**
   * Resolves at the first update, or when none will come: a stopped cluster has no daemon, and a
   * daemon of an older version sends no updates.
   */
  #follow(cluster: Cluster): Promise<void> {
    this.#isFollowing = true;
    return new Promise((resolve) => {
      const read = async (): Promise<void> => {
        for await (const news of cluster.watch({ signal: this.#signal })) {
          if (news.kind !== 'status') continue;
          this.#told = news;
          resolve();
        }
      };
      const over = (): void => {
        this.#isFollowing = false;
        this.#told = undefined;
        resolve();
      };
      read().then(over, over);
    });
  }
}
