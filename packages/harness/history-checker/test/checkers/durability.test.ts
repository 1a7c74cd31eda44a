// Tests which writes count as lost or unread, at the boundaries of time and without indexes.
import { expect, it } from 'vitest';
import type { Action, Operation, Outcome } from '../../src/index.js';
import { checkDurability } from '../../src/index.js';

type Times = readonly [invokedAt: number, returnedAt: number];

function operation([invokedAt, returnedAt]: Times, action: Action, outcome: Outcome): Operation {
  return { client: 0, key: '/a', action, invokedAt, returnedAt, outcome };
}

function ok(value: string, index: number): Outcome {
  return {
    kind: 'ok',
    node: { value, modifiedIndex: index, createdIndex: index },
    previous: undefined,
  };
}

const notFound: Outcome = { kind: 'refused', reason: 'not-found', index: undefined };
const set = (times: Times, value: string, index = 0): Operation =>
  operation(times, { kind: 'set', value }, ok(value, index));
const remove = (times: Times, index = 0): Operation =>
  operation(times, { kind: 'delete' }, { kind: 'ok', node: undefined, previous: undefined, index });
const read = (times: Times, value?: string, index = 0): Operation =>
  operation(
    times,
    { kind: 'get', quorum: true },
    value === undefined ? notFound : ok(value, index),
  );
const withOutcome = (kind: 'unknown' | 'not-taken', request: Operation): Operation => ({
  ...request,
  outcome: { kind },
});

// `lost` has the positions of the lost writes.
it.each<{
  title: string;
  operations: readonly Operation[];
  lost?: readonly number[];
  unread?: number;
}>([
  {
    title: 'an overwritten write is not lost',
    operations: [set([0, 1], '1'), set([2, 3], '2'), read([4, 5], '2')],
  },
  {
    title: 'a write is lost if an earlier value is read',
    operations: [set([0, 1], '1'), set([2, 3], '2'), read([4, 5], '1')],
    lost: [1],
  },
  {
    title: 'either of two writes with touching times may win',
    operations: [set([0, 1], '1'), set([1, 3], '2'), read([4, 5], '1')],
  },
  {
    title: 'indexes order concurrent writes',
    operations: [set([0, 3], '1', 1), set([0, 3], '2', 2), read([4, 5], '1')],
    lost: [1],
  },
  {
    title: 'a write is lost if its index has another value',
    operations: [set([0, 1], '1', 1), read([4, 5], '2', 1)],
    lost: [0],
  },
  {
    title: 'a write is lost if the final index is older',
    operations: [set([0, 1], '1', 2), read([4, 5], '1', 1)],
    lost: [0],
  },
  {
    title: 'a write without an index may be the final version',
    operations: [set([0, 1], '1'), read([4, 5], '1', 5)],
  },
  {
    title: 'a write without an index is lost if an earlier value is read',
    operations: [set([0, 1], '1', 5), set([2, 3], '2'), read([4, 5], '1', 5)],
    lost: [1],
  },
  {
    title: 'the later of two writes of the final value counts, wherever it is listed',
    operations: [set([4, 5], '1'), set([0, 1], '1'), set([2, 3], '2'), read([6, 7], '1')],
  },
  {
    title: 'the read that is listed last decides between simultaneous ones',
    operations: [set([0, 1], '1'), read([4, 5], '1'), read([4, 6])],
    lost: [0],
  },
  {
    title: 'a delete of a key that is never read is unread',
    operations: [remove([0, 1])],
    unread: 1,
  },
  {
    title: 'a write is lost if its key is absent',
    operations: [set([0, 1], '1'), read([4, 5])],
    lost: [0],
  },
  {
    title: 'an earlier delete does not explain an absent key',
    operations: [remove([0, 1]), set([2, 3], '1'), read([4, 5])],
    lost: [1],
  },
  {
    title: 'a later delete explains an absent key',
    operations: [set([0, 1], '1', 5), remove([2, 3]), read([4, 5])],
  },
  {
    title: 'a delete is lost if the old value is read',
    operations: [set([0, 1], '1'), remove([2, 3]), read([4, 5], '1')],
    lost: [1],
  },
  {
    title: 'a delete that overlaps the read explains an absent key',
    operations: [set([0, 1], '1', 5), read([4, 5]), remove([5, 6], 6)],
    unread: 1,
  },
  {
    title: 'a delete after the read explains nothing',
    operations: [set([0, 1], '1', 5), read([4, 5]), remove([6, 7], 6)],
    lost: [0],
    unread: 1,
  },
  {
    title: 'an indeterminate write may take effect after its client gave up',
    operations: [withOutcome('unknown', set([0, 1], '1')), set([2, 3], '2'), read([4, 5], '1')],
  },
  {
    title: 'a rejected write explains nothing',
    operations: [set([0, 1], '1'), withOutcome('not-taken', set([2, 3], '2')), read([4, 5], '2')],
    lost: [0],
  },
  {
    title: 'an indeterminate write is neither lost nor unread',
    operations: [withOutcome('unknown', set([0, 1], '1'))],
  },
  {
    title: 'a read that starts as a write returns may miss it',
    operations: [set([0, 1], '1', 5), read([1, 2])],
    unread: 1,
  },
  {
    title: 'a read that starts as a write returns may verify it',
    operations: [set([0, 1], '1', 5), read([1, 2], '1', 5)],
  },
  {
    title: 'a write after the last read is unread',
    operations: [set([0, 1], '1'), read([2, 3], '1'), set([4, 5], '1')],
    unread: 1,
  },
  {
    title: 'the last read counts, wherever it is listed',
    operations: [read([4, 5], '1'), read([0, 1]), set([2, 3], '1')],
  },
  {
    title: 'a read without a response verifies nothing',
    operations: [set([0, 1], '1'), withOutcome('unknown', read([2, 3]))],
    unread: 1,
  },
  {
    title: 'a serializable read verifies nothing',
    operations: [set([0, 1], '1'), { ...read([2, 3]), action: { kind: 'get', quorum: false } }],
    unread: 1,
  },
])('$title', ({ operations, lost = [], unread = 0 }) => {
  expect(checkDurability({ operations, marks: [] })).toEqual({
    lost: lost.map((position) => operations[position]),
    unread,
  });
});
