// Tests how long peers count as connected by etcd's rules.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { HeldConnections } from '../../src/member/held-connections.js';

const silenceMs = 1_000;
/** The rest of the five minutes for which etcd's connections survive, after `silenceMs`. */
const restMs = 299_000;

type Step = 'up' | 'refused' | 'lost' | 'silent' | number;

it.each<readonly [string, readonly Step[], number | undefined]>([
  ['from when it came', [50, 'up', 500], 500],
  ['not at all before', [50], undefined],
  ['not when its process has ended', ['up', 500, 'refused'], undefined],
  ['not when the connection is lost', ['up', 500, 'lost'], undefined],
  ['anew when it is back', ['up', 500, 'lost', 100, 'up', 7], 7],
  ['on while it is silent', ['up', 500, 'silent', 300], 800],
  ['as ever when it is heard again', ['up', 500, 'silent', 300, 'up', 1], 801],
  ['on until the system gives up', ['up', 1, 'silent', restMs - 1], restMs],
  ['no longer', ['up', 1, 'silent', restMs], undefined],
  [
    'no longer, though told of its silence again',
    ['up', 'silent', 1, 'silent', restMs - 1],
    undefined,
  ],
  ['on, told of its silence again', ['up', 'silent', 1, 'silent', restMs - 2], restMs - 1],
  ['anew when it is back after that', ['up', 'silent', restMs, 'up', 5], 5],
  ['on when it was heard before that', ['up', 'silent', 9, 'up', 'silent', restMs - 1], restMs + 8],
  ['not for silence alone', ['silent', 5], undefined],
])('a member counts as connected %s', async (_when, steps, expected) => {
  const clock = new ManualClock();
  const held = new HeldConnections(clock, silenceMs);
  held.up('other');

  for (const step of steps) {
    if (typeof step === 'number') await clock.advance(step);
    else if (step === 'up') held.up('b2');
    else held.down('b2', step);
  }

  expect(held.heldMs('b2')).toBe(expected);
});
