// Chooses the faults to try against etcd, most promising first. Similar requests form a class, and
// each class gets one fault of each kind that applies to it. Some kinds are tried only once per
// request type.
import type { RequestFault, RequestFaultKind, RequestType } from '../../requests/types.js';
import type { EtcdRequestRecord } from './request-record.js';
import type { LabelParts } from '../../requests/request-label.js';
import { haveCommonKeys } from '../../requests/key-ranges.js';
import type { KeyRange } from '../../requests/key-ranges.js';
import { extractKeys, mapKeys } from '../../requests/request-label.js';
import { canBeOvertaken, computeDelayMs } from '../../requests/race-delay.js';
import type { KeyVocabulary } from '../../requests/vocabulary.js';
import { RequestNamer } from '../../requests/vocabulary.js';

/**
 * How many earlier and later requests are searched for a race with a request. Competing requests are close
 * together, so a long run need not be scanned in full.
 */
const scannedRequestsMax = 1_000;

type Candidate = {
  readonly name: string;
  readonly group: string;
  readonly sort: RequestType;
  /** All requests that have this name. */
  readonly occurrences: EtcdRequestRecord[];
};

/** Returns the faults to try, most promising first, based on the requests of a baseline run. */
export function selectFaults(
  baseline: readonly EtcdRequestRecord[],
  vocabulary: KeyVocabulary,
): readonly RequestFault[] {
  return findAllClasses(baseline, vocabulary)
    .flatMap(({ faults }) => faults.slice(0, 1))
    .concat({ name: '', count: 1, kind: 'late-start' });
}

/**
 * Returns the faults that `selectFaults` skipped because they target a similar request. They are
 * tried if time is left, smallest class first.
 */
export function selectSimilarFaults(
  baseline: readonly EtcdRequestRecord[],
  vocabulary: KeyVocabulary,
): readonly RequestFault[] {
  return findAllClasses(baseline, vocabulary)
    .filter(({ hasVariants }) => hasVariants)
    .toSorted((a, b) => a.faults.length - b.faults.length)
    .flatMap(({ faults }) => faults.slice(1));
}

/** Returns an `overtaken` fault for every request that could race with another one. */
export function selectRaceFaults(
  baseline: readonly EtcdRequestRecord[],
  vocabulary: KeyVocabulary,
): readonly RequestFault[] {
  return findRaceClasses(nameRequests(baseline, vocabulary)).flatMap(({ faults }) => faults);
}

function findAllClasses(
  baseline: readonly EtcdRequestRecord[],
  vocabulary: KeyVocabulary,
): readonly FaultClass[] {
  const namedRequests = nameRequests(baseline, vocabulary);
  return [...findFaultClasses(namedRequests), ...findRaceClasses(namedRequests)];
}

/**
 * Finds the requests to try an `overtaken` fault on. A candidate is a write or watch of a key that was read
 * earlier. The candidate is part of a race if, later in the run, either:
 * - a request writes the key. Had that write come first, the application might have lost it.
 * - another client reads the key. Had that read come first, the client might have acted differently.
 * Races with a write are listed first. After that, races are sorted by the time between their two requests,
 * because a race with a short gap is the most likely to recur.
 */
function findRaceClasses({ requests: namedRequests, root }: NamedRequests): readonly FaultClass[] {
  const counts = new Map<string, number>();
  const races = new Map<string, RequestFault[]>();
  for (const [i, { request, parts }] of namedRequests.entries()) {
    const name = parts.join('');
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    const { sort, keys = [] } = request;
    if (sort !== 'write' && sort !== 'watch') continue;
    const laterRequests = namedRequests
      .slice(i + 1, i + 1 + scannedRequestsMax)
      .map((entry) => entry.request);
    const precedingRead = namedRequests
      .slice(Math.max(0, i - scannedRequestsMax), i)
      .findLast(({ request: earlier }) => isReadOf(keys, earlier))?.request;
    if (precedingRead === undefined) continue;
    const competitor =
      findCompetingWrite(request, laterRequests) ??
      findCompetingRead(request, precedingRead, laterRequests);
    if (competitor === undefined) continue;
    const withinMs = computeDelayMs(competitor.at - request.at);
    const group = getGroupKey(sort, parts, root);
    const until = competitor.sort === 'read' && ({ until: 'read' } as const);
    const race: RequestFault = { name, count, kind: 'overtaken', withinMs, ...until };
    races.getOrInsert(group, []).push(race);
  }
  return [...races.values()].map((faults) => ({
    hasVariants: true,
    faults: faults.toSorted(
      (a, b) =>
        Number('until' in a) - Number('until' in b) || (a.withinMs ?? 0) - (b.withinMs ?? 0),
    ),
  }));
}

/**
 * Returns the next write to one of the request's keys. If there is none, looks for another client
 * that read one of these keys, and returns that client's next write. That client may have picked
 * another key only because this one was taken, as when two people book the same room.
 */
function findCompetingWrite(
  { sort, keys = [], client }: EtcdRequestRecord,
  laterRequests: readonly EtcdRequestRecord[],
): EtcdRequestRecord | undefined {
  const overlaps = (ranges: readonly KeyRange[] = []): boolean => haveCommonKeys(ranges, keys);
  // A run may end before its last responses arrive, so a write without a response counts as writing
  // its keys.
  const writer = laterRequests.find((other) =>
    overlaps(other.answer === undefined && other.sort === 'write' ? other.keys : other.wrote),
  );
  if (writer !== undefined || sort !== 'write' || client === undefined) return writer;
  const readerIndex = laterRequests.findIndex(
    (other) => other.sort === 'read' && other.client !== client && overlaps(other.keys),
  );
  const reader = laterRequests[readerIndex];
  return (
    reader &&
    laterRequests
      .slice(readerIndex)
      .find((other) => other.sort === 'write' && other.client === reader.client)
  );
}

/**
 * Finds a check-then-act race: returns the next read of a written key by another client. The ID of
 * a disconnected client can be reused, so a read also counts if it repeats `precedingRead` on
 * another connection.
 */
function findCompetingRead(
  write: EtcdRequestRecord,
  precedingRead: EtcdRequestRecord,
  laterRequests: readonly EtcdRequestRecord[],
): EtcdRequestRecord | undefined {
  const isFromOtherClient = ({ client, connection, text }: EtcdRequestRecord): boolean =>
    client !== write.client || (connection !== write.connection && text === precedingRead.text);
  const reader = laterRequests.find(
    (other) => isReadOf(write.wrote ?? [], other) && isFromOtherClient(other),
  );
  return reader !== undefined && canBeOvertaken(reader.at - write.at) ? reader : undefined;
}

function isReadOf(
  keys: readonly KeyRange[],
  { sort, keys: readKeys = [] }: EtcdRequestRecord,
): boolean {
  return sort === 'read' && haveCommonKeys(readKeys, keys);
}

type NamedRequests = {
  readonly requests: readonly { readonly request: EtcdRequestRecord; readonly parts: LabelParts }[];
  /** The application's own key prefix; see `findRootDir`. */
  readonly root: string;
};

function nameRequests(
  baseline: readonly EtcdRequestRecord[],
  vocabulary: KeyVocabulary,
): NamedRequests {
  const namer = new RequestNamer(vocabulary);
  const namedRequests = baseline.map((request) => ({ request, parts: namer.mask(request.parts) }));
  return {
    requests: namedRequests,
    root: findRootDir(namedRequests.flatMap(({ parts }) => extractKeys(parts))),
  };
}

function findFaultClasses({ requests: namedRequests, root }: NamedRequests): readonly FaultClass[] {
  const candidates = new Map<string, Candidate>();
  for (const { request, parts } of namedRequests) {
    const name = parts.join('');
    const { sort } = request;
    const candidate = candidates.getOrInsertComputed(name, () => ({
      name,
      group: getGroupKey(sort, parts, root),
      sort,
      occurrences: [],
    }));
    candidate.occurrences.push(request);
  }
  return faultRules.flatMap((kind) => groupCandidates(kind, [...candidates.values()]));
}

type FaultClass = {
  readonly faults: readonly RequestFault[];
  /** Whether the later entries of `faults` may reveal a bug that the first entry does not. */
  readonly hasVariants: boolean;
};

function groupCandidates(
  { kind, appliesTo, groupsByType }: FaultRule,
  candidates: readonly Candidate[],
): readonly FaultClass[] {
  const groups = Map.groupBy(
    candidates.filter((candidate) => candidate.occurrences.some(appliesTo)),
    (candidate) => (groupsByType === true ? candidate.sort : candidate.group),
  );
  return [...groups.values()].map((members) => ({
    hasVariants: groupsByType !== true,
    faults: members
      // Frequent names come first, because they are the most likely to recur.
      .toSorted((a, b) => b.occurrences.length - a.occurrences.length)
      .map(({ name, sort, occurrences }): RequestFault => {
        // For renewals, target the second one. At the first renewal, the application has not yet
        // attached a key to the lease.
        const count =
          sort === 'renewal'
            ? Math.min(occurrences.length, 2)
            : occurrences.findIndex(appliesTo) + 1;
        return { name, count, kind };
      }),
  }));
}

const unaryTypes: readonly RequestType[] = ['read', 'write'];

type FaultRule = {
  readonly kind: RequestFaultKind;
  readonly appliesTo: (request: EtcdRequestRecord) => boolean;
  /** If true, one fault per request type (read, write and so on) is enough. */
  readonly groupsByType?: boolean;
};

const isKillableWrite = ({ sort, isKillable }: EtcdRequestRecord): boolean =>
  sort === 'write' && isKillable === true;

/**
 * Whether to try an outage that starts at this request. Watch requests qualify as well as reads and writes, to
 * check that the application does not miss changes made before its watch starts.
 */
const canStartOutage = ({ sort }: EtcdRequestRecord): boolean =>
  unaryTypes.includes(sort) || sort === 'watch';

const faultRules: readonly FaultRule[] = [
  // The kill faults apply only if the user has named a process that may be killed.
  { kind: 'killed-before', appliesTo: isKillableWrite },
  { kind: 'killed-after', appliesTo: isKillableWrite },
  { kind: 'answer-lost', appliesTo: ({ sort }) => unaryTypes.includes(sort) },
  // Reads are skipped, because for a read `refused` has the same effect on the application as
  // `answer-lost`.
  { kind: 'refused', appliesTo: ({ sort }) => sort === 'write' },
  {
    kind: 'lease-expired',
    appliesTo: ({ sort, leases = 0 }) => leases > 0 && sort !== 'event' && sort !== 'watch',
  },
  { kind: 'watch-ended', appliesTo: ({ sort }) => sort === 'event' },
  { kind: 'renewal-lost', appliesTo: ({ sort }) => sort === 'renewal', groupsByType: true },
  { kind: 'watch-compacted', appliesTo: ({ sort, isV2 }) => sort === 'event' && isV2 !== true },
  // The leader is also killed at a watch event, to check that the watch resumes on another member.
  {
    kind: 'leader-killed',
    appliesTo: ({ sort }) => unaryTypes.includes(sort) || sort === 'event',
    groupsByType: true,
  },
  { kind: 'no-leader', appliesTo: canStartOutage, groupsByType: true },
  { kind: 'unavailable', appliesTo: canStartOutage, groupsByType: true },
];

/**
 * Returns a string that is the same for similar requests. It ignores the digits in the request's name, and
 * reduces each etcd key to its first path segment below `root`.
 */
function getGroupKey(sort: RequestType, parts: LabelParts, root: string): string {
  const firstSegment = (key: string): string => {
    const relativeKey = key.startsWith(root) ? key.slice(root.length) : key;
    return /^\/?[^/]*/.exec(relativeKey)?.[0] ?? '';
  };
  return `${sort} ${mapKeys(parts, firstSegment).join('').replace(/\d+/g, '*')}`;
}

/**
 * Returns the application's own key prefix: the directory that contains all keys, provided that it
 * has subdirectories. Otherwise returns ''.
 */
function findRootDir(keys: readonly string[]): string {
  const dirs = keys.filter((key) => key.includes('/')).map((key) => key.split('/').slice(0, -1));
  const [first = []] = dirs;
  const end = first.findIndex((part, index) => dirs.some((dir) => dir[index] !== part));
  const common = end === -1 ? first : first.slice(0, end);
  const hasSubdirs = dirs.some(({ length }) => length > common.length);
  return hasSubdirs ? common.map((part) => `${part}/`).join('') : '';
}
