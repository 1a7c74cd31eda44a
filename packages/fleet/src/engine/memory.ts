// What an engine remembers of the cluster, so that it does not take living machines for lost ones: after an
// outage of the store their keys have expired, and half a cluster rarely dies at once.
import type { Assignments } from '../model/snapshot.js';

export type Memory = {
  /** Since when the store has answered without a break. */
  readonly storeSinceMs: number;
  /** When each machine was last there. */
  readonly seenMs: ReadonlyMap<string, number>;
};

export type MemoryOptions = {
  readonly nowMs: number;
  readonly memory: Memory;
  /** A machine without a sign of life for this time is gone. */
  readonly agentTtlMs: number;
};

/** Also knows machines that it has never seen, but that have units. */
export function remember({ machines, jobs }: Assignments, options: MemoryOptions): Memory {
  const { nowMs, memory, agentTtlMs } = options;
  const seenMs = new Map(memory.seenMs);
  for (const { target } of jobs.values()) {
    if (target !== undefined && !seenMs.has(target)) seenMs.set(target, nowMs);
  }
  for (const id of machines.keys()) seenMs.set(id, nowMs);
  if (isMinority(machines.size, seenMs.size)) return { ...memory, seenMs };
  // Machines that vanish together do so within this time; a later loss counts anew.
  const recent = [...seenMs].filter(([, at]) => nowMs - at < agentTtlMs);
  return { ...memory, seenMs: new Map(recent) };
}

/** Why machines that are not there may be alive; undefined when they are lost. */
export function whyInDoubt(
  { machines }: Assignments,
  options: MemoryOptions & { readonly movesInMinority: boolean },
): string | undefined {
  const { nowMs, memory, agentTtlMs, movesInMinority } = options;
  if (nowMs - memory.storeSinceMs < agentTtlMs) {
    return 'etcd was unavailable, so machines are given time to reconnect';
  }
  const known = memory.seenMs.size;
  if (movesInMinority || !isMinority(machines.size, known)) return undefined;
  return `only ${machines.size} of ${known} machines are up`;
}

function isMinority(present: number, known: number): boolean {
  return present * 2 < known;
}
