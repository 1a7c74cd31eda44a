import { describe, expect, it } from 'vitest';
import { checkWatch, type Change, type Watcher } from '../../src/index.js';

const changes: readonly Change[] = [
  { index: 5, key: '/a/x', value: '1' },
  { index: 7, key: '/a/y', value: '2' },
  { index: 9, key: '/a/x', value: undefined },
];

function watcher(received: readonly Change[], overrides: Partial<Watcher> = {}): Watcher {
  return { name: 'w1', key: '/a', recursive: true, changes: received, ...overrides };
}

describe('checkWatch', () => {
  it('accepts watchers that saw all changes in their range, in order', () => {
    const lateWatcher = watcher(changes.slice(1), { name: 'w2' });
    const otherKeyWatcher = watcher([], { name: 'w3', key: '/b', from: 1, until: 9 });

    const verdict = checkWatch([watcher(changes), lateWatcher, otherKeyWatcher], changes);

    expect(verdict).toEqual({ kind: 'complete', watchers: 3, changes: 3 });
  });

  it.each<[string, readonly Watcher[], string]>([
    ['a duplicate change', [watcher([changes[0]!, changes[0]!])], 'watcher w1 saw index 5 twice'],
    [
      'changes out of order',
      [watcher([changes[1]!, changes[0]!])],
      'watcher w1 saw index 5 after index 7',
    ],
    [
      'a missed change that another watcher saw',
      [watcher([changes[0]!, changes[2]!]), watcher(changes, { name: 'w2' })],
      'watcher w1 missed "2" for /a/y (index 7)',
    ],
    [
      'a change that is missing at the end',
      [watcher(changes.slice(0, 2), { until: 9 }), watcher(changes, { name: 'w2' })],
      'watcher w1 missed the deletion of /a/x (index 9)',
    ],
    [
      'watchers that disagree',
      [watcher(changes), watcher([{ index: 7, key: '/a/y', value: '3' }], { name: 'w2' })],
      'watcher w2 saw "3" for /a/y (index 7), but other clients saw "2" for /a/y (index 7)',
    ],
    [
      'an event history that was cleared too early',
      [watcher([changes[0]!], { cleared: [{ after: 5, next: 900 }] })],
      'watcher w1 was told that index 6 was cleared from the event history when the store was at index 900, only 895 changes later',
    ],
  ])('detects %s', (_name, watchers, reason) => {
    expect(checkWatch(watchers)).toMatchObject({ kind: 'violation', reason });
  });

  it('allows changes to several keys at one index only with the transactions option', () => {
    const transactionChanges = [
      { index: 5, key: '/a/x', value: '1' },
      { index: 5, key: '/a/y', value: '1' },
    ];
    const partialWatcher = watcher(transactionChanges.slice(1), { name: 'w2', from: 5 });
    const checkWithTransactions = (watchers: readonly Watcher[]) =>
      checkWatch(watchers, [], { transactions: true });

    expect(checkWithTransactions([watcher(transactionChanges)])).toMatchObject({
      kind: 'complete',
      changes: 2,
    });
    expect(checkWithTransactions([watcher(transactionChanges), partialWatcher])).toMatchObject({
      reason: 'watcher w2 missed "1" for /a/x (index 5)',
    });
    expect(
      checkWithTransactions([watcher([...transactionChanges, transactionChanges[1]!])]),
    ).toMatchObject({
      reason: 'watcher w1 saw index 5 twice',
    });
    expect(checkWithTransactions([watcher(transactionChanges, { from: 6 })])).toMatchObject({
      reason: 'watcher w1 saw index 5 twice',
    });
    expect(checkWatch([watcher(transactionChanges)])).toMatchObject({ kind: 'violation' });
  });

  it('accepts a compaction error only if the revision really is gone', () => {
    const compactedWatcher = (isKept: boolean): Watcher =>
      watcher([changes[0]!], { until: 9, cleared: [{ after: 5, next: 10, isKept }] });

    expect(checkWatch([compactedWatcher(false)], changes)).toMatchObject({ kind: 'complete' });
    expect(checkWatch([compactedWatcher(true)], changes)).toMatchObject({
      reason:
        'watcher w1 was told that index 6 was compacted, but a read at that index still succeeded',
    });
  });

  it('lets a watcher miss changes that were cleared from the event history', () => {
    const lastChange = { index: 2_000, key: '/a/x', value: '3' };
    const laggingWatcher = watcher([changes[0]!, lastChange], {
      cleared: [{ after: 5, next: 2_000 }],
    });

    const verdict = checkWatch([laggingWatcher], [...changes, lastChange]);

    expect(verdict).toMatchObject({ kind: 'complete' });
  });
});

describe('the changes that a watcher must see', () => {
  const [first, second, third] = changes as [Change, Change, Change];
  const findViolationIndex = (overrides: Partial<Watcher>, known = changes): number | undefined => {
    const verdict = checkWatch([watcher([], overrides)], known);
    return verdict.kind === 'violation' ? verdict.index : undefined;
  };
  const compacted = (after: number, next: number) => ({ after, next, isKept: false });

  it.each<[string, Partial<Watcher>, number | undefined]>([
    ['start at its first index', { changes: [second, third], from: 5 }, 5],
    ['do not start before its first index', { changes: [second, third], from: 6 }, undefined],
    ['end at its last index', { changes: [first], until: 7 }, 7],
    ['do not end after its last index', { changes: [first], until: 6 }, undefined],
    ['may begin at exactly its first index', { changes, from: 5 }, undefined],
    ['are none if it has no start and saw nothing', { until: 9 }, undefined],
    ['are none if it has no end and saw nothing', { from: 1 }, undefined],
    [
      'include those of the watched key itself',
      { key: '/a/y', recursive: false, from: 1, until: 9 },
      7,
    ],
    [
      'exclude the keys below a key that is not watched recursively',
      { recursive: false, from: 1, until: 9 },
      undefined,
    ],
    ['include the keys below a name that ends with a slash', { key: '/a/', from: 1, until: 9 }, 5],
    [
      'include the last one before a compaction',
      { from: 1, until: 9, cleared: [compacted(5, 10)] },
      5,
    ],
    [
      'include the one at which it resumed',
      { changes: [first], until: 9, cleared: [compacted(5, 9)] },
      9,
    ],
    [
      'exclude those in the longer of two compactions',
      { from: 1, until: 9, cleared: [compacted(1, 10), compacted(2, 3)] },
      undefined,
    ],
    [
      'include the one after the longer of two compactions',
      { from: 1, until: 9, cleared: [compacted(1, 9), compacted(2, 3)] },
      9,
    ],
    [
      'include one that was compacted but is still readable',
      { cleared: [{ after: 5, next: 9, isKept: true }] },
      6,
    ],
    ['include the last 1,000 changes', { cleared: [{ after: 600, next: 1_600 }] }, 601],
    [
      'exclude what is older than 1,000 changes',
      { cleared: [{ after: 600, next: 1_601 }] },
      undefined,
    ],
    ['have the key that other clients saw', { changes: [first, { ...second, key: '/a/z' }] }, 7],
  ])('%s', (_name, overrides, index) => {
    expect(findViolationIndex(overrides)).toBe(index);
  });

  it('exclude a sibling whose name starts with the watched one', () => {
    expect(findViolationIndex({ from: 1, until: 9 }, [{ ...first, key: '/ab' }])).toBeUndefined();
  });

  it('are checked in index order', () => {
    expect(findViolationIndex({ from: 1, until: 9 }, changes.toReversed())).toBe(5);
  });

  it('must not come back after a later change', () => {
    expect(checkWatch([watcher([first, second, first])])).toMatchObject({
      reason: 'watcher w1 saw index 5 after index 7',
    });
  });
});
