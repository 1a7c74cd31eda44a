// Watches a directory through either API, so that a workload's watchers need not know which one.
import type { Change } from '@corral/history-checker';
import { isEtcdError } from '@corral/etcd-client';
import type { EtcdClient } from '@corral/etcd-client';
import { Etcd3ApiError } from '@corral/etcd-client/v3';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import type { StoreClient } from './store-api.js';

export interface ChangeSource {
  watch(fromRevision: number, signal: AbortSignal): AsyncIterable<Change>;
  /** Whether `watch` failed because the store no longer has the requested revision. */
  isHistoryGone(error: unknown): boolean;
  /** Returns the current revision and, with the v3 API, whether a read at `missingRevision` still succeeds. */
  describeGap(
    missingRevision: number,
  ): Promise<{ readonly revision: number; readonly isKept?: boolean }>;
}

/** The gRPC status code for a compacted revision. */
const outOfRangeCode = 11;
/** The v2 error code for an index that has left the event history. */
const indexClearedCode = 401;

/**
 * With `isRealEtcd`, the source works around the known bugs of watches that are open while etcd installs a
 * snapshot. Corral's etcd must not have those bugs.
 */
export function createChangeSource(
  { etcd2, etcd3 }: StoreClient,
  directory: string,
  { isRealEtcd = false }: { readonly isRealEtcd?: boolean | undefined } = {},
): ChangeSource {
  if (etcd3 !== undefined) {
    const source = createV3Source(etcd3, directory);
    return isRealEtcd ? withoutRepeatedEvents(source) : source;
  }
  if (etcd2 !== undefined) {
    const source = createV2Source(etcd2, directory);
    return isRealEtcd ? withoutSkippedEvents(source) : source;
  }
  throw new TypeError('this store client cannot watch');
}

function createV3Source(etcd3: Etcd3Client, directory: string): ChangeSource {
  const range = { prefix: `${directory}/` };
  return {
    async *watch(fromRevision, signal) {
      for await (const { type, kv } of etcd3.watch(range, { fromRevision, signal })) {
        yield { index: kv.modRevision, key: kv.key, value: type === 'put' ? kv.value : undefined };
      }
    },
    isHistoryGone: (error) => error instanceof Etcd3ApiError && error.status === outOfRangeCode,
    async describeGap(missingRevision) {
      const isKept = await etcd3.list(range, { revision: missingRevision, limit: 1 }).then(
        () => true,
        (error: unknown) => {
          if (error instanceof Etcd3ApiError) return false;
          throw error;
        },
      );
      const { revision } = await etcd3.list(range, { limit: 1 });
      return { revision, isKept };
    },
  };
}

function createV2Source(etcd2: EtcdClient, directory: string): ChangeSource {
  return {
    async *watch(waitIndex, signal) {
      const events = etcd2.watch(directory, { recursive: true, waitIndex, signal });
      for await (const { action, node } of events) {
        const isRemoval = action === 'delete' || action === 'compareAndDelete';
        yield {
          index: node.modifiedIndex,
          key: node.key,
          value: isRemoval ? undefined : node.value,
        };
      }
    },
    isHistoryGone: (error) => isEtcdError(error, indexClearedCode),
    describeGap: async () => ({ revision: (await etcd2.keys.get('', { quorum: true })).etcdIndex }),
  };
}

/**
 * In a real etcd, a pending v2 long poll ignores the events in a snapshot, and returns the first event after it.
 * The event history is right, so an event that follows a gap is requested again.
 */
export function withoutSkippedEvents(source: ChangeSource): ChangeSource {
  const readFirst = async (index: number, signal: AbortSignal) => {
    for await (const change of source.watch(index, signal)) return change;
    return undefined;
  };
  return {
    ...source,
    async *watch(fromRevision, signal) {
      for (let next = fromRevision; ;) {
        let change = await readFirst(next, signal);
        if (change !== undefined && change.index > next) change = await readFirst(next, signal);
        if (change === undefined) return;
        yield change;
        next = Math.max(next, change.index) + 1;
      }
    },
  };
}

/**
 * In older releases of etcd, a snapshot rewinds a v3 watch to where it started (etcd issue 15271). The watch then
 * repeats its events, or is canceled if they have been compacted.
 */
export function withoutRepeatedEvents(source: ChangeSource): ChangeSource {
  const watch: ChangeSource['watch'] = async function* (fromRevision, signal) {
    const delivered = new Set<string>();
    let next = fromRevision;
    try {
      for await (const change of source.watch(fromRevision, signal)) {
        const id = `${change.index} ${change.key}`;
        if (delivered.has(id)) continue;
        delivered.add(id);
        next = change.index + 1;
        yield change;
      }
    } catch (error) {
      if (next === fromRevision || !source.isHistoryGone(error)) throw error;
      yield* watch(next, signal);
    }
  };
  return { ...source, watch };
}
