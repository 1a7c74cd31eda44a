// Reads the final state of a set from a replicated service: the IDs that the service returns, and how
// each node's own copy differs from them. A node may lag, so a difference counts only if it persists.
import type { History, NodeCopy } from '@corral/history-checker';
import { backoff, systemClock } from '@corral/kit';
import { callService } from './service-calls.js';
import type { CallContext, RetryOptions } from './service-calls.js';
import type { SetReader } from './set-reader.js';

type ReadIds = (context: CallContext) => Promise<readonly string[]>;

type FinalReadOptions = {
  readonly reader: SetReader;
  /** The limits of each read of `reader`. */
  readonly readLimits: RetryOptions;
  readonly readCopy: ReadIds | undefined;
  readonly nodes: readonly string[];
  readonly acknowledged: readonly string[];
  /** How long acknowledged IDs must stay missing before they count as lost. Default: 3,000. */
  readonly lateWriteMs?: number | undefined;
  /** The timeout for reading a copy. */
  readonly timeoutMs: number;
  /** The time that the nodes' copies get to catch up. */
  readonly withinMs: number;
  readonly signal: AbortSignal;
  /**
   * Called with the IDs of a read that proves that writes were lost. The caller can keep this proof even if
   * the later wait for the nodes' copies fails.
   */
  readonly onLoss: (finalRead: readonly string[]) => void;
};

export const finalConfirmationMs = 3_000;
const rereadBackoff = { firstMs: 250, maxMs: 8_000 };

/** Reads the set once, without the nodes' copies. Rejects like `readFinalSet`. */
export async function readSetOnce({
  reader,
  readLimits,
  acknowledged,
}: Pick<FinalReadOptions, 'reader' | 'readLimits' | 'acknowledged'>): Promise<History['set']> {
  const finalRead = await reader.read(readLimits);
  const { length: missingCount } = subtract(acknowledged, finalRead);
  if (missingCount > 0) await reader.confirmLoss(missingCount, readLimits);
  return { finalRead };
}

/**
 * Reads the set and the nodes' copies of it. While acknowledged IDs are missing or a copy differs, it reads
 * again, up to a time limit. Rejects with `ClusterError` E_TIMEOUT if `read` does not succeed, and with E_FAILED
 * if `read` itself may have removed the missing IDs.
 */
export async function readFinalSet(options: FinalReadOptions): Promise<History['set']> {
  const { reader, readLimits, readCopy, nodes, acknowledged, withinMs, signal } = options;
  const { lateWriteMs } = options;
  const confirmationMs = lateWriteMs ?? finalConfirmationMs;
  const waitMs = lateWriteMs ?? Math.min(confirmationMs, withinMs);
  const delays = backoff(rereadBackoff);
  let finalRead = await reader.read(readLimits);
  const startedAt = systemClock.now();
  let progress = { missingCount: Infinity, elapsedMs: 0 };
  const copyReaders = readCopy && nodes.map((node) => createCopyReader(readCopy, node, options));
  for (;;) {
    // Measure the elapsed time before reading the copies, so that a slow read does not use up the time that
    // the copies have to catch up.
    const elapsedMs = systemClock.now() - startedAt;
    const { length: missingCount } = subtract(acknowledged, finalRead);
    // A queue may hand out its backlog over many reads, so the time starts again whenever a missing ID arrives.
    const isArriving = missingCount < progress.missingCount && progress.missingCount < Infinity;
    if (missingCount < progress.missingCount) progress = { missingCount, elapsedMs };
    let limitMs = missingCount > 0 ? progress.elapsedMs + waitMs : 0;
    // The copies wait until a loss is certain, because reading one may also drain a queue.
    if (elapsedMs >= limitMs) {
      if (missingCount > 0) {
        await reader.confirmLoss(missingCount, readLimits);
        if (elapsedMs >= confirmationMs) options.onLoss(finalRead);
      }
      const copies =
        copyReaders && (await Promise.all(copyReaders.map((compare) => compare(reader.latest))));
      signal.throwIfAborted();
      limitMs = copies?.every(matchesFinalRead) === false ? progress.elapsedMs + withinMs : 0;
      if (elapsedMs >= limitMs) return { finalRead, ...(copies && { copies }) };
    }
    if (!isArriving)
      await systemClock.sleep(Math.min(delays.next(), limitMs - elapsedMs), { signal });
    // Read the set again, so that the copies are compared with its current state. An add that timed out may
    // have taken effect in the meantime.
    finalRead = await reader.read(readLimits);
  }
}

/** The returned function makes one attempt to read the node's copy, and compares it with `expected`. */
function createCopyReader(
  readCopy: ReadIds,
  node: string,
  { timeoutMs, withinMs, signal }: FinalReadOptions,
): (expected: readonly string[]) => Promise<NodeCopy> {
  return async (expected) => {
    const result = await callService(readCopy, timeoutMs, signal, node);
    if (result.kind === 'timeout' && timeoutMs * 4 < withinMs) timeoutMs *= 2;
    if (result.kind !== 'ok') return { node, failure: result.failure };
    const { value: ids } = result;
    return { node, missing: subtract(expected, ids), extra: subtract(ids, expected) };
  };
}

function matchesFinalRead(copy: NodeCopy): boolean {
  return 'missing' in copy && copy.missing.length + copy.extra.length === 0;
}

/**
 * Returns `ids` without `others`. Each ID in `others` removes one occurrence from `ids`, so that a duplicate
 * remains as a difference.
 */
function subtract(ids: readonly string[], others: readonly string[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const id of others) counts.set(id, (counts.get(id) ?? 0) + 1);
  return ids.filter((id) => {
    const count = counts.get(id) ?? 0;
    counts.set(id, count - 1);
    return count <= 0;
  });
}
