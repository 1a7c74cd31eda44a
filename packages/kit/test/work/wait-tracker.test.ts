import { expect, it } from 'vitest';
import { errorMessage } from '../../src/errors/errors.js';
import { ManualClock } from '../../src/testing/manual-clock.js';
import { WaitTracker } from '../../src/work/wait-tracker.js';
import type { Stall } from '../../src/work/wait-tracker.js';

function createTracker() {
  const clock = new ManualClock();
  const tracker = new WaitTracker(clock);
  const notices: string[] = [];
  tracker.onNotice = (text) => notices.push(text);
  /** Starts a wait that stalls after a second, and succeeds after 40 s. */
  const start = (failsWhen: Stall['failsWhen'], isInterruptible = false) => {
    const findStall = (ms: number) => (ms < 1_000 ? undefined : { subject: 'a lock', failsWhen });
    return tracker
      .track({ findStall, isInterruptible }, (signal) => clock.sleep(40_000, { signal }))
      .then(() => 'done', errorMessage);
  };
  return { clock, tracker, notices, start };
}

it('reports concurrent stalled waits once every 30 s, and lets them finish', async () => {
  const { clock, notices, start } = createTracker();
  const results = Promise.all([start('ending'), start('ending'), start('never')]);
  await clock.advance(40_000);
  expect(await results).toEqual(['done', 'done', 'done']);
  expect(notices).toEqual(['waiting for a lock', 'waiting for a lock']);
  expect(clock.pendingTimers).toBe(0);
});

it('interrupts only the interruptible waits that are in progress', async () => {
  const { clock, tracker, start } = createTracker();
  const results = [start('never', true), start('never')];
  tracker.interrupt();
  results.push(start('never', true));
  await clock.advance(40_000);
  expect(await Promise.all(results)).toEqual(['interrupted', 'done', 'done']);
});

it('gives up a stalled cleanup when the command has to end, and says so', async () => {
  const { clock, tracker, notices, start } = createTracker();
  tracker.abandonStalled();
  const results = Promise.all([start('ending'), start('never')]);
  await clock.advance(40_000);
  expect(await results).toEqual(['gave up waiting for a lock', 'done']);
  expect(notices).toContain('gave up waiting for a lock');
});
