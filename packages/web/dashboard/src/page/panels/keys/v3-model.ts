// The state of the v3 key browser: the keys with a given prefix, kept up to date by a watch.
import { batch, signal } from '@preact/signals';
import type { BrowserClock } from '../../common/clock.js';
import { listKeys, readV3Key, watchKeys } from './v3-client.js';
import type { Bytes, V3Change, V3Key } from './v3-client.js';

export const listedKeysMax = 1_000;
const retryMs = 1_000;

export class V3KeysModel {
  readonly prefix = signal<Bytes>('');
  /** The listed keys without their values, in the store's order. Undefined before the first response. */
  readonly keys = signal<readonly V3Key[] | undefined>(undefined);
  readonly hasMore = signal(false);
  readonly selected = signal<V3Key | undefined>(undefined);
  readonly isSelectedDeleted = signal(false);
  readonly revision = signal(0);
  /** The error that interrupted the watch, in which case the list may be stale. Null while the watch works. */
  readonly watchError = signal<unknown>(undefined);
  readonly #clock: BrowserClock;
  #watch: AbortController | undefined;

  constructor(clock: BrowserClock) {
    this.#clock = clock;
  }

  start(): () => void {
    this.#restart();
    return () => {
      this.#watch?.abort();
      this.#watch = undefined;
    };
  }

  setPrefix(prefix: Bytes): void {
    this.prefix.value = prefix;
    this.#restart();
  }

  async select(key: Bytes): Promise<void> {
    const item = await readV3Key(key);
    batch(() => {
      this.isSelectedDeleted.value = item === undefined;
      this.selected.value = item ?? this.keys.value?.find((entry) => entry.key === key);
    });
  }

  #restart(): void {
    this.#watch?.abort();
    this.#watch = new AbortController();
    void this.#runWatch(this.#watch.signal);
  }

  async #runWatch(abortSignal: AbortSignal): Promise<void> {
    while (!abortSignal.aborted) {
      try {
        const { keys, count, revision } = await listKeys(this.prefix.value, listedKeysMax);
        if (this.#watch?.signal !== abortSignal) return;
        batch(() => {
          this.keys.value = keys;
          this.hasMore.value = count > keys.length;
          this.revision.value = revision;
          this.watchError.value = null;
        });
        // Reload the selected key, which may have changed while no watch was running.
        const { selected } = this;
        if (selected.value !== undefined) await this.select(selected.value.key);
        for await (const changes of watchKeys(this.prefix.value, revision + 1, abortSignal)) {
          this.#apply(changes);
          // Wait for the next frame, so that changes that arrive meanwhile cause a single render.
          await new Promise((resolve) => requestAnimationFrame(resolve));
        }
      } catch (error) {
        if (this.#watch?.signal !== abortSignal) return;
        this.watchError.value = error;
      }
      await new Promise<void>((resolve) => this.#clock.setTimer(retryMs, resolve));
    }
  }

  #apply(changes: readonly V3Change[]): void {
    if (changes.length === 0) return;
    const keysByName = new Map((this.keys.value ?? []).map((item) => [item.key, item]));
    const lastListedKey = this.keys.value?.at(-1)?.key ?? '';
    batch(() => {
      for (const { isDeleted, item } of changes) {
        if (isDeleted) keysByName.delete(item.key);
        else if (!this.hasMore.value || item.key <= lastListedKey)
          keysByName.set(item.key, withoutValue(item));
        this.revision.value = Math.max(this.revision.value, item.modRevision);
        if (item.key !== this.selected.value?.key) continue;
        this.isSelectedDeleted.value = isDeleted;
        // A deleted key stays on display with its last value.
        if (!isDeleted) this.selected.value = item;
      }
      const sorted = [...keysByName.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
      this.hasMore.value ||= sorted.length > listedKeysMax;
      this.keys.value = sorted.slice(0, listedKeysMax);
    });
  }
}

/** Only the selected key's value is kept in memory. */
function withoutValue({ key, createRevision, modRevision, version }: V3Key): V3Key {
  return { key, createRevision, modRevision, version };
}
