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
  /** Starts a wait that stalls after a second, and succeeds after `durationMs`. */
  const start = (failsWhen: Stall['failsWhen'], isInterruptible = false, durationMs = 40_000) => {
    const findStall = (ms: number) => (ms < 1_000 ? undefined : { subject: 'a lock', failsWhen });
    return tracker
      .track({ findStall, isInterruptible }, (signal) => clock.sleep(durationMs, { signal }))
      .then(() => 'done', errorMessage);
  };
  return { clock, tracker, notices, start };
}

it('reports concurrent stalled waits once every 30 s, and lets them finish', async () => {
  const { clock, notices, start } = createTracker();
  const results = Promise.all([start('ending'), start('ending'), start('overdue')]);
  await clock.advance(40_000);
  expect(await results).toEqual(['done', 'done', 'done']);
  expect(notices).toEqual(['waiting for a lock', 'waiting for a lock']);
  expect(clock.pendingTimers).toBe(0);
});

it('interrupts current and later waits, if they are interruptible', async () => {
  const { clock, tracker, start } = createTracker();
  const results = [start('overdue', true), start('overdue')];
  tracker.interrupt({ hasCleanup: false });
  results.push(start('overdue', true));
  await clock.advance(40_000);
  expect(await Promise.all(results)).toEqual(['interrupted', 'done', 'interrupted']);
});

it('gives up a stalled cleanup when the command has to end, and says so', async () => {
  const { clock, tracker, notices, start } = createTracker();
  tracker.abandonStalled();
  const results = Promise.all([start('ending'), start('overdue')]);
  await clock.advance(40_000);
  expect(await results).toEqual(['gave up waiting for a lock', 'done']);
  expect(notices).toContain('gave up waiting for a lock');
});

it.each([
  ['ending', true, 19_000, 'done'],
  ['ending', true, 21_000, 'gave up waiting for a lock'],
  ['ending', false, 2_000, 'gave up waiting for a lock'],
  ['overdue', true, 59_000, 'done'],
  ['overdue', true, 61_000, 'gave up waiting for a lock'],
] as const)(
  'after a signal, ends an "%s" wait (cleanup: %s) of %d ms with "%s"',
  async (failsWhen, hasCleanup, durationMs, expected) => {
    const { clock, tracker, start } = createTracker();
    tracker.interrupt({ hasCleanup });
    const result = start(failsWhen, hasCleanup, durationMs);
    await clock.advance(durationMs);
    expect(await result).toBe(expected);
  },
);
