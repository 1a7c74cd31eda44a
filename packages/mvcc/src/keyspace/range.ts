// Reads a range at a revision. It filters, sorts and then applies the limit. A long range is read
// incrementally while writes continue. `currentRevision` is the store's revision when the read
// started.
import { keyRange } from '../requests/key-range.js';
import type { Keyspace } from './keyspace.js';
import { Pace, finished, stepsMaxByDefault } from './pace.js';
import type { Parts } from './pace.js';
import type { Version } from './version.js';
import { walkInParts } from './walk.js';
import { sortedInParts } from './sorting.js';
import type { KeyValue, RangeRequest, RangeResponse } from '../requests/requests.js';

/** The caller must have checked that the requested revision is readable. */
export function readRange(keyspace: Keyspace, request: RangeRequest): RangeResponse {
  const { revision } = keyspace;
  if (request.rangeEnd === '') return readKey(keyspace, request, revision);
  return finished(rangeInParts(keyspace, request, revision, new Pace(stepsMaxByDefault)));
}

/** Like `readRange`, but incremental. The result is unaffected by concurrent writes. */
export function* rangeInParts(
  keyspace: Keyspace,
  request: RangeRequest,
  newest: number,
  pace: Pace,
): Parts<RangeResponse> {
  if (request.rangeEnd === '') return readKey(keyspace, request, newest);
  const isSorted = request.sortTarget !== 0 || request.sortOrder === 2;
  const limit = request.limit > 0 ? request.limit : Infinity;
  const kvsMax = request.countOnly ? 0 : isSorted ? Infinity : limit + 1;
  const { kvs: found, count } = yield* find(keyspace, request, newest, kvsMax, pace);
  const header = { revision: newest };
  if (request.countOnly) return { header, kvs: [], more: false, count };
  let kvs = isSorted ? yield* sorted(request, found, pace) : found;
  const more = kvs.length > limit;
  if (more) kvs = kvs.slice(0, limit);
  if (request.keysOnly) kvs = yield* withoutValues(kvs, pace);
  return { header, kvs, more, count };
}

function readKey(keyspace: Keyspace, request: RangeRequest, newest: number): RangeResponse {
  const revision = request.revision > 0 ? request.revision : newest;
  const kv = keyspace.index.get(request.key)?.at(revision);
  const header = { revision: newest };
  if (kv === undefined) return { header, kvs: [], more: false, count: 0 };
  const isShown = !request.countOnly && (!hasFilter(request) || passes(request, kv));
  const kvs = isShown ? [request.keysOnly ? withoutValue(kv) : kv] : [];
  return { header, kvs, more: false, count: 1 };
}

type Found = { readonly kvs: readonly KeyValue[]; readonly count: number };

/** Returns the first `kvsMax` pairs that pass the filters, and the total number of keys in the range. */
function* find(
  keyspace: Keyspace,
  request: RangeRequest,
  newest: number,
  kvsMax: number,
  pace: Pace,
): Parts<Found> {
  const { index } = keyspace;
  const revision = request.revision > 0 ? request.revision : newest;
  const filters = hasFilter(request);
  const range = keyRange(request.key, request.rangeEnd);
  const kvs: KeyValue[] = [];
  let count = 0;
  /** The index can count the keys only at the current revision. For an older one, every key must be visited. */
  const isCounted = (): boolean => kvs.length >= kvsMax && revision === keyspace.revision;
  const visit = (version: Version): boolean => {
    const kv = version.at(revision);
    if (kv === undefined) return true;
    count += 1;
    if (kvs.length < kvsMax && (!filters || passes(request, kv))) kvs.push(kv);
    return !isCounted();
  };
  if (!isCounted()) yield* walkInParts(index, range, revision, pace, visit);
  return { kvs, count: isCounted() ? index.count(range) : count };
}

function hasFilter(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  );
}

function passes(request: RangeRequest, kv: KeyValue): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  return (
    (minModRevision === 0 || kv.modRevision >= minModRevision) &&
    (maxModRevision === 0 || kv.modRevision <= maxModRevision) &&
    (minCreateRevision === 0 || kv.createRevision >= minCreateRevision) &&
    (maxCreateRevision === 0 || kv.createRevision <= maxCreateRevision)
  );
}

/** Ties stay in ascending key order, even in a descending sort. */
function* sorted(
  request: RangeRequest,
  kvs: readonly KeyValue[],
  pace: Pace,
): Parts<readonly KeyValue[]> {
  const order = request.sortOrder === 2 ? -1 : 1;
  if (request.sortTarget === 0) return order === 1 ? kvs : kvs.toReversed();
  const target = sortTargets[request.sortTarget] ?? 'key';
  const compare = (a: KeyValue, b: KeyValue): number =>
    a[target] < b[target] ? -order : a[target] > b[target] ? order : 0;
  return yield* sortedInParts(kvs, compare, pace);
}

const sortTargets = ['key', 'version', 'createRevision', 'modRevision', 'value'] as const;

function* withoutValues(kvs: readonly KeyValue[], pace: Pace): Parts<readonly KeyValue[]> {
  const bare: KeyValue[] = [];
  for (const kv of kvs) {
    bare.push(withoutValue(kv));
    if (pace.step()) yield;
  }
  return bare;
}

function withoutValue(kv: KeyValue): KeyValue {
  const { key, createRevision, modRevision, version, lease } = kv;
  return { key, createRevision, modRevision, version, value: '', lease };
}
