// Tests message validation for each kind, with every numeric field at its limits and just outside them.
import { describe, expect, it } from 'vitest';
import type { Message } from '../src/index.js';
import { isWellFormed } from '../src/message-check.js';
import {
  accept,
  append,
  askVote,
  entry,
  grant,
  heartbeat,
  heartbeatReply,
} from './support/bench.js';

type Snapshot = Extract<Message, { kind: 'snapshot' }>;

const max = Number.MAX_SAFE_INTEGER;

function snapshot(term: number, meta: Partial<Snapshot['meta']> = {}): Snapshot {
  const whole = { index: 1, term: 1, voters: ['b'], ...meta };
  return { kind: 'snapshot', from: 'b', to: 'a', term, meta: whole };
}

const least: readonly Message[] = [
  askVote('b', 1, [0, 0]),
  grant('b', 1),
  append('b', 1, [0, 0], []),
  accept('b', 1, 0),
  heartbeat('b', 1),
  heartbeatReply('b', 1, 0),
  snapshot(1),
  { kind: 'timeoutNow', from: 'b', to: 'a', term: 1 },
];

/** Returns one copy of the message per numeric field, with that field transformed, paired with the field's name. */
function withEach(message: Message, change: (value: number) => number): [string, Message][] {
  return Object.entries(message)
    .filter((field): field is [string, number] => typeof field[1] === 'number')
    .map(([name, value]) => [name, { ...message, [name]: change(value) }]);
}

function accepted(messages: readonly [string, Message][]): string[] {
  return messages.filter(([, message]) => isWellFormed(message)).map(([name]) => name);
}

describe.each(least)('$kind validation', (message) => {
  const names = withEach(message, (value) => value).map(([name]) => name);

  it('accepts the minimum of each field and rejects anything lower', () => {
    expect(isWellFormed(message)).toBe(true);
    expect(accepted(withEach(message, (value) => value - 1))).toEqual([]);
  });

  it('accepts only safe integers', () => {
    const greatest = { ...message, term: max };

    expect(accepted(withEach(greatest, () => max))).toEqual(names);
    expect(accepted(withEach(greatest, () => max + 1))).toEqual([]);
    expect(accepted(withEach(greatest, () => 1.5))).toEqual([]);
    expect(accepted(withEach(greatest, () => NaN))).toEqual([]);
  });
});

it.each([
  [true, 'minimal values', snapshot(1)],
  [false, 'index 0', snapshot(1, { index: 0 })],
  [false, 'a fractional index', snapshot(1, { index: 1.5 })],
  [false, 'term 0', snapshot(1, { term: 0 })],
  [false, 'a fractional term', snapshot(2, { term: 1.5 })],
  [true, 'the term of its leader', snapshot(3, { term: 3 })],
  [false, 'a later term', snapshot(3, { term: 4 })],
  [false, 'no voters', snapshot(1, { voters: [] })],
])('isWellFormed returns %s for a snapshot with %s', (expected, _, message) => {
  expect(isWellFormed(message)).toBe(expected);
});

const afterFour = append('b', 5, [4, 3], []);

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
  expect(isWellFormed({ ...afterFour, entries })).toBe(expected);
});

it('rejects an append whose prevTerm exceeds its term', () => {
  const follows = [1, 2, 3].map((prevTerm) => isWellFormed(append('b', 2, [1, prevTerm], [])));

  expect(follows).toEqual([true, true, false]);
});

it('rejects a message of an unknown kind', () => {
  expect(isWellFormed({ ...grant('b', 1), kind: 'gossip' } as unknown as Message)).toBe(false);
});

it('rejects a first entry with term 0', () => {
  expect([0, 1].map((term) => isWellFormed(append('b', 1, [0, 0], [term])))).toEqual([false, true]);
});
