// Chooses the faults to try against etcd: one for each fault kind and class of similar requests,
// most promising first.
import type { Failure, FailureKind, Sort } from '../../names/seen.js';
import type { EtcdSeen as Seen } from './seen.js';
import type { Parts } from '../../names/phrase.js';
import { haveCommonKeys } from '../../names/key-ranges.js';
import type { KeyRange } from '../../names/key-ranges.js';
import { keysOf, withKeys } from '../../names/phrase.js';
import { isWithinReach, overtakenWithin } from '../../names/races.js';
import type { Vocabulary } from '../../names/vocabulary.js';
import { Names } from '../../names/vocabulary.js';

/**
 * Limits the search for a competing request. Competing requests are close together, and a long run
 * has many requests.
 */
const lookedAtMost = 1_000;

type Candidate = {
  readonly name: string;
  readonly group: string;
  readonly sort: Sort;
  /** All requests that have this name. */
  readonly all: Seen[];
};

/** Returns the faults to try, most promising first, based on the requests of a baseline run. */
export function casesOf(run: readonly Seen[], vocabulary: Vocabulary): readonly Failure[] {
  return allClassesIn(run, vocabulary)
    .flatMap(({ failures }) => failures.slice(0, 1))
    .concat({ name: '', count: 1, kind: 'late-start' });
}

/**
 * Returns faults for the remaining requests of each class, to try if time is left. The smallest
 * classes come first.
 */
export function similarCasesOf(run: readonly Seen[], vocabulary: Vocabulary): readonly Failure[] {
  return allClassesIn(run, vocabulary)
    .filter(({ isWhole }) => isWhole)
    .toSorted((a, b) => a.failures.length - b.failures.length)
    .flatMap(({ failures }) => failures.slice(1));
}

/** Returns an `overtaken` fault for every request that could race with another one. */
export function racesOf(run: readonly Seen[], vocabulary: Vocabulary): readonly Failure[] {
  return racesIn(namedIn(run, vocabulary)).flatMap(({ failures }) => failures);
}

function allClassesIn(run: readonly Seen[], vocabulary: Vocabulary): readonly Class[] {
  const named = namedIn(run, vocabulary);
  return [...classesIn(named), ...racesIn(named)];
}

/**
 * Finds the writes and watches of previously read keys that race with a later request. If the later
 * request writes one of the keys, the application may lose that write when the order changes. If it
 * is a read by another client, that client might have acted differently had it come first. Races
 * with a write sort first, closest first, because a close write is the most likely to recur.
 */
function racesIn({ requests: named, root }: Named): readonly Class[] {
  const counts = new Map<string, number>();
  const races = new Map<string, Failure[]>();
  for (const [i, { seen, parts }] of named.entries()) {
    const name = parts.join('');
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    const { sort, keys = [] } = seen;
    if (sort !== 'write' && sort !== 'watch') continue;
    const later = named.slice(i + 1, i + 1 + lookedAtMost).map((one) => one.seen);
    const check = named
      .slice(Math.max(0, i - lookedAtMost), i)
      .findLast(({ seen: one }) => isReadOf(keys, one))?.seen;
    if (check === undefined) continue;
    const rival = rivalOf(seen, later) ?? readerOf(seen, check, later);
    if (rival === undefined) continue;
    const withinMs = overtakenWithin(rival.at - seen.at);
    const group = groupOf(sort, parts, root);
    const until = rival.sort === 'read' && ({ until: 'read' } as const);
    const race: Failure = { name, count, kind: 'overtaken', withinMs, ...until };
    races.set(group, [...(races.get(group) ?? []), race]);
  }
  return [...races.values()].map((failures) => ({
    isWhole: true,
    failures: failures.toSorted(
      (a, b) =>
        Number('until' in a) - Number('until' in b) || (a.withinMs ?? 0) - (b.withinMs ?? 0),
    ),
  }));
}

/**
 * Returns the next write to one of the request's keys. Failing that, returns the next write by a
 * client that read such a key and then wrote elsewhere. Without this request, that client would
 * have written the same key, as when two people book the same room.
 */
function rivalOf({ sort, keys = [], client }: Seen, later: readonly Seen[]): Seen | undefined {
  const isSame = (some: readonly KeyRange[] = []): boolean => haveCommonKeys(some, keys);
  // A run may end before its last responses arrive, so a write without a response counts as writing
  // its keys.
  const writer = later.find((one) =>
    isSame(one.answer === undefined && one.sort === 'write' ? one.keys : one.wrote),
  );
  if (writer !== undefined || sort !== 'write' || client === undefined) return writer;
  const at = later.findIndex(
    (one) => one.sort === 'read' && one.client !== client && isSame(one.keys),
  );
  const reader = later[at];
  return (
    reader && later.slice(at).find((one) => one.sort === 'write' && one.client === reader.client)
  );
}

/**
 * Finds a check-then-act race: the next read of a written key by another client. A client may reuse
 * the letter of one that has disconnected, so repeating `precedingRead` over another connection
 * also counts.
 */
function readerOf(write: Seen, check: Seen, later: readonly Seen[]): Seen | undefined {
  const isOfAnother = ({ client, connection, text }: Seen): boolean =>
    client !== write.client || (connection !== write.connection && text === check.text);
  const reader = later.find((one) => isReadOf(write.wrote ?? [], one) && isOfAnother(one));
  return reader !== undefined && isWithinReach(reader.at - write.at) ? reader : undefined;
}

function isReadOf(keys: readonly KeyRange[], { sort, keys: read = [] }: Seen): boolean {
  return sort === 'read' && haveCommonKeys(read, keys);
}

type Named = {
  readonly requests: readonly { readonly seen: Seen; readonly parts: Parts }[];
  /** The application's own key prefix; see `findRootDir`. */
  readonly root: string;
};

function namedIn(run: readonly Seen[], vocabulary: Vocabulary): Named {
  const names = new Names(vocabulary);
  const named = run.map((seen) => ({ seen, parts: names.known(seen.parts) }));
  return { requests: named, root: rootOf(named.flatMap(({ parts }) => keysOf(parts))) };
}

function classesIn({ requests: named, root }: Named): readonly Class[] {
  const candidates = new Map<string, Candidate>();
  for (const { seen, parts } of named) {
    const name = parts.join('');
    const before = candidates.get(name);
    if (before === undefined) {
      candidates.set(name, {
        name,
        group: groupOf(seen.sort, parts, root),
        sort: seen.sort,
        all: [seen],
      });
    } else before.all.push(seen);
  }
  return kinds.flatMap((kind) => classesOf(kind, [...candidates.values()]));
}

type Class = {
  readonly failures: readonly Failure[];
  /** Whether the other faults of the class may reveal a bug that the first one does not. */
  readonly isWhole: boolean;
};

function classesOf({ kind, suits, ofSorts }: Kind, all: readonly Candidate[]): readonly Class[] {
  const groups = new Map<string, Candidate[]>();
  for (const one of all.filter((candidate) => candidate.all.some(suits))) {
    const group = ofSorts === true ? one.sort : one.group;
    groups.set(group, [...(groups.get(group) ?? []), one]);
  }
  return [...groups.values()].map((members) => ({
    isWhole: ofSorts !== true,
    failures: members
      // Frequent names come first, because they are the most likely to recur.
      .toSorted((a, b) => b.all.length - a.all.length)
      .map(({ name, sort, all: same }): Failure => {
        // Prefer the second renewal: at the first, the application has no key yet that would expire
        // with the lease.
        const count = sort === 'renewal' ? Math.min(same.length, 2) : same.findIndex(suits) + 1;
        return { name, count, kind };
      }),
  }));
}

const requests: readonly Sort[] = ['read', 'write'];

type Kind = {
  readonly kind: FailureKind;
  readonly suits: (seen: Seen) => boolean;
  /** If true, one fault per request type (read, write and so on) is enough. */
  readonly ofSorts?: boolean;
};

const isMortal = ({ sort, isKillable }: Seen): boolean => sort === 'write' && isKillable === true;

/** Watches count too, because an application must not miss changes made before its watch starts. */
const startsOutage = ({ sort }: Seen): boolean => requests.includes(sort) || sort === 'watch';

const kinds: readonly Kind[] = [
  // Requests are killable only if the user asked for process kills.
  { kind: 'killed-before', suits: isMortal },
  { kind: 'killed-after', suits: isMortal },
  { kind: 'answer-lost', suits: ({ sort }) => requests.includes(sort) },
  // Only writes: for a read, the application cannot tell `refused` from `answer-lost`.
  { kind: 'refused', suits: ({ sort }) => sort === 'write' },
  {
    kind: 'lease-expired',
    suits: ({ sort, leases = 0 }) => leases > 0 && sort !== 'event' && sort !== 'watch',
  },
  { kind: 'watch-ended', suits: ({ sort }) => sort === 'event' },
  { kind: 'renewal-lost', suits: ({ sort }) => sort === 'renewal', ofSorts: true },
  { kind: 'watch-compacted', suits: ({ sort, isV2 }) => sort === 'event' && isV2 !== true },
  // Events count too, because the watch has to resume on another member.
  {
    kind: 'leader-killed',
    suits: ({ sort }) => requests.includes(sort) || sort === 'event',
    ofSorts: true,
  },
  { kind: 'no-leader', suits: startsOutage, ofSorts: true },
  { kind: 'unavailable', suits: startsOutage, ofSorts: true },
];

/**
 * Requests share a group key if their names differ only in digits, or only after the first key
 * segment below `root`.
 */
function groupOf(sort: Sort, parts: Parts, root: string): string {
  const first = (key: string): string => {
    const below = key.startsWith(root) ? key.slice(root.length) : key;
    return /^\/?[^/]*/.exec(below)?.[0] ?? '';
  };
  return `${sort} ${withKeys(parts, first).join('').replace(/\d+/g, '*')}`;
}

/**
 * Returns the application's own key prefix: the directory that contains all keys, provided that it
 * has subdirectories. Otherwise returns ''.
 */
function rootOf(keys: readonly string[]): string {
  const folders = keys.filter((key) => key.includes('/')).map((key) => key.split('/').slice(0, -1));
  const [first = []] = folders;
  const end = first.findIndex((part, index) => folders.some((folder) => folder[index] !== part));
  const common = end === -1 ? first : first.slice(0, end);
  const hasFolders = folders.some(({ length }) => length > common.length);
  return hasFolders ? common.map((part) => `${part}/`).join('') : '';
}
