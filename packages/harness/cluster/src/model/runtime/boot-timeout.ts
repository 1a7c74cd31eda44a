// The timeout for booting a node or a cluster, and the error when it expires.
import { ClusterError } from '@corral/kit';
import type { Clock } from '@corral/kit';

/**
 * How long a boot may take. The limit is generous, because a healthy node may take a minute on a busy host.
 * Crashes are detected without waiting for this timeout.
 */
export const bootTimeoutMs = 120_000;

/**
 * Waits for `work`. Rejects with ClusterError E_TIMEOUT after `bootTimeoutMs`, or with the abort reason of
 * `signal`.
 */
export async function withBootTimeout<T>(
  clock: Clock,
  work: Promise<T>,
  description: string,
  signal: AbortSignal,
): Promise<T> {
  const stop = new AbortController();
  const timeout = clock
    .sleep(bootTimeoutMs, { signal: AbortSignal.any([stop.signal, signal]) })
    .then(() => {
      throw new ClusterError('E_TIMEOUT', `waited ${bootTimeoutMs / 1000} s for ${description}`);
    });
  timeout.catch(() => undefined);
  try {
    return await Promise.race([work, timeout]);
  } finally {
    stop.abort(new Error('done'));
  }
}

/** Like `withBootTimeout` for all of `tasks`, but the timeout starts over whenever one of them finishes. */
export async function withProgressTimeout(
  clock: Clock,
  tasks: readonly Promise<unknown>[],
  description: string,
  signal: AbortSignal,
): Promise<void> {
  const pending = new Set<Promise<unknown>>();
  for (const task of tasks) {
    const finished: Promise<unknown> = task.then(() => pending.delete(finished));
    pending.add(finished);
  }
  while (pending.size > 0) await withBootTimeout(clock, Promise.race(pending), description, signal);
}
