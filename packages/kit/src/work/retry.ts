// Waits for a condition with backoff, bounded by a deadline or a signal.
import { CodedError } from '../errors/errors.js';
import type { Clock } from '../seams/clock.js';
import type { Prng } from '../seams/prng.js';

/**
 * Generates delays that start at `firstMs` and double up to `maxMs`. If `prng` is given, each delay
 * varies randomly by up to `jitter`, a fraction from 0 to 1.
 */
export function backoff(options: {
  readonly firstMs: number;
  readonly maxMs: number;
  readonly jitter?: number;
  readonly prng?: Prng;
}): { next(): number; reset(): void } {
  const firstMs = Math.min(options.firstMs, options.maxMs);
  let delayMs = firstMs;
  return {
    next() {
      const spread =
        options.prng === undefined ? 0 : (options.prng.next() * 2 - 1) * (options.jitter ?? 0);
      const current = delayMs * (1 + spread);
      delayMs = Math.min(delayMs * 2, options.maxMs);
      return current;
    },
    reset() {
      delayMs = firstMs;
    },
  };
}

/** Thrown by `poll` when it times out. */
export class PollTimeoutError extends CodedError<'E_TIMEOUT'> {}

/**
 * Calls `attempt` until it returns something other than undefined, and returns that value. The wait
 * between attempts grows from `intervalMs` (default 5) to `intervalMaxMs` (default 100). After
 * `timeoutMs`, throws a `PollTimeoutError` whose message starts with `what`, even if an attempt is
 * hanging. Rejects immediately if `signal` aborts or an attempt throws.
 */
export async function poll<T>(
  attempt: () => T | undefined | Promise<T | undefined>,
  options: {
    readonly clock: Clock;
    readonly what: string;
    readonly timeoutMs: number;
    readonly intervalMs?: number;
    readonly intervalMaxMs?: number;
    readonly signal?: AbortSignal | undefined;
  },
): Promise<T> {
  const { clock, timeoutMs, signal } = options;
  signal?.throwIfAborted();
  const deadline = clock.now() + timeoutMs;
  const delays = backoff({ firstMs: options.intervalMs ?? 5, maxMs: options.intervalMaxMs ?? 100 });
  const cancelTimers = new AbortController();
  const timeout = clock.sleep(timeoutMs, { signal: cancelTimers.signal }).then(
    () => {
      throw new PollTimeoutError('E_TIMEOUT', `${options.what}: timed out after ${timeoutMs} ms`);
    },
    () => undefined,
  );
  const onAbort = (): void => cancelTimers.abort(signal?.reason);
  signal?.addEventListener('abort', onAbort, { once: true });
  try {
    for (;;) {
      const result = await Promise.race([attempt(), timeout]);
      if (result !== undefined) return result;
      signal?.throwIfAborted();
      const pauseMs = Math.min(delays.next(), Math.max(0, deadline - clock.now()));
      await Promise.race([clock.sleep(pauseMs, { signal: cancelTimers.signal }), timeout]);
      signal?.throwIfAborted();
    }
  } finally {
    signal?.removeEventListener('abort', onAbort);
    cancelTimers.abort();
  }
}
