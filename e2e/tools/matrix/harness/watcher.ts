// A v2 client that watches a workload's keys throughout a scenario, and records the events for the
// checker.
import { acknowledgedChanges } from '@corral/checker';
import type { Change, Watcher as WatchRecord } from '@corral/checker';
import type { Workload } from '@corral/cluster';
import { isEtcdError } from '@corral/etcd-client';
import type { EtcdClient } from '@corral/etcd-client';
import { systemClock } from '@corral/kit';
import { waitUntil } from './polling.js';

const lastEventTimeoutMs = 60_000;
const retryDelayMs = 100;

export class Watcher {
  readonly workload: Workload;
  readonly #client: EtcdClient;
  readonly #name: string;
  readonly #startIndex: number;
  readonly #stopController = new AbortController();
  readonly #changes: Change[] = [];
  readonly #skippedRanges: { readonly after: number; readonly next: number }[] = [];
  #watchLoop: Promise<void> = Promise.resolve();

  private constructor(options: {
    client: EtcdClient;
    workload: Workload;
    name: string;
    startIndex: number;
  }) {
    this.#client = options.client;
    this.workload = options.workload;
    this.#name = options.name;
    this.#startIndex = options.startIndex;
  }

  static async start(client: EtcdClient, workload: Workload, name: string): Promise<Watcher> {
    const { etcdIndex } = await client.keys.get('', { quorum: true });
    const watcher = new Watcher({ client, workload, name, startIndex: etcdIndex + 1 });
    watcher.#watchLoop = watcher.#watch();
    // Avoid an unhandled rejection. `close` awaits this promise later and rethrows the error.
    watcher.#watchLoop.catch(() => undefined);
    return watcher;
  }

  /**
   * Waits for the workload's last change, then returns the recorded events. Call it after the
   * workload has stopped. Rejects if that change never arrives.
   */
  async stop(): Promise<WatchRecord> {
    const changes = acknowledgedChanges(this.workload.history);
    const lastIndex = changes.reduce((highest, { index }) => Math.max(highest, index), 0);
    try {
      await waitUntil(
        `watcher ${this.#name} to receive the last change (index ${lastIndex})`,
        () => this.#coveredIndex >= lastIndex,
        lastEventTimeoutMs,
      );
    } finally {
      await this.close();
    }
    return {
      name: this.#name,
      key: this.workload.directory,
      recursive: true,
      changes: this.#changes,
      from: this.#startIndex,
      cleared: this.#skippedRanges,
    };
  }

  /** Unlike `stop`, does not wait for outstanding events. */
  async close(): Promise<void> {
    this.#stopController.abort();
    await this.#watchLoop;
  }

  /** The highest index that the watcher has either received or skipped. */
  get #coveredIndex(): number {
    return Math.max(this.#changes.at(-1)?.index ?? 0, (this.#skippedRanges.at(-1)?.next ?? 0) - 1);
  }

  async #watch(): Promise<void> {
    const { signal } = this.#stopController;
    let waitIndex = this.#startIndex;
    while (!signal.aborted) {
      try {
        const events = this.#client.watch(this.workload.directory, {
          recursive: true,
          waitIndex,
          signal,
        });
        for await (const { action, node } of events) {
          const { key, modifiedIndex: index } = node;
          const isRemoval = action === 'delete' || action === 'compareAndDelete';
          this.#changes.push({ index, key, value: isRemoval ? undefined : node.value });
          waitIndex = index + 1;
        }
      } catch (error) {
        // Error 401 means that the requested index is no longer in the event history. This can
        // happen to a watcher that was connected to a paused member.
        if (!isEtcdError(error, 401)) throw error;
        const rootResponse = await this.#client.keys
          .get('', { quorum: true })
          .catch(() => undefined);
        // Without a quorum, the current index cannot be read. Retry the watch, which will fail with
        // 401 and end up here again.
        if (rootResponse === undefined) {
          await systemClock.sleep(retryDelayMs);
          continue;
        }
        const { etcdIndex } = rootResponse;
        this.#skippedRanges.push({ after: waitIndex - 1, next: etcdIndex + 1 });
        waitIndex = etcdIndex + 1;
      }
    }
  }
}
