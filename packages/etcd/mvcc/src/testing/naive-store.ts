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
    const latest = new Map<string, KeyValue>();
    for (const kv of this.changes) if (kv.modRevision <= revision) latest.set(kv.key, kv);
    const liveKvs = [...latest.values()].filter(({ version }) => version > 0);
    return liveKvs.sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  put(request: PutRequest): PutResponse | MvccError {
    return (
      this.#validateLease(request) ??
      this.#validateKeyExists(request) ??
      this.#put(request, this.revision + 1)
    );
  }

  deleteRange(request: DeleteRangeRequest, revision = this.revision + 1): DeleteRangeResponse {
    const matches = this.at(Infinity).filter(({ key }) => isKeyInRange(request, key));
    this.#delete(matches, revision);
    const prevKvs = request.prevKv ? matches : [];
    return { header: { revision: this.revision }, deleted: matches.length, prevKvs };
  }

  range(request: RangeRequest): RangeResponse | MvccError {
    if (request.revision > this.revision) return 'futureRevision';
    if (request.revision > 0 && request.revision < this.compactRevision) return 'compacted';
    const inRange = this.at(request.revision || Infinity).filter(({ key }) =>
      isKeyInRange(request, key),
    );
    const fields = { header: { revision: this.revision }, count: inRange.length };
    if (request.countOnly) return { ...fields, kvs: [], more: false };
    const kvs = inRange.filter(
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
    const projected = request.keysOnly ? kvs.map((kv) => ({ ...kv, value: '' })) : kvs;
    return { ...fields, kvs: projected.slice(0, limit), more: kvs.length > limit };
  }

  txn(request: TxnRequest): TxnResponse | MvccError {
    const before = this.at(Infinity);
    const operations = chooseOperations(before, request);
    for (const { requestPut } of operations) {
      const error =
        requestPut && (this.#validateKeyExists(requestPut) ?? this.#validateLease(requestPut));
      if (error !== undefined) return error;
    }
    for (const { requestRange } of operations) {
      const response = requestRange && this.range(requestRange);
      if (typeof response === 'string') return response;
    }
    return this.#run(request, before, this.revision + 1);
  }

  compact(revision: number): MvccError | undefined {
    if (revision <= this.compactRevision) return 'compacted';
    if (revision > this.revision) return 'futureRevision';
    this.compactRevision = revision;
    return undefined;
  }

  /** Returns false if the lease does not exist. */
  revoke(id: bigint): boolean {
    if (!this.leases.delete(id)) return false;
    this.#delete(this.keysOf(id), this.revision + 1);
    return true;
  }

  /**
   * Returns the events that a watcher should receive for revisions `from` to `to` inclusive. An
   * event has no `prevKv` if `compactRevision` has made it unreadable.
   */
  events(options: WatchOptions, from: number, to: number, compactRevision: number): Event[] {
    const range = { ...options, key: options.key || '\0' };
    return this.changes
      .filter((kv) => kv.modRevision >= from && kv.modRevision <= to && isKeyInRange(range, kv.key))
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
    return bytes.reduce((sum, size) => sum + size, 0) + this.leases.size * 64;
  }

  keysOf(lease: bigint): KeyValue[] {
    return this.at(Infinity).filter((kv) => kv.lease === lease);
  }

  #run(request: TxnRequest, before: KeyValue[], revision: number): TxnResponse {
    const succeeded = request.compare.every((compare) => evaluateCompare(before, compare));
    const branch = succeeded ? request.success : request.failure;
    const responses = branch.map((operation): ResponseOp => {
      const { requestPut, requestRange, requestDeleteRange, requestTxn } = operation;
      if (requestPut) return { responsePut: this.#put(requestPut, revision) };
      if (requestRange) return { responseRange: unwrap(this.range(requestRange)) };
      if (requestTxn) {
        const response = this.#run(requestTxn, before, revision);
        return { responseTxn: { ...response, header: { revision: 0 } } };
      }
      if (!requestDeleteRange) throw new Error('empty operation');
      return { responseDeleteRange: this.deleteRange(requestDeleteRange, revision) };
    });
    return { header: { revision: this.revision }, succeeded, responses };
  }

  #getLive(key: string): KeyValue | undefined {
    return this.at(Infinity).find((kv) => kv.key === key);
  }

  #delete(matches: readonly KeyValue[], revision: number): void {
    if (matches.length > 0) this.revision = revision;
    const tombstone = {
      createRevision: 0,
      modRevision: revision,
      version: 0,
      value: '',
      lease: 0n,
    };
    for (const { key } of matches) this.changes.push({ key, ...tombstone });
  }

  /**
   * `ignoreValue` and `ignoreLease` keep the key's current value and lease, which are empty if the
   * same transaction has deleted the key.
   */
  #put(request: PutRequest, revision: number): PutResponse {
    const before = this.#getLive(request.key);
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

  #validateLease({ lease }: PutRequest): MvccError | undefined {
    return lease === 0n || this.leases.has(lease) ? undefined : 'leaseNotFound';
  }

  #validateKeyExists({ key, ignoreValue, ignoreLease }: PutRequest): MvccError | undefined {
    const needsKey = ignoreValue || ignoreLease;
    return needsKey && this.#getLive(key) === undefined ? 'keyNotFound' : undefined;
  }
}

function isKeyInRange(range: { key: string; rangeEnd: string }, key: string): boolean {
  if (range.rangeEnd === '') return key === range.key;
  return key >= range.key && (range.rangeEnd === '\0' || key < range.rangeEnd);
}

/** Returns the operations that a transaction would run, with nested transactions flattened. */
function chooseOperations(before: readonly KeyValue[], request: TxnRequest): RequestOp[] {
  const succeeded = request.compare.every((compare) => evaluateCompare(before, compare));
  return (succeeded ? request.success : request.failure).flatMap((operation) =>
    operation.requestTxn ? chooseOperations(before, operation.requestTxn) : [operation],
  );
}

function evaluateCompare(before: readonly KeyValue[], compare: Compare): boolean {
  const matches = before.filter(({ key }) => isKeyInRange(compare, key));
  const targets = ['version', 'createRevision', 'modRevision', 'value', 'lease'] as const;
  const target = targets[compare.target] ?? 'version';
  if (matches.length === 0 && target === 'value') return false;
  const missingKey = { version: 0, createRevision: 0, modRevision: 0, value: '', lease: 0n };
  return (matches.length === 0 ? [missingKey] : matches).every((kv) => {
    const [actual, expected] = [kv[target], compare[target]];
    return [actual === expected, actual > expected, actual < expected, actual !== expected][
      compare.result
    ];
  });
}

function unwrap<T>(response: T | string): T {
  if (typeof response === 'string') throw new Error(`${response} after validation passed`);
  return response;
}
