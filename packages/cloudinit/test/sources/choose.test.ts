// Tests which data source is chosen, and how long the program waits for one.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { chooseSource } from '../../src/sources/choose.js';
import type { DataSource } from '../../src/sources/data-source.js';

/** A source that becomes available at `availableAtMs`, and records the time of each check. */
function fakeSource(type: string, clock: ManualClock, availableAtMs: number, mayAppear = true) {
  const checkTimes: number[] = [];
  const checkAvailability = (): string | undefined => {
    checkTimes.push(clock.now());
    return clock.now() >= availableAtMs ? undefined : 'not yet';
  };
  const source: DataSource = {
    type,
    location: type,
    mayBecomeAvailable: mayAppear,
    checkAvailability,
    userData: () => Buffer.alloc(0),
  };
  return { ...source, checkTimes };
}

it('picks the source that becomes available first, regardless of list order', async () => {
  const clock = new ManualClock();
  const logLines: string[] = [];
  const slowSource = fakeSource('late', clock, 10_000);
  const fastSource = fakeSource('early', clock, 300);

  const chosen = chooseSource([slowSource, fastSource], {
    clock,
    log: (line) => logLines.push(line),
  });
  await clock.advance(1_000);

  expect((await chosen)?.type).toBe('early');
  expect(fastSource.checkTimes).toEqual([0, 100, 300]);
  expect(logLines.filter((line) => line.includes('early'))).toEqual([
    'Checking availability of "early"',
    '"early" is not available: not yet',
    'Checking availability of "early"',
    'Checking availability of "early"',
  ]);
  expect(clock.pendingTimers).toBe(0);
});

it('backs off to one check every 30 seconds, and gives up after five minutes', async () => {
  const clock = new ManualClock();
  const unavailableSource = fakeSource('never', clock, Infinity);

  const chosen = chooseSource([unavailableSource], { clock, log: () => undefined });
  await clock.advance(5 * 60_000 - 1);
  const checksBeforeTimeout = unavailableSource.checkTimes.length;
  await clock.advance(1);

  expect(await chosen).toBeUndefined();
  expect(unavailableSource.checkTimes.slice(0, 5)).toEqual([0, 100, 300, 700, 1_500]);
  expect(
    unavailableSource.checkTimes.slice(-2).map((time, i, times) => time - (times[i - 1] ?? time)),
  ).toEqual([0, 30_000]);
  expect([unavailableSource.checkTimes.length, clock.pendingTimers]).toEqual([
    checksBeforeTimeout,
    0,
  ]);
});

it('does not wait for sources that cannot appear later', async () => {
  const clock = new ManualClock();

  const chosen = chooseSource(
    [fakeSource('a', clock, 1, false), fakeSource('b', clock, 1, false)],
    {
      clock,
      log: () => undefined,
    },
  );

  expect(await chosen).toBeUndefined();
  expect([clock.now(), clock.pendingTimers]).toEqual([0, 0]);
});
