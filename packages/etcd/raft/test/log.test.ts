// Example-based tests for `Log`, including its boundaries, truncation and compaction. See also
// log.property.test.ts.
import { describe, expect, it } from 'vitest';
import { Log, entryBytes } from '../src/log.js';
import { membershipChange, entry } from './support/harness.js';

const entries = (from: number, to: number) =>
  Array.from({ length: to - from + 1 }, (_, i) => entry(from + i, 1, new Uint8Array(10)));
const snapshot = (index: number, term = 2) => ({ index, term, voters: ['a'] });

/** Creates entries whose term is ten times their index, so that each is distinguishable. */
const distinctEntries = (from: number, to: number) =>
  entries(from, to).map((logEntry) => ({ ...logEntry, term: 10 * logEntry.index }));
const indexes = (list: readonly { readonly index: number }[]) => list.map(({ index }) => index);

describe('a log recovered with a snapshot', () => {
  it.each([
    ['no entries', [], 6, 5],
    ['only older entries', entries(1, 3), 6, 5],
    ['entries up to the snapshot', entries(1, 5), 1, 5],
    ['entries past the snapshot', entries(3, 7), 3, 7],
  ])(
    'has the right first and last index when the disk has %s',
    (_, recovered, firstIndex, lastIndex) => {
      const log = new Log(snapshot(5), recovered);

      expect([log.firstIndex, log.lastIndex]).toEqual([firstIndex, lastIndex]);
      expect(log.lastTerm).toBe(firstIndex > lastIndex ? 2 : 1);
    },
  );
});

describe('Log.term', () => {
  const none = undefined;
  const compacted = (index: number, keepFrom: number): Log => {
    const log = new Log(undefined, distinctEntries(1, 7));
    log.compact(snapshot(index, 10 * index), keepFrom);
    return log;
  };
  const truncated = (from: number): Log => {
    const log = new Log(undefined, distinctEntries(1, 7));
    log.truncateFrom(from, 0);
    return log;
  };
  const recoveredFrom = (from: number) => new Log(snapshot(5, 50), distinctEntries(from, 7));

  it.each([
    ['an empty log', () => new Log(undefined, []), [0, none, none, none, none, none, none, none]],
    ['a complete log', () => truncated(8), [0, 10, 20, 30, 40, 50, 60, 70, none]],
    ['a truncated log', () => truncated(4), [0, 10, 20, 30, none, none, none, none, none]],
    // Entry 3 precedes the recovered log and is not the snapshot's last entry, so its term is unknown.
    [
      'a log that overlaps its snapshot',
      () => recoveredFrom(4),
      [none, none, none, none, 40, 50, 60, 70, none],
    ],
    [
      'a log that starts after its snapshot',
      () => recoveredFrom(6),
      [none, none, none, none, none, 50, 60, 70],
    ],
    // Compaction keeps the term of the entry before the first one.
    ['a compacted log', () => compacted(5, 6), [none, none, none, none, none, 50, 60, 70, none]],
    [
      'a compacted log that keeps a tail',
      () => compacted(5, 4),
      [none, none, none, 30, 40, 50, 60, 70, none],
    ],
    [
      'a compacted log that keeps every entry',
      () => compacted(5, 1),
      [0, 10, 20, 30, 40, 50, 60, 70, none],
    ],
    [
      'a log compacted with keepFrom past the snapshot',
      () => compacted(5, 9),
      [none, none, none, none, none, 50, 60, 70],
    ],
  ])('returns the known terms of %s', (_, createLog, terms) => {
    const log = createLog();

    expect(terms.map((_term, index) => log.term(index))).toEqual(terms);
  });
});

describe('Log.compact', () => {
  const compactions = [
    {
      title: 'compacts to a newer snapshot',
      meta: snapshot(6, 60),
      keepFrom: 6,
      first: 6,
      newest: 6,
    },
    { title: 'ignores the same snapshot', meta: snapshot(5, 50), keepFrom: 6, first: 4, newest: 5 },
    { title: 'ignores an older snapshot', meta: snapshot(4, 40), keepFrom: 5, first: 4, newest: 5 },
    { title: 'can keep all entries', meta: snapshot(6, 60), keepFrom: 4, first: 4, newest: 6 },
    {
      title: 'allows keepFrom before the first entry',
      meta: snapshot(6, 60),
      keepFrom: 2,
      first: 4,
      newest: 6,
    },
  ];

  it.each(compactions)('$title', ({ meta, keepFrom, first, newest }) => {
    const log = new Log(snapshot(5, 50), distinctEntries(4, 7));

    log.compact(meta, keepFrom);

    expect([log.firstIndex, log.lastIndex, log.snapshot?.index]).toEqual([first, 7, newest]);
  });

  it('throws for a snapshot past the end of the log', () => {
    const log = new Log(undefined, distinctEntries(1, 3));

    expect(() => log.compact(snapshot(5, 50), 6)).toThrow(/entry 5 is not held/);
  });
});

it('replaces the whole log and its snapshot on restore', () => {
  const log = new Log(snapshot(1, 10), distinctEntries(2, 9));
  log.slice(6, Infinity);

  log.restore(snapshot(5, 51));

  expect([log.snapshot?.index, log.firstIndex, log.lastIndex, log.lastTerm]).toEqual([5, 6, 5, 51]);
  expect(log.slice(6, Infinity)).toEqual([]);
});

describe('submitted and stable indexes', () => {
  /** Entries 1 to 3 are durable, 4 and 5 are being saved, and 6 and 7 have not been passed to the host yet. */
  const createPartlySavedLog = (): Log => {
    const log = new Log(snapshot(0, 0), distinctEntries(1, 3));
    for (const logEntry of distinctEntries(4, 5)) log.push(logEntry);
    log.takeUnsubmitted();
    for (const logEntry of distinctEntries(6, 7)) log.push(logEntry);
    return log;
  };

  it.each([
    ['one new entry', 7, 3, 5, [6]],
    ['all new entries', 6, 3, 5, []],
    ['submitted entries', 5, 3, 4, []],
    ['durable entries', 2, 1, 1, []],
  ])(
    'do not exceed the last index after truncating %s',
    (_, from, stable, submitted, unsubmitted) => {
      const log = createPartlySavedLog();

      log.truncateFrom(from, 0);

      expect([log.stableIndex, log.submittedIndex]).toEqual([stable, submitted]);
      expect(indexes(log.takeUnsubmitted())).toEqual(unsubmitted);
    },
  );

  it.each([
    ['one of two submitted entries', 4, 4],
    ['all submitted entries', 5, 5],
    ['more entries than were submitted', 7, 5],
    ['entries that were already durable', 2, 3],
  ])('advance correctly after saving %s', (_, index, stable) => {
    const log = createPartlySavedLog();

    log.markStable(index);

    expect(log.stableIndex).toBe(stable);
  });

  it('ensure that each entry is passed to the host only once', () => {
    const log = createPartlySavedLog();

    expect(indexes(log.takeUnsubmitted())).toEqual([6, 7]);
    expect(log.takeUnsubmitted()).toEqual([]);
  });
});

it('rejects an entry that does not follow the last one', () => {
  const log = new Log(undefined, distinctEntries(1, 3));

  for (const index of [3, 5]) {
    expect(() => log.push(entry(index, 30))).toThrow(/does not follow the last one/);
  }
});

describe('Log.slice', () => {
  // Each entry counts as its data plus 16 bytes.
  it.each([
    ['all entries without a limit', 3, Infinity, [3, 4, 5, 6]],
    ['entries that fit exactly', 3, 2 * 26, [3, 4]],
    ['one entry fewer if the limit is one byte short', 3, 2 * 26 - 1, [3]],
    ['at least one entry', 4, 1, [4]],
    ['the last entry', 6, Infinity, [6]],
    ['nothing past the last entry', 7, Infinity, []],
  ])('returns %s', (_, from, bytes, expected) => {
    const log = new Log(snapshot(2), entries(3, 6));

    expect(indexes(log.slice(from, bytes))).toEqual(expected);
  });

  it('returns the same array until the log changes', () => {
    const log = new Log(undefined, distinctEntries(1, 4));
    const first = log.slice(2, 100);
    const repeated = log.slice(2, 100);
    log.push(entry(5, 50));
    const longer = log.slice(2, 200);
    log.truncateFrom(4, 0);

    expect(repeated).toBe(first);
    expect([first, longer, log.slice(2, 200)].map(indexes)).toEqual([
      [2, 3, 4],
      [2, 3, 4, 5],
      [2, 3],
    ]);
  });
});

describe('Log.lastIndexWithTermAtMost', () => {
  it.each([
    ['the given index if its term matches', 6, 60, 6],
    ['the last entry of an older term', 7, 59, 5],
    ['the last index of a shorter log', 99, 99, 7],
    ['the index before the first entry if all terms are newer', 7, 1, 3],
    ['a compacted index unchanged', 2, 1, 2],
  ])('returns %s', (_, index, term, expected) => {
    const log = new Log(snapshot(3, 30), distinctEntries(4, 6));
    log.push(entry(7, 70));

    expect(log.lastIndexWithTermAtMost(index, term)).toBe(expected);
  });
});

describe('Log.tailStart', () => {
  // Each entry counts as its data plus 16 bytes.
  it.each([
    ['the requested number of entries', 5, 2, Infinity, 4],
    ['the entries that fit the byte limit', 5, 9, 2 * 26, 4],
    ['one entry fewer if the limit is one byte short', 5, 9, 2 * 26 - 1, 5],
    ['all entries if they fit', 5, 9, Infinity, 1],
    ['nothing if no entry fits', 5, 9, 10, 6],
    ['a tail that ends before the last entry', 3, 2, Infinity, 2],
  ])('keeps %s', (_, index, entriesMax, bytes, start) => {
    expect(new Log(undefined, entries(1, 5)).tailStart(index, entriesMax, bytes)).toBe(start);
  });
});

it('includes the context in the size of a membership entry', () => {
  const addChange = { ...membershipChange('add', 'b'), context: new Uint8Array(10) };
  const logEntry = { ...entry(1, 1), kind: 'membership', change: addChange } as const;

  expect(entryBytes(logEntry)).toBe(16 + 64 + 10);
});
