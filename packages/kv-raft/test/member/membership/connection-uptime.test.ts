// Tests how long a peer counts as connected, which imitates etcd's long-lived connections.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { ConnectionUptime } from '../../../src/member/membership/connection-uptime.js';

const silenceMs = 1_000;
/** How much longer a silent peer counts as connected: etcd's five minutes, minus `silenceMs`. */
const graceMs = 299_000;

type Step = 'up' | 'refused' | 'lost' | 'silent' | number;

it.each<readonly [string, readonly Step[], number | undefined]>([
  ['counts from when a peer connects', [50, 'up', 500], 500],
  ['is undefined before a peer connects', [50], undefined],
  ['is undefined after the peer exits', ['up', 500, 'refused'], undefined],
  ['is undefined after the connection is lost', ['up', 500, 'lost'], undefined],
  ['restarts after a reconnect', ['up', 500, 'lost', 100, 'up', 7], 7],
  ['keeps counting while the peer is silent', ['up', 500, 'silent', 300], 800],
  ['keeps counting when a silent peer reconnects', ['up', 500, 'silent', 300, 'up', 1], 801],
  ['keeps counting until the keep-alive timeout', ['up', 1, 'silent', graceMs - 1], graceMs],
  ['is undefined after the keep-alive timeout', ['up', 1, 'silent', graceMs], undefined],
  [
    'is not extended by a second silence report',
    ['up', 'silent', 1, 'silent', graceMs - 1],
    undefined,
  ],
  [
    'is not cut short by a second silence report',
    ['up', 'silent', 1, 'silent', graceMs - 2],
    graceMs - 1,
  ],
  ['restarts after a reconnect past the keep-alive timeout', ['up', 'silent', graceMs, 'up', 5], 5],
  [
    'gets a new keep-alive timeout after a reconnect',
    ['up', 'silent', 9, 'up', 'silent', graceMs - 1],
    graceMs + 8,
  ],
  ['is undefined for a silent peer that never connected', ['silent', 5], undefined],
])('connection uptime %s', async (_label, steps, expected) => {
  const clock = new ManualClock();
  const uptime = new ConnectionUptime(clock, silenceMs);
  uptime.onPeerUp('other');

  for (const step of steps) {
    if (typeof step === 'number') await clock.advance(step);
    else if (step === 'up') uptime.onPeerUp('b2');
    else uptime.onPeerDown('b2', step);
  }

  expect(uptime.uptimeMs('b2')).toBe(expected);
});
