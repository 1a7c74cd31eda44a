// A naive reference model of the store: a list of all changes, which every query scans.
import type { MvccError } from '../requests/errors.js';
import type {
  Compare,
  DeleteRangeRequest,
  DeleteRangeResponse,
  Event,
  KeyValue,
  PutRequest,
  PutResponse,
  RangeRequest,
  RangeResponse,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from '../requests/requests.js';
import type { WatchOptions } from '../watch/watch-filter.js';

export class NaiveStore {
  /** Every change ever made. A `version` of 0 marks a deletion. */
  readonly changes: KeyValue[] = [];
  readonly leases = new Map<bigint, { grantedTtl: number; renewedAt: number }>();
  revision = 1;
  compactRevision = -1;

  /** Returns all keys that existed at `revision`, in key order. */
  at(revision: number): KeyValue[] {
    const newest = new Map<string, KeyValue>();
    for (const kv of this.changes) if (kv.modRevision <= revision) newest.set(kv.key, kv);
    const living = [...newest.values()].filter(({ version }) => version > 0);
    return living.sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  put(request: PutRequest): PutResponse | MvccError {
    return (
      this.#leaseFault(request) ?? this.#keyFault(request) ?? this.#put(request, this.revision + 1)
    );
  }

  deleteRange(request: DeleteRangeRequest, revision = this.revision + 1): DeleteRangeResponse {
    const found = this.at(Infinity).filter(({ key }) => isIn(request, key));
    this.#delete(found, revision);
    const prevKvs = request.prevKv ? found : [];
    return { header: { revision: this.revision }, deleted: found.length, prevKvs };
  }

  range(request: RangeRequest): RangeResponse | MvccError {
    if (request.revision > this.revision) return 'futureRevision';
    if (request.revision > 0 && request.revision < this.compactRevision) return 'compacted';
    const all = this.at(request.revision || Infinity).filter(({ key }) => isIn(request, key));
    const head = { header: { revision: this.revision }, count: all.length };
    if (request.countOnly) return { ...head, kvs: [], more: false };
    const kvs = all.filter(
      ({ modRevision, createRevision }) =>
        modRevision >= request.minModRevision &&
        modRevision <= (request.maxModRevision || Infinity) &&
        createRevision >= request.minCreateRevision &&
        createRevision <= (request.maxCreateRevision || Infinity),
    );
    const targets = ['key', 'version', 'createRevision', 'modRevision', 'value'] as const;
    const target = targets[request.sortTarget] ?? 'key';
    const order = request.sortOrder === 2 ? -1 : 1;
    kvs.sort((a, b) => (a[target] === b[target] ? 0 : a[target] < b[target] ? -order : order));
    const limit = request.limit || Infinity;
    const shown = request.keysOnly ? kvs.map((kv) => ({ ...kv, value: '' })) : kvs;
    return { ...head, kvs: shown.slice(0, limit), more: kvs.length > limit };
  }

  txn(request: TxnRequest): TxnResponse | MvccError {
    const before = this.at(Infinity);
    const operations = chosen(before, request);
    for (const { requestPut } of operations) {
      const fault = requestPut && (this.#keyFault(requestPut) ?? this.#leaseFault(requestPut));
      if (fault !== undefined) return fault;
    }
    for (const { requestRange } of operations) {
      const answer = requestRange && this.range(requestRange);
      if (typeof answer === 'string') return answer;
    }
    return this.#run(request, before, this.revision + 1);
  }

  compact(revision: number): MvccError | undefined {
    if (revision <= this.compactRevision) return 'compacted';
    if (revision > this.revision) return 'futureRevision';
    this.compactRevision = revision;
    return undefined;
  }

  /** Revokes a lease and deletes its keys. Returns false if the lease does not exist. */
  revoke(id: bigint): boolean {
    if (!this.leases.delete(id)) return false;
    this.#delete(this.keysOf(id), this.revision + 1);
    return true;
  }

  /**
   * Returns the events that a watcher should receive for revisions `from` to `to` inclusive, given
   * `compactRevision`.
   */
  events(options: WatchOptions, from: number, to: number, compactRevision: number): Event[] {
    const range = { ...options, key: options.key || '\0' };
    return this.changes
      .filter((kv) => kv.modRevision >= from && kv.modRevision <= to && isIn(range, kv.key))
      .map((kv): Event => {
        const isReadable = kv.modRevision - 1 >= compactRevision;
        const isNew = kv.createRevision === kv.modRevision;
        const before = options.prevKv && isReadable && !isNew ? this.at(kv.modRevision - 1) : [];
        const prevKv = before.find(({ key }) => key === kv.key);
        return { type: kv.version === 0 ? 1 : 0, kv, prevKv };
      })
      .filter(({ type }) => !options.filters.includes(type));
  }

  /** The size of all versions that are visible at some readable revision, plus the leases. */
  get bytes(): number {
    const base = this.at(this.compactRevision);
    const later = this.changes.filter((kv) => kv.modRevision > this.compactRevision);
    const bytes = [...base, ...later].map(({ key, value }) => key.length + value.length + 128);
    return bytes.reduce((sum, one) => sum + one, 0) + this.leases.size * 64;
  }

  keysOf(lease: bigint): KeyValue[] {
    return this.at(Infinity).filter((kv) => kv.lease === lease);
  }

  #run(request: TxnRequest, before: KeyValue[], revision: number): TxnResponse {
    const succeeded = request.compare.every((compare) => holds(before, compare));
    const branch = succeeded ? request.success : request.failure;
    const responses = branch.map((operation): ResponseOp => {
      const { requestPut, requestRange, requestDeleteRange, requestTxn } = operation;
      if (requestPut) return { responsePut: this.#put(requestPut, revision) };
      if (requestRange) return { responseRange: sure(this.range(requestRange)) };
      if (requestTxn) {
        const response = this.#run(requestTxn, before, revision);
        return { responseTxn: { ...response, header: { revision: 0 } } };
      }
      if (!requestDeleteRange) throw new Error('empty operation');
      return { responseDeleteRange: this.deleteRange(requestDeleteRange, revision) };
    });
    return { header: { revision: this.revision }, succeeded, responses };
  }

  #living(key: string): KeyValue | undefined {
    return this.at(Infinity).find((kv) => kv.key === key);
  }

  #delete(found: readonly KeyValue[], revision: number): void {
    if (found.length > 0) this.revision = revision;
    const gone = { createRevision: 0, modRevision: revision, version: 0, value: '', lease: 0n };
    for (const { key } of found) this.changes.push({ key, ...gone });
  }

  /** An ignored value or lease is kept. It is empty if the same transaction has deleted the key. */
  #put(request: PutRequest, revision: number): PutResponse {
    const before = this.#living(request.key);
    this.revision = revision;
    this.changes.push({
      key: request.key,
      createRevision: before?.createRevision ?? revision,
      modRevision: revision,
      version: (before?.version ?? 0) + 1,
      value: before && request.ignoreValue ? before.value : request.value,
      lease: before && request.ignoreLease ? before.lease : request.lease,
    });
    return { header: { revision }, prevKv: request.prevKv ? before : undefined };
  }

  #leaseFault({ lease }: PutRequest): MvccError | undefined {
    return lease === 0n || this.leases.has(lease) ? undefined : 'leaseNotFound';
  }

  #keyFault({ key, ignoreValue, ignoreLease }: PutRequest): MvccError | undefined {
    const needsKey = ignoreValue || ignoreLease;
    return needsKey && this.#living(key) === undefined ? 'keyNotFound' : undefined;
  }
}

export function isIn(range: { key: string; rangeEnd: string }, key: string): boolean {
  if (range.rangeEnd === '') return key === range.key;
  return key >= range.key && (range.rangeEnd === '\0' || key < range.rangeEnd);
}

/** Returns the operations that a transaction would run, with nested transactions flattened. */
function chosen(before: readonly KeyValue[], request: TxnRequest): RequestOp[] {
  const succeeded = request.compare.every((compare) => holds(before, compare));
  return (succeeded ? request.success : request.failure).flatMap((operation) =>
    operation.requestTxn ? chosen(before, operation.requestTxn) : [operation],
  );
}

function holds(before: readonly KeyValue[], compare: Compare): boolean {
  const found = before.filter(({ key }) => isIn(compare, key));
  const targets = ['version', 'createRevision', 'modRevision', 'value', 'lease'] as const;
  const target = targets[compare.target] ?? 'version';
  if (found.length === 0 && target === 'value') return false;
  const none = { version: 0, createRevision: 0, modRevision: 0, value: '', lease: 0n };
  return (found.length === 0 ? [none] : found).every((kv) => {
    const [is, wanted] = [kv[target], compare[target]];
    return [is === wanted, is > wanted, is < wanted, is !== wanted][compare.result];
  });
}

function sure<T>(answer: T | string): T {
  if (typeof answer === 'string') throw new Error(`${answer} after validation passed`);
  return answer;
}
