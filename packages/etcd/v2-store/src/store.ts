// The v2 key tree as a deterministic state machine. Each successful command produces one event and
// takes one index. The store uses no clock, randomness or promises. The command semantics are in
// writes.ts, and the watch semantics in watch-hub.ts.
import type { CommandResult } from './commands/commands.js';
import { contentHash } from './tree/content-hash.js';
import type { StoreError, StoreErrorCode } from './commands/errors.js';
import { StoreSnapshotError } from './commands/errors.js';
import type { Event, NodeView } from './tree/event.js';
import { EventHistory } from './watch/event-history.js';
import { TreeListing } from './tree/listing.js';
import type { Listing } from './tree/listing.js';
import type { TreeNode } from './tree/node.js';
import { cleanPath } from './tree/path.js';
import { importContent, exportNodes } from './plain-content.js';
import type { PlainContent, PlainNode } from './plain-content.js';
import { readSnapshot } from './snapshot-reader.js';
import type { ContentOptions, StoreContent } from './snapshot-reader.js';
import { SnapshotWriter } from './snapshot-writer.js';
import type { Counters, StoreStats } from './store-stats.js';
import { countWrite, newCounters } from './store-stats.js';
import { Tree } from './tree/tree.js';
import { toNodeViewWithChildren, toNodeView } from './tree/node-views.js';
import type { EventListener } from './watch/watch-hub.js';
import { HubWatcher, WatchHub, matchesRecord } from './watch/watch-hub.js';
import type { Change, WriteCommand } from './commands/writes.js';
import { expireNode, write } from './commands/writes.js';

type StoreOptions = {
  /**
   * Directories that always exist, such as "/0" and "/1". Commands can change their children, but
   * not the directories themselves.
   */
  readonly namespaces?: readonly string[];
  /** Number of past events that a watch can start from. Defaults to 1000. */
  readonly historyMax?: number;
};

type GetOptions = { readonly recursive: boolean; readonly sorted: boolean };

type WatchOptions = {
  readonly path: string;
  readonly recursive: boolean;
  /** Whether to keep watching after the first event. */
  readonly stream: boolean;
  /** The first index to watch, or 0 to start with the next change. */
  readonly sinceIndex: number;
};

/** An active watch. `close` is idempotent, and a one-shot watcher closes itself after its event. */
export interface Watcher {
  /** The store index when the watch was created. */
  readonly startIndex: number;
  close(): void;
}

type ErrorResult = { readonly ok: false; readonly error: StoreError };
type WatchResult = { readonly ok: true; readonly watcher: Watcher } | ErrorResult;
type ListResult =
  | { readonly ok: true; readonly file: NodeView }
  | { readonly ok: true; readonly listing: Listing }
  | ErrorResult;

/** A snapshot being written. Call `next` until it returns undefined. Each call does about `maxBytes` of work. */
export interface SnapshotInProgress {
  next(maxBytes: number): Uint8Array | undefined;
  /** Abandons the snapshot so that another can start. Safe to call after it has finished. */
  cancel(): void;
}

const historyMaxDefault = 1000;

export class Store {
  readonly #namespaces: readonly string[];
  readonly #historyMax: number;
  readonly #hub = new WatchHub();
  #tree: Tree;
  #history: EventHistory;
  #counters: Counters = newCounters();
  #index = 0;
  #snapshot: SnapshotWriter | undefined;

  constructor(options: StoreOptions = {}) {
    this.#namespaces = (options.namespaces ?? []).map(cleanPath);
    this.#historyMax = options.historyMax ?? historyMaxDefault;
    this.#tree = new Tree(this.#namespaces);
    this.#history = new EventHistory(this.#historyMax);
  }

  /** The store index, which every successful change increments. */
  get index(): number {
    return this.#index;
  }

  /**
   * Number of nodes with an expiration. No expire command is needed while it is 0. Nodes in a
   * removed directory still count until `tidy` has cleaned them up.
   */
  get expiringNodes(): number {
    return this.#tree.ttlHeap.size;
  }

  /** Applies one command and notifies watchers before returning. A rejected command changes nothing. */
  apply(command: WriteCommand): CommandResult {
    const outcome = write(this.#tree, this.#index + 1, command);
    const ok = outcome.kind === 'change';
    countWrite(this.#counters, command.kind, ok);
    if (!ok) return this.#reject(outcome.code, outcome.cause);
    this.#commit(outcome);
    return { ok: true, event: outcome.event };
  }

  /**
   * Removes every node that expires at or before `now` (epoch milliseconds on the leader's clock),
   * in order of expiration. Each removal produces one event and takes one index. The descendants of
   * an expired directory get no events of their own. Stops after `limit` nodes, and a later call
   * continues from there.
   */
  expire(now: number, limit = Infinity): readonly Event[] {
    const events: Event[] = [];
    while (events.length < limit) {
      const node = this.#tree.nextToExpire();
      if (node?.expiration === undefined || node.expiration > now) break;
      const change = expireNode(this.#tree, this.#index + 1, node);
      this.#counters.expireCount += 1;
      this.#commit(change);
      events.push(change.event);
    }
    return events;
  }

  /**
   * Runs one step of the cleanup after the removal of a large directory. Clients cannot observe
   * this cleanup. Returns true if no work is left.
   */
  tidy(): boolean {
    return this.#tree.cleanUpStep();
  }

  /** Reads a file, or a directory with its visible children. */
  get(path: string, options: GetOptions): CommandResult {
    const key = cleanPath(path);
    const node = this.#findForRead(key);
    if (node === undefined) return this.#rejectMissing(key);
    return {
      ok: true,
      event: {
        action: 'get',
        node: toNodeViewWithChildren(node, key, options),
        prevNode: undefined,
        storeIndex: this.#index,
        refresh: false,
        created: false,
      },
    };
  }

  /** Like `get`, but lists a directory of any size incrementally. A file is returned immediately. */
  list(path: string, options: GetOptions): ListResult {
    const key = cleanPath(path);
    const node = this.#findForRead(key);
    if (node === undefined) return this.#rejectMissing(key);
    if (node.value !== undefined) return { ok: true, file: toNodeView(node, key) };
    return { ok: true, listing: new TreeListing(this.#tree.readViews, node, key, options) };
  }

  /**
   * Watches a path, which need not exist. Matching past events are delivered before this call
   * returns, and later ones from within `apply`, `expire` and `restore`. A listener must not throw
   * or call back into the store, except to close watchers.
   *
   * If a restore skips events that the watcher may have wanted, the watcher is closed and `onLost`
   * is called. Without `onLost`, the watcher stays open and misses those events.
   */
  watch(options: WatchOptions, listener: EventListener, onLost?: () => void): WatchResult {
    const startIndex = this.#index;
    const sinceIndex = options.sinceIndex === 0 ? startIndex + 1 : options.sinceIndex;
    if (sinceIndex < this.#history.oldestIndex) {
      const range = `${this.#history.oldestIndex}/${sinceIndex}`;
      return this.#reject(401, `the requested history has been cleared [${range}]`);
    }
    const path = cleanPath(options.path);
    const { recursive, stream } = options;
    const watcher = new HubWatcher(path, { recursive, stream, sinceIndex }, listener, onLost);
    this.#replay(watcher, sinceIndex);
    if (!watcher.closed) this.#hub.add(watcher);
    return { ok: true, watcher: { startIndex, close: () => this.#hub.close(watcher) } };
  }

  stats(): StoreStats {
    return { ...this.#counters, watchers: this.#hub.count };
  }

  /**
   * Returns a hash of the index and the tree as 32 hex digits. Equal stores have equal hashes.
   * History and counters are excluded, because members may keep histories of different lengths and
   * count their own reads. The hash detects divergence but is not cryptographic. It visits every
   * node, so keep it out of hot paths.
   */
  hash(): string {
    return contentHash(this.#tree.root, this.#index);
  }

  /**
   * Starts a consistent, copy-on-write snapshot, which is written as binary chunks while later
   * commands run. Throws an `E_SNAPSHOT_BUSY` `StoreSnapshotError` if another snapshot is in
   * progress.
   */
  beginSnapshot(): SnapshotInProgress {
    if (this.#snapshot?.isFinished === false) {
      throw new StoreSnapshotError(
        'E_SNAPSHOT_BUSY',
        'cannot begin a snapshot of the store while another one is written; finish or cancel it',
      );
    }
    const head = { index: this.#index, counters: this.#counters };
    const writer = new SnapshotWriter(this.#tree, head, this.#history.toArray());
    this.#snapshot = writer;
    return { next: (maxBytes) => writer.next(maxBytes), cancel: () => writer.cancel() };
  }

  /**
   * Replaces the store's content with a snapshot, whose chunks may be split at any position. If the
   * snapshot is damaged, throws an `E_SNAPSHOT_DAMAGED` `StoreSnapshotError` and changes nothing.
   * Active watchers stay open and receive the events that the restored history adds. A snapshot in
   * progress continues with the old content.
   */
  restore(chunks: Iterable<Uint8Array>): void {
    const steps = this.restoreInParts(chunks);
    let step = steps.next();
    while (step.done !== true) step = steps.next();
    step.value();
  }

  /**
   * Like `restore`, but yields after each frame. The generator returns a function that swaps in the
   * new content, and the store is unchanged until that function is called.
   */
  *restoreInParts(chunks: Iterable<Uint8Array>): Generator<undefined, () => void> {
    const content = yield* readSnapshot(chunks, this.#contentOptions());
    return () => this.#replaceContent(content);
  }

  /** Replaces the store's content, as `restore` does, with content imported from another program. */
  load(content: PlainContent): void {
    this.#replaceContent(importContent(content, this.#contentOptions()));
  }

  /** Returns all nodes, including hidden ones, in the format that `load` accepts. */
  nodes(): Iterable<PlainNode> {
    return exportNodes(this.#tree.root);
  }

  #findForRead(key: string): TreeNode | undefined {
    const node = this.#tree.find(key);
    this.#counters[node === undefined ? 'getsFail' : 'getsSuccess'] += 1;
    return node;
  }

  #rejectMissing(key: string): ErrorResult {
    const { code, cause } = this.#tree.explainMissing(key);
    return this.#reject(code, cause);
  }

  #commit({ event, removedDirectory, removedNames }: Change): void {
    this.#index = event.storeIndex;
    this.#history.add({ event, removedNames });
    this.#hub.notify(event, removedDirectory);
  }

  #contentOptions(): ContentOptions {
    return { namespaces: this.#namespaces, historyMax: this.#historyMax };
  }

  #replaceContent(content: StoreContent): void {
    const previousIndex = this.#index;
    this.#tree = content.tree;
    this.#history = content.history;
    this.#snapshot = undefined;
    this.#counters = content.counters;
    this.#index = content.index;
    for (const watcher of this.#hub.all()) this.#catchUp(watcher, previousIndex);
  }

  /** Delivers past events starting at `fromIndex`. A one-shot watcher is closed by its first event. */
  #replay(watcher: HubWatcher, fromIndex: number): void {
    for (let index = fromIndex; index <= this.#history.lastIndex; index += 1) {
      const record = this.#history.at(index);
      if (record === undefined || !matchesRecord(watcher, record)) continue;
      if (!watcher.stream) this.#hub.close(watcher);
      watcher.listener(record.event);
      if (watcher.closed) return;
    }
  }

  #catchUp(watcher: HubWatcher, previousIndex: number): void {
    const fromIndex = Math.max(watcher.sinceIndex, previousIndex + 1);
    if (fromIndex < this.#history.oldestIndex && watcher.onLost !== undefined) {
      this.#hub.close(watcher);
      watcher.onLost();
      return;
    }
    this.#replay(watcher, Math.max(fromIndex, this.#history.oldestIndex));
  }

  #reject(code: StoreErrorCode, cause: string): ErrorResult {
    return { ok: false, error: { code, cause, index: this.#index } };
  }
}
