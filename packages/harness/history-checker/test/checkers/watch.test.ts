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
