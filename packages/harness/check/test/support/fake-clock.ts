// Replaces the system clock during one test, so that waits take no real time and timestamps are exact.
import { systemClock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { onTestFinished, vi } from 'vitest';

const timersMax = 50_000;

export type FakeClock = {
  readonly now: () => number;
  readonly advance: (deltaMs: number) => Promise<void>;
  /** Advances from timer to timer until `promise` settles. Rejects if it never does. */
  readonly settle: <T>(promise: Promise<T>) => Promise<T>;
};

/** The clock starts at 0. It applies to the whole process, so only *.isolated test files may install it. */
export function installFakeClock(): FakeClock {
  const clock = new ManualClock();
  let dueTimes: number[] = [];
  const spies = [
    vi.spyOn(systemClock, 'now').mockImplementation(() => clock.now()),
    vi.spyOn(systemClock, 'setTimer').mockImplementation((delayMs, callback) => {
      dueTimes.push(clock.now() + delayMs);
      return clock.setTimer(delayMs, callback);
    }),
    vi
      .spyOn(systemClock, 'every')
      .mockImplementation((periodMs, callback) => clock.every(periodMs, callback)),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  return {
    now: () => clock.now(),
    advance: (deltaMs) => clock.advance(deltaMs),
    async settle(promise) {
      const state = { isSettled: false };
      void Promise.allSettled([promise]).then(() => (state.isSettled = true));
      await clock.advance(0);
      for (let i = 0; !state.isSettled; i += 1) {
        dueTimes = dueTimes.filter((dueAt) => dueAt > clock.now());
        if (dueTimes.length === 0 || i === timersMax) throw new Error('the promise never settles');
        await clock.advance(Math.min(...dueTimes) - clock.now());
      }
      return promise;
    },
  };
}
