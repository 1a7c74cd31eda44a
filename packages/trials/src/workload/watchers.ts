// Watchers of everything that a workload writes. Each switches to another member now and then, in
// addition to the disconnects that faults cause. It always resumes right after the last revision
// that it has seen.
import type { Change, IndexCleared, Watcher } from '@corral/checker';
import { Etcd3ApiError } from '@corral/etcd-client/v3';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import { poll, systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { StoreApi } from '../store/store-api.js';

/** The longest time that a watcher stays with one member. */
const stayMs = 3_000;
const againMs = 50;
/** The gRPC status code for a compacted revision. */
const outOfRange = 11;

export type WatchersOptions = {
  readonly api: StoreApi;
  readonly directory: string;
  readonly endpoints: () => readonly string[];
  readonly prng: Prng;
};

export class Watchers {
  readonly #options: WatchersOptions;
  readonly #from: number;
  readonly #listeners: Listener[];

  /** Starts `count` watchers at `fromRevision`. */
  constructor(count: number, from: number, options: WatchersOptions) {
    this.#options = options;
    this.#from = from;
    const names = Array.from({ length: count }, (_, i) => `${i + 1}`);
    this.#listeners = names.map((name, i) => new Listener(name, i, from, options));
    for (const listener of this.#listeners) listener.begin();
  }

  get records(): readonly Watcher[] {
    return this.#listeners.map(({ record }) => record);
  }

  /**
   * Resolves when all watchers have seen the change at `revision`, or after `withinMs`. The checker
   * reports what is missing. An extra watcher replays the entire history, to find changes that no
   * watcher saw live.
   */
  async finish(revision: number, withinMs: number): Promise<void> {
    const again = new Listener('of the whole history', 0, this.#from, this.#options);
    this.#listeners.push(again);
    for (const listener of this.#listeners) listener.begin();
    const isDone = (): true | undefined =>
      this.#listeners.every(({ last }) => last >= revision) || undefined;
    const limits = { clock: systemClock, what: 'the last change', timeoutMs: withinMs };
    await poll(isDone, limits).catch(() => undefined);
    await this.end();
    for (const listener of this.#listeners) listener.until = revision;
  }

  async end(): Promise<void> {
    await Promise.all(this.#listeners.map((listener) => listener.end()));
  }
}

class Listener {
  readonly #name: string;
  readonly #from: number;
  readonly #options: WatchersOptions;
  readonly #prng: Prng;
  readonly #changes: Change[] = [];
  readonly #cleared: IndexCleared[] = [];
  readonly #place: number;
  #end = new AbortController();
  #listening: Promise<void> | undefined;
  /** The watcher has seen every change up to this revision. */
  last: number;
  until: number | undefined;

  constructor(name: string, place: number, from: number, options: WatchersOptions) {
    this.#name = name;
    this.#from = from;
    this.#options = options;
    this.#prng = options.prng.fork(name);
    this.last = from - 1;
    this.#place = place;
  }

  get record(): Watcher {
    return {
      name: this.#name,
      key: this.#options.directory,
      recursive: true,
      changes: this.#changes,
      from: this.#from,
      ...(this.until === undefined ? {} : { until: this.until }),
      ...(this.#cleared.length === 0 ? {} : { cleared: this.#cleared }),
    };
  }

  /** Starts watching, or resumes where the watcher stopped. Does nothing if it is already running. */
  begin(): void {
    if (this.#listening !== undefined) return;
    this.#end = new AbortController();
    this.#listening = this.#listen(this.#end.signal);
  }

  async end(): Promise<void> {
    this.#end.abort();
    await this.#listening;
    this.#listening = undefined;
  }

  async #listen(signal: AbortSignal): Promise<void> {
    for (let turn = this.#place; !signal.aborted; turn += 1) {
      const known = this.#options.endpoints();
      const at = turn % known.length;
      const endpoints = [...known.slice(at), ...known.slice(0, at)];
      const client = this.#options.api.connect({ endpoints });
      if (client.etcd3 === undefined) {
        client.close();
        return;
      }
      try {
        await this.#watch(client.etcd3);
      } catch (error) {
        const isCompacted = error instanceof Etcd3ApiError && error.status === outOfRange;
        if (isCompacted) await this.#skip(client.etcd3).catch(() => undefined);
        await systemClock.sleep(againMs, { signal }).catch(() => undefined);
      } finally {
        client.close();
      }
    }
  }

  /** Watches until it is time to switch members. All changes of one revision are consumed together. */
  async #watch(etcd3: Etcd3Client): Promise<void> {
    const over = new AbortController();
    const signal = AbortSignal.any([this.#end.signal, over.signal]);
    const leave = systemClock.sleep(stayMs * this.#prng.next(), { signal }).then(
      () => over.abort(),
      () => undefined,
    );
    const range = { prefix: `${this.#options.directory}/` };
    try {
      const events = etcd3.watch(range, { fromRevision: this.last + 1, signal });
      for await (const { type, kv } of events) {
        const { modRevision: index, key, value } = kv;
        this.#changes.push({ index, key, value: type === 'put' ? value : undefined });
        this.last = index;
      }
    } finally {
      over.abort();
      await leave;
    }
  }

  /** Resumes after a compaction, like a client that has listed the keys again. */
  async #skip(etcd3: Etcd3Client): Promise<void> {
    const range = { prefix: `${this.#options.directory}/` };
    const isKept = await etcd3.list(range, { revision: this.last + 1, limit: 1 }).then(
      () => true,
      (error: unknown) => {
        if (error instanceof Etcd3ApiError) return false;
        throw error;
      },
    );
    const { revision } = await etcd3.list(range, { limit: 1 });
    this.#cleared.push({ after: this.last, next: revision + 1, isKept });
    this.last = revision;
  }
}
