// Polls all data sources concurrently, and picks the first one that becomes available.
// (coreos-cloudinit 1.9.3, coreos-cloudinit.go)
import { backoff } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { DataSource } from './data-source.js';

const timeoutMs = 5 * 60_000;

/**
 * Resolves to the first source that becomes available. Resolves to undefined after five minutes, or
 * sooner if all sources are permanently unavailable.
 */
export async function chooseSource(
  sources: readonly DataSource[],
  options: { readonly clock: Clock; readonly log: (line: string) => void },
): Promise<DataSource | undefined> {
  const controller = new AbortController();
  const timer = options.clock.setTimer(timeoutMs, () => controller.abort());
  try {
    return await Promise.any(
      sources.map((source) => waitUntilAvailable(source, options, controller.signal)),
    );
  } catch {
    return undefined;
  } finally {
    timer.cancel();
    controller.abort();
  }
}

/** Polls the source until it is available. Rejects if it is unavailable and cannot appear later. */
async function waitUntilAvailable(
  source: DataSource,
  { clock, log }: { readonly clock: Clock; readonly log: (line: string) => void },
  signal: AbortSignal,
): Promise<DataSource> {
  const delays = backoff({ firstMs: 100, maxMs: 30_000 });
  let lastLoggedReason = '';
  for (;;) {
    log(`Checking availability of "${source.type}"`);
    const reason = await source.checkAvailability(signal);
    if (reason === undefined) return source;
    signal.throwIfAborted();
    if (reason !== lastLoggedReason) log(`"${source.type}" is not available: ${reason}`);
    lastLoggedReason = reason;
    if (!source.mayBecomeAvailable) throw new Error(reason);
    await clock.sleep(delays.next(), { signal });
  }
}
