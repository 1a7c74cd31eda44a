// A local copy of one registry directory, which a watch keeps up to date. Applying an event costs the
// same in any cluster, whereas a read grows with the cluster. But each event takes a request, so
// during a burst of changes it is cheaper to poll.
import { isEtcdError } from '@corral/etcd-client';
import type { EtcdClient, EtcdNode, KeyResponse } from '@corral/etcd-client';
import type { Clock, Logger, Timer } from '@corral/kit';
import { errorFields } from '@corral/kit';
import { RegistryKeys } from './keys.js';
import type { ReadResult } from './keys.js';

type DirectoryMirrorOptions = {
  readonly etcd: Pick<EtcdClient, 'keys' | 'watch'>;
  readonly prefix: string;
  readonly name: string;
  readonly enableWatches: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  /** More events than this are a burst. The count falls by one per second, the cost of polling. */
  readonly burstEventCount: number;
  /** The interval of the reads that replace the watch during a burst. With 0, there is a single read. */
  readonly getPollMs: (lastReadMs: number) => number;
  /** Whether a change needs a quorum read. `entry` is the child directory that contains it, before the change. */
  readonly needsRead: (node: EtcdNode, entry: EtcdNode) => boolean;
  /** Called when the watch reports a removal, with the key as it was and the index of the removal. */
  readonly onRemoval: (prevNode: EtcdNode, index: number) => void;
  /** Called when the content has changed or become stale. */
  readonly onChange: () => void;
  /** Called when the watch ends because the store no longer has its index. It may have missed nothing. */
  readonly onWatchLost: () => void;
};

/** etcd's error code for a watch index that is no longer in its history. */
const eventIndexClearedCode = 401;
/** How far back a resumed watch starts. etcd keeps 1,000 events. */
export const replayedEventsMax = 500;
const burstWindowMs = 1_000;
/** Reading this many entries costs about as much as one event, so large directories tolerate more events. */
const entriesPerEvent = 100;
export const removalActions: ReadonlySet<string> = new Set([
  'delete',
  'compareAndDelete',
  'expire',
]);

export class DirectoryMirror {
  readonly #options: DirectoryMirrorOptions;
  readonly #keys: RegistryKeys;
  #content: ReadResult = { node: undefined, index: 0 };
  #isStale = true;
  #readAtMs = -Infinity;
  #watchController: AbortController | undefined;
  #pollTimer: Timer | undefined;
  #burst = { startMs: -Infinity, eventCount: 0 };

  constructor(options: DirectoryMirrorOptions) {
    this.#options = options;
    this.#keys = new RegistryKeys(options.etcd, options.prefix);
  }

  get content(): ReadResult {
    return this.#content;
  }

  /** The time at which the last successful read started. */
  get readAtMs(): number {
    return this.#readAtMs;
  }

  /** Whether a read is already scheduled. */
  get isPolling(): boolean {
    return this.#pollTimer !== undefined;
  }

  invalidate(): void {
    this.#isStale = true;
  }

  async readIfStale(): Promise<void> {
    if (!this.#isStale) return;
    this.#isStale = false;
    const polledContent = this.#pollTimer && this.#content;
    this.stop();
    const startMs = this.#options.clock.now();
    try {
      this.#content = await this.#keys.read([this.#options.name], { recursive: true });
    } catch (error) {
      this.#isStale = true;
      throw error;
    }
    this.#readAtMs = startMs;
    const pollMs = this.#options.getPollMs(this.#options.clock.now() - startMs);
    const isChanging =
      polledContent !== undefined &&
      sumIndexes(polledContent.node) !== sumIndexes(this.#content.node);
    if (isChanging && pollMs > 0) this.#pollAfter(pollMs);
    else this.#startWatch(this.#content.index + 1);
  }

  /** Replaces the watch, which may be hanging. Call this if the content was current shortly before `storeIndex`. */
  resumeWatch(storeIndex: number): void {
    const { index } = this.#content;
    // Reread the directory if the store's index has decreased, as it does after a restore from a backup.
    if (storeIndex < index) this.invalidate();
    if (!this.#isStale && !this.isPolling)
      this.#startWatch(Math.max(index, storeIndex - replayedEventsMax) + 1);
  }

  stop(): void {
    this.#watchController?.abort();
    this.#watchController = undefined;
    this.#pollTimer?.cancel();
    this.#pollTimer = undefined;
  }

  /** The first read after a quiet period comes soon, because most bursts are short. */
  #startPolling(): void {
    const { clock, getPollMs } = this.#options;
    const pollMs = getPollMs(0);
    const windowEndMs = this.#burst.startMs + Math.min(pollMs, burstWindowMs);
    this.#pollAfter(Math.max(0, Math.max(windowEndMs, this.#readAtMs + pollMs) - clock.now()));
  }

  #pollAfter(delayMs: number): void {
    this.#pollTimer = this.#options.clock.setTimer(delayMs, () => this.#requestRead());
  }

  #requestRead(): void {
    this.invalidate();
    this.#options.onChange();
  }

  #startWatch(waitIndex: number): void {
    const { enableWatches, clock, logger, onWatchLost } = this.#options;
    this.stop();
    if (!enableWatches) return;
    const { signal } = (this.#watchController = new AbortController());
    const startMs = clock.now();
    this.#follow(waitIndex, signal).catch((error: unknown) => {
      if (signal.aborted) return;
      if (!isEtcdError(error, eventIndexClearedCode)) {
        this.invalidate();
        logger.warn('cannot watch the registry; polling instead', errorFields(error));
      } else if (clock.now() - startMs < burstWindowMs) {
        // Reread the directory instead of resuming the watch. The watch fell out of etcd's event history
        // right after it started, so the store is too busy for another one to keep up.
        this.#requestRead();
      } else onWatchLost();
    });
  }

  async #follow(waitIndex: number, signal: AbortSignal): Promise<void> {
    const { etcd, name } = this.#options;
    const key = this.#keys.path([name]);
    let isFirst = true;
    for await (const event of etcd.watch(key, { recursive: true, waitIndex, signal })) {
      if (signal.aborted) return;
      // Detect that the watch is lagging: the event had already happened when the watch requested it.
      const isBacklog = !isFirst && event.node.modifiedIndex <= event.etcdIndex;
      isFirst = false;
      const next = this.#apply(event, isBacklog);
      if (next === 'follow') continue;
      if (next === 'read') this.#requestRead();
      else this.#startPolling();
      return;
    }
  }

  /** Counts an event, and returns whether it is part of a burst. */
  #countBurst(weight: number, isBacklog: boolean): boolean {
    const nowMs = this.#options.clock.now();
    const windowCount = Math.floor((nowMs - this.#burst.startMs) / burstWindowMs);
    if (windowCount > 0) {
      // Treat a watch that lags after the window has ended as a burst. A slow machine handles events too
      // slowly to ever reach the count limit below.
      if (isBacklog) return true;
      this.#burst = {
        startMs: nowMs,
        eventCount: Math.max(0, this.#burst.eventCount - windowCount),
      };
    }
    const entryCount = this.#content.node?.nodes.length ?? 0;
    const countMax = this.#options.burstEventCount + entryCount / entriesPerEvent;
    if (this.#burst.eventCount + weight > countMax) return true;
    this.#burst.eventCount += weight;
    return false;
  }

  /** Returns how to continue. */
  #apply({ action, node, prevNode }: KeyResponse, isBacklog: boolean): 'follow' | 'read' | 'poll' {
    const { needsRead, onChange, onRemoval, getPollMs } = this.#options;
    const root = this.#content.node;
    const isRemoval = removalActions.has(action);
    if (isRemoval && prevNode !== undefined) onRemoval(prevNode, node.modifiedIndex);
    // Reread the directory if the event cannot be applied to the local copy. For example, an event for a
    // directory omits its children.
    if (root === undefined || !node.key.startsWith(`${root.key}/`) || (node.dir && !isRemoval))
      return 'read';
    const isIgnored = isLaunchedMarker(node);
    if (!isIgnored && needsRead(node, childToward(root, node.key))) return 'read';
    // While the watch keeps up, do not count a launched marker toward a burst, because fleet 1.0 rewrites
    // these keys constantly. If polling is throttled, a marker whose value changed still counts.
    const isFree =
      isIgnored && !isBacklog && (node.value === prevNode?.value || getPollMs(0) === 0);
    const changed = isIgnored ? root : replaceKey(root, node.key, isRemoval ? [] : [node]);
    this.#content = { node: changed, index: node.modifiedIndex };
    if (changed !== root) onChange();
    return this.#countBurst(isFree ? 0 : 1, isBacklog) ? 'poll' : 'follow';
  }
}

/** No scheduling decision depends on these keys. */
function isLaunchedMarker({ key }: EtcdNode): boolean {
  return /\/job\/[^/]+\/job-state$/.test(key);
}

/** Changes when a key is set or removed, but not when its TTL is refreshed or a marker is rewritten. */
function sumIndexes(node: EtcdNode | undefined): number {
  if (node === undefined) return 0;
  if (isLaunchedMarker(node)) return 1;
  return node.nodes.reduce((sum, child) => sum + sumIndexes(child), node.createdIndex);
}

/** Returns the child of `directory` on the path to `key`, or an empty directory in its place. */
function childToward(directory: EtcdNode, key: string): EtcdNode {
  const end = key.indexOf('/', directory.key.length + 1);
  const childKey = end < 0 ? key : key.slice(0, end);
  return (
    directory.nodes.find((node) => node.key === childKey) ?? {
      ...directory,
      key: childKey,
      nodes: [],
    }
  );
}

function replaceKey(directory: EtcdNode, key: string, replacement: readonly EtcdNode[]): EtcdNode {
  const child = childToward(directory, key);
  const others = directory.nodes.filter((node) => node !== child);
  const changed = child.key === key ? replacement : [replaceKey(child, key, replacement)];
  return { ...directory, nodes: [...others, ...changed] };
}
