// Polls all data sources concurrently, and picks the first one that becomes available.
// (coreos-cloudinit 1.9.3, coreos-cloudinit.go)
import { backoff } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { Source } from './source.js';

const limitMs = 5 * 60_000;

/** Resolves to undefined if no source becomes available within five minutes, or if none ever can. */
export async function chooseSource(
  sources: readonly Source[],
  options: { readonly clock: Clock; readonly log: (line: string) => void },
): Promise<Source | undefined> {
  const end = new AbortController();
  const late = options.clock.setTimer(limitMs, () => end.abort());
  try {
    return await Promise.any(sources.map((source) => whenReadable(source, options, end.signal)));
  } catch {
    return undefined;
  } finally {
    late.cancel();
    end.abort();
  }
}

/** Rejects if the source is unavailable and cannot appear later. */
async function whenReadable(
  source: Source,
  { clock, log }: { readonly clock: Clock; readonly log: (line: string) => void },
  signal: AbortSignal,
): Promise<Source> {
  const pauses = backoff({ firstMs: 100, maxMs: 30_000 });
  let told = '';
  for (;;) {
    log(`Checking availability of "${source.type}"`);
    const why = await source.whyNot(signal);
    if (why === undefined) return source;
    signal.throwIfAborted();
    if (why !== told) log(`"${source.type}" is not available: ${why}`);
    told = why;
    if (!source.mayAppear) throw new Error(why);
    await clock.sleep(pauses.next(), { signal });
  }
}
