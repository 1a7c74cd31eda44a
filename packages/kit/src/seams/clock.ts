// The only way to read the machine's clocks or set timers. All other code takes a `Clock`, so that
// tests and the simulator can inject their own.
import { uptime } from 'node:os';
import { realNow, realTimers, realWallTime } from './real-time.js';

/** A pending timer. Canceling it twice is harmless. */
export interface Timer {
  cancel(): void;
}

export interface Clock {
  /** Monotonic milliseconds (fractions allowed); never steps back. */
  now(): number;
  /** Milliseconds since the Unix epoch; may step in either direction. */
  wallTime(): number;
  /** Calls `callback` once after `delayMs`. A `background` timer does not keep the process alive. */
  setTimer(delayMs: number, callback: () => void, options?: { background?: boolean }): Timer;
  /** Resolves after `delayMs`; rejects with the signal's reason when aborted. */
  sleep(delayMs: number, options?: { signal?: AbortSignal | undefined }): Promise<void>;
  /** Calls `callback` every `periodMs` (25 days at most) until canceled. */
  every(periodMs: number, callback: () => void, options?: { background?: boolean }): Timer;
}

/** Implements `Clock.every` with `setTimer`. The next timer is set before the callback runs. */
export function everyUsingTimer(
  clock: Pick<Clock, 'setTimer'>,
  periodMs: number,
  callback: () => void,
): Timer {
  let timer: Timer;
  const arm = (): void => {
    timer = clock.setTimer(periodMs, () => {
      arm();
      callback();
    });
  };
  arm();
  return { cancel: () => timer.cancel() };
}

const pauseAwareStepMs = 10;

/**
 * Sets a timer that does not count the time during which the process is paused or blocked. After a
 * pause, the process can therefore handle the input that has arrived before the timer fires.
 */
export function setPauseAwareTimer(
  clock: Pick<Clock, 'setTimer'>,
  delayMs: number,
  callback: () => void,
): Timer {
  let timer: Timer;
  const arm = (remainingMs: number): void => {
    timer = clock.setTimer(Math.min(remainingMs, pauseAwareStepMs), () => {
      if (remainingMs <= pauseAwareStepMs) callback();
      else arm(remainingMs - pauseAwareStepMs);
    });
  };
  arm(delayMs);
  return { cancel: () => timer.cancel() };
}

/** The longest delay that `setTimeout` supports. Node fires a longer timer immediately. */
const timerMsMax = 2 ** 31 - 1;

/** The real clock. Delays can be arbitrarily long, including Infinity. Fake timers do not affect it. */
export const systemClock: Clock = {
  now: realNow,
  wallTime: realWallTime,
  setTimer(delayMs, callback, options = {}) {
    // Node prints a warning for a negative delay.
    let remainingMs = Math.max(0, delayMs);
    let cancel: () => void;
    const arm = (): void => {
      const stepMs = Math.min(remainingMs, timerMsMax);
      remainingMs -= stepMs;
      const onTimer = remainingMs > 0 ? arm : callback;
      cancel = realTimers.setTimeout(onTimer, stepMs, options.background === true);
    };
    arm();
    return { cancel: () => cancel() };
  },
  every(periodMs, callback, options = {}) {
    const stepMs = Math.min(periodMs, timerMsMax);
    return { cancel: realTimers.setInterval(callback, stepMs, options.background === true) };
  },
  sleep(delayMs, options = {}) {
    return sleepUsingTimer(systemClock, delayMs, options.signal);
  },
};

/** Calls `callback` after pending I/O, like `setImmediate`. Fake timers do not affect it. */
export function runAfterIo(callback: () => void): Timer {
  return { cancel: realTimers.setImmediate(callback) };
}

/**
 * Milliseconds since the machine booted, including time asleep. All processes on the machine see
 * the same value.
 */
export function uptimeMs(): number {
  return uptime() * 1_000;
}

export function sleepUsingTimer(
  clock: Clock,
  delayMs: number,
  signal?: AbortSignal,
): Promise<void> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted === true) {
      reject(abortReason(signal));
      return;
    }
    const onAbort = (): void => {
      timer.cancel();
      reject(abortReason(signal));
    };
    const timer = clock.setTimer(delayMs, () => {
      signal?.removeEventListener('abort', onAbort);
      resolve();
    });
    signal?.addEventListener('abort', onAbort, { once: true });
  });
}

function abortReason(signal: AbortSignal | undefined): Error {
  const reason: unknown = signal?.reason;
  return reason instanceof Error ? reason : new Error('aborted', { cause: reason });
}
