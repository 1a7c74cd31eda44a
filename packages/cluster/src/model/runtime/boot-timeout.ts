// The timeout for booting a node or a cluster, and the error when it expires.
import { ClusterError } from '@corral/kit';
import type { Clock } from '@corral/kit';

/**
 * The timeout for a boot. It is generous, because a healthy node may take a minute on a busy host.
 * Only a hung member runs into it, since crashes are detected at once.
 */
export const bootTimeoutMs = 120_000;

/**
 * Returns the result of `work`. Rejects with ClusterError E_TIMEOUT after `bootTimeoutMs`, or with
 * the abort reason of `signal`.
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
