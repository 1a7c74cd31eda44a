// Node's own timers and clocks, for `systemClock`. The test library runs in the user's test process,
// where a test may replace them with fakes at any time, so this module keeps the originals.
import { performance } from 'node:perf_hooks';
import * as timers from 'node:timers';
import { scheduler } from 'node:timers/promises';

type RealTimers = {
  /** Each method returns a function that cancels the timer. */
  setTimeout(callback: () => void, delayMs: number, isBackground: boolean): () => void;
  setInterval(callback: () => void, periodMs: number, isBackground: boolean): () => void;
  setImmediate(callback: () => void): () => void;
};

/** Taken from the prototype, because a fake replaces the method on the instance. */
export const realNow: () => number = (
  Object.getPrototypeOf(performance) as typeof performance
).now.bind(performance);

export const realWallTime: () => number =
  isFake(Date, 'Date') || 'mock' in Date.now ? () => performance.timeOrigin + realNow() : Date.now;

const timerNames = ['setTimeout', 'setInterval', 'setImmediate'] as const;

export const realTimers: RealTimers = timerNames.some((name) => isFake(timers[name], name))
  ? createSchedulerTimers()
  : captureTimers();

/** Recognizes the fakes of vitest, jest, sinon and node:test. A false positive only costs speed. */
function isFake(value: { readonly name: string }, name: string): boolean {
  return value.name !== name || ['clock', 'mock', 'isMock'].some((marker) => marker in value);
}

function captureTimers(): RealTimers {
  const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate, clearImmediate } =
    timers;
  return {
    setTimeout(callback, delayMs, isBackground) {
      const handle = setTimeout(callback, delayMs);
      if (isBackground) handle.unref();
      return () => clearTimeout(handle);
    },
    setInterval(callback, periodMs, isBackground) {
      const handle = setInterval(callback, periodMs);
      if (isBackground) handle.unref();
      return () => clearInterval(handle);
    },
    setImmediate(callback) {
      const handle = setImmediate(callback);
      return () => clearImmediate(handle);
    },
  };
}

/**
 * For a process whose timers were already fake when this module was loaded. No fake replaces the
 * methods on the prototype of `scheduler`, but they are too slow to be the default.
 */
function createSchedulerTimers(): RealTimers {
  const original = Object.getPrototypeOf(scheduler) as typeof scheduler;
  const start = (callback: () => void, wait: (signal: AbortSignal) => Promise<void>) => {
    const canceled = new AbortController();
    void wait(canceled.signal).then(
      () => canceled.signal.aborted || callback(),
      () => undefined,
    );
    return () => canceled.abort();
  };
  const setTimeout: RealTimers['setTimeout'] = (callback, delayMs, isBackground) =>
    start(callback, (signal) => {
      const options = { signal, ref: !isBackground };
      return original.wait.call(scheduler, delayMs, options);
    });
  return {
    setTimeout,
    setInterval(callback, periodMs, isBackground) {
      const onTimer = (): void => {
        cancel = setTimeout(onTimer, periodMs, isBackground);
        callback();
      };
      let cancel = setTimeout(onTimer, periodMs, isBackground);
      return () => cancel();
    },
    setImmediate: (callback) => start(callback, () => original.yield.call(scheduler)),
  };
}
