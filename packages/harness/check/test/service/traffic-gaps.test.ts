// Tests when the requests of a run are too few, or too unsuccessful, for a pass.
import type { Action, Operation, Outcome } from '@corral/history-checker';
import { expect, it } from 'vitest';
import { listTrafficGaps } from '../../src/service/traffic-gaps.js';
import { createWrite, toRound } from '../support/fake-service.js';

const write = createWrite('w1');
const swap: Action = { kind: 'compareAndSwap', value: '2', previous: { value: '1' } };
const read: Action = { kind: 'get', quorum: true };
const failure: Outcome = { kind: 'not-taken' };
const repeat = <T>(length: number, item: T): T[] => Array.from({ length }, () => item);

function listReasons(operations: readonly Operation[], kills = 0): readonly string[] {
  const rounds = [toRound(), ...repeat(kills, toRound('kill w1'))];
  return listTrafficGaps([{ history: { operations, marks: [] } }], rounds).map(
    ({ reason }) => reason,
  );
}

it.for<[number, Action, Outcome, readonly string[]]>([
  [451, swap, failure, ['none of 451 compare-and-swaps succeeded']],
  [
    10,
    swap,
    { kind: 'refused', reason: 'compare-failed', index: 0 },
    ['none of 10 compare-and-swaps succeeded'],
  ],
  [9, swap, failure, []],
  [10, read, failure, ['none of 10 reads succeeded']],
  [10, read, { kind: 'refused', reason: 'not-found', index: 0 }, []],
])('for %i requests %j with the outcome %j, reports %j', ([count, action, outcome, reasons]) => {
  expect(listReasons([write, ...repeat(count, { ...write, action, outcome })])).toEqual(reasons);
});

it('accepts a kind of request that succeeded once', () => {
  const success = { ...write, action: swap };

  expect(listReasons([success, ...repeat(50, { ...success, outcome: failure })])).toEqual([]);
});

it.for([
  [
    8,
    3,
    [
      'too little traffic: 8 writes were acknowledged across 3 rounds of faults, but at least 60 are needed',
    ],
  ],
  [60, 3, []],
  [100, 9, []],
  [1, 0, []],
] as const)('for %i writes across %i kills, reports %j', ([writes, kills, reasons]) => {
  expect(listReasons(repeat(writes, write), kills)).toEqual(reasons);
});
