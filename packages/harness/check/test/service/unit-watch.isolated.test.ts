// Tests when the units of a node count as recovered, given the times of their exits.
import { systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { watchUnits } from '../../src/service/unit-watch.js';
import { installFakeClock } from '../support/fake-clock.js';

type Script = {
  /** The seconds since the healing at which the unit exits, and at which another unit does. */
  readonly exits?: readonly number[];
  readonly otherExits?: readonly number[];
  readonly downAt?: number;
  readonly clientsSettleAt?: number;
};

it.for<[string, Script, number, string?]>([
  ['never exits', {}, 0],
  ['has exited long before', { exits: [-16] }, 0],
  ['has exited just before', { exits: [-1] }, 18],
  ['exits again during the wait', { exits: [0, 9] }, 28],
  ['exits often, but only within the recovery time', { exits: [0, 5, 10, 15] }, 34],
  ['keeps exiting', { exits: [0, 10, 20, 30] }, 20, 'keeps exiting on w1 (3 times'],
  ['has also exited in earlier rounds', { exits: [-60, -30, 0, 21], otherExits: [10] }, 40],
  ['goes down before the clients settle', { downAt: 7, clientsSettleAt: 8 }, 8, 'down'],
])('judges a unit that %s', async ([, script, seconds, problem]) => {
  const { exits = [], otherExits = [], downAt = Infinity, clientsSettleAt } = script;
  const clock = installFakeClock();
  const settled = new AbortController();
  if (clientsSettleAt === undefined) settled.abort();
  else systemClock.setTimer(clientsSettleAt * 1_000, () => settled.abort());
  const all = [...exits, ...otherExits]
    .map((s) => ({ unit: exits.includes(s) ? 'a' : 'b', node: 'w1', at: s * 1_000, status: '' }))
    .sort((a, b) => a.at - b.at);

  const result = await clock.settle(
    watchUnits('w1', {
      restore: () => Promise.resolve(clock.now() >= downAt * 1_000 ? 'down' : undefined),
      listExits: () => Promise.resolve(all.filter(({ at }) => at <= clock.now())),
      recoveryMs: 20_000,
      stableMs: 15_000,
      clientsSettled: settled.signal,
      signal: new AbortController().signal,
    }),
  );

  expect(result).toEqual(problem && expect.stringContaining(problem));
  expect(clock.now() / 1_000).toBe(seconds);
});
