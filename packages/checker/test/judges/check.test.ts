// Tests the verdicts of `checkHistory`: their reasons, their minimal sets of operations, and the
// handling of member logs and non-quorum reads.
import { describe, expect, it } from 'vitest';
import { checkHistory, type Action, type Operation, type Outcome } from '../../src/index.js';

const get: Action = { kind: 'get', quorum: true };
const plain: Action = { kind: 'get', quorum: false };
const unknown: Outcome = { kind: 'unknown' };

function at(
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

function told(value: string, index: number): Outcome {
  const node = { value, modifiedIndex: index, createdIndex: index };
  return { kind: 'ok', node, previous: undefined };
}

function check(operations: readonly Operation[], options = {}): ReturnType<typeof checkHistory> {
  return checkHistory({ operations, marks: [] }, options);
}

describe('checkHistory', () => {
  it('explains a stale read with the write that it missed', () => {
    const verdict = check([
      at([0, 1], set('a'), told('a', 5)),
      at([2, 3], set('b'), told('b', 9)),
      at([7, 8], get, told('a', 5), 1),
    ]);

    expect(verdict).toMatchObject({
      kind: 'violation',
      key: '/a',
      reason:
        'client 1 read and got "a" (index 5), 4.0 ms after ' + 'client 0 set "b" and got index 9',
      before: { value: 'b', modifiedIndex: 9 },
    });
    expect(verdict).toHaveProperty('operations.length', 2);
  });

  it("lets a v3 put keep a key's createdIndex until the key is deleted", () => {
    const put = (value: string): Action => ({ kind: 'set', value, isPut: true });
    const made = (value: string, modifiedIndex: number, createdIndex: number): Outcome => {
      return { kind: 'ok', node: { value, modifiedIndex, createdIndex }, previous: undefined };
    };
    const gone: Outcome = { kind: 'ok', node: undefined, previous: undefined, index: 8 };
    const begin = [at([0, 1], put('a'), made('a', 5, 5)), at([2, 3], put('b'), made('b', 6, 5))];
    const remove = at([4, 5], { kind: 'delete' }, gone);

    const again = (created: number) => at([6, 7], put('c'), made('c', 9, created));

    expect(check([...begin, remove, again(9)])).toMatchObject({ kind: 'linearizable' });
    expect(check([...begin, remove, again(5)])).toMatchObject({ kind: 'violation' });
    expect(check([...begin, again(9)])).toMatchObject({ kind: 'violation' });
    expect(
      check([at([0, 1], set('a'), told('a', 5)), at([2, 3], set('b'), made('b', 6, 5))]),
    ).toEqual(expect.objectContaining({ reason: expect.stringContaining('as "put"') as string }));
  });

  it('does not explain a response with a write that was invoked later', () => {
    const blind = (value: string): Outcome => told(value, 0);
    const verdict = check([
      at([0, 1], set('a'), blind('a')),
      at([2, 3], set('b'), blind('b')),
      at([4, 5], get, blind('a'), 1),
      at([6, 7], set('a'), blind('a')),
    ]);

    expect(verdict).toMatchObject({
      reason: 'client 1 read and got "a", but the key was "b" at that point',
    });
    expect(verdict).toHaveProperty('operations.length', 3);
  });

  it('treats operations with touching intervals as concurrent', () => {
    const operations = [at([0, 1], set('a'), told('a', 5)), at([1, 2], set('b'), told('b', 4))];

    expect(check(operations)).toMatchObject({ kind: 'linearizable', operations: 2, keys: 1 });
  });

  it('lets a write with an unknown outcome take effect late or never, but not twice', () => {
    const lost = at([0], set('b'), unknown);
    const first = at([1, 2], set('a'), told('a', 5));
    const late = at([9, 10], get, told('b', 7));

    expect(check([lost, first, late])).toMatchObject({ kind: 'linearizable', open: 1 });
    expect(check([lost, first])).toMatchObject({ kind: 'linearizable' });
    const twice = [lost, first, late, at([11, 12], set('c'), told('c', 8))];
    expect(check([...twice, at([13, 14], get, told('b', 9))])).toMatchObject({ kind: 'violation' });
  });

  it("resolves writes with an unknown outcome from the members' logs", () => {
    const operations = [at([0], set('b'), unknown), at([9, 10], get, told('b', 7))];

    const never = check(operations, { committed: () => 'never' });
    expect(check(operations, { committed: () => 7 })).toMatchObject({ kind: 'linearizable' });
    expect(never).toMatchObject({ reason: '"b" was seen with index 7, but no client wrote it' });
    expect(check(operations, { committed: () => 8 })).toMatchObject({ kind: 'violation' });
  });

  it('allows a stale non-quorum read, unless the member already returned a newer index to that client', () => {
    const writes = [at([0, 1], set('a'), told('a', 5)), at([2, 3], set('b'), told('b', 9))];
    const old = at([5, 6], plain, told('a', 5), 1);
    const fresh = at([5, 6], plain, told('b', 9), 1);

    expect(check([...writes, old])).toMatchObject({ kind: 'linearizable' });
    expect(check([...writes, fresh, at([7, 8], plain, told('a', 5), 1)])).toMatchObject({
      reason:
        'client 1 read without quorum and got "a" (index 5), which index 9 had overwritten, ' +
        'although the same member had returned index 9 to this client',
    });
    expect(check([...writes, at([1.2, 1.5], plain, told('b', 9), 1)])).toMatchObject({
      kind: 'violation',
    });
  });

  it('rejects a non-quorum read that misses a key its member had, unless the key may have been deleted', () => {
    const write = at([0, 1], set('a'), told('a', 5));
    const miss = (index?: number): Operation => {
      const told = index === undefined ? {} : { index };
      return at([6, 7], plain, { kind: 'ok', node: undefined, previous: undefined, ...told }, 1);
    };
    const removal: Action = { kind: 'delete' };
    const gone: Outcome = {
      kind: 'ok',
      node: undefined,
      previous: { value: 'a', modifiedIndex: 5, createdIndex: 5 },
      index: 8,
    };

    expect(check([write, miss(4)])).toMatchObject({ kind: 'linearizable' });
    expect(check([write, miss()])).toMatchObject({ kind: 'linearizable' });
    expect(check([write, miss(9)])).toMatchObject({
      reason:
        'client 1 read without quorum and got absent, although the key was set at index 5 ' +
        'and the member had reached index 9',
    });
    expect(check([write, at([2], removal, unknown), miss(9)])).toMatchObject({
      kind: 'linearizable',
    });
    expect(check([write, at([2, 3], removal, gone), miss(9)])).toMatchObject({
      kind: 'linearizable',
    });
  });

  it('checks the order of indexes across keys', () => {
    const other = { ...at([5, 6], set('x'), told('x', 8), 1), key: '/b' };

    expect(check([at([0, 1], set('a'), told('a', 9)), other])).toMatchObject({
      kind: 'violation',
      key: '/b',
      reason:
        'client 1 set "x" and got index 8, 4.0 ms after ' +
        'client 0 set "a" and got index 9 on /a',
    });
  });

  it('takes the initial keys into account', () => {
    const initial = new Map([['/a', { value: 'old', modifiedIndex: 3, createdIndex: 2 }]]);
    const node = { value: 'old', modifiedIndex: 3, createdIndex: 2 };
    const read = at([0, 1], get, { kind: 'ok', node, previous: undefined });

    expect(check([read], { initial })).toMatchObject({ kind: 'linearizable' });
    expect(check([read])).toMatchObject({ kind: 'violation' });
  });

  it('returns an unknown verdict when it reaches stepsMax', () => {
    const operations = [at([0, 1], set('a'), told('a', 5)), at([2, 3], get, told('a', 5))];

    expect(check(operations, { stepsMax: 0 })).toEqual({ kind: 'unknown', key: '/a', steps: 1 });
  });

  it.each<[string, Operation[], string]>([
    [
      'two writes with the same index',
      [at([0, 9], set('a'), told('a', 5)), at([0, 9], set('b'), told('b', 5), 1)],
      'index 5 was seen with two values, "a" and "b"',
    ],
    [
      'a response that belongs to another request',
      [at([0, 9], set('a'), told('b', 5))],
      'a write of "a" returned the value "b"',
    ],
  ])('detects %s', (_name, operations, reason) => {
    expect(check(operations)).toMatchObject({ kind: 'violation', reason });
  });
});
