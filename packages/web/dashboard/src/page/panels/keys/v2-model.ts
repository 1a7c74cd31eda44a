// The state of the v2 key browser: the loaded keys, the expanded directories, the selection, and
// the watches that keep the keys up to date.
import { batch, signal } from '@preact/signals';
import type { BrowserClock } from '../../common/clock.js';
import { KeyTree } from './key-tree.js';
import type { Key, StoreEvent } from './key-tree.js';
import { StoreError, nextEvent, readKey, storeErrorCodes } from './v2-client.js';

/** fleet's hidden directory. It is requested by name, because the store does not list hidden keys. */
const wellKnownHiddenPaths = ['/_coreos.com'];
/** Each watch holds one of the six connections that a browser allows per server, across all tabs. */
const watchesMax = 3;
const retryMs = 1_000;
/**
 * How long past its TTL a key may stay before its directory is reloaded. Also the interval of that
 * check, and how long `changeTimes` keeps an entry.
 */
const overdueMs = 2_000;

export class V2KeysModel {
  readonly tree = new KeyTree();
  /** Incremented on every change to `tree`. */
  readonly revision = signal(0);
  readonly expanded = signal<ReadonlySet<string>>(new Set());
  readonly selected = signal<string | undefined>(undefined);
  readonly includeHidden = signal(false);
  readonly storeIndex = signal(0);
  /**
   * The error that interrupted a watch, in which case the tree may be stale. Null while the watches
   * work, and undefined before the first response.
   */
  readonly watchError = signal<unknown>(undefined);
  /** When each recently changed path was changed. The tree highlights these rows. */
  readonly changeTimes = new Map<string, number>();
  /** For each watched path, the index at which its watch resumes. */
  readonly #nextIndexes = new Map<string, number>();
  readonly #watches = new Map<string, AbortController>();
  #pendingEvents: StoreEvent[] = [];
  #isRunning = false;
  readonly #clock: BrowserClock;

  constructor(clock: BrowserClock) {
    this.#clock = clock;
  }

  /** Starts watching, resuming where the previous watches stopped. Returns a function that stops them. */
  start(): () => void {
    this.#isRunning = true;
    if (this.#nextIndexes.size === 0) this.#nextIndexes.set('/', 0);
    for (const root of this.#nextIndexes.keys()) this.#watch(root);
    const timer = this.#clock.every(overdueMs, () => void this.#readOverdue());
    return () => {
      this.#isRunning = false;
      timer.cancel();
      for (const watch of this.#watches.values()) watch.abort();
      this.#watches.clear();
    };
  }

  /** Loads the directory if necessary. Rejects with the store's error. */
  async expand(path: string): Promise<void> {
    this.expanded.value = new Set([...this.expanded.value, path]);
    if (this.tree.listNames(path) === undefined) await this.#read(path);
  }

  collapse(path: string): void {
    this.expanded.value = new Set([...this.expanded.value].filter((openPath) => openPath !== path));
  }

  /** Selects a key and expands its ancestors. Rejects if the key does not exist. */
  async goTo(targetPath: string): Promise<void> {
    const names = targetPath.split('/').filter((name) => name !== '');
    const paths = names.map((_, index) => `/${names.slice(0, index + 1).join('/')}`);
    const lastPath = paths.at(-1);
    if (lastPath === undefined) return;
    if (names.some((name) => name.startsWith('_'))) this.includeHidden.value = true;
    for (const path of paths) {
      if (this.tree.getKey(path) === undefined) await this.#read(path);
      if (path !== lastPath && this.tree.getKey(path)?.isDirectory === true)
        await this.expand(path);
    }
    this.selected.value = lastPath;
  }

  async showHidden(isShown: boolean): Promise<void> {
    this.includeHidden.value = isShown;
    if (!isShown) return;
    for (const path of wellKnownHiddenPaths) {
      await this.#read(path).catch((error: unknown) => {
        if (!isKeyNotFound(error)) throw error;
      });
    }
  }

  async refresh(path: string): Promise<void> {
    await this.#read(path).catch(() => undefined);
  }

  /** Shows the result of the user's own write without waiting for the watch to report it. */
  applyResponse(event: StoreEvent): void {
    this.#pendingEvents.push(event);
    this.#flushEvents();
  }

  getKey(path: string | undefined): Key | undefined {
    return path === undefined ? undefined : this.tree.getKey(path);
  }

  /** Loads a key or directory into the tree, and returns the store index of the read. */
  async #read(path: string): Promise<number> {
    const root = findWatchRoot(path);
    let result = await readKey(path);
    // A lagging member may return data that is older than the events already received. In that
    // case, repeat the read with quorum.
    if (result.index < (this.#nextIndexes.get(root) ?? 0) - 1) {
      result = await readKey(path, { quorum: true });
    }
    const { node, index } = result;
    batch(() => {
      this.tree.load(node, index, this.#clock.wallTime());
      this.#advanceIndex(index);
      this.revision.value += 1;
    });
    if (!this.#nextIndexes.has(root)) {
      this.#nextIndexes.set(root, index + 1);
      this.#evictOldestWatch();
      if (this.#isRunning) this.#watch(root);
    }
    return index;
  }

  #watch(root: string): void {
    const watch = new AbortController();
    this.#watches.set(root, watch);
    void this.#runWatch(root, watch.signal);
  }

  /**
   * Drops the oldest hidden subtree and its watch when there are too many watches. Each hidden
   * subtree needs its own watch, because a watch on a parent gets no events for hidden keys.
   */
  #evictOldestWatch(): void {
    const [, oldest] = this.#nextIndexes.keys();
    if (this.#nextIndexes.size <= watchesMax || oldest === undefined) return;
    this.#nextIndexes.delete(oldest);
    this.#watches.get(oldest)?.abort();
    this.#watches.delete(oldest);
    this.expanded.value = new Set(
      [...this.expanded.value].filter((path) => findWatchRoot(path) !== oldest),
    );
    this.tree.remove(oldest);
  }

  async #runWatch(root: string, signal: AbortSignal): Promise<void> {
    const clearError = (): void => void (this.watchError.value = null);
    while (!signal.aborted) {
      try {
        const waitIndex = this.#nextIndexes.get(root) ?? 0;
        if (waitIndex === 0) this.#nextIndexes.set(root, (await this.#reload(root)) + 1);
        else {
          const event = await nextEvent(root, waitIndex, signal, clearError);
          if (event === undefined) await this.#waitBeforeRetry(signal);
          else this.#enqueueEvent(root, event);
        }
        clearError();
      } catch (error) {
        if (this.#watches.get(root)?.signal !== signal) return;
        if (error instanceof StoreError && error.code === storeErrorCodes.eventIndexCleared) {
          // The store has dropped events that this watch has not seen yet. Index 0 triggers a
          // reload of everything under this root.
          this.#nextIndexes.set(root, 0);
        } else {
          this.watchError.value = error;
          await this.#waitBeforeRetry(signal);
        }
      }
    }
  }

  /**
   * Reloads all loaded directories under a watched path. Returns the lowest store index among those
   * reads, so that the watch can resume without missing an event.
   */
  async #reload(root: string): Promise<number> {
    const indexes: number[] = [];
    const directories = this.tree.directories.filter((path) => findWatchRoot(path) === root);
    for (const path of new Set([root, ...directories])) {
      if (path !== root && this.tree.listNames(path) === undefined) continue;
      try {
        indexes.push(await this.#read(path));
      } catch (error) {
        if (!isKeyNotFound(error)) throw error;
        this.tree.remove(path);
      }
    }
    return Math.min(...indexes);
  }

  #enqueueEvent(root: string, event: StoreEvent): void {
    this.#nextIndexes.set(root, (event.node.modifiedIndex ?? 0) + 1);
    this.#pendingEvents.push(event);
    // Apply events once per animation frame, so that a burst causes a single render.
    if (this.#pendingEvents.length === 1) requestAnimationFrame(() => this.#flushEvents());
  }

  #flushEvents(): void {
    const [events, now] = [this.#pendingEvents, this.#clock.wallTime()];
    this.#pendingEvents = [];
    batch(() => {
      for (const [path, changedAt] of this.changeTimes)
        if (changedAt < now - overdueMs) this.changeTimes.delete(path);
      for (const event of events) {
        const changedPath = this.tree.apply(event, now);
        this.changeTimes.set(changedPath, now);
        this.#advanceIndex(event.node.modifiedIndex ?? 0);
      }
      if (events.length > 0) this.revision.value += 1;
    });
  }

  #advanceIndex(index: number): void {
    this.storeIndex.value = Math.max(this.storeIndex.value, index);
  }

  #waitBeforeRetry(signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const timer = this.#clock.setTimer(retryMs, resolve);
      signal.addEventListener('abort', () => {
        timer.cancel();
        resolve();
      });
    });
  }

  async #readOverdue(): Promise<void> {
    const [path] = this.tree.findOverdueDirectories(this.#clock.wallTime() - overdueMs);
    // Ignore errors here. If the store does not respond, the watch reports it.
    if (path !== undefined) await this.#read(path).catch(() => undefined);
  }
}

/**
 * Returns the path to watch for changes to `path`. Hidden keys (`_name`) do not notify watches on
 * their parents, so this is `path` up to its last hidden component, or `/` if it has none.
 */
function findWatchRoot(path: string): string {
  const names = path.split('/');
  const lastHidden = names.findLastIndex((name) => name.startsWith('_'));
  return lastHidden === -1 ? '/' : names.slice(0, lastHidden + 1).join('/');
}

function isKeyNotFound(error: unknown): boolean {
  return error instanceof StoreError && error.code === storeErrorCodes.keyNotFound;
}
