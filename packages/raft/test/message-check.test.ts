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

describe.each(least)('a $kind', (message) => {
  const names = withEach(message, (value) => value).map(([name]) => name);

  it('may have the least numbers, and none may be less', () => {
    expect(isWellFormed(message)).toBe(true);
    expect(accepted(withEach(message, (value) => value - 1))).toEqual([]);
  });

  it('has whole numbers, as far as they can be told apart', () => {
    const greatest = { ...message, term: max };

    expect(accepted(withEach(greatest, () => max))).toEqual(names);
    expect(accepted(withEach(greatest, () => max + 1))).toEqual([]);
    expect(accepted(withEach(greatest, () => 1.5))).toEqual([]);
    expect(accepted(withEach(greatest, () => NaN))).toEqual([]);
  });
});

it.each([
  [true, 'the least numbers', snapshot(1)],
  [false, 'no index', snapshot(1, { index: 0 })],
  [false, 'half an index', snapshot(1, { index: 1.5 })],
  [false, 'no term', snapshot(1, { term: 0 })],
  [false, 'half a term', snapshot(2, { term: 1.5 })],
  [true, 'the term of its leader', snapshot(3, { term: 3 })],
  [false, 'a later term', snapshot(3, { term: 4 })],
  [false, 'no voters', snapshot(1, { voters: [] })],
])('%s for a snapshot with %s', (expected, _, message) => {
  expect(isWellFormed(message)).toBe(expected);
});

const afterFour = append('b', 5, [4, 3], []);

it.each([
  [true, 'the terms of the entry before and of the leader', [entry(5, 3), entry(6, 5)]],
  [true, 'one term', [entry(5, 4), entry(6, 4)]],
  [false, 'an older term than the entry before', [entry(5, 2)]],
  [false, 'falling terms', [entry(5, 4), entry(6, 3)]],
  [false, 'a later term than the leader', [entry(5, 6)]],
  [false, 'half a term', [entry(5, 3.5)]],
  [false, 'a repeated index', [entry(5, 3), entry(5, 3)]],
  [false, 'the index of the entry before', [entry(4, 3)]],
  [false, 'a gap', [entry(6, 3)]],
])('%s for entries with %s', (expected, _, entries) => {
  expect(isWellFormed({ ...afterFour, entries })).toBe(expected);
});

it('an append follows no entry of a later term than its own', () => {
  const follows = [1, 2, 3].map((prevTerm) => isWellFormed(append('b', 2, [1, prevTerm], [])));

  expect(follows).toEqual([true, true, false]);
});

it('a message of a kind that nobody knows makes no sense', () => {
  expect(isWellFormed({ ...grant('b', 1), kind: 'gossip' } as unknown as Message)).toBe(false);
});

it('the first entry has a term, too', () => {
  expect([0, 1].map((term) => isWellFormed(append('b', 1, [0, 0], [term])))).toEqual([false, true]);
});
