// Reads the final state of a set from a replicated service: the IDs that the service returns, and how
// each node's own copy differs from them. A node may lag, so a difference counts only if it persists.
import type { History, NodeCopy } from '@corral/history-checker';
import { backoff, systemClock } from '@corral/kit';
import { callService, retryCall } from './service-calls.js';
import type { CallContext } from './service-calls.js';

type ReadIds = (context: CallContext) => Promise<readonly string[]>;

type FinalReadOptions = {
  readonly read: ReadIds;
  readonly readCopy: ReadIds | undefined;
  readonly nodes: readonly string[];
  readonly acknowledged: readonly string[];
  readonly timeoutMs: number;
  /** The time limit for `read` to succeed. The nodes' copies then get the same time again to catch up. */
  readonly withinMs: number;
  readonly signal: AbortSignal;
  /**
   * Called with the IDs of a read that proves that writes were lost. The caller can keep this proof even if
   * the later wait for the nodes' copies fails.
   */
  readonly onLoss: (finalRead: readonly string[]) => void;
};

/** How long acknowledged IDs must stay missing before they count as lost. */
const confirmationMs = 3_000;
const rereadBackoff = { firstMs: 250, maxMs: 8_000 };

/**
 * Reads the set and the nodes' copies of it. While acknowledged IDs are missing or a copy differs, it reads
 * again, up to a time limit. Rejects with `ClusterError` E_TIMEOUT if `read` does not succeed.
 */
export async function readFinalSet(options: FinalReadOptions): Promise<History['set']> {
  const { read, readCopy, nodes, acknowledged, withinMs, signal } = options;
  const delays = backoff(rereadBackoff);
  let finalRead = await retryCall(read, options);
  const startedAt = systemClock.now();
  const copyReaders = readCopy && nodes.map((node) => createCopyReader(readCopy, node, options));
  for (;;) {
    // Measure the elapsed time before reading the copies, so that a slow read does not use up the time that
    // the copies have to catch up.
    const elapsedMs = systemClock.now() - startedAt;
    const ids = finalRead;
    const lacksIds = subtract(acknowledged, ids).length > 0;
    if (lacksIds && elapsedMs >= confirmationMs) options.onLoss(ids);
    const copies = copyReaders && (await Promise.all(copyReaders.map((compare) => compare(ids))));
    signal.throwIfAborted();
    const limitMs = Math.max(
      lacksIds ? Math.min(confirmationMs, withinMs) : 0,
      copies?.every(matchesFinalRead) === false ? withinMs : 0,
    );
    if (elapsedMs >= limitMs) return { finalRead, ...(copies && { copies }) };
    await systemClock.sleep(Math.min(delays.next(), limitMs - elapsedMs), { signal });
    // Read the set again, so that the copies are compared with its current state. An add that timed out may
    // have taken effect in the meantime.
    finalRead = await retryCall(read, options);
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
