// Tests when a history shows that its last outage has ended.
import type { Operation } from '@corral/history-checker';
import { expect, it } from 'vitest';
import { hasRecovered } from '../../src/check/recovery.js';

const limitMs = 500;

function write(invokedAt: number, returnedAt = invokedAt): Operation {
  const outcome = { kind: 'ok', node: undefined, previous: undefined } as const;
  return {
    client: 1,
    key: 'a',
    action: { kind: 'set', value: '' },
    invokedAt,
    returnedAt,
    outcome,
  };
}

function read(invokedAt: number, returnedAt = invokedAt, quorum = true): Operation {
  return { ...write(invokedAt, returnedAt), action: { kind: 'get', quorum } };
}

const failed = (operation: Operation): Operation => ({
  ...operation,
  outcome: { kind: 'not-taken' },
});
const timeout = (at: number): Operation => ({
  ...write(at),
  returnedAt: undefined,
  outcome: { kind: 'unknown' },
});
const failures = (count: number, at: number): Operation[] =>
  Array<Operation>(count).fill(failed(write(at)));

type Case = readonly [string, boolean, readonly Operation[]];

it.for<Case>([
  ['nothing', true, []],
  ['nine failures', true, failures(9, 101)],
  ['ten failures', false, failures(10, 101)],
  ['ten failures that were sent earlier', true, failures(10, 100)],
  ['a failure that ends after 999 ms', true, [failed(write(90, 1_099))]],
  ['a failure that ends after 1 s', false, [failed(write(90)), failed(write(90, 1_100))]],
  [
    'a rejected compare',
    true,
    [{ ...write(2_000), outcome: { kind: 'refused', reason: 'compare-failed', index: 1 } }],
  ],
  ['a failed read', true, [failed(read(2_000))]],
  ['a timeout of an earlier write', true, [timeout(99)]],
  ['a timeout', false, [timeout(100)]],
  ['a timeout, and a read within the limit', true, [timeout(100), read(101, 599), read(700)]],
  ['a timeout, and a read at the limit', false, [timeout(100), read(101, 600), read(700)]],
  ['a timeout, and a read that was sent earlier', false, [timeout(100), read(100, 200)]],
])('a last write at 100 ms, followed by %s, is a recovery: %s', ([, expected, operations]) => {
  expect(hasRecovered([write(50, 100), write(60), ...operations], undefined, limitMs)).toBe(
    expected,
  );
});

it.for<Case>([
  ['nothing', false, []],
  ['a write', true, [write(201)]],
  ['a write that was sent earlier', false, [write(200, 210)]],
  ['a read', true, [read(201)]],
  ['a read that was sent earlier', false, [read(200, 210)]],
  ['a local read', false, [read(201, 210, false)]],
  ['a failed read', false, [failed(read(201))]],
  [
    'a write, and then failures',
    false,
    [failed(write(200)), write(201), failed(write(202)), failed(write(203))],
  ],
  ['a write that was sent with a failed one', false, [timeout(210), write(210, 220)]],
  ['a failure, and then a write', true, [failed(write(210)), write(211)]],
])('a fault at 200 ms, followed by %s, is a recovery: %s', ([, expected, operations]) => {
  expect(hasRecovered([write(100), ...operations], 200, limitMs)).toBe(expected);
});
