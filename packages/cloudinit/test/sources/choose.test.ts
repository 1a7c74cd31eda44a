// Tests which data source is chosen, and how long the program waits for one.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { chooseSource } from '../../src/sources/choose.js';
import type { Source } from '../../src/sources/source.js';

/** A source that becomes available at `availableAtMs`, and records the time of each check. */
function source(type: string, clock: ManualClock, fromMs: number, mayAppear = true) {
  const looked: number[] = [];
  const whyNot = (): string | undefined => {
    looked.push(clock.now());
    return clock.now() >= fromMs ? undefined : 'not yet';
  };
  const one: Source = { type, place: type, mayAppear, whyNot, userData: () => Buffer.alloc(0) };
  return { ...one, looked };
}

it('picks the first source that becomes available, regardless of its position in the list', async () => {
  const clock = new ManualClock();
  const said: string[] = [];
  const late = source('late', clock, 10_000);
  const early = source('early', clock, 300);

  const chosen = chooseSource([late, early], { clock, log: (line) => said.push(line) });
  await clock.advance(1_000);

  expect((await chosen)?.type).toBe('early');
  expect(early.looked).toEqual([0, 100, 300]);
  expect(said.filter((line) => line.includes('early'))).toEqual([
    'Checking availability of "early"',
    '"early" is not available: not yet',
    'Checking availability of "early"',
    'Checking availability of "early"',
  ]);
  expect(clock.pendingTimers).toBe(0);
});

it('backs off to one check every 30 seconds, and gives up after five minutes', async () => {
  const clock = new ManualClock();
  const never = source('never', clock, Infinity);

  const chosen = chooseSource([never], { clock, log: () => undefined });
  await clock.advance(5 * 60_000 - 1);
  const before = never.looked.length;
  await clock.advance(1);

  expect(await chosen).toBeUndefined();
  expect(never.looked.slice(0, 5)).toEqual([0, 100, 300, 700, 1_500]);
  expect(never.looked.slice(-2).map((at, i, all) => at - (all[i - 1] ?? at))).toEqual([0, 30_000]);
  expect([never.looked.length, clock.pendingTimers]).toEqual([before, 0]);
});

it('does not wait for sources that cannot appear later', async () => {
  const clock = new ManualClock();

  const chosen = chooseSource([source('a', clock, 1, false), source('b', clock, 1, false)], {
    clock,
    log: () => undefined,
  });

  expect(await chosen).toBeUndefined();
  expect([clock.now(), clock.pendingTimers]).toEqual([0, 0]);
});
