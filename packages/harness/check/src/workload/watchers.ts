// Runs watchers on everything that a workload writes. Each watcher switches to another member at
// random times, as well as after faults. It resumes right after the last revision that it has seen.
import type { Change, IndexCleared, Watcher } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import type { Prng } from '@corral/kit';
import { createChangeSource } from '../store/change-source.js';
import type { ChangeSource } from '../store/change-source.js';
import type { StoreApi } from '../store/store-api.js';
import { eventually, hold } from './waits.js';

const switchIntervalMsMax = 3_000;
const retryDelayMs = 50;

type WatcherGroupOptions = {
  readonly api: Pick<StoreApi, 'connect'>;
  readonly directory: string;
  readonly endpoints: () => readonly string[];
  readonly prng: Prng;
  readonly isRealEtcd?: boolean | undefined;
};

export class WatcherGroup {
  readonly #options: WatcherGroupOptions;
  readonly #fromRevision: number;
  readonly #watchers: ResumingWatcher[];

  constructor(count: number, fromRevision: number, options: WatcherGroupOptions) {
    this.#options = options;
    this.#fromRevision = fromRevision;
    const names = Array.from({ length: count }, (_, i) => `${i + 1}`);
    this.#watchers = names.map((name, i) => new ResumingWatcher(name, i, fromRevision, options));
    for (const watcher of this.#watchers) watcher.start();
  }

  get records(): readonly Watcher[] {
    return this.#watchers.map(({ record }) => record);
  }

  /**
   * Stops the watchers once all have reached `revision`, or one has made no progress for `withinMs`.
   * Missed changes are left for the checker to report. Also adds a watcher that replays the whole
   * history, to find changes that no watcher saw live. If `signal` aborts, the watchers need not
   * have reached `revision`.
   */
  async finish(revision: number, withinMs: number, signal?: AbortSignal): Promise<void> {
    const replayWatcher = new ResumingWatcher(
      'of the whole history',
      0,
      this.#fromRevision,
      this.#options,
    );
    this.#watchers.push(replayWatcher);
    for (const watcher of this.#watchers) watcher.start();
    // Keep waiting as long as the slowest watcher makes progress. A v2 watcher needs one request for each
    // change, so on a busy machine it may be far behind.
    const lowestRevision = (): number =>
      Math.min(...this.#watchers.map(({ lastRevision }) => lastRevision));
    for (let previous = -Infinity; lowestRevision() > previous && lowestRevision() < revision;) {
      previous = lowestRevision();
      await eventually(() => lowestRevision() > previous, withinMs, signal);
    }
    await this.stop();
    if (signal?.aborted === true) return;
    for (const watcher of this.#watchers) watcher.until = revision;
  }

  async stop(): Promise<void> {
    await Promise.all(this.#watchers.map((watcher) => watcher.stop()));
  }
}

class ResumingWatcher {
  readonly #name: string;
  readonly #fromRevision: number;
  readonly #options: WatcherGroupOptions;
  readonly #prng: Prng;
  readonly #changes: Change[] = [];
  readonly #cleared: IndexCleared[] = [];
  readonly #firstEndpoint: number;
  #stopped = new AbortController();
  #watchLoop: Promise<void> | undefined;
  /** The watcher has received every change up to this revision, except those skipped after a compaction. */
  lastRevision: number;
  until: number | undefined;

  constructor(
    name: string,
    firstEndpoint: number,
    fromRevision: number,
    options: WatcherGroupOptions,
  ) {
    this.#name = name;
    this.#fromRevision = fromRevision;
    this.#options = options;
    this.#prng = options.prng.fork(name);
    this.lastRevision = fromRevision - 1;
    this.#firstEndpoint = firstEndpoint;
  }

  get record(): Watcher {
    return {
      name: this.#name,
      key: this.#options.directory,
      recursive: true,
      changes: this.#changes,
      from: this.#fromRevision,
      ...(this.until === undefined ? {} : { until: this.until }),
      ...(this.#cleared.length === 0 ? {} : { cleared: this.#cleared }),
    };
  }

  /** Starts watching. A watcher that has run before resumes where it stopped. */
  start(): void {
    if (this.#watchLoop !== undefined) return;
    this.#stopped = new AbortController();
    this.#watchLoop = this.#run(this.#stopped.signal);
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#watchLoop;
    this.#watchLoop = undefined;
  }

  async #run(signal: AbortSignal): Promise<void> {
    for (let round = this.#firstEndpoint; !signal.aborted; round += 1) {
      const allEndpoints = this.#options.endpoints();
      const offset = round % allEndpoints.length;
      const endpoints = [...allEndpoints.slice(offset), ...allEndpoints.slice(0, offset)];
      const client = this.#options.api.connect({ endpoints });
      const source = createChangeSource(client, this.#options.directory, this.#options);
      try {
        await this.#watch(source);
      } catch (error) {
        if (source.isHistoryGone(error)) await this.#skipAhead(source).catch(() => undefined);
        await hold(retryDelayMs, signal);
      } finally {
        client.close();
      }
    }
  }

  /**
   * Watches one member for a random time, and records its events. It never stops in the middle of a
   * revision's changes.
   */
  async #watch(source: ChangeSource): Promise<void> {
    const switchMember = new AbortController();
    const signal = AbortSignal.any([this.#stopped.signal, switchMember.signal]);
    const switchTimer = systemClock.sleep(switchIntervalMsMax * this.#prng.next(), { signal }).then(
      () => switchMember.abort(),
      () => undefined,
    );
    try {
      for await (const change of source.watch(this.lastRevision + 1, signal)) {
        this.#changes.push(change);
        this.lastRevision = change.index;
      }
    } finally {
      switchMember.abort();
      await switchTimer;
    }
  }

  /** Skips ahead to the current revision after a compaction, as a client does after listing the keys again. */
  async #skipAhead(source: ChangeSource): Promise<void> {
    const { revision, isKept } = await source.describeGap(this.lastRevision + 1);
    const gap = { after: this.lastRevision, next: revision + 1 };
    this.#cleared.push(isKept === undefined ? gap : { ...gap, isKept });
    this.lastRevision = revision;
  }
}
