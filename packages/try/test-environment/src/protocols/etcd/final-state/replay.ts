// Computes the keys that a run has left in etcd from its recorded requests. This is only right if every write has
// passed through the fault proxy.
import { haveCommonKeys, singleKeyRange } from '@corral/fault-proxy';
import type { EtcdRequestRecord, KeyRange, KeyWrite } from '@corral/fault-proxy';
import type { StoredKey, TestRun } from '@corral/fault-search';

export type FinalState = Extract<TestRun['finalState'], { kind: 'present' }>['value'];

/** The last write to a key, or to a directory of the v2 API. A directory has no digest. */
type Entry = {
  readonly request: EtcdRequestRecord;
  readonly write: KeyWrite;
  readonly digest: string | undefined;
};

/** The proxy does not forward a request that gets one of these faults. */
const droppingFaults = new Set<string | undefined>(['refused', 'unavailable', 'killed-before']);
/** etcd may still apply a write after it has responded with one of these errors. */
const ambiguousErrorPattern =
  /^refused: .*(timed out|deadline|cancel|stopped|leader changed|internal)/i;

/** `endAt` is the time, since the start of the run, for which to decide whether leases and TTLs have expired. */
export function replayWrites(requests: readonly EtcdRequestRecord[], endAt: number): FinalState {
  const entries = applyWrites(requests);
  const requestsByLease = groupByLease(requests);
  const expiries = requests.filter(({ failure }) => failure === 'lease-expired');
  const keys: StoredKey[] = [];
  const gaps = requests
    .filter(hasUnknownOutcome)
    .flatMap(listWritableRanges)
    .map((range) => ({ range, reason: 'the outcome of a write is unknown' }));
  for (const [key, { request, write, digest }] of entries) {
    if (digest === undefined || hasTtlExpired(entries, key, endAt)) continue;
    if (write.lease !== undefined) {
      if (expiries.some(({ at }) => at > request.at)) continue;
      const status = getLeaseStatus(requestsByLease.get(write.lease) ?? [], endAt);
      if (status === 'unknown')
        gaps.push({ range: write.keys, reason: 'the state of a lease is unknown' });
      if (status !== 'alive') continue;
    }
    keys.push({ key, digest, revision: request.revision ?? 0 });
  }
  return { keys, gaps };
}

function applyWrites(requests: readonly EtcdRequestRecord[]): ReadonlyMap<string, Entry> {
  const entries = new Map<string, Entry>();
  for (const request of sortAsApplied(requests)) {
    for (const write of request.writes ?? []) {
      const { from: key, to } = write.keys;
      if (!write.isDelete) {
        // A put of the v3 API has no digest if it keeps the key's value.
        const digest =
          write.digest ?? (request.isV2 === true ? undefined : (entries.get(key)?.digest ?? ''));
        entries.set(key, { request, write, digest });
      } else if (to === singleKeyRange(key).to) {
        entries.delete(key);
      } else {
        for (const [other, entry] of entries) {
          const isSameApi = entry.request.isV2 === request.isV2;
          if (isSameApi && haveCommonKeys([write.keys], [entry.write.keys])) entries.delete(other);
        }
      }
    }
  }
  return entries;
}

/**
 * The responses to concurrent writes can arrive in any order, so their revisions decide. The revisions of other
 * writes cannot be compared, because a test may replace its etcd with a new one.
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
    // A client that chooses its own lease IDs may use one again.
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
  // The records of the lock and election services name their key only in their text.
  const [, releasedKey] = /^(?:Unlock|Resign) (.*)/s.exec(text) ?? [];
  if (releasedKey !== undefined) return [singleKeyRange(releasedKey)];
  if (isV2 !== true) return keys;
  // A write to a directory changes the keys below it.
  return keys.flatMap((range) => {
    const directory = range.from.replace(/\/$/, '');
    return [range, { from: `${directory}/`, to: `${directory}0` }];
  });
}

/** A key of the v2 API also expires with each directory above it. */
function hasTtlExpired(entries: ReadonlyMap<string, Entry>, key: string, endAt: number): boolean {
  return key.split('/').some((_, i, segments) => {
    const entry = entries.get(segments.slice(0, i + 1).join('/'));
    return (
      entry !== undefined &&
      getResponseTime(entry.request) + (entry.write.ttlMs ?? Infinity) < endAt
    );
  });
}

/** `requests` are the lease's grant, and the later requests for that lease. */
function getLeaseStatus(
  requests: readonly EtcdRequestRecord[],
  endAt: number,
): 'alive' | 'ended' | 'unknown' {
  const [grant] = requests;
  if (grant?.ttlMs === undefined) return 'unknown';
  const revocations = requests.filter(({ name }) => name.startsWith('LeaseRevoke'));
  const renewal = requests.findLast(({ answer }) => answer === 'renewed') ?? grant;
  const hasEnded =
    revocations.some(({ answer }) => answer === 'taken') ||
    requests.some(({ answer = '' }) => /lease is gone|lease not found/.test(answer)) ||
    getResponseTime(renewal) + grant.ttlMs < endAt;
  if (hasEnded) return 'ended';
  return revocations.some(hasUnknownOutcome) ? 'unknown' : 'alive';
}

function getResponseTime({ at, respondedAt = at }: EtcdRequestRecord): number {
  return respondedAt;
}
