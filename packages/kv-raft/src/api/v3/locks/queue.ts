// The wait queue for locks and elections. Each client creates a key under the queue's name, and the
// oldest key is first in line. The key layout matches etcd's client library, so clients that use
// the library share the same queue.
import { rpcs } from '@corral/v3-protocol';
import type { KeyValue, TxnRequest } from '@corral/mvcc';
import type { Caller } from '../calls/callers.js';
import type { kvCalls } from '../calls/kv-calls.js';
import type { leaseCalls } from '../calls/lease-calls.js';
import { etcdError } from '../calls/errors.js';
import type { V3Member } from '../calls/v3-member.js';
import type { WatchRegistry } from '../calls/watches.js';

/** The TTL of the lease that is created when a request specifies none. */
const defaultLeaseTtlSeconds = 60;
const noBytes = new Uint8Array(0);

type QueueEntry = { readonly key: string; readonly rev: number; readonly lease: bigint };

export type LockQueueDependencies = {
  readonly member: V3Member;
  readonly kv: ReturnType<typeof kvCalls>;
  readonly leases: ReturnType<typeof leaseCalls>;
  readonly watches: WatchRegistry;
};

export class LockQueue {
  readonly #dependencies: LockQueueDependencies;

  constructor(dependencies: LockQueueDependencies) {
    this.#dependencies = dependencies;
  }

  /**
   * Adds the client to the queue. If the client is already queued, its entry and value stay
   * unchanged. The transaction also reads the queue, so that joining requires read permission.
   */
  async enqueue(name: string, requestedLease: bigint, value: string, caller: Caller) {
    const lease = requestedLease === 0n ? await this.#grantLease(caller) : requestedLease;
    // Like Go, format a negative ID as hex with a minus sign.
    const key = `${name}/${lease.toString(16)}`;
    const readFirst = { requestRange: oldestKeyRequest(name) };
    const txn = await this.txn(
      {
        compare: [{ ...equalCompare, target: compareTargets.create, key }],
        success: [{ requestPut: { ...defaultPut, key, value, lease } }, readFirst],
        failure: [{ requestRange: { ...defaultRange, key } }, readFirst],
      },
      caller,
    );
    const [existing, leader] = txn.responses.map(({ responseRange }) => responseRange?.kvs[0]);
    const rev = existing?.createRevision ?? txn.header.revision;
    // If the client already held the lock before this call, it skips the wait. Canceling a wait
    // removes the entry, which would release the lock.
    const isHeld = existing !== undefined && leader?.key === key;
    return { entry: { key, rev, lease }, existing, isHeld, header: txn.header };
  }

  /**
   * Waits until the entry is first in the queue. Resolves to false if the entry was deleted. If the
   * client cancels, the entry is removed. If this member stops, the entry stays, so that the client
   * can retry on another member.
   */
  async wait(name: string, entry: QueueEntry, client: WaitingClient): Promise<boolean> {
    const predecessorOptions = { sortOrder: sortOrders.descend, maxCreateRevision: entry.rev - 1 };
    while (!client.isCanceled && this.#exists(entry)) {
      const predecessor = this.#readFirst({ ...oldestKeyRequest(name), ...predecessorOptions });
      if (predecessor === undefined) break;
      await this.#waitForChange([predecessor.key, entry.key], client);
    }
    // Catch up with the leader first, because the lease may have expired without this member
    // knowing it yet.
    if (!client.isCanceled) await this.#dependencies.member.readBarrier();
    if (!client.isCanceled) return this.#exists(entry);
    await this.dequeue(entry, client.caller);
    throw etcdError('requestCanceled');
  }

  /** Deletes an entry, unless its key has been re-created since. */
  dequeue({ key, rev }: QueueEntry, caller: Caller) {
    const request = {
      compare: [compareCreateRevision(key, rev)],
      success: [{ requestDeleteRange: { key, rangeEnd: '', prevKv: false } }],
      failure: [],
    };
    return this.txn(request, caller);
  }

  async txn(request: TxnRequest, caller: Caller) {
    return this.#dependencies.kv.txn(request, rpcs.txn.request.encode(request), caller);
  }

  #exists({ key, rev }: QueueEntry): boolean {
    return this.#readFirst({ ...defaultRange, key })?.createRevision === rev;
  }

  #readFirst(request: Parameters<V3Member['machine']['store']['range']>[0]): KeyValue | undefined {
    const result = this.#dependencies.member.machine.store.range(request);
    return result.ok ? result.response.kvs[0] : undefined;
  }

  /** Resolves when one of the keys changes or the client cancels. */
  #waitForChange(keys: readonly string[], client: WaitingClient): Promise<void> {
    const { member, watches } = this.#dependencies;
    return new Promise<void>((resolve, reject) => {
      const watchOptions = { rangeEnd: '', startRevision: 0, filters: [], prevKv: false };
      const callbacks = { onEvents: () => finish(resolve), onBehind: () => finish(resolve) };
      const watchers = keys.map((key) =>
        member.machine.store.watch({ ...watchOptions, key }, callbacks),
      );
      const unregister = watches.register({ fail: (error) => finish(() => reject(error)) });
      client.onCancel = () => finish(resolve);
      const finish = (settle: () => void): void => {
        client.onCancel = undefined;
        unregister();
        for (const watcher of watchers) watcher.close();
        settle();
      };
    });
  }

  async #grantLease(caller: Caller): Promise<bigint> {
    const { id } = await this.#dependencies.leases.leaseGrant(
      { id: 0n, ttl: defaultLeaseTtlSeconds },
      noBytes,
      caller,
    );
    return id;
  }
}

const sortOrders = { ascend: 1, descend: 2 } as const;
const compareTargets = { create: 1 } as const;

const defaultRange = {
  rangeEnd: '',
  limit: 0,
  revision: 0,
  sortOrder: 0,
  sortTarget: 0,
  serializable: false,
  keysOnly: false,
  countOnly: false,
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
};
const defaultPut = { prevKv: false, ignoreValue: false, ignoreLease: false };
const equalCompare = {
  result: 0,
  rangeEnd: '',
  version: 0,
  createRevision: 0,
  modRevision: 0,
  value: '',
  lease: 0n,
};

/** The key range of a queue's entries. '0' is the character after '/'. */
export function queueRange(name: string): { readonly key: string; readonly rangeEnd: string } {
  return { key: `${name}/`, rangeEnd: `${name}0` };
}

export function oldestKeyRequest(name: string) {
  const sort = { sortOrder: sortOrders.ascend, sortTarget: 2, limit: 1 };
  return { ...defaultRange, ...queueRange(name), ...sort };
}

export function compareCreateRevision(key: string, rev: number) {
  return { ...equalCompare, target: compareTargets.create, key, createRevision: rev };
}

/** Tracks whether a queued client has canceled, which can happen at any time after its request arrives. */
export class WaitingClient {
  readonly caller: Caller;
  #isCanceled = false;
  #onCancel: (() => void) | undefined;

  constructor(caller: Caller) {
    this.caller = caller;
    caller.onCancel = () => {
      this.#isCanceled = true;
      this.#onCancel?.();
    };
  }

  get isCanceled(): boolean {
    return this.#isCanceled;
  }

  /** Replaces the single cancellation listener. Undefined removes it. */
  set onCancel(callback: (() => void) | undefined) {
    this.#onCancel = callback;
  }
}
