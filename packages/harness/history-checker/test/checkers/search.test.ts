// Tests the linearizability search on minimal histories, each of which depends on a branch that random
// histories rarely reach. parse-operations.ts explains the notation.
import { describe, expect, it } from 'vitest';
import { buildSearchProblem } from '../../src/checkers/search-problem.js';
import type { SearchProblemOptions } from '../../src/checkers/search-problem.js';
import { search } from '../../src/checkers/search.js';
import type { SearchResult } from '../../src/checkers/search.js';
import { isLinearizable } from '../support/brute-force.js';
import { parseOperations, parseVersion } from '../support/parse-operations.js';

/** `unchecked` is the position of an operation that is left out of `checkedOperations`. */
type Options = SearchProblemOptions & { readonly unchecked?: number };

/** Returns undefined for a contradiction, which needs no search. */
function run(history: string, { unchecked, ...options }: Options = {}): SearchResult | undefined {
  const operations = parseOperations(history);
  const checkedOperations =
    unchecked === undefined ? undefined : new Set(operations.toSpliced(unchecked, 1));
  const problem = buildSearchProblem(operations, { ...options, checkedOperations });
  return problem.kind === 'problem' ? search(problem, 1_000) : undefined;
}

function hasOrder(history: string, options?: Options): boolean {
  return run(history, options)?.kind === 'order';
}

describe('like brute force, the search', () => {
  it.for([
    '0-1 put a@2/2, 2- delete, 3-4 put b@4/4',
    '0-1 put a@2/2, 2- delete, 3-4 put b@4, 5-6 put c@5/4',
    '0-1 set a@2, 2-3 update b@3',
    '0- set c, 1- update a if=b, 2- set b, 2-5 put a@5/3 was=a@4',
    '0-1 set index=2',
    '0-1 update b if=a, 0-1 update b if=b, 0-1 update a if=c, 0-1 update b if=b, 0-1 update a if=a, 0-1 set c, 0-1 update b if=b',
    '0-1 set a@2, 1-2 get error=not-found',
    '0-1 set a@2, 2-3 update b@3 if=@2 was=a@2',
    '0-9 set a, 0-9 set b, 1-2 get error=not-found',
    '0-1 set a@2, 2-3 delete index=3, 4-5 delete if=@3 error=not-found',
    '0-1 set a@2, 2- delete, 3-4 get error=not-found index=3, 5-6 set b@4',
    '2- set b, 2-4 put c@4 was=b',
    '4- put c, 7-8 delete was=c@2/2',
    '1-4 set c, 5-5 put a, 7-11 put c@8/5',
    '4- put b, 5-6 get b, 6- set c, 7-7 get c@6',
    '0-4 delete if=b error=compare-failed, 4- put a',
    '1- create c, 5-5 delete if=b error=compare-failed',
    '0- put a, 0-1 delete if=a, 0-5 create c, 3-7 get c',
    '2-7 set b@2, 4- delete, 5-9 put b, 5-10 update a@5/4',
    '0- put a, 0- create a, 1-3 update b, 4-5 delete if=a',
    '2- create b, 4-9 update c if=b, 5-7 set c, 8-11 put c',
    '0-1 put c, 1- create b, 3-5 delete was=b@3/3, 3- delete',
    '0-1 put a, 0- put b, 2- update b if=a, 5-6 update c if=b',
    '0-3 delete, 0-5 create a@4, 0-4 get error=not-found index=4',
    '0- create c, 2-9 get c@2, 3-10 delete if=c, 3-10 get b@4, 4-6 set b',
    '0-4 set a@2, 0- delete, 0- delete if=a, 3-5 get error=not-found index=3',
    '0- update b, 0-3 update c, 1-1 set a, 3-3 get c@3, 3-4 update a@4/2 if=b',
    '0- put b, 1-3 get b, 2- update a, 4- delete if=a, 4-8 get error=not-found',
    '0- put b, 1-3 get b@2, 2- update a, 4- delete if=a, 4-8 get error=not-found',
    '0-6 set c@3, 1- delete if=c, 2-5 put b, 2-9 get b@5, 3-8 put b@6, 5-10 get b@6/5',
  ])('accepts %s', (history) => {
    expect([hasOrder(history), isLinearizable(parseOperations(history))]).toEqual([true, true]);
  });

  it.for([
    '0-1 set a@2, 2-3 create b@3 was=a@2',
    '0-1 set a, 2-3 set b was=c',
    '0-1 set a, 2- get, 3-4 get error=not-found',
    '0-1 set a@2, 2-3 set b@3, 4-5 set c@4 was=a@2',
    '4-5 delete',
    '0-1 delete if=b, 2- set b',
    '0-1 update a if=b, 0-4 set c',
    '0- create c, 2-2 put c@3/3 was=c',
    '1- put b, 2-3 get index=2, 2-3 get b@2',
    '0-0 create b, 4-4 delete, 5- update b, 10-10 get b',
    '0- put b, 1-1 update a, 4- update a if=a, 7-7 delete was=a@4/4',
    '0-0 create a, 3-5 delete index=4, 5-7 create c error=exists index=4',
    '1-3 create b, 2-4 update b, 5-6 delete was=b@3/2, 5- put a, 7-8 update b@6/2',
    '0- put a, 0- update b if=c, 2- create b, 2-5 put c was=b@4/2, 4-11 set c, 4-11 delete was=c@6/6',
  ])('rejects %s', (history) => {
    expect([hasOrder(history), isLinearizable(parseOperations(history))]).toEqual([false, false]);
  });
});

it.for<readonly [string, number[], number]>([
  ['0-0 put b, 1-2 create c, 2-2 get c', [0], 1],
  ['0-3 create a, 2-4 set c@3, 8-11 update c if=b', [0, 1], 2],
  ['0-2 set b, 3-5 set b, 6- delete, 10-11 get b@7/2', [0, 1], 3],
  ['8-11 update c if=b was=c@6/5, 9-12 update c was=c@5', [], 0],
  ['0- put b, 1-1 update a, 4- update a if=a, 7-7 delete was=a@4/4', [0, 1], 3],
  ['0-3 delete, 1-4 put c, 3-7 update a if=c, 5-7 get a, 6-9 get a@5', [1, 2, 0], 4],
  ['0-2 set a, 0-2 put c was=a, 3- set b, 5-6 delete, 6-7 get a, 9- delete', [0, 1, 3], 4],
  [
    '0-5 create a, 0- put b, 2-7 set a was=b, 3-6 put b was=b, 4-7 put c was=b@5/2',
    [0, 1, 3, 2],
    4,
  ],
  ['0- delete, 1-5 set c, 3-4 delete if=b index=4, 4-10 get error=not-found index=4', [1], 2],
  [
    '0-0 put b, 0- update a, 2-4 get a@4, 4-5 get b index=4, 4-7 put b, 4-6 update c if=b was=b@5/2',
    [0, 1, 2, 4, 3],
    5,
  ],
])('explains %s with the order %j, which blocks operation %i', ([history, order, blocked]) => {
  const result = run(history);

  expect(result?.order.map(({ operation }) => operation.client)).toEqual(order);
  expect(result?.blockedStep.operation.client).toBe(blocked);
});

it.for([
  ['0-1 get a', { present: false, index: 0, lastIndex: 0, createdIndex: 0 }],
  ['0-1 set a@5, 2-3 set b, 4-5 get c', { value: 'b', index: -1, lastIndex: 5, createdIndex: -1 }],
  ['0-1 set a@5, 2-3 update b@6, 4-5 update c, 6-7 get a', { value: 'c', createdIndex: 5 }],
] as const)('explains %s with the state %j', ([history, state]) => {
  expect(run(history)?.state).toMatchObject(state);
});

it.for([
  ['0-1 create a, 2-3 get c, 4-5 set b@5', 5],
  ['0-1 get a@5, 2-3 get c, 4-5 update a@5', 0],
] as const)('explains %s without its last, unchecked write', ([history, createdIndex]) => {
  expect(run(history, { unchecked: -1 })).toMatchObject({
    order: [{ position: 0 }],
    state: { createdIndex },
  });
});

// Without pruning and memoization, long histories would reach the step limit and stay undecided.
it.for<readonly [string, number]>([
  ['0-1 create c, 1-3 set c@4', 4],
  ['0-1 put c@2, 0-4 create b, 1-3 get b@3, 5- put b', 11],
  ['0- set c, 0-2 delete, 2-7 set c, 6-10 delete if=b', 17],
  ['2-2 update a if=b, 4-4 get a@2, 5-5 delete was=a@2/2', 0],
  ['0-1 put a, 1-9 get c@5/5, 2-4 put c, 4-11 delete was=c@5', 5],
  ['0-3 create a, 3- delete, 3-7 set b, 5-10 set b@6 was=b@5/5', 9],
  ['0- set c, 2-4 put c, 2-5 set c, 4-11 delete was=c@5, 6-10 put b', 25],
  [
    '0- set b, 0- create b, 1- delete if=b, 4- delete if=b, 4- set c, 5-8 put a was=c, 7-8 set b, 9-14 get b',
    9,
  ],
  [
    '0- update a, 2- update b if=a, 3-7 set b, 5- update b if=b, 7- set b, 8- delete, 10-13 get error=not-found',
    5,
  ],
  [
    '0- update c if=c, 0-6 put c, 1- create b, 1-10 get c@3/2, 3-4 update c, 3-7 get c@3, 8-9 delete if=c, 8-9 delete',
    78,
  ],
  [
    '0-0 set a, 0-3 create a@3, 3-5 get a@3, 3- delete, 3-7 set b, 5-8 get error=not-found, 5-10 set b@6 was=b@5/5, 7- set a',
    28,
  ],
])('decides %s in at most %i steps', ([history, stepsMax]) => {
  expect(run(history)?.steps ?? 0).toBeLessThanOrEqual(stepsMax);
});

it.for([
  ['0-1 local-get a@5', 'a@5/3', true],
  ['0-1 get b@5', 'a@5/3', false],
  ['0-1 set b@4', 'a@5/3', false],
  ['0-1 set b@4, 2-3 set a@5', 'a@5/3', false],
  ['0-1 update b@6/3', 'a@5/3', true],
  ['0-1 update b@6/2', 'a@5/3', false],
  ['0-1 update b@6/2', 'a@5', true],
  ['0-1 update b@6/2, 2-3 update c@7/3', 'a@5', false],
] as const)('accepts %s after the initial version %s: %s', ([history, initial, expected]) => {
  expect(hasOrder(history, { initial: parseVersion(initial) })).toBe(expected);
});

it.for([
  ['0- set a, 1-2 get a', 'never', false],
  ['0- set a, 1-2 get a@5', 5, true],
  ['1-2 get a@5, 3- set a', 5, false],
] as const)('accepts %s if the logs have the write at %s: %s', ([history, index, expected]) => {
  expect(hasOrder(history, { committed: () => index })).toBe(expected);
});

it.for([
  '0-1 get a',
  '0-1 get a@5',
  '0-1 create a error=exists',
  '0-1 get a, 2- update a',
  '0-1 set a@2, 2-3 delete index=3, 4-5 get b@4/2, 6- update b',
  '0-1 get a, 2-3 update a',
  '0-1 get a, 2-3 update a@5',
  '0-1 set a@4, 2-3 get error=not-found, 4-5 delete index=5',
])('accepts %s only if the last operation is not checked', (history) => {
  expect([hasOrder(history), hasOrder(history, { unchecked: -1 })]).toEqual([false, true]);
});

it.for([
  ['0-1 get a', true],
  ['0-1 update b@5 if=a', true],
  ['0-1 set a@4, 2-3 delete if=a error=compare-failed index=6', true],
  ['0-1 put a@2/2, 2-3 put b@4/4', true],
  ['0-1 put a@2/2, 2-3 put b@4, 4-5 update c@5/2', true],
  ['0-1 put a@2/2, 2-3 update b@4, 4-5 put c@5/4', false],
  ['0-1 set a@5, 2-3 set b@4', false],
  ['0-1 set a@5, 2-3 get b@4', false],
  ['0-1 set a@5, 2-3 get error=not-found index=4', false],
  ['0-1 local-get a@5, 2-3 set a@5', false],
] as const)('accepts %s as a part of a longer history: %s', ([history, expected]) => {
  expect(hasOrder(history, { isSubset: true })).toBe(expected);
});

it.for([
  ['0-1 get a@5, 0-1 set a@5, 2-3 set a@5', {}, [1, 2]],
  ['0-1 set a@5, 2-3 set a@5', { checkedOperations: new Set<never>() }, [0, 1]],
  [
    '0-1 set a@5, 2-3 set a@5',
    { checkedOperations: new Set<never>(), initial: parseVersion('a@5') },
    [1],
  ],
  ['0-1 set b@4', { initial: parseVersion('a@5') }, [0]],
  ['0-1 get b@5', { initial: parseVersion('a@5') }, [0]],
] as const)('blames the contradiction in %s with %j on %j', ([history, options, positions]) => {
  expect(buildSearchProblem(parseOperations(history), options)).toMatchObject({
    operations: positions.map((client) => ({ client })),
  });
});

it('treats a response without a time as the latest', () => {
  const operations = parseOperations('0-1 get a').map((read) => ({
    ...read,
    returnedAt: undefined,
  }));

  expect(buildSearchProblem(operations)).toMatchObject({ steps: [{ end: Number.MAX_VALUE }] });
});
