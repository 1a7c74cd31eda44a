// Tracks when an engine last saw each machine, so that it does not mistake live machines for lost
// ones. A missing machine may still be alive in two cases: a store outage has expired its key, or
// more than half of the cluster is missing at once.
import type { Assignments } from '../model/snapshot.js';

export type EngineMemory = {
  /** The time at which the store became available after the last long outage. */
  readonly storeSinceMs: number;
  /** When each machine was last seen. */
  readonly lastSeenMs: ReadonlyMap<string, number>;
};

export type MemoryOptions = {
  readonly nowMs: number;
  readonly memory: EngineMemory;
  /** A machine without a heartbeat for this long is considered gone. */
  readonly agentTtlMs: number;
};

/**
 * Updates when each machine was last seen. A machine that has units placed on it but was never seen
 * counts as seen now.
 */
export function updateMemory(
  { machines, jobs }: Assignments,
  options: MemoryOptions,
): EngineMemory {
  const { nowMs, memory, agentTtlMs } = options;
  const lastSeenMs = new Map(memory.lastSeenMs);
  for (const { target } of jobs.values()) {
    if (target !== undefined && !lastSeenMs.has(target)) lastSeenMs.set(target, nowMs);
  }
  for (const id of machines.keys()) lastSeenMs.set(id, nowMs);
  if (isMinority(machines.size, lastSeenMs.size)) return { ...memory, lastSeenMs };
  // Forget machines that have been gone for at least one TTL. Machines that fail together all
  // disappear within one TTL, so a later loss counts as a separate failure.
  const recent = [...lastSeenMs].filter(([, seenAtMs]) => nowMs - seenAtMs < agentTtlMs);
  return { ...memory, lastSeenMs: new Map(recent) };
}

/**
 * Returns the reason for leaving units on missing machines, which may still be alive. Returns
 * undefined if those machines can be treated as lost.
 */
export function findHoldReason(
  { machines }: Assignments,
  options: MemoryOptions & { readonly movesInMinority: boolean },
): string | undefined {
  const { nowMs, memory, agentTtlMs, movesInMinority } = options;
  if (nowMs - memory.storeSinceMs < agentTtlMs) {
    return 'etcd was unavailable, so machines are given time to reconnect';
  }
  const knownCount = memory.lastSeenMs.size;
  if (movesInMinority || !isMinority(machines.size, knownCount)) return undefined;
  return `only ${machines.size} of ${knownCount} machines are up`;
}

function isMinority(present: number, knownCount: number): boolean {
  return present * 2 < knownCount;
}
