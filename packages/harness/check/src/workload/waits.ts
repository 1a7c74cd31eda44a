// The waits of a check that may end without success, and the signals that end them.
import { PollTimeoutError, poll, systemClock } from '@corral/kit';

/** Polls `holds`, and returns false if it is not true within `timeoutMs`, or before `signal` aborts. */
export async function eventually(
  holds: () => boolean | Promise<boolean>,
  timeoutMs: number,
  signal: AbortSignal | undefined,
  intervalMaxMs = 100,
): Promise<boolean> {
  const options = { clock: systemClock, what: 'a condition', timeoutMs, intervalMaxMs, signal };
  try {
    return await poll(async () => (await holds()) || undefined, options);
  } catch (error) {
    if (error instanceof PollTimeoutError || signal?.aborted === true) return false;
    throw error;
  }
}

/** Sleeps, but resolves early if `signal` aborts. */
export async function hold(ms: number, signal: AbortSignal | undefined): Promise<void> {
  if (ms > 0) await systemClock.sleep(ms, { signal }).catch(() => undefined);
}

/** Like `work`, but rejects as soon as `signal` aborts. */
export function unlessAborted<T>(work: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const abort = (): void => reject(signal.reason as Error);
    signal.addEventListener('abort', abort);
    if (signal.aborted) abort();
    void work.then(resolve, reject).finally(() => signal.removeEventListener('abort', abort));
  });
}

/**
 * Returns a signal that aborts `delayMs` after `signal` aborts. If `signal` has already aborted, the delay
 * starts now.
 */
export function delayAbort(signal: AbortSignal, delayMs: number): AbortSignal {
  const delayed = new AbortController();
  const start = (): void =>
    void systemClock.setTimer(delayMs, () => delayed.abort(), { background: true });
  if (signal.aborted) start();
  else signal.addEventListener('abort', start, { once: true });
  return delayed.signal;
}

/** Returns a signal for work that must not outlive a block. It aborts with `parent`, or when it is disposed. */
export function openScope(
  parent: AbortSignal | undefined,
): Disposable & { readonly signal: AbortSignal } {
  const ended = new AbortController();
  return {
    signal: parent === undefined ? ended.signal : AbortSignal.any([ended.signal, parent]),
    [Symbol.dispose]: () => ended.abort(),
  };
}

/** Returns a signal that aborts with `parent`, or with `reason` after `limitMs`. Disposal cancels the limit. */
export function startTimeLimit(
  limitMs: number,
  parent: AbortSignal | undefined,
  reason?: Error,
): Disposable & { readonly signal: AbortSignal; readonly isTimeUp: () => boolean } {
  const timeUp = new AbortController();
  const timer = systemClock.setTimer(limitMs, () => timeUp.abort(reason));
  return {
    signal: AbortSignal.any([timeUp.signal, parent ?? []].flat()),
    isTimeUp: () => timeUp.signal.aborted,
    [Symbol.dispose]: () => timer.cancel(),
  };
}
