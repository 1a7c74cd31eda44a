// Tests message validation for each kind, with every numeric field at its limits and just outside them.
import { describe, expect, it } from 'vitest';
import type { Message } from '../src/index.js';
import { isWellFormed } from '../src/message-validation.js';
import {
  appendAck,
  append,
  voteRequest,
  entry,
  voteReply,
  heartbeat,
  heartbeatReply,
} from './support/harness.js';

type Snapshot = Extract<Message, { kind: 'snapshot' }>;

const max = Number.MAX_SAFE_INTEGER;

function snapshotMessage(term: number, meta: Partial<Snapshot['meta']> = {}): Snapshot {
  const fullMeta = { index: 1, term: 1, voters: ['b'], ...meta };
  return { kind: 'snapshot', from: 'b', to: 'a', term, meta: fullMeta };
}

const minimalMessages: readonly Message[] = [
  voteRequest('b', 1, [0, 0]),
  voteReply('b', 1),
  append('b', 1, [0, 0], []),
  appendAck('b', 1, 0),
  heartbeat('b', 1),
  heartbeatReply('b', 1, 0),
  snapshotMessage(1),
  { kind: 'timeoutNow', from: 'b', to: 'a', term: 1 },
];

/**
 * For each numeric field of `message`, returns the field's name and a copy of the message with
 * `transform` applied to that field.
 */
function varyNumericFields(
  message: Message,
  transform: (value: number) => number,
): [string, Message][] {
  return Object.entries(message)
    .filter((field): field is [string, number] => typeof field[1] === 'number')
    .map(([name, value]) => [name, { ...message, [name]: transform(value) }]);
}

function wellFormedFields(messages: readonly [string, Message][]): string[] {
  return messages.filter(([, message]) => isWellFormed(message)).map(([name]) => name);
}

describe.each(minimalMessages)('$kind validation', (message) => {
  const names = varyNumericFields(message, (value) => value).map(([name]) => name);

  it('accepts the minimum of each field and rejects anything lower', () => {
    expect(isWellFormed(message)).toBe(true);
    expect(wellFormedFields(varyNumericFields(message, (value) => value - 1))).toEqual([]);
  });

  it('accepts only safe integers', () => {
    const maximal = { ...message, term: max };

    expect(wellFormedFields(varyNumericFields(maximal, () => max))).toEqual(names);
    expect(wellFormedFields(varyNumericFields(maximal, () => max + 1))).toEqual([]);
    expect(wellFormedFields(varyNumericFields(maximal, () => 1.5))).toEqual([]);
    expect(wellFormedFields(varyNumericFields(maximal, () => NaN))).toEqual([]);
  });
});

it.each([
  [true, 'minimal values', snapshotMessage(1)],
  [false, 'index 0', snapshotMessage(1, { index: 0 })],
  [false, 'a fractional index', snapshotMessage(1, { index: 1.5 })],
  [false, 'term 0', snapshotMessage(1, { term: 0 })],
  [false, 'a fractional term', snapshotMessage(2, { term: 1.5 })],
  [true, 'the term of its leader', snapshotMessage(3, { term: 3 })],
  [false, 'a later term', snapshotMessage(3, { term: 4 })],
  [false, 'no voters', snapshotMessage(1, { voters: [] })],
])('isWellFormed returns %s for a snapshot with %s', (expected, _, message) => {
  expect(isWellFormed(message)).toBe(expected);
});

const appendAfterIndex4 = append('b', 5, [4, 3], []);

it.each([
  [true, 'terms from prevTerm up to the message term', [entry(5, 3), entry(6, 5)]],
  [true, 'one term', [entry(5, 4), entry(6, 4)]],
  [false, 'a term below prevTerm', [entry(5, 2)]],
  [false, 'decreasing terms', [entry(5, 4), entry(6, 3)]],
  [false, 'a later term than the leader', [entry(5, 6)]],
  [false, 'a fractional term', [entry(5, 3.5)]],
  [false, 'a repeated index', [entry(5, 3), entry(5, 3)]],
  [false, 'an index equal to prevIndex', [entry(4, 3)]],
  [false, 'a gap', [entry(6, 3)]],
])('isWellFormed returns %s for entries with %s', (expected, _, entries) => {
  expect(isWellFormed({ ...appendAfterIndex4, entries })).toBe(expected);
});

it('rejects an append whose prevTerm exceeds its term', () => {
  const results = [1, 2, 3].map((prevTerm) => isWellFormed(append('b', 2, [1, prevTerm], [])));

  expect(results).toEqual([true, true, false]);
});

it('rejects a message of an unknown kind', () => {
  expect(isWellFormed({ ...voteReply('b', 1), kind: 'gossip' } as unknown as Message)).toBe(false);
});

it('rejects a first entry with term 0', () => {
  expect([0, 1].map((term) => isWellFormed(append('b', 1, [0, 0], [term])))).toEqual([false, true]);
});
