// Which failures are worth a run: one for each kind and class of requests, the best first.
import type { Failure, FailureKind, Sort } from '../../names/seen.js';
import type { EtcdSeen as Seen } from './seen.js';
import type { Parts } from '../../names/phrase.js';
import { haveCommonKeys } from '../../names/key-ranges.js';
import type { KeyRange } from '../../names/key-ranges.js';
import { keysOf, withKeys } from '../../names/phrase.js';
import { isWithinReach, overtakenWithin } from '../../names/races.js';
import type { Vocabulary } from '../../names/vocabulary.js';
import { Names } from '../../names/vocabulary.js';

/** A rival comes soon, and a long run has many requests. */
const lookedAtMost = 1_000;

type Candidate = {
  readonly name: string;
  readonly group: string;
  readonly sort: Sort;
  /** All requests of that name. */
  readonly all: Seen[];
};

/** The cases to try, in the order of their worth, from a plain run. */
export function casesOf(run: readonly Seen[], vocabulary: Vocabulary): readonly Failure[] {
  return allClassesIn(run, vocabulary)
    .flatMap(({ failures }) => failures.slice(0, 1))
    .concat({ name: '', count: 1, kind: 'late-start' });
}

/** Other requests of the same classes, for time that is left: those of the smallest classes come first. */
export function similarCasesOf(run: readonly Seen[], vocabulary: Vocabulary): readonly Failure[] {
  return allClassesIn(run, vocabulary)
    .filter(({ isWhole }) => isWhole)
    .toSorted((a, b) => a.failures.length - b.failures.length)
    .flatMap(({ failures }) => failures.slice(1));
}

/** All orders that another request could change. */
export function racesOf(run: readonly Seen[], vocabulary: Vocabulary): readonly Failure[] {
  return racesIn(namedIn(run, vocabulary)).flatMap(({ failures }) => failures);
}

function allClassesIn(run: readonly Seen[], vocabulary: Vocabulary): readonly Class[] {
  const named = namedIn(run, vocabulary);
  return [...classesIn(named), ...racesIn(named)];
}

/**
 * Writes of keys that were read before, and watches, where another request writes such a key later: with another order
 * the program may lose that write. Or where another client reads it later, and might have acted had it come first.
 * Rivals that write come first, and of them the nearest, since it comes again most surely.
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
 * The next write of such a key. Or that of a client who read the key and went elsewhere: without this write it would
 * have written the same one, as when two book the same room.
 */
function rivalOf({ sort, keys = [], client }: Seen, later: readonly Seen[]): Seen | undefined {
  const isSame = (some: readonly KeyRange[] = []): boolean => haveCommonKeys(some, keys);
  // A run may end before its last answers come.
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
 * Check, then act: the next read of a written key by another client. A client may have the letter of one that has
 * disconnected, so the same check over another connection counts, too.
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
  /** The folder that the program has for itself; see `findRootDir`. */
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
  /** Others may show what the first one does not. */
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
      // The more often a name comes, the surer it comes again.
      .toSorted((a, b) => b.all.length - a.all.length)
      .map(({ name, sort, all: same }): Failure => {
        // With the first renewal a program has no key yet that would go with its lease.
        const count = sort === 'renewal' ? Math.min(same.length, 2) : same.findIndex(suits) + 1;
        return { name, count, kind };
      }),
  }));
}

const requests: readonly Sort[] = ['read', 'write'];

type Kind = {
  readonly kind: FailureKind;
  readonly suits: (seen: Seen) => boolean;
  /** One for all reads and one for all writes are enough. */
  readonly ofSorts?: boolean;
};

const isMortal = ({ sort, isKillable }: Seen): boolean => sort === 'write' && isKillable === true;

/** A watch, too: changes that come before it begins must not be lost. */
const startsOutage = ({ sort }: Seen): boolean => requests.includes(sort) || sort === 'watch';

const kinds: readonly Kind[] = [
  // They come where somebody has asked for them.
  { kind: 'killed-before', suits: isMortal },
  { kind: 'killed-after', suits: isMortal },
  { kind: 'answer-lost', suits: ({ sort }) => requests.includes(sort) },
  // For a read, a program cannot tell the two apart.
  { kind: 'refused', suits: ({ sort }) => sort === 'write' },
  {
    kind: 'lease-expired',
    suits: ({ sort, leases = 0 }) => leases > 0 && sort !== 'event' && sort !== 'watch',
  },
  { kind: 'watch-ended', suits: ({ sort }) => sort === 'event' },
  { kind: 'renewal-lost', suits: ({ sort }) => sort === 'renewal', ofSorts: true },
  { kind: 'watch-compacted', suits: ({ sort, isV2 }) => sort === 'event' && isV2 !== true },
  // A watch has to go on at another member.
  {
    kind: 'leader-killed',
    suits: ({ sort }) => requests.includes(sort) || sort === 'event',
    ofSorts: true,
  },
  { kind: 'no-leader', suits: startsOutage, ofSorts: true },
  { kind: 'unavailable', suits: startsOutage, ofSorts: true },
];

/** The same for requests whose names differ in digits, or only behind the first part of a key in the root. */
function groupOf(sort: Sort, parts: Parts, root: string): string {
  const first = (key: string): string => {
    const below = key.startsWith(root) ? key.slice(root.length) : key;
    return /^\/?[^/]*/.exec(below)?.[0] ?? '';
  };
  return `${sort} ${withKeys(parts, first).join('').replace(/\d+/g, '*')}`;
}

/** The folder that a program has for itself: it holds all keys, and folders among them. */
function rootOf(keys: readonly string[]): string {
  const folders = keys.filter((key) => key.includes('/')).map((key) => key.split('/').slice(0, -1));
  const [first = []] = folders;
  const end = first.findIndex((part, index) => folders.some((folder) => folder[index] !== part));
  const common = end === -1 ? first : first.slice(0, end);
  const hasFolders = folders.some(({ length }) => length > common.length);
  return hasFolders ? common.map((part) => `${part}/`).join('') : '';
}
