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
