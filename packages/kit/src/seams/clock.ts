// The only module that reads the machine's clocks or sets timers. All other code takes a `Clock`,
// so that tests and the simulator can inject their own.
import { uptime } from 'node:os';
import { performance } from 'node:perf_hooks';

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

/** The real clock. Delays can be arbitrarily long, including Infinity. */
export const systemClock: Clock = {
  now: () => performance.now(),
  wallTime: () => Date.now(),
  setTimer(delayMs, callback, options = {}) {
    let remainingMs = delayMs;
    let handle: NodeJS.Timeout;
    const arm = (): void => {
      const stepMs = Math.min(remainingMs, timerMsMax);
      remainingMs -= stepMs;
      handle = setTimeout(remainingMs > 0 ? arm : callback, stepMs);
      if (options.background === true) handle.unref();
    };
    arm();
    return { cancel: () => clearTimeout(handle) };
  },
  every(periodMs, callback, options = {}) {
    const handle = setInterval(callback, Math.min(periodMs, timerMsMax));
    if (options.background === true) handle.unref();
    return { cancel: () => clearInterval(handle) };
  },
  sleep(delayMs, options = {}) {
    return sleepUsingTimer(systemClock, delayMs, options.signal);
  },
};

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
