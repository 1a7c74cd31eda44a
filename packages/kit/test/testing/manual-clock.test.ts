// Tests of the fake clock.
import { expect, it } from 'vitest';
import { ManualClock } from '../../src/testing/manual-clock.js';

it('reports the due time of a timer as now() inside its callback', async () => {
  const clock = new ManualClock();
  const firedAt: number[] = [];
  clock.setTimer(70, () => firedAt.push(clock.now()));
  clock.setTimer(30, () => {
    firedAt.push(clock.now());
    clock.setTimer(20, () => firedAt.push(clock.now()));
  });

  await clock.advance(100);

  expect(firedAt).toEqual([30, 50, 70]);
  expect(clock.now()).toBe(100);
});

it('lets promises settle between two timers', async () => {
  const clock = new ManualClock();
  const order: string[] = [];
  void clock.sleep(10).then(() => order.push('after the first sleep'));
  clock.setTimer(11, () => order.push('second timer'));

  await clock.advance(20);

  expect(order).toEqual(['after the first sleep', 'second timer']);
});

it('steps the wall clock without moving monotonic time or running timers', async () => {
  const clock = new ManualClock({ wallTime: 1_000 });
  let callCount = 0;
  clock.setTimer(10, () => (callCount += 1));

  clock.stepWallTime(-500);
  await clock.advance(0);

  expect([clock.now(), clock.wallTime(), callCount]).toEqual([0, 500, 0]);
});

it('counts pending timers, so that tests can detect a leak', async () => {
  const clock = new ManualClock();
  const timer = clock.every(10, () => undefined);
  clock.setTimer(5, () => undefined);
  const before = clock.pendingTimers;

  await clock.advance(50);
  const during = clock.pendingTimers;
  timer.cancel();

  expect([before, during, clock.pendingTimers]).toEqual([2, 1, 0]);
});
