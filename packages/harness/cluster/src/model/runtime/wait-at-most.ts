// Limits the wait for a node that may never respond.
import type { Clock } from '@corral/kit';

/**
 * Waits until `work` settles, but for at most `timeoutMs`. Then aborts the signal that was passed
 * to `work`. A rejection of `work` is ignored.
 */
export async function waitAtMost(
  clock: Clock,
  timeoutMs: number,
  work: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const abortController = new AbortController();
  const timeout = clock.sleep(timeoutMs, { signal: abortController.signal });
  const settled = [work(abortController.signal), timeout].map((promise) =>
    promise.catch(() => undefined),
  );
  await Promise.race(settled).finally(() => abortController.abort());
}
