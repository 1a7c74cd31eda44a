// The history of running clients must not look incorrect because a request is still in flight.
import { checkHistory } from '@corral/history-checker';
import type { Operation } from '@corral/history-checker';
import { expect, it } from 'vitest';
import { settleOperations } from '../src/workload/in-flight.js';

function perform(kind: 'set' | 'get', index: number, from: number, to: number): Operation {
  const value = `v${index}`;
  const node = { value, modifiedIndex: index, createdIndex: index };
  return {
    client: from,
    key: '/a',
    action: kind === 'set' ? { kind, value } : { kind, quorum: true },
    invokedAt: from,
    returnedAt: to,
    outcome: { kind: 'ok', node, previous: undefined },
  };
}

const check = (operations: readonly Operation[], inFlightSince: readonly number[]): string =>
  checkHistory({ operations: settleOperations(operations, inFlightSince), marks: [] }).kind;

it('leaves out a read that may have seen a write in flight', () => {
  const operations = [perform('set', 1, 0, 1), perform('get', 2, 2, 6)];

  expect([check(operations, [5]), check(operations, [])]).toEqual(['linearizable', 'violation']);
});

it('keeps a write that was read before the cutoff, but acknowledged after it', () => {
  expect(check([perform('get', 1, 1, 2), perform('set', 1, 0, 9)], [5])).toBe('linearizable');
});

it('keeps a violation that precedes the requests in flight', () => {
  const operations = [perform('set', 1, 0, 1), perform('set', 2, 2, 3), perform('get', 1, 4, 5)];

  expect(check(operations, [9, 6])).toBe('violation');
});
