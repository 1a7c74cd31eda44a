// The waits of a check that may end without success.
import { setMaxListeners } from 'node:events';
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
  setMaxListeners(0, delayed.signal);
  const start = (): void =>
    void systemClock.setTimer(delayMs, () => delayed.abort(), { background: true });
  if (signal.aborted) start();
  else signal.addEventListener('abort', start, { once: true });
  return delayed.signal;
}
