// Computes the keys that a run has left in etcd from its recorded requests. This is only right if every write has
// passed through the fault proxy.
import { haveCommonKeys, singleKeyRange } from '@corral/fault-proxy';
import type { EtcdRequestRecord, KeyRange, KeyWrite } from '@corral/fault-proxy';
import type { StoredKey, TestRun } from '@corral/fault-search';

export type FinalState = Extract<TestRun['finalState'], { kind: 'present' }>['value'];

type Gap = FinalState['gaps'][number];

/** The last write to a key, or to a directory of the v2 API. */
type Entry = {
  readonly request: EtcdRequestRecord;
  readonly write: KeyWrite;
  /** The hash of the key's value. Undefined for a directory. */
  readonly digest: string | undefined;
  /** The key's lease, and the put that attached it. */
  readonly lease: { readonly id: string; readonly put: EtcdRequestRecord } | undefined;
  /** Whether the key still has a value or a lease that no recorded write has set. */
  readonly isUnknown: boolean;
};

/**
 * How long a write with an unknown outcome is assumed to remain in flight. After this time, Corral assumes that
 * etcd will not apply it. By default, etcd gives up on a write after 7 s.
 */
const inFlightMaxMs = 10_000;
/**
 * How long a v2 key may outlive its TTL. etcd looks for expired v2 keys every 500 ms, and then has to commit
 * their deletion.
 */
const expiryDelayMaxMs = 1_000;
/** The proxy does not forward a request that gets one of these faults. */
const droppingFaults = new Set<string | undefined>(['refused', 'unavailable', 'killed-before']);
/** etcd may still apply a write after it has responded with one of these errors. */
const ambiguousErrorPattern =
  /^refused: .*(timed out|deadline|cancel|stopped|leader changed|internal)/i;

/**
 * Replays the recorded writes, and returns the resulting keys and the gaps, which are key ranges with unknown
 * contents. Leases and TTLs are evaluated at `endAt`, in milliseconds since the start of the run.
 */
export function replayWrites(requests: readonly EtcdRequestRecord[], endAt: number): FinalState {
  const entries = new Map<string, Entry>();
  const gaps = listUnknownWrites(requests);
  for (const request of sortAsApplied(requests)) {
    for (const write of request.writes ?? []) {
      gaps.push(...expirePath(entries, write.keys.from, request));
      applyWrite(entries, request, write);
    }
  }
  const requestsByLease = groupByLease(requests);
  const expiries = requests.filter(({ failure }) => failure === 'lease-expired');
  const keys: StoredKey[] = [];
  for (const [key, { request, write, digest, lease, isUnknown }] of entries) {
    if (isUnknown) {
      gaps.push({ range: write.keys, reason: 'a put kept an unrecorded value or lease' });
      continue;
    }
    if (digest === undefined || hasTtlExpired(entries, key, endAt)) continue;
    if (lease !== undefined) {
      if (expiries.some(({ at }) => at > request.at)) continue;
      const status = getLeaseStatus(requestsByLease.get(lease.id) ?? [], lease.put, endAt);
      if (status === 'unknown')
        gaps.push({ range: write.keys, reason: 'the state of a lease is unknown' });
      if (status !== 'alive') continue;
    }
    keys.push({ key, digest, revision: request.revision ?? 0 });
  }
  return { keys, gaps };
}

/** Returns the range of the keys in a v2 directory. `0` is the character after `/`. */
export function rangeBelow(directory: string): KeyRange {
  return { from: `${directory}/`, to: `${directory}0` };
}

/**
 * Returns the key ranges that may have been changed by writes with an unknown outcome. A range is left out if
 * another write has certainly replaced its keys later.
 */
function listUnknownWrites(requests: readonly EtcdRequestRecord[]): Gap[] {
  return requests.filter(hasUnknownOutcome).flatMap((request) => {
    const settledAt = getResponseTime(request) + inFlightMaxMs;
    const replaced = requests
      .filter(({ at, isV2 }) => at > settledAt && isV2 === request.isV2)
      .flatMap(({ writes = [] }) => writes)
      .filter(
        ({ isDelete, digest, keepsLease }) =>
          isDelete || (digest !== undefined && keepsLease !== true),
      )
      .flatMap(({ keys }) => (request.isV2 === true ? withKeysBelow(keys) : keys));
    return listWritableRanges(request)
      .filter((range) => !replaced.some((outer) => containsRange(outer, range)))
      .map((range) => ({ range, reason: 'the outcome of a write is unknown' }));
  });
}

function containsRange(outer: KeyRange, { from, to }: KeyRange): boolean {
  return outer.from <= from && (outer.to === undefined || (to !== undefined && to <= outer.to));
}

/**
 * Removes `key` and its parent directories from `entries` if they expired before `request` wrote the key,
 * because etcd then creates them anew. If a directory may have expired only after the write, its contents are
 * unknown, and are returned as a gap.
 */
function expirePath(
  entries: Map<string, Entry>,
  key: string,
  request: EtcdRequestRecord,
): readonly Gap[] {
  return listPath(key).flatMap((path) => {
    const entry = entries.get(path);
    const ttlMs = entry?.write.ttlMs ?? Infinity;
    if (entry === undefined || getResponseTime(request) < entry.request.at + ttlMs) return [];
    const range = rangeBelow(path);
    entries.delete(path);
    if (entry.digest !== undefined) return [];
    deleteRange(entries, range, request);
    return request.at > getResponseTime(entry.request) + ttlMs + expiryDelayMaxMs
      ? []
      : { range, reason: 'a directory was written to at about the time of its expiry' };
  });
}

function applyWrite(
  entries: Map<string, Entry>,
  request: EtcdRequestRecord,
  write: KeyWrite,
): void {
  const { from: key, to } = write.keys;
  if (write.isDelete) {
    if (to === singleKeyRange(key).to) entries.delete(key);
    else deleteRange(entries, write.keys, request);
    return;
  }
  const previous = entries.get(key);
  const keepsValue = write.digest === undefined && request.isV2 !== true;
  const keepsLease = write.keepsLease === true;
  const newLease = write.lease === undefined ? undefined : { id: write.lease, put: request };
  entries.set(key, {
    request,
    write,
    digest: keepsValue ? previous?.digest : write.digest,
    lease: keepsLease ? previous?.lease : newLease,
    isUnknown: (keepsValue || keepsLease) && (previous?.isUnknown ?? true),
  });
}

function deleteRange(
  entries: Map<string, Entry>,
  range: KeyRange,
  { isV2 }: EtcdRequestRecord,
): void {
  for (const [key, { request, write }] of entries) {
    if (request.isV2 === isV2 && haveCommonKeys([range], [write.keys])) entries.delete(key);
  }
}

/**
 * Returns the writes in the order in which etcd applied them. Concurrent writes are ordered by revision,
 * because their responses can arrive in any order. Other writes are ordered by time. Their revisions cannot be
 * compared, because a test may replace its etcd with a new one.
 */
function sortAsApplied(requests: readonly EtcdRequestRecord[]): readonly EtcdRequestRecord[] {
  const byResponse = requests
    .filter(({ writes = [] }) => writes.length > 0)
    .sort((a, b) => getResponseTime(a) - getResponseTime(b));
  const sorted: EtcdRequestRecord[] = [];
  for (const request of byResponse) {
    const isAppliedEarlier = (other: EtcdRequestRecord): boolean =>
      getResponseTime(other) <= request.at ||
      (other.isV2 === request.isV2 && (other.revision ?? 0) <= (request.revision ?? 0));
    sorted.splice(sorted.findLastIndex(isAppliedEarlier) + 1, 0, request);
  }
  return sorted;
}

function groupByLease(
  requests: readonly EtcdRequestRecord[],
): ReadonlyMap<string | undefined, readonly EtcdRequestRecord[]> {
  const groups = new Map<string | undefined, EtcdRequestRecord[]>();
  for (const request of requests) {
    // Each grant (a request with `ttlMs`) starts a new group, because a client that chooses its own lease IDs
    // may reuse an ID.
    if (request.ttlMs === undefined) groups.get(request.lease)?.push(request);
    else groups.set(request.lease, [request]);
  }
  return groups;
}

function hasUnknownOutcome({ sort, answer, failure }: EtcdRequestRecord): boolean {
  if (sort !== 'write' || droppingFaults.has(failure)) return false;
  return answer === undefined || ambiguousErrorPattern.test(answer);
}

function listWritableRanges({ keys = [], isV2, text }: EtcdRequestRecord): readonly KeyRange[] {
  // For a request to the lock or election service, the key is recorded only in `text`, and not in `keys`.
  const [, serviceKey] = /^(?:Unlock|Proclaim|Resign) (.*)/s.exec(text) ?? [];
  if (serviceKey !== undefined) return [singleKeyRange(serviceKey)];
  return isV2 === true ? keys.flatMap(withKeysBelow) : keys;
}

/**
 * Returns the range of a v2 key and the range below it, because a write to a directory also changes the keys in
 * it.
 */
function withKeysBelow(range: KeyRange): readonly KeyRange[] {
  return [range, rangeBelow(range.from.replace(/\/$/, ''))];
}

/** Returns the directories above a v2 key, and then the key. */
function listPath(key: string): readonly string[] {
  return key.split('/').map((_, i, segments) => segments.slice(0, i + 1).join('/'));
}

/** Whether the TTL of a v2 key, or of any directory above it, has expired by `endAt`. */
function hasTtlExpired(entries: ReadonlyMap<string, Entry>, key: string, endAt: number): boolean {
  return listPath(key).some((path) => {
    const entry = entries.get(path);
    return (
      entry !== undefined &&
      getResponseTime(entry.request) + (entry.write.ttlMs ?? Infinity) < endAt
    );
  });
}

/**
 * Returns the status at `endAt` of the lease that `put` attached to its key. `requests` holds the last grant of
 * the lease's ID, followed by the later requests for that ID.
 */
function getLeaseStatus(
  requests: readonly EtcdRequestRecord[],
  put: EtcdRequestRecord,
  endAt: number,
): 'alive' | 'ended' | 'unknown' {
  const [grant] = requests;
  if (grant?.ttlMs === undefined) return 'unknown';
  // Treat the lease as ended if its ID was granted again after the put, because etcd does not grant an ID that is
  // still in use.
  if (grant.at >= getResponseTime(put)) return 'ended';
  const revocations = requests.filter(({ name }) => name.startsWith('LeaseRevoke'));
  const revocation = revocations.find(({ answer }) => answer === 'taken');
  // Return `unknown` if the put was sent before the grant completed, or after the revocation. The put may then
  // have used another lease with the same ID.
  if (getResponseTime(grant) > put.at || (revocation && getResponseTime(revocation) < put.at))
    return 'unknown';
  const renewal = requests.findLast(({ answer }) => answer === 'renewed') ?? grant;
  const hasEnded =
    revocation !== undefined ||
    requests.some(({ answer = '' }) => /lease is gone|lease not found/.test(answer)) ||
    getResponseTime(renewal) + grant.ttlMs < endAt;
  if (hasEnded) return 'ended';
  return revocations.some(hasUnknownOutcome) ? 'unknown' : 'alive';
}

function getResponseTime({ at, respondedAt = at }: EtcdRequestRecord): number {
  return respondedAt;
}
