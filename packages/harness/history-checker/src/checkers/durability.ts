// Checks that the last linearizable read of each key reflects the writes that were acknowledged before that
// read. Writes that no read followed cannot be verified, so they are counted separately.
import type { History, KeyVersion, Operation } from '../history/history.js';
import { findLostWrites } from '../history/writes.js';

type Durability = {
  readonly lost: readonly Operation[];
  /** The number of acknowledged writes whose keys were not read afterward. */
  readonly unread: number;
};

export function checkDurability(history: History): Durability {
  const finalReads = findFinalReads(history);
  const finalVersions = new Map<string, KeyVersion>();
  for (const [key, { outcome }] of finalReads) {
    if (outcome.kind === 'ok' && outcome.node !== undefined) finalVersions.set(key, outcome.node);
  }
  // Ignore the operations that started after their key's final read returned. A write that overlaps that read
  // may explain its response, but a later write cannot.
  const operations = history.operations.filter(
    ({ key, invokedAt }) => invokedAt <= (finalReads.get(key)?.returnedAt ?? Infinity),
  );
  const missing = new Set(findLostWrites({ ...history, operations }, finalVersions));
  const lost: Operation[] = [];
  let unread = 0;
  for (const write of history.operations) {
    const { key, action, outcome, returnedAt = Infinity } = write;
    if (action.kind === 'get' || outcome.kind !== 'ok') continue;
    const readAt = finalReads.get(key)?.invokedAt ?? -Infinity;
    // Count a missing write as lost only if it returned strictly before the final read started. With equal
    // timestamps, the two are concurrent, so the read may have missed the write.
    if (returnedAt < readAt && missing.has(write)) lost.push(write);
    else if (returnedAt > readAt || missing.has(write)) unread += 1;
  }
  return { lost, unread };
}

/** For each key, returns the last linearizable read that got a response. */
function findFinalReads({ operations }: History): ReadonlyMap<string, Operation> {
  const finalReads = new Map<string, Operation>();
  for (const operation of operations) {
    const { key, action, outcome, invokedAt } = operation;
    if (action.kind !== 'get' || !action.quorum) continue;
    if (outcome.kind !== 'ok' && outcome.kind !== 'refused') continue;
    if (invokedAt >= (finalReads.get(key)?.invokedAt ?? -Infinity)) finalReads.set(key, operation);
  }
  return finalReads;
}
