// The client for etcd's v3 API. An application creates one instance per cluster.
import type { RpcName } from '@corral/v3-protocol';
import { toByteString, toKeyValue, toOptionalKeyValue, toKeyRange } from './bytes.js';
import type { Bytes, KeyValue, Range } from './bytes.js';
import { Etcd3Caller } from './caller.js';
import type { CallOptions } from '../sender.js';
import type { CallResult, Etcd3Options, RequestOf } from './caller.js';
import { Lease } from './lease.js';
import { enqueueAndWait } from './lock.js';
import { isReadOnly, toOperationResult, toTxnRequest } from './transaction.js';
import type { OperationResult, Transaction } from './transaction.js';
import { watchRange } from './watch.js';
import type { WatchEvent, WatchOptions } from './watch.js';

type ReadOptions = CallOptions & {
  /** Reads the keys as of this revision. Defaults to the latest revision. */
  readonly revision?: number;
  /** Reads from the member's local state, which may be stale but works without a leader. */
  readonly serializable?: boolean;
};

type MutationOptions = CallOptions & {
  /** Includes the previous key-value pairs in the response. This requires read permission. */
  readonly previous?: boolean;
};

type ListOptions = ReadOptions & {
  readonly limit?: number;
  /** The field to sort by, in ascending order. Defaults to the key. */
  readonly sortBy?: 'key' | 'version' | 'createRevision' | 'modRevision' | 'value';
};

/**
 * A result, together with the endpoint that responded and the store revision. For a write,
 * `revision` is the store revision after the write.
 */
type WithMetadata<Result> = Result & {
  readonly revision: number;
  readonly endpoint: string;
};

type ListResult = {
  readonly kvs: readonly KeyValue[];
  /** The number of keys in the range, regardless of `limit`. */
  readonly count: number;
};

type Lock = AsyncDisposable & {
  readonly key: string;
  readonly lease: Lease;
  /** Aborts as soon as another client may hold the lock. */
  readonly lost: AbortSignal;
  release(): Promise<void>;
};

export class Etcd3Client implements AsyncDisposable {
  readonly #caller: Etcd3Caller;

  constructor(options: Etcd3Options) {
    this.#caller = new Etcd3Caller(options);
  }

  /** The endpoints in their current order of preference. */
  get endpoints(): readonly string[] {
    return this.#caller.endpoints.list();
  }

  async get(key: Bytes, options: ReadOptions = {}): Promise<KeyValue | undefined> {
    return (await this.list(key, options)).kvs[0];
  }

  /** Lists the keys in a range, sorted. */
  async list(range: Range, options: ListOptions = {}): Promise<WithMetadata<ListResult>> {
    const { revision, serializable, limit, sortBy = 'key', ...callOptions } = options;
    const sortTarget = sortTargets.indexOf(sortBy);
    // Set an explicit sort order, because etcd otherwise applies the limit before it sorts.
    const sortOrder = sortTarget === 0 ? 0 : ascending;
    const request = { ...toKeyRange(range), revision, serializable, limit, sortTarget, sortOrder };
    const response = await this.#caller.call('range', request, callOptions);
    return withMetadata(response, { kvs: response.kvs.map(toKeyValue), count: response.count });
  }

  /** Without the `lease` option, the key never expires, even if it had a lease before. */
  async put(
    key: Bytes,
    value: Bytes,
    options: MutationOptions & { readonly lease?: bigint } = {},
  ): Promise<WithMetadata<{ readonly previous: KeyValue | undefined }>> {
    const { lease, previous: prevKv, ...callOptions } = options;
    const request = { key: toByteString(key), value: toByteString(value), lease, prevKv };
    const response = await this.#caller.call('put', request, callOptions);
    return withMetadata(response, { previous: toOptionalKeyValue(response.prevKv) });
  }

  async delete(
    range: Range,
    options: MutationOptions = {},
  ): Promise<WithMetadata<{ readonly deleted: number; readonly previous: readonly KeyValue[] }>> {
    const { previous: prevKv, ...callOptions } = options;
    const response = await this.#caller.call(
      'deleteRange',
      { ...toKeyRange(range), prevKv },
      callOptions,
    );
    return withMetadata(response, {
      deleted: response.deleted,
      previous: response.prevKvs.map(toKeyValue),
    });
  }

  /** Atomically runs either the `then` or the `else` operations. `results` has one entry per executed operation. */
  async txn(
    transaction: Transaction,
    options: CallOptions = {},
  ): Promise<
    WithMetadata<{ readonly succeeded: boolean; readonly results: readonly OperationResult[] }>
  > {
    const isIdempotent = isReadOnly(transaction);
    const request = toTxnRequest(transaction);
    const response = await this.#caller.call('txn', request, { ...options, repeats: isIdempotent });
    const { succeeded, responses } = response;
    return withMetadata(response, { succeeded, results: responses.map(toOperationResult) });
  }

  /** Yields every change in a range exactly once and in order, starting now or at a given revision. */
  watch(range: Range, options: WatchOptions = {}): AsyncGenerator<WatchEvent, void, undefined> {
    return watchRange(this.#caller, range, options);
  }

  /** Grants a lease and keeps it alive until `revoke`. Keys that are put with its ID are deleted when it ends. */
  lease(ttlSeconds: number, options: { readonly signal?: AbortSignal } = {}): Promise<Lease> {
    return Lease.grant(this.#caller, ttlSeconds, options.signal);
  }

  /**
   * Acquires the lock `name` and holds it until `release`. The lock is compatible with etcdctl and
   * other etcd clients.
   */
  async lock(
    name: string,
    options: { readonly ttlSeconds?: number; readonly signal?: AbortSignal } = {},
  ): Promise<Lock> {
    const { ttlSeconds = 10, signal } = options;
    const lease = await this.lease(ttlSeconds, options);
    const waitSignal = signal === undefined ? lease.lost : AbortSignal.any([signal, lease.lost]);
    try {
      const { key } = await enqueueAndWait(this.#caller, { name, lease }, waitSignal);
      waitSignal.throwIfAborted();
      const release = (): Promise<void> => lease.revoke();
      const keyText = Buffer.from(key, 'latin1').toString();
      return { key: keyText, lease, lost: lease.lost, release, [Symbol.asyncDispose]: release };
    } catch (error) {
      await lease.revoke().catch(() => undefined);
      throw error;
    }
  }

  /** Makes any other v3 call. Byte fields in its messages are strings with one character per byte. */
  call<Name extends RpcName>(
    name: Name,
    request: RequestOf<Name>,
    options: CallOptions = {},
  ): Promise<CallResult<Name>> {
    return this.#caller.call(name, request, options);
  }

  /** Adds endpoints after the existing ones. */
  addEndpoints(urls: readonly string[]): void {
    this.#caller.endpoints.replace([...this.endpoints, ...urls]);
  }

  /** Stops all watches and lease renewals. Requests in flight and later requests fail. */
  close(): void {
    this.#caller.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }
}

const ascending = 1;
const sortTargets = ['key', 'version', 'createRevision', 'modRevision', 'value'];

function withMetadata<Result extends object>(
  { header, endpoint }: CallResult<'range' | 'put' | 'deleteRange' | 'txn'>,
  result: Result,
): WithMetadata<Result> {
  return { ...result, revision: header?.revision ?? 0, endpoint };
}
