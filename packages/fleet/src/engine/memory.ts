// The engine's memory of the cluster, which keeps it from mistaking live machines for lost ones.
// Their keys expire during a store outage, and half of a cluster rarely fails at once.
import type { Assignments } from '../model/snapshot.js';

export type EngineMemory = {
  /** The time since which the store has responded without interruption. */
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

/** Also records machines that have never been seen but have units placed on them. */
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
  // Machines that disappear together do so within one TTL. Forget older losses, so that a later one
  // is counted separately.
  const recent = [...lastSeenMs].filter(([, seenAtMs]) => nowMs - seenAtMs < agentTtlMs);
  return { ...memory, lastSeenMs: new Map(recent) };
}

/** Returns the reason why absent machines may still be alive, or undefined if they can be treated as lost. */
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
