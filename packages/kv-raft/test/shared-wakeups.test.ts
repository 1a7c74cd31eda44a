// Tests periodic timers that share the wakeups of the Raft tick.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { shareWakeups } from '../src/shared-wakeups.js';

const tickMs = 100;

function setUp() {
  const base = new ManualClock();
  const clock = shareWakeups(base, tickMs);
  const startTimer = (periodMs: number) => {
    const startedAt = base.now();
    const firedAfterMs: number[] = [];
    const timer = clock.every(periodMs, () => firedAfterMs.push(base.now() - startedAt));
    return { firedAfterMs, cancel: () => timer.cancel() };
  };
  return { base, startTimer };
}

it('fires each timer at the tick that is nearest to its due time, without drifting', async () => {
  const { base, startTimer } = setUp();
  const timers = [tickMs, 240].map(startTimer);

  await base.advance(1_200);

  expect(timers[0]?.firedAfterMs).toHaveLength(12);
  expect(timers[1]?.firedAfterMs).toEqual([200, 500, 700, 1_000, 1_200]);
});

it('uses one timer for all, until the last is canceled', async () => {
  const { base, startTimer } = setUp();
  const [first, second] = [startTimer(tickMs), startTimer(200)];
  expect(base.pendingTimers).toBe(1);

  first.cancel();
  await base.advance(200);
  second.cancel();

  expect([first.firedAfterMs, second.firedAfterMs]).toEqual([[], [200]]);
  expect(base.pendingTimers).toBe(0);
});

it('fires a timer that starts after all earlier ones were canceled', async () => {
  const { base, startTimer } = setUp();
  startTimer(tickMs).cancel();
  const { firedAfterMs } = startTimer(200);

  await base.advance(400);

  expect(firedAfterMs).toEqual([200, 400]);
});

it('never skips a tick of a timer that has the period of the tick', async () => {
  const { base, startTimer } = setUp();
  startTimer(500);
  await base.advance(70);
  const { firedAfterMs } = startTimer(tickMs);

  await base.advance(130);

  expect(firedAfterMs).toEqual([30, 130]);
});

it('does not slow down a timer whose period is shorter than a tick', async () => {
  const { base, startTimer } = setUp();
  const { firedAfterMs } = startTimer(50);

  await base.advance(100);

  expect(firedAfterMs).toEqual([50, 100]);
});

it('does not make up for the periods that a stalled process has missed', async () => {
  const base = new ManualClock();
  let stalledMs = 0;
  const now = base.now.bind(base);
  base.now = () => now() + stalledMs;
  let count = 0;
  shareWakeups(base, tickMs).every(500, () => (count += 1));

  stalledMs = 5_000;
  await base.advance(400);

  expect(count).toBe(1);
});
