import { describe, expect, it } from 'vitest';
import {
  acknowledgedChanges,
  findLostWrites,
  findWriteGaps,
  type TimelineEvent,
  type Operation,
  type KeyVersion,
} from '../../src/index.js';

function write(time: number, value: string, index: number, key = '/a'): Operation {
  const node = { value, modifiedIndex: index, createdIndex: index };
  return {
    client: 0,
    key,
    action: { kind: 'set', value },
    invokedAt: time,
    returnedAt: time + 1,
    outcome: { kind: 'ok', node, previous: undefined },
  };
}

function finalState(value: string, modifiedIndex: number): ReadonlyMap<string, KeyVersion> {
  return new Map([['/a', { value, modifiedIndex, createdIndex: modifiedIndex }]]);
}

describe('lostWrites', () => {
  const operations = [write(0, 'a', 5), write(2, 'b', 7)];

  it('returns the writes that are newer than the final state or missing from it', () => {
    expect(findLostWrites({ operations, marks: [] }, finalState('b', 7))).toEqual([]);
    expect(findLostWrites({ operations, marks: [] }, finalState('c', 8))).toEqual([]);
    expect(findLostWrites({ operations, marks: [] }, finalState('a', 5))).toEqual([operations[1]]);
    expect(findLostWrites({ operations, marks: [] }, new Map())).toEqual(operations);
  });

  it('reports neither a read nor an indeterminate write', () => {
    const read: Operation = { ...write(0, 'a', 5), action: { kind: 'get', quorum: true } };
    const indeterminate: Operation = { ...write(2, 'b', 7), outcome: { kind: 'unknown' } };

    expect(
      findLostWrites({ operations: [read, indeterminate], marks: [] }, finalState('c', 1)),
    ).toEqual([]);
  });

  it('does not report a missing key that a delete may have removed', () => {
    const unknownDelete: Operation = {
      ...write(4, '', 0),
      action: { kind: 'delete' },
      returnedAt: undefined,
      outcome: { kind: 'unknown' },
    };

    const lost = findLostWrites(
      { operations: [...operations, unknownDelete], marks: [] },
      new Map(),
    );

    expect(lost).toEqual([]);
  });
});

describe('findWriteGaps', () => {
  const killFault: TimelineEvent = { at: 1_500, kind: 'fault', text: 'kill n1' };

  it('excludes idle time from a gap, and names the fault that overlaps it', () => {
    const slowWrite = { ...write(1_400, 'b', 7), returnedAt: 2_900 };
    const operations = [write(0, 'a', 5), slowWrite, write(9_000, 'c', 8)];

    const [longest, next] = findWriteGaps({ operations, marks: [killFault] });

    expect(longest).toEqual({ from: 1_400, to: 2_900, milliseconds: 1_500, fault: killFault });
    expect(next?.milliseconds).toBe(1);
  });

  it('spans failed writes and reads, from the last acknowledged write to the next', () => {
    const failedWrite: Operation = {
      ...write(0.5, 'b', 0),
      returnedAt: 50,
      outcome: { kind: 'unknown' },
    };
    const read: Operation = { ...write(60, 'a', 5), action: { kind: 'get', quorum: true } };
    const operations = [write(0, 'a', 5), failedWrite, read, write(100, 'c', 8)];

    expect(findWriteGaps({ operations, marks: [] }).map(({ from, to }) => [from, to])).toEqual([
      [1, 101],
      [0, 1],
    ]);
    expect(findWriteGaps({ operations, marks: [] }, 1)).toHaveLength(1);
  });

  it('starts a gap at the earliest request, even if a later one failed first', () => {
    const slowWrite = { ...write(0, 'a', 5), returnedAt: 10 };
    const failedWrite: Operation = { ...write(3, 'b', 0), outcome: { kind: 'not-taken' } };

    expect(findWriteGaps({ operations: [slowWrite, failedWrite], marks: [] })).toMatchObject([
      { from: 0, to: 10 },
    ]);
  });

  it('includes the time for which a stalled read kept a client from writing, but no idle time', () => {
    const read = (from: number, to: number): Operation => ({
      ...write(from, 'a', 5),
      action: { kind: 'get', quorum: true },
      returnedAt: to,
    });
    const findLongest = (...reads: Operation[]) =>
      findWriteGaps({
        operations: [write(0, 'a', 5), ...reads, write(1_000, 'b', 6)],
        marks: [],
      })[0];

    expect(findLongest(read(5, 605), read(606, 906))).toMatchObject({ from: 400, to: 1_001 });
    expect(findLongest(read(5, 105))).toMatchObject({ milliseconds: 1 });
    expect(findLongest({ ...read(5, 905), client: 1 })).toMatchObject({ milliseconds: 1 });
  });

  it('finds no gap in a history without writes', () => {
    expect(findWriteGaps({ operations: [], marks: [] })).toEqual([]);
  });

  it.each<[TimelineEvent, boolean]>([
    [{ ...killFault, at: 0, until: 9.5 }, false],
    [{ ...killFault, at: 0, until: 10 }, true],
    [{ ...killFault, at: 11 }, true],
    [{ ...killFault, at: 11.5 }, false],
    [{ ...killFault, at: 10, kind: 'election' }, false],
  ])('names the event %j for a gap from 10 to 11 ms: %s', (mark, isNamed) => {
    const [gap] = findWriteGaps({ operations: [write(10, 'a', 5)], marks: [mark] });

    expect(gap?.fault).toBe(isNamed ? mark : undefined);
  });

  it('ends a gap at the last failed write if no later write succeeds', () => {
    const failedWrite = { ...write(2_000, 'b', 7), outcome: { kind: 'not-taken' } as const };

    const gaps = findWriteGaps({ operations: [write(0, 'a', 5), failedWrite], marks: [] });

    expect(gaps[0]).toMatchObject({ from: 2_000, to: 2_001 });
  });
});

describe('acknowledgedChanges', () => {
  it('lists the changes made by acknowledged writes', () => {
    const changes = acknowledgedChanges({ operations: [write(0, 'a', 5)], marks: [] });

    expect(changes).toEqual([{ index: 5, key: '/a', value: 'a' }]);
  });

  it('takes the value from the request if the response has only an index', () => {
    const outcome = { kind: 'ok', node: undefined, previous: undefined, index: 5 } as const;
    const operations = [{ ...write(0, 'a', 5), outcome }, write(2, 'unindexed', 0)];

    expect(acknowledgedChanges({ operations, marks: [] })).toEqual([
      { index: 5, key: '/a', value: 'a' },
    ]);
  });
});
