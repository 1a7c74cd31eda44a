// Tracks a cluster's status for commands that display it repeatedly. It subscribes to the daemon,
// which polls the nodes once for all subscribers, and falls back to querying the cluster directly.
import type { Cluster } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import type { StatusView } from '../render/status.js';
import { loadStatusView } from './report.js';

export class StatusWatcher {
  readonly #signal: AbortSignal;
  /** The daemon's last update. Undefined while there is no subscription. */
  #latest: Pick<StatusView, 'status' | 'faults'> | undefined;
  #isSubscribed = false;

  constructor(signal: AbortSignal) {
    this.#signal = signal;
  }

  async read(cluster: Cluster): Promise<StatusView> {
    if (!this.#isSubscribed) await this.#subscribe(cluster);
    this.#signal.throwIfAborted();
    if (this.#latest === undefined) return loadStatusView(cluster);
    return { ...this.#latest, wallTime: systemClock.wallTime() };
  }

  /**
   * Resolves at the first update, or when the subscription fails because the cluster is stopped or
   * its daemon is too old.
   */
  #subscribe(cluster: Cluster): Promise<void> {
    this.#isSubscribed = true;
    return new Promise((resolve) => {
      const read = async (): Promise<void> => {
        for await (const update of cluster.watch({ signal: this.#signal })) {
          if (update.kind !== 'status') continue;
          this.#latest = update;
          resolve();
        }
      };
      const onStreamEnd = (): void => {
        this.#isSubscribed = false;
        this.#latest = undefined;
        resolve();
      };
      read().then(onStreamEnd, onStreamEnd);
    });
  }
}
