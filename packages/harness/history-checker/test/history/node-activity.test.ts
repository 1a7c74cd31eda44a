// Tests which observations count as the return of the service to a node.
import { expect, it } from 'vitest';
import { listNodeActivity } from '../../src/history/node-activity.js';
import type { Operation, Outcome, TimelineEvent } from '../../src/index.js';

const ok: Outcome = { kind: 'ok', node: undefined, previous: undefined };

function read(invokedAt: number, returnedAt: number, outcome = ok, node = 'w1'): Operation {
  return {
    client: 0,
    node,
    key: 'k',
    action: { kind: 'get', quorum: true },
    invokedAt,
    returnedAt,
    outcome,
  };
}

function fault(at: number, until: number): TimelineEvent {
  return { kind: 'fault', at, until, text: 'kill w1', nodes: ['w1'] };
}

function note(at: number, node = 'w1'): TimelineEvent {
  return { kind: 'note', at, text: 'db runs', nodes: [node] };
}

it.each<[string, readonly Operation[], readonly TimelineEvent[], string]>([
  ['ends at the first response', [read(21, 40), read(22, 25)], [], '20-25 response'],
  ['prefers a response to an earlier note', [read(30, 31)], [note(22)], '20-31 response'],
  [
    'counts the read of an absent key',
    [read(20, 21, { kind: 'refused', reason: 'not-found', index: undefined })],
    [],
    '20-21 response',
  ],
  ['ignores what precedes the healing', [read(19, 21)], [note(19)], '20-Infinity none'],
  ['ignores other nodes', [read(21, 22, ok, 'w2')], [note(23, 'w2')], '20-Infinity none'],
  [
    'ends at the first note if all requests fail',
    [read(21, 22, { kind: 'not-taken' }), read(23, 24, { kind: 'unknown' })],
    [note(40), note(30)],
    '20-30 unit',
  ],
  [
    'ignores what follows the next fault',
    [read(29, 31), read(41, 42)],
    [fault(30, 40), note(41)],
    '20-30 none, 40-42 response',
  ],
  [
    'starts when all overlapping faults have ended',
    [read(21, 22), read(41, 42)],
    [fault(5, 30), fault(30, 40), fault(32, 33)],
    '40-42 response',
  ],
])('a recovery %s', (_name, operations, marks, expected) => {
  const [activity] = listNodeActivity({ operations, marks: [fault(10, 20), ...marks] });

  const texts = activity?.recoveries.map(({ from, to, evidence }) => `${from}-${to} ${evidence}`);
  expect(texts?.join(', ')).toBe(expected);
});
