// A v2 client that watches a workload's keys throughout a scenario, and records the events for the
// checker.
import { acknowledgedChanges } from '@corral/checker';
import type { Change, Watcher as Heard } from '@corral/checker';
import type { Workload } from '@corral/cluster';
import { isEtcdError } from '@corral/etcd-client';
import type { EtcdClient } from '@corral/etcd-client';
import { systemClock } from '@corral/kit';
import { until } from './until.js';

const lastEventWithinMs = 60_000;
const againMs = 100;

export class Watcher {
  readonly load: Workload;
  readonly #client: EtcdClient;
  readonly #name: string;
  readonly #from: number;
  readonly #end = new AbortController();
  readonly #changes: Change[] = [];
  readonly #cleared: { readonly after: number; readonly next: number }[] = [];
  #listening: Promise<void> = Promise.resolve();

  private constructor(options: { client: EtcdClient; load: Workload; name: string; from: number }) {
    this.#client = options.client;
    this.load = options.load;
    this.#name = options.name;
    this.#from = options.from;
  }

  static async start(client: EtcdClient, load: Workload, name: string): Promise<Watcher> {
    const { etcdIndex } = await client.keys.get('', { quorum: true });
    const watcher = new Watcher({ client, load, name, from: etcdIndex + 1 });
    watcher.#listening = watcher.#listen();
    // Avoid an unhandled rejection. `close` awaits this promise later and rethrows the error.
    watcher.#listening.catch(() => undefined);
    return watcher;
  }

  /**
   * Waits for the workload's last change, then returns the recorded events. Call it after the
   * workload has stopped. Rejects if that change never arrives.
   */
  async stop(): Promise<Heard> {
    const changes = acknowledgedChanges(this.load.history);
    const last = changes.reduce((highest, { index }) => Math.max(highest, index), 0);
    try {
      await until(
        `watcher ${this.#name} to receive the last change (index ${last})`,
        () => this.#upTo >= last,
        lastEventWithinMs,
      );
    } finally {
      await this.end();
    }
    return {
      name: this.#name,
      key: this.load.directory,
      recursive: true,
      changes: this.#changes,
      from: this.#from,
      cleared: this.#cleared,
    };
  }

  /** Stops watching immediately, without waiting for outstanding events. */
  async end(): Promise<void> {
    this.#end.abort();
    await this.#listening;
  }

  /** The highest index that the watcher has either received or skipped. */
  get #upTo(): number {
    return Math.max(this.#changes.at(-1)?.index ?? 0, (this.#cleared.at(-1)?.next ?? 0) - 1);
  }

  async #listen(): Promise<void> {
    const { signal } = this.#end;
    let waitIndex = this.#from;
    while (!signal.aborted) {
      try {
        const events = this.#client.watch(this.load.directory, {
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
        // Error 401 means that the event history was cleared. A watcher that is connected to a
        // paused member can fall that far behind.
        if (!isEtcdError(error, 401)) throw error;
        const now = await this.#client.keys.get('', { quorum: true }).catch(() => undefined);
        // The current index is unknown without a quorum. Retry, and the next watch will fail with
        // 401 again.
        if (now === undefined) {
          await systemClock.sleep(againMs);
          continue;
        }
        const { etcdIndex } = now;
        this.#cleared.push({ after: waitIndex - 1, next: etcdIndex + 1 });
        waitIndex = etcdIndex + 1;
      }
    }
  }
}
