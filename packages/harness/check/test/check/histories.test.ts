// Joining and shifting histories must keep all evidence, and the order of all timestamps.
import type { History } from '@corral/history-checker';
import { expect, it } from 'vitest';
import { joinHistories, shiftToZero } from '../../src/check/histories.js';

function createHistory(key: string, start: number): History {
  const request = { client: 1, key, action: { kind: 'delete' }, invokedAt: start + 1 } as const;
  const times = { renewedAt: start + 3, leftAt: start + 4, seenAt: start + 5, goneAt: start + 6 };
  return {
    operations: [
      { ...request, returnedAt: start + 2, outcome: { kind: 'not-taken' } },
      { ...request, client: 2, returnedAt: undefined, outcome: { kind: 'unknown' } },
    ],
    marks: [{ at: start, until: start + 7, kind: 'fault', text: 'kill n1' }],
    holds: [{ client: 1, lock: key, createRevision: 1, ttl: 2_000, ...times }],
    watchers: [{ name: '1', key, recursive: true, changes: [] }],
  };
}

it('joins the operations, locks and watchers of all workloads, and keeps their clients apart', () => {
  const joined = joinHistories([
    createHistory('/a', 0),
    createHistory('/b', 0),
    createHistory('/c', 0),
  ]);

  expect(joined.operations.map(({ client, key }) => `${client}${key}`)).toEqual([
    '1/a',
    '2/a',
    '3/b',
    '4/b',
    '5/c',
    '6/c',
  ]);
  expect(joined.holds?.map(({ client, lock }) => `${client}${lock}`)).toEqual([
    '1/a',
    '3/b',
    '5/c',
  ]);
  expect(joined.watchers?.map(({ name }) => name)).toEqual(['1', '1 on /b', '1 on /c']);
  expect(joined.marks).toHaveLength(1);
});

it('shifts every timestamp by the same amount', () => {
  const set = { finalRead: ['1'] };

  expect(shiftToZero({ ...createHistory('/a', 500), set })).toEqual({
    ...createHistory('/a', 0),
    set,
    origin: 500,
  });
});
