// Reads a range at a revision. It filters, sorts and then applies the limit. A long range is read
// incrementally while writes continue. `currentRevision` is the store's revision when the read
// started.
import { keyRange } from '../requests/key-range.js';
import type { Keyspace } from './keyspace.js';
import { StepBudget, runToCompletion, defaultStepsMax } from './incremental.js';
import type { Incremental } from './incremental.js';
import type { Version } from './version.js';
import { walkInParts } from './walk.js';
import { sortInParts } from './sorting.js';
import type { KeyValue, RangeRequest, RangeResponse } from '../requests/requests.js';

/** Reads a range without yielding. The caller must have checked that the requested revision is readable. */
export function readRange(keyspace: Keyspace, request: RangeRequest): RangeResponse {
  const { revision } = keyspace;
  if (request.rangeEnd === '') return readKey(keyspace, request, revision);
  return runToCompletion(
    rangeInParts(keyspace, request, revision, new StepBudget(defaultStepsMax)),
  );
}

/** Like `readRange`, but incremental. The result is unaffected by concurrent writes. */
export function* rangeInParts(
  keyspace: Keyspace,
  request: RangeRequest,
  currentRevision: number,
  budget: StepBudget,
): Incremental<RangeResponse> {
  if (request.rangeEnd === '') return readKey(keyspace, request, currentRevision);
  const isSorted = request.sortTarget !== 0 || request.sortOrder === 2;
  const limit = request.limit > 0 ? request.limit : Infinity;
  const kvsMax = request.countOnly ? 0 : isSorted ? Infinity : limit + 1;
  const { kvs: matches, count } = yield* findMatches(
    keyspace,
    request,
    currentRevision,
    kvsMax,
    budget,
  );
  const header = { revision: currentRevision };
  if (request.countOnly) return { header, kvs: [], more: false, count };
  let kvs = isSorted ? yield* sortKvs(request, matches, budget) : matches;
  const more = kvs.length > limit;
  if (more) kvs = kvs.slice(0, limit);
  if (request.keysOnly) kvs = yield* withoutValues(kvs, budget);
  return { header, kvs, more, count };
}

function readKey(
  keyspace: Keyspace,
  request: RangeRequest,
  currentRevision: number,
): RangeResponse {
  const revision = request.revision > 0 ? request.revision : currentRevision;
  const kv = keyspace.index.get(request.key)?.at(revision);
  const header = { revision: currentRevision };
  if (kv === undefined) return { header, kvs: [], more: false, count: 0 };
  const isIncluded = !request.countOnly && (!hasFilter(request) || passesFilters(request, kv));
  const kvs = isIncluded ? [request.keysOnly ? withoutValue(kv) : kv] : [];
  return { header, kvs, more: false, count: 1 };
}

type RangeMatches = { readonly kvs: readonly KeyValue[]; readonly count: number };

/** Returns the first `kvsMax` pairs that pass the filters, and the total number of keys in the range. */
function* findMatches(
  keyspace: Keyspace,
  request: RangeRequest,
  currentRevision: number,
  kvsMax: number,
  budget: StepBudget,
): Incremental<RangeMatches> {
  const { index } = keyspace;
  const revision = request.revision > 0 ? request.revision : currentRevision;
  const isFiltered = hasFilter(request);
  const range = keyRange(request.key, request.rangeEnd);
  const kvs: KeyValue[] = [];
  let count = 0;
  /**
   * True if the walk can stop: enough pairs have been collected, and the index can count the keys.
   * The index has counts only for the current revision.
   */
  const canCountFromIndex = (): boolean => kvs.length >= kvsMax && revision === keyspace.revision;
  const visit = (version: Version): boolean => {
    const kv = version.at(revision);
    if (kv === undefined) return true;
    count += 1;
    if (kvs.length < kvsMax && (!isFiltered || passesFilters(request, kv))) kvs.push(kv);
    return !canCountFromIndex();
  };
  if (!canCountFromIndex()) yield* walkInParts(index, range, revision, budget, visit);
  return { kvs, count: canCountFromIndex() ? index.count(range) : count };
}

function hasFilter(request: RangeRequest): boolean {
  return (
    request.minModRevision !== 0 ||
    request.maxModRevision !== 0 ||
    request.minCreateRevision !== 0 ||
    request.maxCreateRevision !== 0
  );
}

function passesFilters(request: RangeRequest, kv: KeyValue): boolean {
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  return (
    (minModRevision === 0 || kv.modRevision >= minModRevision) &&
    (maxModRevision === 0 || kv.modRevision <= maxModRevision) &&
    (minCreateRevision === 0 || kv.createRevision >= minCreateRevision) &&
    (maxCreateRevision === 0 || kv.createRevision <= maxCreateRevision)
  );
}

/** Sorts pairs as the request specifies. Ties stay in ascending key order, even in a descending sort. */
function* sortKvs(
  request: RangeRequest,
  kvs: readonly KeyValue[],
  budget: StepBudget,
): Incremental<readonly KeyValue[]> {
  const order = request.sortOrder === 2 ? -1 : 1;
  if (request.sortTarget === 0) return order === 1 ? kvs : kvs.toReversed();
  const target = sortTargets[request.sortTarget] ?? 'key';
  const compare = (a: KeyValue, b: KeyValue): number =>
    a[target] < b[target] ? -order : a[target] > b[target] ? order : 0;
  return yield* sortInParts(kvs, compare, budget);
}

const sortTargets = ['key', 'version', 'createRevision', 'modRevision', 'value'] as const;

function* withoutValues(
  kvs: readonly KeyValue[],
  budget: StepBudget,
): Incremental<readonly KeyValue[]> {
  const stripped: KeyValue[] = [];
  for (const kv of kvs) {
    stripped.push(withoutValue(kv));
    if (budget.step()) yield;
  }
  return stripped;
}

function withoutValue(kv: KeyValue): KeyValue {
  const { key, createRevision, modRevision, version, lease } = kv;
  return { key, createRevision, modRevision, version, value: '', lease };
}
