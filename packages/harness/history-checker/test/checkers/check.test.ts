// Tests the verdicts of `checkHistory`: their reasons, their minimal sets of operations, and the
// handling of member logs and non-quorum reads.
import { describe, expect, it } from 'vitest';
import { checkHistory, type Action, type Operation, type Outcome } from '../../src/index.js';

const get: Action = { kind: 'get', quorum: true };
const nonQuorumGet: Action = { kind: 'get', quorum: false };
const unknown: Outcome = { kind: 'unknown' };

function operation(
  [invokedAt, returnedAt]: readonly [number, number?],
  action: Action,
  outcome: Outcome,
  client = 0,
): Operation {
  return { client, node: 'n1', key: '/a', action, invokedAt, returnedAt, outcome };
}

function set(value: string): Action {
  return { kind: 'set', value };
}

function ok(value: string, index: number): Outcome {
  const node = { value, modifiedIndex: index, createdIndex: index };
  return { kind: 'ok', node, previous: undefined };
}

function check(operations: readonly Operation[], options = {}): ReturnType<typeof checkHistory> {
  return checkHistory({ operations, marks: [] }, options);
}

describe('checkHistory', () => {
  it('explains a stale read by naming the write that it missed', () => {
    const verdict = check([
      operation([0, 1], set('a'), ok('a', 5)),
      operation([2, 3], set('b'), ok('b', 9)),
      operation([7, 8], get, ok('a', 5), 1),
    ]);

    expect(verdict).toMatchObject({
      kind: 'violation',
      key: '/a',
      reason:
        'client 1 read via n1 and got "a" (index 5), 4.0 ms after ' +
        'client 0 set "b" via n1 and got index 9',
      before: { value: 'b', modifiedIndex: 9 },
    });
    expect(verdict).toHaveProperty('operations.length', 2);
  });

  it('requires a v3 put to keep the createdIndex of an existing key', () => {
    const put = (value: string): Action => ({ kind: 'set', value, isPut: true });
    const okVersion = (value: string, modifiedIndex: number, createdIndex: number): Outcome => {
      return { kind: 'ok', node: { value, modifiedIndex, createdIndex }, previous: undefined };
    };
    const deleted: Outcome = { kind: 'ok', node: undefined, previous: undefined, index: 8 };
    const initialPuts = [
      operation([0, 1], put('a'), okVersion('a', 5, 5)),
      operation([2, 3], put('b'), okVersion('b', 6, 5)),
    ];
    const deletion = operation([4, 5], { kind: 'delete' }, deleted);

    const thirdPut = (createdIndex: number) =>
      operation([6, 7], put('c'), okVersion('c', 9, createdIndex));

    expect(check([...initialPuts, deletion, thirdPut(9)])).toMatchObject({ kind: 'linearizable' });
    expect(check([...initialPuts, deletion, thirdPut(5)])).toMatchObject({ kind: 'violation' });
    expect(check([...initialPuts, thirdPut(9)])).toMatchObject({ kind: 'violation' });
    expect(
      check([
        operation([0, 1], set('a'), ok('a', 5)),
        operation([2, 3], set('b'), okVersion('b', 6, 5)),
      ]),
    ).toEqual(expect.objectContaining({ reason: expect.stringContaining('as "put"') as string }));
  });

  it('rejects a stale read even if a later write sets the same value again', () => {
    const okWithoutIndex = (value: string): Outcome => ok(value, 0);
    const verdict = check([
      operation([0, 1], set('a'), okWithoutIndex('a')),
      operation([2, 3], set('b'), okWithoutIndex('b')),
      operation([4, 5], get, okWithoutIndex('a'), 1),
      operation([6, 7], set('a'), okWithoutIndex('a')),
    ]);

    expect(verdict).toMatchObject({
      reason: 'client 1 read via n1 and got "a", but the key was "b" at that point',
    });
    expect(verdict).toHaveProperty('operations.length', 3);
  });

  it('treats operations as concurrent if one starts exactly when the other returns', () => {
    const operations = [
      operation([0, 1], set('a'), ok('a', 5)),
      operation([1, 2], set('b'), ok('b', 4)),
    ];

    expect(check(operations)).toMatchObject({ kind: 'linearizable', operations: 2, keys: 1 });
  });

  it('lets a write with an unknown outcome take effect late or never, but not twice', () => {
    const unknownWrite = operation([0], set('b'), unknown);
    const firstWrite = operation([1, 2], set('a'), ok('a', 5));
    const lateRead = operation([9, 10], get, ok('b', 7));

    expect(check([unknownWrite, firstWrite, lateRead])).toMatchObject({
      kind: 'linearizable',
      open: 1,
    });
    expect(check([unknownWrite, firstWrite])).toMatchObject({ kind: 'linearizable' });
    const withOverwrite = [
      unknownWrite,
      firstWrite,
      lateRead,
      operation([11, 12], set('c'), ok('c', 8)),
    ];
    expect(check([...withOverwrite, operation([13, 14], get, ok('b', 9))])).toMatchObject({
      kind: 'violation',
    });
  });

  it("looks up writes with an unknown outcome in the members' logs", () => {
    const operations = [operation([0], set('b'), unknown), operation([9, 10], get, ok('b', 7))];

    const neverCommitted = check(operations, { committed: () => 'never' });
    expect(check(operations, { committed: () => 7 })).toMatchObject({ kind: 'linearizable' });
    expect(neverCommitted).toMatchObject({
      reason: '"b" was seen with index 7, but no client wrote it',
    });
    expect(check(operations, { committed: () => 8 })).toMatchObject({ kind: 'violation' });
  });

  it('allows a non-quorum read to be stale, but not to go back in time', () => {
    const writes = [
      operation([0, 1], set('a'), ok('a', 5)),
      operation([2, 3], set('b'), ok('b', 9)),
    ];
    const staleRead = operation([5, 6], nonQuorumGet, ok('a', 5), 1);
    const freshRead = operation([5, 6], nonQuorumGet, ok('b', 9), 1);

    expect(check([...writes, staleRead])).toMatchObject({ kind: 'linearizable' });
    expect(
      check([...writes, freshRead, operation([7, 8], nonQuorumGet, ok('a', 5), 1)]),
    ).toMatchObject({
      reason:
        'client 1 read without quorum via n1 and got "a" (index 5), which index 9 had overwritten, ' +
        'although the same member had returned index 9 to this client',
    });
    expect(check([...writes, operation([1.2, 1.5], nonQuorumGet, ok('b', 9), 1)])).toMatchObject({
      kind: 'violation',
    });
  });

  it('rejects a non-quorum read that misses a key that its member must have had', () => {
    const write = operation([0, 1], set('a'), ok('a', 5));
    const absentRead = (index?: number): Operation => {
      const indexField = index === undefined ? {} : { index };
      return operation(
        [6, 7],
        nonQuorumGet,
        { kind: 'ok', node: undefined, previous: undefined, ...indexField },
        1,
      );
    };
    const removal: Action = { kind: 'delete' };
    const deleted: Outcome = {
      kind: 'ok',
      node: undefined,
      previous: { value: 'a', modifiedIndex: 5, createdIndex: 5 },
      index: 8,
    };

    expect(check([write, absentRead(4)])).toMatchObject({ kind: 'linearizable' });
    expect(check([write, absentRead()])).toMatchObject({ kind: 'linearizable' });
    expect(check([write, absentRead(9)])).toMatchObject({
      reason:
        'client 1 read without quorum via n1 and got absent, although the key was set at index 5 ' +
        'and the member had reached index 9',
    });
    expect(check([write, operation([2], removal, unknown), absentRead(9)])).toMatchObject({
      kind: 'linearizable',
    });
    expect(check([write, operation([2, 3], removal, deleted), absentRead(9)])).toMatchObject({
      kind: 'linearizable',
    });
  });

  it('rejects a later write that gets a lower index on another key', () => {
    const otherKeyWrite = { ...operation([5, 6], set('x'), ok('x', 8), 1), key: '/b' };

    expect(check([operation([0, 1], set('a'), ok('a', 9)), otherKeyWrite])).toMatchObject({
      kind: 'violation',
      key: '/b',
      reason:
        'client 1 set "x" via n1 and got index 8, 4.0 ms after ' +
        'client 0 set "a" via n1 and got index 9 on /a',
    });
  });

  it('accepts a read of a key that existed before the history started', () => {
    const initial = new Map([['/a', { value: 'old', modifiedIndex: 3, createdIndex: 2 }]]);
    const node = { value: 'old', modifiedIndex: 3, createdIndex: 2 };
    const read = operation([0, 1], get, { kind: 'ok', node, previous: undefined });

    expect(check([read], { initial })).toMatchObject({ kind: 'linearizable' });
    expect(check([read])).toMatchObject({ kind: 'violation' });
    expect(check([operation([0, 1], nonQuorumGet, ok('old', 0))], { initial })).toMatchObject({
      kind: 'linearizable',
    });
  });

  it('returns an unknown verdict when the search reaches its step limit', () => {
    const operations = [
      operation([0, 1], set('a'), ok('a', 5)),
      operation([2, 3], get, ok('a', 5)),
    ];

    expect(check(operations, { stepsMax: 0 })).toEqual({ kind: 'unknown', key: '/a', steps: 1 });
  });

  it('reports a violation on one key although the search gave up on an earlier key', () => {
    const undecided = [operation([0, 1], set('a'), ok('a', 5))];
    const wrongResponse = { ...operation([2, 3], set('b'), ok('c', 6)), key: '/b' };

    expect(check(undecided, { stepsMax: 0 })).toMatchObject({ kind: 'unknown' });
    expect(check([...undecided, wrongResponse], { stepsMax: 0 })).toMatchObject({
      kind: 'violation',
      key: '/b',
    });
  });

  it.each<[string, readonly Operation[], string]>([
    [
      'an acknowledged write with an index',
      [operation([0, 1], set('a'), ok('a', 5), 1)],
      'linearizable',
    ],
    ['an indeterminate write', [operation([0], set('a'), unknown)], 'linearizable'],
    [
      'an indeterminate write that another client saw',
      [operation([0], set('a'), unknown), operation([8, 9], get, ok('a', 5))],
      'linearizable',
    ],
    [
      'a write that starts as the read returns',
      [operation([6, 7], set('a'), ok('a', 0))],
      'linearizable',
    ],
    [
      'a write that starts after the read has returned',
      [operation([7, 8], set('a'), ok('a', 0))],
      'violation',
    ],
    [
      'a write that failed with no effect',
      [operation([0, 1], set('a'), { kind: 'not-taken' })],
      'violation',
    ],
  ])('checks a non-quorum read without an index against %s', (_name, writes, kind) => {
    const read = operation([5, 6], nonQuorumGet, ok('a', 0), 1);

    expect(check([...writes, read])).toMatchObject({ kind });
  });

  it.each<[string, Operation[], string]>([
    [
      'two writes with the same index',
      [operation([0, 9], set('a'), ok('a', 5)), operation([0, 9], set('b'), ok('b', 5), 1)],
      'index 5 was seen with two values, "a" and "b"',
    ],
    [
      'a response that belongs to another request',
      [operation([0, 9], set('a'), ok('b', 5))],
      'a write of "a" returned the value "b"',
    ],
  ])('detects %s', (_name, operations, reason) => {
    expect(check(operations)).toMatchObject({ kind: 'violation', reason });
  });
});

describe('the verdict', () => {
  const writes = [operation([0, 1], set('a'), ok('a', 5)), operation([2, 3], set('b'), ok('b', 6))];

  it('is unknown for a set history', () => {
    expect(checkHistory({ operations: writes, marks: [], set: {} })).toMatchObject({
      kind: 'unknown',
    });
  });

  it('counts indeterminate writes but not such reads, and the steps on all keys', () => {
    const operations = [...writes, operation([4], set('c'), unknown), operation([4], get, unknown)];
    const otherKeyRead = { ...operation([5, 6], nonQuorumGet, { kind: 'not-taken' }), key: '/b' };
    const expected = { kind: 'linearizable', open: 1, steps: 2 };

    expect(check(operations)).toMatchObject(expected);
    expect(check([...operations, otherKeyRead])).toMatchObject(expected);
    expect(check(operations, { stepsMax: 2 })).toMatchObject(expected);
  });

  it('explains the first of two contradictions', () => {
    const reads = [operation([4, 5], get, ok('x', 8)), operation([6, 7], get, ok('y', 9))];

    expect(check([...writes, ...reads])).toMatchObject({ impossible: reads[0], order: [] });
  });

  it('does not depend on the order in which the operations are listed', () => {
    const operations = [
      operation([0, 0.1], set('a'), ok('a', 0)),
      operation([0.2, 0.3], set('b'), ok('b', 0)),
      operation([0.4, 0.5], get, ok('b', 0)),
    ];

    expect(check(operations.toReversed())).toMatchObject({ kind: 'linearizable' });
  });

  it.each([
    [[-2, -1], 0],
    [[1.2, 1.5], 1],
    [[1.2, 2], 2],
    [[4, 5], 2],
  ] as const)('shows the writes up to a read of an unwritten value at %j', (times, count) => {
    const verdict = check([...writes, operation(times, get, ok('x', 9), 1)]);

    expect(verdict).toMatchObject({ kind: 'violation', order: writes.slice(0, count) });
  });
});

describe('the order of indexes across keys', () => {
  const onOtherKey = (request: Operation): Operation => ({ ...request, key: '/b' });
  const notFound = (index: number): Outcome => ({ kind: 'refused', reason: 'not-found', index });
  const absent = (index: number): Outcome => ({
    kind: 'ok',
    node: undefined,
    previous: undefined,
    index,
  });
  const write = operation([0, 0.1], set('a'), ok('a', 9));

  it.each<[string, Action, Outcome, string]>([
    ['a write with the same index', set('x'), ok('x', 9), 'violation'],
    ['a write with the next index', set('x'), ok('x', 10), 'linearizable'],
    ['a read at the same index', get, absent(9), 'linearizable'],
    ['a read at an older index', get, absent(8), 'violation'],
    ['a rejected write at the same index', { kind: 'delete' }, notFound(9), 'linearizable'],
    ['a rejected read at an older index', get, notFound(8), 'violation'],
    ['a non-quorum read at an older index', nonQuorumGet, absent(8), 'linearizable'],
  ])('checks %s after a write, in any order of the list', (_name, action, outcome, kind) => {
    const later = onOtherKey(operation([0.2, 0.3], action, outcome, 1));
    const pending = operation([0], get, unknown, 2);

    expect(check([pending, write, later])).toMatchObject({ kind });
    expect(check([later, pending, write])).toMatchObject({ kind });
  });

  it('does not take the index of the version that a read returned for the index of the store', () => {
    const oldWrite = onOtherKey(operation([-2, -1], set('x'), ok('x', 3)));

    expect(check([oldWrite, write, onOtherKey(operation([1, 2], get, ok('x', 3)))])).toMatchObject({
      kind: 'linearizable',
    });
  });

  it('compares with the first response that had the highest index so far', () => {
    const sameIndex = operation([0, 0.2], get, ok('a', 9), 1);
    const unindexed = operation([0, 0.3], get, ok('a', 0), 2);
    const stale = onOtherKey(operation([1, 2], set('x'), ok('x', 8)));
    const operations = [write, sameIndex, unindexed, stale];

    expect(check(operations)).toMatchObject({ operations: [write, stale] });
    expect(check(operations, { stepsMax: 0 })).toMatchObject({ kind: 'violation' });
  });

  it('prefers a violation on one key, which shows the state of that key', () => {
    const stale = operation([1, 2], set('x'), ok('x', 8), 1);
    const firstWrite = operation([-2, -1], set('z'), ok('z', 2));

    expect(check([firstWrite, write, stale])).toMatchObject({ order: [firstWrite] });
  });
});

describe('a non-quorum read', () => {
  const at = (index: number | undefined, outcome: Outcome): Outcome =>
    index === undefined ? outcome : ({ ...outcome, index } as Outcome);
  const absent: Outcome = { kind: 'refused', reason: 'not-found', index: undefined };
  const deleted: Outcome = { kind: 'ok', node: undefined, previous: undefined };
  const remove: Action = { kind: 'delete' };
  const read = (outcome: Outcome, index?: number): Operation =>
    operation([20, 21], nonQuorumGet, at(index, outcome), 1);
  /** Shows the reading client that its member has reached `index`. */
  const earlierRead = (index: number, time = 10): Operation => ({
    ...operation([time, time + 1], nonQuorumGet, at(index, absent), 1),
    key: '/other',
  });
  const first = operation([2, 3], set('a'), ok('a', 5));
  const second = operation([4, 5], set('b'), ok('b', 6));
  const indexedDelete = operation([4, 5], remove, at(8, deleted));

  it.each<[string, readonly Operation[]]>([
    [
      'returns a version until its member has applied the next',
      [first, second, earlierRead(5), read(ok('a', 5), 5)],
    ],
    [
      'stays at the same index over several requests',
      [first, earlierRead(5), earlierRead(5, 12), read(ok('a', 5), 5)],
    ],
    [
      'is stale at another member',
      [first, second, { ...earlierRead(6), node: 'n2' }, read(ok('a', 5))],
    ],
    ['fails with no effect', [first, earlierRead(5), read({ kind: 'not-taken' })]],
    ['misses a key that is created later', [first, earlierRead(4), read(absent)]],
    [
      'has no index, and may follow a later delete',
      [first, indexedDelete, earlierRead(5), read(absent)],
    ],
    [
      'may follow a delete without an index',
      [first, operation([4, 5], remove, deleted), read(absent, 5)],
    ],
    [
      'may follow a delete that returned as the write started',
      [
        operation([0, 0.5], set('z'), ok('z', 2)),
        operation([1, 2], remove, deleted),
        first,
        read(absent, 5),
      ],
    ],
    [
      'may follow the first of two indeterminate deletes',
      [first, operation([4], remove, unknown), operation([5], remove, unknown), read(absent, 5)],
    ],
    [
      'may follow an indeterminate delete, and the version has no certain writer',
      [
        operation([0], set('a'), unknown),
        operation([0], set('a'), unknown),
        operation([2, 3], get, ok('a', 5)),
        operation([4], remove, unknown),
        read(absent, 5),
      ],
    ],
    [
      'follows a rejected write, which is not checked as a read',
      [
        first,
        operation(
          [4, 5],
          { kind: 'create', value: 'b' },
          { kind: 'refused', reason: 'exists', index: 5 },
        ),
        read(ok('a', 5)),
      ],
    ],
    [
      'returns the value of one of several indeterminate writes',
      [operation([0], set('x'), unknown), operation([0], set('y'), unknown), read(ok('x', 0))],
    ],
  ])('is valid if it %s', (_name, operations) => {
    expect(check(operations)).toMatchObject({ kind: 'linearizable' });
  });

  it.each<[string, readonly Operation[], string]>([
    [
      'reports an older index than before',
      [read(absent, 4), earlierRead(5)],
      'had already returned index 5',
    ],
    [
      'reports an older index than before a failed request',
      [earlierRead(5), operation([12, 13], get, { kind: 'not-taken' }, 1), read(absent, 4)],
      'had already returned index 5',
    ],
    [
      'returns a version that is overwritten at its own index',
      [first, second, read(ok('a', 5), 6)],
      'index 6 had overwritten',
    ],
    [
      'misses a key at the index that created it',
      [first, read(absent, 5)],
      'the key was set at index 5',
    ],
    [
      'misses a key that its member had',
      [first, earlierRead(5), read(absent)],
      'the key was set at index 5',
    ],
    [
      'misses a key before its deletion',
      [first, indexedDelete, read(absent, 7)],
      'the key was set at index 5',
    ],
    [
      'misses a key that was only overwritten',
      [first, operation([4, 5], set('b'), ok('b', 0)), read(absent, 5)],
      'the key was set at index 5',
    ],
    [
      'misses a key that was deleted only before it was set',
      [
        operation([0, 0.5], set('z'), ok('z', 2)),
        operation([1, 1.5], remove, deleted),
        first,
        read(absent, 5),
      ],
      'the key was set at index 5',
    ],
    [
      'misses a key that is later overwritten',
      [first, second, earlierRead(5), read(absent)],
      'the key was set at index 5',
    ],
    [
      'misses a key that was deleted and set again',
      [first, indexedDelete, operation([6, 7], set('c'), ok('c', 9)), earlierRead(9), read(absent)],
      'the key was set at index 9',
    ],
    [
      'returns an indeterminate write before that starts',
      [first, operation([22], set('b'), unknown), read(ok('b', 6))],
      'got "b" (index 6)',
    ],
    ['returns a value that nobody wrote', [first, read(ok('x', 0))], 'no client had written'],
    [
      'returns a version before its write starts',
      [first, operation([22, 23], set('b'), ok('b', 6)), read(ok('b', 6))],
      'got "b" (index 6)',
    ],
  ])('is a violation if it %s', (_name, operations, reason) => {
    expect(check(operations)).toMatchObject({
      kind: 'violation',
      reason: expect.stringContaining(reason) as string,
    });
  });
});

describe('a compare that failed', () => {
  it.each([
    [{ value: 'a' }, 'violation'],
    [{ value: 'x' }, 'linearizable'],
    [{ modifiedIndex: 5 }, 'violation'],
    [{ modifiedIndex: 4 }, 'linearizable'],
    [{ value: 'a', modifiedIndex: 4 }, 'linearizable'],
  ])('with the precondition %j on "a" at index 5 is %s', (previous, kind) => {
    const refused: Outcome = { kind: 'refused', reason: 'compare-failed', index: undefined };
    const compare = operation([2, 3], { kind: 'compareAndDelete', previous }, refused);

    expect(check([operation([0, 1], set('a'), ok('a', 5)), compare])).toMatchObject({ kind });
  });
});
