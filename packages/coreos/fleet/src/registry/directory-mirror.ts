// A local copy of one registry directory, which a watch keeps up to date. Applying an event costs the
// same in any cluster, whereas a read grows with the cluster.
import { isEtcdError } from '@corral/etcd-client';
import type { EtcdClient, EtcdNode, KeyResponse } from '@corral/etcd-client';
import type { Clock, Logger } from '@corral/kit';
import { errorFields } from '@corral/kit/internal';
import { RegistryKeys } from './keys.js';
import type { ReadResult } from './keys.js';

export type DirectoryMirrorOptions = {
  readonly etcd: Pick<EtcdClient, 'keys' | 'watch'>;
  readonly prefix: string;
  readonly name: string;
  readonly enableWatches: boolean;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Decides how to handle a change. `entry` is the child directory that contains it, before the change. */
  readonly classify: (node: EtcdNode, entry: EtcdNode) => 'ignore' | 'apply' | 'read';
  /** Called when the content has changed or become stale. */
  readonly onChange: () => void;
  /** Called when the watch ends because the store no longer has its index. It may have missed nothing. */
  readonly onWatchLost: () => void;
};

/** etcd's error code for a watch index that is no longer in its history. */
const eventIndexClearedCode = 401;
/** How far back a resumed watch starts. etcd keeps 1,000 events. */
export const replayedEventsMax = 500;
/**
 * Each event takes a request, so one read is cheaper than following a burst. A burst is more than
 * `burstEventsMin` events in `burstWindowMs`, plus one for every `entriesPerEvent` entries. A
 * backlog that outlasts the window counts too, because a slow machine never reaches that rate.
 */
const [burstWindowMs, burstEventsMin, entriesPerEvent] = [1_000, 5, 50];
const removalActions = new Set(['delete', 'compareAndDelete', 'expire']);

export class DirectoryMirror {
  readonly #options: DirectoryMirrorOptions;
  readonly #keys: RegistryKeys;
  #content: ReadResult = { node: undefined, index: 0 };
  #isStale = true;
  #readAtMs = -Infinity;
  #watchController: AbortController | undefined;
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

  invalidate(): void {
    this.#isStale = true;
  }

  async readIfStale(): Promise<void> {
    if (!this.#isStale) return;
    this.#isStale = false;
    this.stopWatch();
    const startMs = this.#options.clock.now();
    try {
      this.#content = await this.#keys.read([this.#options.name], { recursive: true });
    } catch (error) {
      this.#isStale = true;
      throw error;
    }
    this.#readAtMs = startMs;
    this.#startWatch(this.#content.index + 1);
  }

  /** Replaces the watch, which may be hanging. Call this if the content was current shortly before `storeIndex`. */
  resumeWatch(storeIndex: number): void {
    const { index } = this.#content;
    // The index goes back when the store is restored from a backup.
    if (storeIndex < index) this.invalidate();
    if (!this.#isStale) this.#startWatch(Math.max(index, storeIndex - replayedEventsMax) + 1);
  }

  stopWatch(): void {
    this.#watchController?.abort();
    this.#watchController = undefined;
  }

  #startWatch(waitIndex: number): void {
    const { enableWatches, clock, logger, onChange, onWatchLost } = this.#options;
    this.stopWatch();
    if (!enableWatches) return;
    const { signal } = (this.#watchController = new AbortController());
    const startMs = clock.now();
    this.#follow(waitIndex, signal).catch((error: unknown) => {
      if (signal.aborted) return;
      if (!isEtcdError(error, eventIndexClearedCode)) {
        this.invalidate();
        logger.warn('cannot watch the registry; polling instead', errorFields(error));
      } else if (clock.now() - startMs < burstWindowMs) {
        // The store is so busy that another resumed watch would fail too.
        this.invalidate();
        onChange();
      } else onWatchLost();
    });
  }

  async #follow(waitIndex: number, signal: AbortSignal): Promise<void> {
    const { etcd, name, onChange } = this.#options;
    const key = this.#keys.path([name]);
    let isFirst = true;
    for await (const event of etcd.watch(key, { recursive: true, waitIndex, signal })) {
      if (signal.aborted) return;
      // The event is older than the request for it.
      const isBacklog = !isFirst && event.node.modifiedIndex <= event.etcdIndex;
      isFirst = false;
      if (this.#apply(event, isBacklog)) continue;
      this.invalidate();
      onChange();
      return;
    }
  }

  /** Counts an event, and returns whether it is part of a burst. */
  #countBurst(weight: number, isBacklog: boolean): boolean {
    const nowMs = this.#options.clock.now();
    if (nowMs - this.#burst.startMs >= burstWindowMs) {
      if (isBacklog) return true;
      this.#burst = { startMs: nowMs, eventCount: 0 };
    }
    this.#burst.eventCount += weight;
    const entryCount = this.#content.node?.nodes.length ?? 0;
    return weight > 0 && this.#burst.eventCount > burstEventsMin + entryCount / entriesPerEvent;
  }

  /** Returns false if the directory must be read instead. */
  #apply({ action, node }: KeyResponse, isBacklog: boolean): boolean {
    const { classify, onChange } = this.#options;
    const root = this.#content.node;
    const isRemoval = removalActions.has(action);
    // An event omits the children of a directory.
    if (root === undefined || !node.key.startsWith(`${root.key}/`) || (node.dir && !isRemoval))
      return false;
    const handling = classify(node, childToward(root, node.key));
    // fleet 1.0 rewrites ignored keys all the time, which must not cause reads while the watch keeps up.
    const weight = handling === 'ignore' && !isBacklog ? 0 : 1;
    if (handling === 'read' || this.#countBurst(weight, isBacklog)) return false;
    const changed =
      handling === 'apply' ? replaceKey(root, node.key, isRemoval ? [] : [node]) : root;
    this.#content = { node: changed, index: node.modifiedIndex };
    if (changed !== root) onChange();
    return true;
  }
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
