// The v3 store as a deterministic state machine: requests from the log go in, and responses and
// events come out. It uses no clock, randomness or promises.
import { deleteKeys, revokeLease, putKey, validatePut } from './keyspace/writes.js';
import { contentHash } from './snapshot/content-hash.js';
import type { Result } from './requests/errors.js';
import { errorResult } from './requests/errors.js';
import { keyRange } from './requests/key-range.js';
import { importKeyspace } from './snapshot/import.js';
import type { ImportedContent } from './snapshot/import.js';
import { Keyspace } from './keyspace/keyspace.js';
import type { Lease } from './keyspace/lease-table.js';
import {
  StepBudget,
  runToCompletion,
  withCompactionHeld,
  defaultStepsMax,
} from './keyspace/incremental.js';
import type { Incremental } from './keyspace/incremental.js';
import { rangeInParts, readRange } from './keyspace/range.js';
import { readTxnInParts } from './keyspace/read-txn.js';
import type {
  DeleteRangeRequest,
  DeleteRangeResponse,
  HashKvResponse,
  HeaderResponse,
  KeyValue,
  LeaseGrantResponse,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  TxnRequest,
  TxnResponse,
} from './requests/requests.js';
import { readSnapshot } from './snapshot/snapshot-reader.js';
import { SnapshotWriter } from './snapshot/snapshot-writer.js';
import { listVersions } from './snapshot/list-versions.js';
import {
  isReadOnly,
  isShortTxn,
  planInParts,
  validatePlan,
  validateRevision,
  runPlanInParts,
  runShortTxn,
  estimateWork,
} from './keyspace/transaction.js';
import type { WatchOptions } from './watch/watch-filter.js';
import type { WatchListener, Watcher } from './watch/watch-hub.js';
import { WatchHub } from './watch/watch-hub.js';

/** A snapshot being written. Call `next` until it returns undefined. Each call does about `maxBytes` of work. */
export interface SnapshotInProgress {
  next(maxBytes: number): Uint8Array | undefined;
  /** Abandons the snapshot. Safe to call after it has finished. */
  cancel(): void;
}

export class MvccStore {
  #keyspace = new Keyspace();
  readonly #hub = new WatchHub(this.#keyspace);
  /**
   * The step budget that all reads share, because many short reads in one event-loop iteration can
   * add up to a long one.
   */
  readonly #readBudget = new StepBudget(defaultStepsMax);
  /**
   * The number of steps that all writes have done since the last yield. It is shared, because many
   * short writes in one event-loop iteration can add up to a long one.
   */
  #writeSteps = 0;

  /** The current revision. It starts at 1, and each request that changes a key increments it. */
  get revision(): number {
    return this.#keyspace.revision;
  }

  /** The oldest revision that can be read, or -1 if nothing has been compacted. */
  get compactRevision(): number {
    return this.#keyspace.compactRevision;
  }

  /** Approximate memory used by all revisions of all keys and values. It is the same on every member. */
  get bytes(): number {
    return this.#keyspace.bytes;
  }

  /** Total bytes of the keys and values written by puts. Restoring a snapshot resets it. */
  get putBytes(): number {
    return this.#keyspace.putBytes;
  }

  /** The number of keys at the current revision. */
  get keys(): number {
    return this.#keyspace.index.count({ from: '', to: undefined });
  }

  put(request: PutRequest): Result<PutResponse> {
    const error = validatePut(this.#keyspace, request);
    if (error !== undefined) return errorResult(error);
    return this.#notifyAndSucceed(putKey(this.#keyspace, request, this.revision + 1));
  }

  deleteRange(request: DeleteRangeRequest): Result<DeleteRangeResponse> {
    return runToCompletion(this.deleteRangeInParts(request, Infinity));
  }

  /**
   * Like `deleteRange`, but yields every `stepsMax` steps (5,000 by default). Until it finishes,
   * reads see the previous state and no other write may run.
   */
  *deleteRangeInParts(
    request: DeleteRangeRequest,
    stepsMax = defaultStepsMax,
  ): Incremental<Result<DeleteRangeResponse>> {
    const range = keyRange(request.key, request.rangeEnd);
    const work = this.#keyspace.stepsToDelete(range, request.prevKv);
    const revision = this.revision + 1;
    const response = yield* this.#writeIsolated({ work, stepsMax }, (keyspace, partStepsMax) =>
      deleteKeys(keyspace, request, { revision, stepsMax: partStepsMax }),
    );
    return this.#notifyAndSucceed(response);
  }

  txn(request: TxnRequest): Result<TxnResponse> {
    return this.shortTxn(request) ?? runToCompletion(this.txnInParts(request, Infinity));
  }

  /**
   * Fast path for a transaction on a few single keys. Returns undefined, without doing anything,
   * for any other transaction.
   */
  shortTxn(request: TxnRequest): Result<TxnResponse> | undefined {
    if (!isShortTxn(request)) return undefined;
    const response = runShortTxn(this.#keyspace, request);
    return typeof response === 'string' ? errorResult(response) : this.#notifyAndSucceed(response);
  }

  /**
   * Runs a transaction incrementally. Until it finishes, reads see the previous state and no other
   * write may run.
   */
  *txnInParts(request: TxnRequest, customStepsMax?: number): Incremental<Result<TxnResponse>> {
    const keyspace = this.#keyspace;
    const stepsMax = customStepsMax ?? defaultStepsMax;
    const plan = yield* planInParts(
      keyspace,
      request,
      this.revision,
      this.#budgetFor(customStepsMax),
    );
    const error = validatePlan(keyspace, plan);
    if (error !== undefined) return errorResult(error);
    const revision = this.revision + 1;
    const work = estimateWork(keyspace, plan, stepsMax);
    const response = yield* this.#writeIsolated({ work, stepsMax }, (copy, partStepsMax) =>
      runPlanInParts(copy, plan, { revision, stepsMax: partStepsMax }),
    );
    return this.#notifyAndSucceed(response);
  }

  /**
   * Makes revisions before `revision` unreadable, with the same effect on every member.
   * `continueCompaction` frees their memory later.
   */
  compact(revision: number): Result<HeaderResponse> {
    if (revision <= this.compactRevision) return errorResult('compacted');
    if (revision > this.revision) return errorResult('futureRevision');
    this.#keyspace.compact(revision);
    return this.#notifyAndSucceed(this.#header());
  }

  /**
   * Advances the revision by `count` and compacts all earlier revisions. Use it after importing a
   * backup. A client that resumes from a revision that the backup lacks then gets a compaction
   * error, which tells it that history was lost.
   */
  leaveOutRevisions(count: number): void {
    this.#keyspace.bumpRevision(count);
    this.#hub.notify();
  }

  /**
   * Frees one batch of compacted versions. Returns true if more can be freed now. A snapshot in
   * progress blocks this, so call it again after the snapshot finishes.
   * The default batch is half the usual step budget, because a key that was deleted in bulk costs
   * two steps: creating its tombstone, and freeing it.
   */
  continueCompaction(versionsMax = defaultStepsMax / 2): boolean {
    return this.#keyspace.continueCompaction(versionsMax);
  }

  /** True if compacted versions have not all been freed yet. */
  get isCompacting(): boolean {
    return this.#keyspace.isCompacting;
  }

  /** Grants a lease with a `ttl` in seconds. `id` must not be 0n, which means no lease. */
  grant(id: bigint, ttl: number): Result<LeaseGrantResponse> {
    const { leases } = this.#keyspace;
    if (id === 0n) return errorResult('leaseNotFound');
    if (leases.get(id) !== undefined) return errorResult('leaseExists');
    leases.add(id, ttl, 0);
    return this.#notifyAndSucceed({ ...this.#header(), id, ttl });
  }

  /**
   * Revokes leases and deletes their keys, in one revision per lease. Unknown IDs are skipped, and
   * it is an error only if all are unknown.
   */
  revoke(ids: readonly bigint[]): Result<HeaderResponse> {
    return runToCompletion(this.revokeInParts(ids, Infinity));
  }

  /**
   * Like `revoke`, but yields every `stepsMax` steps. While it runs, `lease(id).keys` contains only
   * the keys that have not been deleted yet.
   */
  *revokeInParts(
    ids: readonly bigint[],
    stepsMax = defaultStepsMax,
  ): Incremental<Result<HeaderResponse>> {
    const leases = ids.filter((id) => this.#keyspace.leases.get(id) !== undefined);
    if (leases.length === 0) return errorResult('leaseNotFound');
    for (const id of leases) {
      const work = this.#keyspace.leases.get(id)?.keys.size ?? 0;
      const revision = this.revision + 1;
      yield* this.#writeIsolated({ work, stepsMax }, (keyspace, partStepsMax) =>
        revokeLease(keyspace, id, { revision, stepsMax: partStepsMax }),
      );
      this.#hub.notify();
    }
    return this.#notifyAndSucceed(this.#header());
  }

  /** Records that a lease was renewed. `logIndex` is the index of the renewal in the server's Raft log. */
  renew(id: bigint, logIndex: number): Result<HeaderResponse> {
    if (!this.#keyspace.leases.renew(id, logIndex)) return errorResult('leaseNotFound');
    return this.#notifyAndSucceed(this.#header());
  }

  /** Returns all leases in the order in which they were granted. */
  leases(): readonly Lease[] {
    return [...this.#keyspace.leases.all()];
  }

  lease(id: bigint): Lease | undefined {
    return this.#keyspace.leases.get(id);
  }

  /**
   * Runs a read-only transaction, which does not have to go through the log. Yields every `stepsMax`
   * steps so that writes can continue. All reads see the same revision.
   */
  readTxnInParts(
    request: TxnRequest,
    stepsMax?: number,
  ): Generator<undefined, Result<TxnResponse>> {
    if (!isReadOnly(request)) throw new Error('readTxn cannot run a transaction that may write');
    const keyspace = this.#keyspace;
    return withCompactionHeld(
      keyspace,
      readTxnInParts(keyspace, request, this.#budgetFor(stepsMax)),
    );
  }

  range(request: RangeRequest): Result<RangeResponse> {
    const error = validateRevision(this.#keyspace, Math.max(request.revision, 0));
    if (error !== undefined) return errorResult(error);
    return { ok: true, response: readRange(this.#keyspace, request) };
  }

  /**
   * Like `range`, but yields every `stepsMax` steps so that writes can continue. The result
   * reflects a single revision.
   */
  *rangeInParts(
    request: RangeRequest,
    stepsMax?: number,
  ): Generator<undefined, Result<RangeResponse>> {
    const keyspace = this.#keyspace;
    const error = validateRevision(keyspace, Math.max(request.revision, 0));
    if (error !== undefined) return errorResult(error);
    const parts = rangeInParts(keyspace, request, keyspace.revision, this.#budgetFor(stepsMax));
    return { ok: true, response: yield* withCompactionHeld(keyspace, parts) };
  }

  /**
   * Creates a watcher, whose listener is called from within writes. A watcher that starts at a past
   * revision, or that was paused, is lagging and gets no calls. Call its `read` method until it has
   * caught up.
   */
  watch(options: WatchOptions, listener: WatchListener): Watcher {
    return this.#hub.watch(options, listener);
  }

  /**
   * Hashes all readable versions up to `revision`, where 0 means the current one. Members with
   * equal content get equal hashes.
   */
  hash(revision: number): Result<HashKvResponse> {
    return runToCompletion(this.hashInParts(revision, Infinity));
  }

  /** Like `hash`, but yields every `versionsMax` versions so that writes can continue. */
  *hashInParts(revision: number, versionsMax = 5000): Generator<undefined, Result<HashKvResponse>> {
    const error = validateRevision(this.#keyspace, Math.max(revision, 0));
    if (error !== undefined) return errorResult(error);
    const fields = { ...this.#header(), compactRevision: this.compactRevision };
    const end = revision === 0 ? this.revision : revision;
    const hash = yield* contentHash(this.#keyspace, end, versionsMax);
    return { ok: true, response: { ...fields, hash, hashRevision: end } };
  }

  /**
   * Returns all key-value pairs and tombstones that are still readable at some revision, in write
   * order. Yields every `versionsMax` versions.
   */
  versionsInParts(versionsMax = 5000): Generator<undefined, readonly KeyValue[]> {
    const keyspace = this.#keyspace;
    return withCompactionHeld(keyspace, listVersions(keyspace, versionsMax));
  }

  /**
   * Starts a snapshot of the current state, which is written as binary chunks while the store keeps
   * running. Several may run at once. Later compactions free nothing that a snapshot needs until it
   * is finished or canceled.
   */
  beginSnapshot(): SnapshotInProgress {
    const writer = new SnapshotWriter(this.#keyspace);
    return { next: (maxBytes) => writer.next(maxBytes), cancel: () => writer.finish() };
  }

  /**
   * Replaces the store's content with a snapshot, whose chunks may be split at any position. If the
   * snapshot is damaged, throws an `MvccSnapshotError` and changes nothing. Watchers stay open and
   * resume from their next revision.
   */
  restore(chunks: Iterable<Uint8Array>): void {
    runToCompletion(this.restoreInParts(chunks))();
  }

  /**
   * Like `restore`, but incremental. The generator returns a function that swaps in the new
   * content, and the store is unchanged until that function is called.
   */
  *restoreInParts(chunks: Iterable<Uint8Array>): Incremental<() => void> {
    const keyspace = yield* readSnapshot(chunks);
    return () => {
      this.#keyspace = keyspace;
      this.#hub.replaceKeyspace(keyspace);
    };
  }

  load(content: ImportedContent): void {
    this.#keyspace = importKeyspace(content);
    this.#hub.replaceKeyspace(this.#keyspace);
  }

  #budgetFor(stepsMax: number | undefined): StepBudget {
    return stepsMax === undefined ? this.#readBudget : new StepBudget(stepsMax);
  }

  #header(): HeaderResponse {
    return { header: { revision: this.revision } };
  }

  /**
   * Runs a write so that readers never see it half done. `work` is its estimated number of steps. A
   * long write runs incrementally on a copy, which then replaces the keyspace. If this write and
   * the earlier ones would together use up `stepsMax`, it yields before it starts.
   */
  *#writeIsolated<Response>(
    { work, stepsMax }: { readonly work: number; readonly stepsMax: number },
    write: (keyspace: Keyspace, stepsMax: number) => Incremental<Response>,
  ): Incremental<Response> {
    const keyspace = this.#keyspace;
    if (this.#writeSteps > 0 && this.#writeSteps + work >= stepsMax) {
      yield;
      this.#writeSteps = 0;
    }
    this.#writeSteps += work + 1;
    if (work <= stepsMax) return yield* write(keyspace, Infinity);
    const copy = keyspace.copy();
    // Hold back all compaction, because it would also modify versions that the copy shares.
    const release = keyspace.holdCompaction(-1);
    try {
      const response = yield* write(copy, stepsMax);
      keyspace.commitCopy(copy);
      return response;
    } finally {
      release();
    }
  }

  #notifyAndSucceed<Response>(response: Response): Result<Response> {
    this.#hub.notify();
    return { ok: true, response };
  }
}
