// Tests the input of the linearizability search. Matching writes to versions and grouping equivalent
// writes are what keeps the search short, which no verdict shows.
import { describe, expect, it } from 'vitest';
import { buildSearchProblem } from '../../src/checkers/search-problem.js';
import type { SearchProblem, SearchProblemOptions } from '../../src/checkers/search-problem.js';
import { search } from '../../src/checkers/search.js';
import { isObservedVersionOverwritten, Step } from '../../src/checkers/step.js';
import { canWriteVersion } from '../../src/checkers/unindexed-writes.js';
import type { Action, KeyVersion, Operation, Outcome } from '../../src/index.js';

const get: Action = { kind: 'get', quorum: true };
const remove: Action = { kind: 'delete' };
const set = (value: string): Action => ({ kind: 'set', value });
const put = (value: string): Action => ({ kind: 'set', value, isPut: true });
const update = (value: string): Action => ({ kind: 'update', value });

function version(value: string, modifiedIndex: number, createdIndex = modifiedIndex): KeyVersion {
  return { value, modifiedIndex, createdIndex };
}

function completed(
  action: Action,
  node?: KeyVersion,
  rest: Partial<Extract<Outcome, { kind: 'ok' }>> = {},
): Operation {
  const outcome = { kind: 'ok', node, previous: undefined, ...rest } as const;
  return { client: 0, key: '/a', action, invokedAt: 10, returnedAt: 11, outcome };
}

function indeterminate(action: Action, invokedAt = 0): Operation {
  return {
    client: 0,
    key: '/a',
    action,
    invokedAt,
    returnedAt: undefined,
    outcome: { kind: 'unknown' },
  };
}

function build(operations: readonly Operation[], options?: SearchProblemOptions): SearchProblem {
  const problem = buildSearchProblem(operations, options);
  if (problem.kind === 'contradiction') throw new Error(problem.reason);
  return problem;
}

/** Returns the positions in `operations` of the writes in each group. */
function listGroups(operations: readonly Operation[]): readonly (readonly number[])[] {
  return build(operations).unknownWriteGroups.map(({ steps }) =>
    steps.map(({ operation }) => operations.indexOf(operation)),
  );
}

describe('writes without an index', () => {
  const readOfA = completed(get, version('a', 5));

  it('are matched to the only version that has their value', () => {
    const write = indeterminate(set('a'));

    expect(build([write, readOfA])).toMatchObject({
      versions: [{ writer: { operation: write } }],
      unknownWriteGroups: [],
    });
  });

  it('are grouped in order of invocation if nothing refers to their values', () => {
    const acknowledged = [completed(set('a'), version('a', 5)), completed(set('c'))];

    expect(
      listGroups([indeterminate(set('a'), 2), indeterminate(set('b'), 1), ...acknowledged]),
    ).toEqual([[1, 0]]);
  });

  it('are not grouped with other values if they may have written a version', () => {
    const writes = ['b', 'a', 'a'].map((value) => indeterminate(set(value)));

    expect(listGroups([...writes, readOfA])).toEqual([[0], [1, 2]]);
  });

  it.each<[string, Action, KeyVersion, boolean]>([
    ['a set of the value', set('a'), version('a', 5), true],
    ['a set of another value', set('b'), version('a', 5), false],
    ['a set, if the key is older than the version', set('a'), version('a', 5, 4), false],
    ['a put, if the key is older than the version', put('a'), version('a', 5, 4), true],
    ['a put that created the key', put('a'), version('a', 5), true],
    ['an update, if the version created the key', update('a'), version('a', 5), false],
    ['an update, if the age of the key is unknown', update('a'), version('a', 5, 0), true],
  ])(
    'may have written a version: %s',
    (_name, action, { value, modifiedIndex, createdIndex }, expected) => {
      const [step] = build([completed(action)]).steps;
      const flags = {
        isDeletion: false,
        isUnchecked: false,
        writer: undefined,
        observer: undefined,
      };

      expect(canWriteVersion(step!, { index: modifiedIndex, createdIndex, value, ...flags })).toBe(
        expected,
      );
    },
  );
});

describe('a contradiction', () => {
  const swapOfIndex4: Action = {
    kind: 'compareAndSwap',
    value: 'a',
    previous: { modifiedIndex: 4 },
  };

  it.each<[string, readonly Operation[]]>([
    [
      '"a" was seen with index 5, but no client wrote it',
      [indeterminate(update('a')), completed(get, version('a', 5))],
    ],
    [
      'something was seen with index 4, but no client wrote it',
      [indeterminate(remove), completed(swapOfIndex4, version('a', 5, 0))],
    ],
    [
      'something was seen with index 3, but no client wrote it',
      [completed(update('a'), version('a', 5, 3))],
    ],
    [
      'two writes both returned index 5',
      [completed(set('a'), version('a', 5)), completed(set('a'), version('a', 5))],
    ],
    [
      'two writes both returned index 5',
      [completed(remove, undefined, { index: 5 }), completed(remove, undefined, { index: 5 })],
    ],
    [
      'index 5 was returned for both a deletion and a value',
      [completed(get, version('a', 5)), completed(remove, undefined, { index: 5 })],
    ],
    [
      'index 5 was returned for both a deletion and a value',
      [completed(remove, undefined, { index: 5 }), completed(get, version('a', 5))],
    ],
    [
      'index 5 was seen with two createdIndex values, 3 and 4',
      [completed(get, version('a', 5, 3)), completed(get, version('a', 5, 4))],
    ],
    [
      'a write that updates an existing key returned its own index as the createdIndex',
      [completed(update('a'), version('a', 5))],
    ],
    [
      'the compare with index 4 succeeded, but the response reports index 3 as the previous index',
      [completed(swapOfIndex4, version('a', 5, 0), { previous: version('z', 3) })],
    ],
    [
      'the compare with "y" succeeded, but the response reports "z" as the previous value',
      [
        completed({ kind: 'compareAndDelete', previous: { value: 'y' } }, undefined, {
          previous: version('z', 0),
        }),
      ],
    ],
    [
      'a create succeeded, but the response reports "z" as the previous value',
      [completed({ kind: 'create', value: 'a' }, version('a', 5), { previous: version('z', 3) })],
    ],
    ['a write of "" returned the value "a"', [completed(remove, version('a', 5))]],
  ])('is found without a search: %s', (reason, operations) => {
    const evidence = operations.filter(({ outcome }) => outcome.kind === 'ok');

    expect(buildSearchProblem(operations)).toEqual({
      kind: 'contradiction',
      reason,
      operations: evidence,
    });
  });
});

it('lets a write that is not checked take effect at any time', () => {
  const read = completed(get, version('a', 5));
  const lateWrite = { ...completed(set('a'), version('a', 5)), invokedAt: 20, returnedAt: 21 };

  expect(search(build([read, lateWrite]), 100).kind).toBe('none');
  expect(search(build([read, lateWrite], { checkedOperations: new Set([read]) }), 100).kind).toBe(
    'order',
  );
});

it.each([
  ['an older version', 4, 5, true],
  ['the current version', 5, 5, false],
  ['a later version', 6, 5, false],
  ['a version that a write without an index replaced', 5, -1, true],
])('knows whether a step that saw %s can never apply', (_name, expectedIndex, index, expected) => {
  const step = Object.assign(new Step(completed(get), 0, 1), { expectedIndex });
  const state = {
    versionCount: 1,
    lastIndex: 5,
    index,
    present: true,
    value: 'a',
    createdIndex: 5,
  };

  expect(isObservedVersionOverwritten(step, state)).toBe(expected);
});
