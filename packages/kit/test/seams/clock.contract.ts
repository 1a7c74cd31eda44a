// Contract tests that every `Clock` implementation must pass.
import { describe, expect, it } from 'vitest';
import type { Clock } from '../../src/seams/clock.js';

/** A clock, and a function that lets time pass until a promise settles. */
export type ClockUnderTest = {
  readonly clock: Clock;
  readonly until: <T>(promise: Promise<T>) => Promise<T>;
};

export function describeClock(name: string, createClock: () => ClockUnderTest): void {
  describe(`${name} (Clock contract)`, () => {
    it('advances monotonic time during a sleep', async () => {
      const { clock, until } = createClock();
      const before = clock.now();

      await until(clock.sleep(20));

      expect(clock.now() - before).toBeGreaterThanOrEqual(19);
    });

    it('reports wall time in epoch milliseconds, and advances it during a sleep', async () => {
      const { clock, until } = createClock();
      const before = clock.wallTime();

      await until(clock.sleep(20));

      expect(before).toBeGreaterThan(1_500_000_000_000);
      expect(clock.wallTime() - before).toBeGreaterThanOrEqual(18);
    });

    it('runs each timer once, in order of due time', async () => {
      const { clock, until } = createClock();
      const order: string[] = [];

      clock.setTimer(30, () => order.push('late'));
      clock.setTimer(5, () => order.push('soon'));
      await until(clock.sleep(60));

      expect(order).toEqual(['soon', 'late']);
    });

    it('does not run a canceled timer, and tolerates a second cancel', async () => {
      const { clock, until } = createClock();
      let callCount = 0;
      const timer = clock.setTimer(5, () => (callCount += 1));

      timer.cancel();
      timer.cancel();
      await until(clock.sleep(30));

      expect(callCount).toBe(0);
    });

    it('never runs a timer synchronously', async () => {
      const { clock, until } = createClock();
      const order: string[] = [];

      const fired = new Promise<void>((resolve) => {
        clock.setTimer(0, () => {
          order.push('timer');
          resolve();
        });
      });
      order.push('caller');
      await until(fired);

      expect(order).toEqual(['caller', 'timer']);
    });

    it('does not fire timers of 2^31 ms or more early', async () => {
      const { clock, until } = createClock();
      let callCount = 0;

      const timers = [2 ** 31, 2 ** 40, Number.POSITIVE_INFINITY].map((delayMs) =>
        clock.setTimer(delayMs, () => (callCount += 1), { background: true }),
      );
      await until(clock.sleep(30));
      for (const timer of timers) timer.cancel();

      expect(callCount).toBe(0);
    });

    it('stops a repeating timer that is canceled from inside its callback', async () => {
      const { clock, until } = createClock();
      let callCount = 0;

      const thirdCall = new Promise<void>((resolve) => {
        const timer = clock.every(5, () => {
          callCount += 1;
          if (callCount < 3) return;
          timer.cancel();
          resolve();
        });
      });
      await until(thirdCall);
      await until(clock.sleep(30));

      expect(callCount).toBe(3);
    });

    it('rejects a sleep with the abort reason, whether aborted before or during it', async () => {
      const { clock, until } = createClock();
      const controller = new AbortController();
      const reason = new Error('enough');

      const during = clock.sleep(60_000, { signal: controller.signal });
      controller.abort(reason);
      const after = clock.sleep(60_000, { signal: controller.signal });

      const results = await until(Promise.allSettled([during, after]));
      expect(results).toEqual([
        { status: 'rejected', reason },
        { status: 'rejected', reason },
      ]);
    });

    it('removes its abort listener when a sleep finishes', async () => {
      const { clock, until } = createClock();
      const signal = new CountingSignal();

      await until(clock.sleep(1, { signal: signal.signal }));

      expect(signal.added).toBeGreaterThan(0);
      expect(signal.listeners).toBe(0);
    });
  });
}

/** An abort signal that counts its listeners. */
export class CountingSignal {
  readonly controller = new AbortController();
  listeners = 0;
  added = 0;

  constructor() {
    const { signal } = this.controller;
    const add = signal.addEventListener.bind(signal);
    const remove = signal.removeEventListener.bind(signal);
    signal.addEventListener = (...args: Parameters<typeof add>): void => {
      this.listeners += 1;
      this.added += 1;
      add(...args);
    };
    signal.removeEventListener = (...args: Parameters<typeof remove>): void => {
      this.listeners -= 1;
      remove(...args);
    };
  }

  get signal(): AbortSignal {
    return this.controller.signal;
  }
}
