// The store as a state machine: requests from the log in, answers and events out. Everything that happens
// follows from the requests alone; the store knows no clock, no chance and no promise.
import { deleteKeys, endLease, putKey, refusalOfPut } from './keyspace/changes.js';
import { contentHash } from './snapshot/content-hash.js';
import type { Result } from './requests/errors.js';
import { refused } from './requests/errors.js';
import { keyRange } from './requests/key-range.js';
import { keyspaceOf } from './snapshot/foreign-content.js';
import type { ForeignContent } from './snapshot/foreign-content.js';
import { Keyspace } from './keyspace/keyspace.js';
import type { Lease } from './keyspace/lease-book.js';
import { Pace, finished, holdingCompaction, stepsMaxByDefault } from './keyspace/pace.js';
import type { Parts } from './keyspace/pace.js';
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
import { versionsInOrder } from './snapshot/versions.js';
import {
  isReadOnly,
  isShort,
  planInParts,
  refusalOfPlan,
  refusalOfRevision,
  runPlanInParts,
  runShort,
  workOf,
} from './keyspace/transaction.js';
import type { WatchOptions } from './watch/watch-filter.js';
import type { WatchListener, Watcher } from './watch/watch-hub.js';
import { WatchHub } from './watch/watch-hub.js';

/** A snapshot that is being written. Pull until undefined; each call is about `maxBytes` of work. */
export interface SnapshotInProgress {
  next(maxBytes: number): Uint8Array | undefined;
  /** Gives up. Harmless when finished. */
  cancel(): void;
}

export class MvccStore {
  #keyspace = new Keyspace();
  readonly #hub = new WatchHub(this.#keyspace);
  /** All readings have it together: many short ones may begin in one turn. */
  readonly #pace = new Pace(stepsMaxByDefault);
  /** Steps of changes in parts since one of them paused: many may come in one turn, too. */
  #changed = 0;

  /** 1 when nothing was written; each request that changes something takes one. */
  get revision(): number {
    return this.#keyspace.revision;
  }

  /** The oldest revision that can be read; -1: nothing was compacted yet. */
  get compactRevision(): number {
    return this.#keyspace.compactRevision;
  }

  /** About what keys, values and all their revisions take in memory; equal on all members. */
  get bytes(): number {
    return this.#keyspace.bytes;
  }

  /** Bytes of all keys and values that this store has seen put; a snapshot that takes their place begins anew. */
  get putBytes(): number {
    return this.#keyspace.putBytes;
  }

  /** How many there are now. */
  get keys(): number {
    return this.#keyspace.index.count({ from: '', to: undefined });
  }

  put(request: PutRequest): Result<PutResponse> {
    const error = refusalOfPut(this.#keyspace, request);
    if (error !== undefined) return refused(error);
    return this.#done(putKey(this.#keyspace, request, this.revision + 1));
  }

  deleteRange(request: DeleteRangeRequest): Result<DeleteRangeResponse> {
    return finished(this.deleteRangeInParts(request, Infinity));
  }

  /** The same, 5,000 steps at a time. Until it is done, reads see what was before, and nothing else may be written. */
  *deleteRangeInParts(
    request: DeleteRangeRequest,
    stepsMax = stepsMaxByDefault,
  ): Parts<Result<DeleteRangeResponse>> {
    const range = keyRange(request.key, request.rangeEnd);
    const work = this.#keyspace.stepsToDelete(range, request.prevKv);
    const revision = this.revision + 1;
    const response = yield* this.#unseen({ work, stepsMax }, (keyspace, partMax) =>
      deleteKeys(keyspace, request, { revision, stepsMax: partMax }),
    );
    return this.#done(response);
  }

  txn(request: TxnRequest): Result<TxnResponse> {
    return this.shortTxn(request) ?? finished(this.txnInParts(request, Infinity));
  }

  /** The same for one of a few single keys, which needs no parts. Undefined: it is another one, and nothing was done. */
  shortTxn(request: TxnRequest): Result<TxnResponse> | undefined {
    if (!isShort(request)) return undefined;
    const response = runShort(this.#keyspace, request);
    return typeof response === 'string' ? refused(response) : this.#done(response);
  }

  /** Any transaction in parts, see `deleteRangeInParts`. */
  *txnInParts(request: TxnRequest, partMax?: number): Parts<Result<TxnResponse>> {
    const keyspace = this.#keyspace;
    const stepsMax = partMax ?? stepsMaxByDefault;
    const plan = yield* planInParts(keyspace, request, this.revision, this.#paceOf(partMax));
    const error = refusalOfPlan(keyspace, plan);
    if (error !== undefined) return refused(error);
    const revision = this.revision + 1;
    const work = workOf(keyspace, plan, stepsMax);
    const response = yield* this.#unseen({ work, stepsMax }, (copy, most) =>
      runPlanInParts(copy, plan, { revision, stepsMax: most }),
    );
    return this.#done(response);
  }

  /**
   * Older revisions cannot be read from now on, on all members alike. What they held is freed by
   * `continueCompaction`.
   */
  compact(revision: number): Result<HeaderResponse> {
    if (revision <= this.compactRevision) return refused('compacted');
    if (revision > this.revision) return refused('futureRevision');
    this.#keyspace.compact(revision);
    return this.#done(this.#header());
  }

  /**
   * The store goes on `count` revisions later, and all before that cannot be read: clients that know a later past
   * than this store has notice it.
   */
  leaveOutRevisions(count: number): void {
    this.#keyspace.leaveOut(count);
    this.#hub.tell();
  }

  /**
   * Frees what compaction left, a slice at a time, so that others get their turn. Keys that were deleted together get
   * their tombstones now: each counts twice. True: there is more to do now. It waits while a snapshot is written: call
   * it again then.
   */
  continueCompaction(versionsMax = stepsMaxByDefault / 2): boolean {
    return this.#keyspace.continueCompaction(versionsMax);
  }

  /** Compaction has left something that is not yet freed. */
  get isCompacting(): boolean {
    return this.#keyspace.isCompacting;
  }

  /** `ttl` in seconds. The id is never 0n, which means no lease. */
  grant(id: bigint, ttl: number): Result<LeaseGrantResponse> {
    const { leases } = this.#keyspace;
    if (id === 0n) return refused('leaseNotFound');
    if (leases.get(id) !== undefined) return refused('leaseExists');
    leases.add(id, ttl, 0);
    return this.#done({ ...this.#header(), id, ttl });
  }

  /**
   * Ends leases and deletes their keys, each lease with a revision of its own. Unknown ones are passed over
   * unless all are.
   */
  revoke(ids: readonly bigint[]): Result<HeaderResponse> {
    return finished(this.revokeInParts(ids, Infinity));
  }

  /** The same in parts, see `deleteRangeInParts`. Until a lease is gone, it names those of its keys that are left. */
  *revokeInParts(
    ids: readonly bigint[],
    stepsMax = stepsMaxByDefault,
  ): Parts<Result<HeaderResponse>> {
    const leases = ids.filter((id) => this.#keyspace.leases.get(id) !== undefined);
    if (leases.length === 0) return refused('leaseNotFound');
    for (const id of leases) {
      const work = this.#keyspace.leases.get(id)?.keys.size ?? 0;
      const revision = this.revision + 1;
      yield* this.#unseen({ work, stepsMax }, (keyspace, partMax) =>
        endLease(keyspace, id, { revision, stepsMax: partMax }),
      );
      this.#hub.tell();
    }
    return this.#done(this.#header());
  }

  /** `logIndex` is a place in the server's log. */
  renew(id: bigint, at: number): Result<HeaderResponse> {
    if (!this.#keyspace.leases.renew(id, at)) return refused('leaseNotFound');
    return this.#done(this.#header());
  }

  /** All leases in the order in which they were granted. */
  leases(): readonly Lease[] {
    return [...this.#keyspace.leases.all()];
  }

  lease(id: bigint): Lease | undefined {
    return this.#keyspace.leases.get(id);
  }

  /** A transaction that only reads, and so need not come from the log. */
  readTxn(request: TxnRequest): Result<TxnResponse> {
    return finished(this.readTxnInParts(request));
  }

  /** The same while the store goes on: it pauses after so many steps, and reads one revision all the same. */
  readTxnInParts(
    request: TxnRequest,
    stepsMax?: number,
  ): Generator<undefined, Result<TxnResponse>> {
    if (!isReadOnly(request)) throw new Error('cannot read by a transaction that may write');
    const keyspace = this.#keyspace;
    return holdingCompaction(keyspace, readTxnInParts(keyspace, request, this.#paceOf(stepsMax)));
  }

  range(request: RangeRequest): Result<RangeResponse> {
    const error = refusalOfRevision(this.#keyspace, Math.max(request.revision, 0));
    if (error !== undefined) return refused(error);
    return { ok: true, response: readRange(this.#keyspace, request) };
  }

  /** As `range`, in parts like `readTxnInParts`. */
  *rangeInParts(
    request: RangeRequest,
    stepsMax?: number,
  ): Generator<undefined, Result<RangeResponse>> {
    const keyspace = this.#keyspace;
    const error = refusalOfRevision(keyspace, Math.max(request.revision, 0));
    if (error !== undefined) return refused(error);
    const parts = rangeInParts(keyspace, request, keyspace.revision, this.#paceOf(stepsMax));
    return { ok: true, response: yield* holdingCompaction(keyspace, parts) };
  }

  /**
   * Watches keys from a revision on. The watcher is behind when that one is past: then, and whenever it was
   * paused, it has to `read` until it is live. Otherwise the listener is told from within the writes.
   */
  watch(options: WatchOptions, listener: WatchListener): Watcher {
    return this.#hub.watch(options, listener);
  }

  /** A hash of all that can be read up to a revision (0: the newest), equal on equal members. */
  hash(revision: number): Result<HashKvResponse> {
    return finished(this.hashInParts(revision, Infinity));
  }

  /** The same while the store goes on: it looks at everything, 5,000 versions at a time. */
  *hashInParts(revision: number, versionsMax = 5000): Generator<undefined, Result<HashKvResponse>> {
    const error = refusalOfRevision(this.#keyspace, Math.max(revision, 0));
    if (error !== undefined) return refused(error);
    const answer = { ...this.#header(), compactRevision: this.compactRevision };
    const end = revision === 0 ? this.revision : revision;
    const hash = yield* contentHash(this.#keyspace, end, versionsMax);
    return { ok: true, response: { ...answer, hash, hashRevision: end } };
  }

  /**
   * Each pair and tombstone that some revision shows that can be read now, in the order in which they were written;
   * in parts like `hashInParts`.
   */
  versionsInParts(versionsMax = 5000): Generator<undefined, readonly KeyValue[]> {
    const keyspace = this.#keyspace;
    return holdingCompaction(keyspace, versionsInOrder(keyspace, versionsMax));
  }

  /**
   * A picture of now, written as binary chunks while the store goes on. There may be several at a time;
   * what a later compaction drops stays until each is finished or cancelled.
   */
  beginSnapshot(): SnapshotInProgress {
    const writer = new SnapshotWriter(this.#keyspace);
    return { next: (maxBytes) => writer.next(maxBytes), cancel: () => writer.finish() };
  }

  /**
   * Replaces everything by what a snapshot holds; throws MvccSnapshotError and changes nothing when it is
   * not whole. The chunks may be cut differently than they were written. Watchers stay, and read on from
   * where they were.
   */
  restore(chunks: Iterable<Uint8Array>): void {
    finished(this.restoreInParts(chunks))();
  }

  /** The same while the store goes on as it was: the function that comes at the end replaces everything. */
  *restoreInParts(chunks: Iterable<Uint8Array>): Parts<() => void> {
    const keyspace = yield* readSnapshot(chunks);
    return () => {
      this.#keyspace = keyspace;
      this.#hub.adopt(keyspace);
    };
  }

  /** Replaces everything by the content of another store. */
  load(content: ForeignContent): void {
    this.#keyspace = keyspaceOf(content);
    this.#hub.adopt(this.#keyspace);
  }

  #paceOf(stepsMax: number | undefined): Pace {
    return stepsMax === undefined ? this.#pace : new Pace(stepsMax);
  }

  #header(): HeaderResponse {
    return { header: { revision: this.revision } };
  }

  /**
   * A long change happens on a copy, which then takes the place of what everybody sees. A short one waits for the next
   * turn where those before it have done enough for one.
   */
  *#unseen<Response>(
    { work, stepsMax }: { readonly work: number; readonly stepsMax: number },
    change: (keyspace: Keyspace, stepsMax: number) => Parts<Response>,
  ): Parts<Response> {
    const keyspace = this.#keyspace;
    if (this.#changed > 0 && this.#changed + work >= stepsMax) {
      yield;
      this.#changed = 0;
    }
    this.#changed += work + 1;
    if (work <= stepsMax) return yield* change(keyspace, Infinity);
    const copy = keyspace.copy();
    // All of it waits: it would change what the copy has, too.
    const release = keyspace.holdCompaction(-1);
    try {
      const response = yield* change(copy, stepsMax);
      keyspace.become(copy);
      return response;
    } finally {
      release();
    }
  }

  #done<Response>(response: Response): Result<Response> {
    this.#hub.tell();
    return { ok: true, response };
  }
}
