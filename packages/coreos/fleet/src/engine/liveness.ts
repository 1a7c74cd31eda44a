// Tracks when an engine last saw each machine, so that it does not mistake live machines for lost
// ones. A missing machine may still be alive in two cases: a store outage has expired its key, or
// more than half of the cluster is missing at once.
import type { SchedulingState } from '../model/snapshot.js';

export type MachineLiveness = {
  /** The time at which the store became available after the last long outage. */
  readonly storeAvailableSinceMs: number;
  readonly lastSeenMs: ReadonlyMap<string, number>;
  /** The last time at which fewer than half of the machines were up. */
  readonly lastMinorityMs?: number;
};

export type LivenessOptions = {
  readonly nowMs: number;
  readonly liveness: MachineLiveness;
  /** A machine without a heartbeat for this long is considered gone. */
  readonly agentTtlMs: number;
  /** The machines whose claims keep units from being placed. */
  readonly claimants?: readonly string[];
};

/** A machine that has units placed on it but was never seen counts as seen now. */
export function updateLiveness(
  cluster: SchedulingState,
  options: LivenessOptions,
): MachineLiveness {
  const { machines, jobs } = cluster;
  const { nowMs, liveness, agentTtlMs } = options;
  const lastSeenMs = new Map(liveness.lastSeenMs);
  for (const { target } of jobs.values()) {
    if (target !== undefined && !lastSeenMs.has(target)) lastSeenMs.set(target, nowMs);
  }
  for (const id of options.claimants ?? []) if (!lastSeenMs.has(id)) lastSeenMs.set(id, nowMs);
  for (const id of machines.keys()) lastSeenMs.set(id, nowMs);
  if (isMinority(machines.size, lastSeenMs.size))
    return { ...liveness, lastSeenMs, lastMinorityMs: nowMs };
  // Remember missing machines while they may still be voting that the store is down: for two TTLs after an
  // outage or the loss of most machines, and while any of them has units placed on it.
  const { storeAvailableSinceMs, lastMinorityMs = -Infinity } = liveness;
  const wasMinority = nowMs - Math.max(lastMinorityMs, storeAvailableSinceMs) < 2 * agentTtlMs;
  if (wasMinority || listMissingHosts(cluster, options).length > 0)
    return { ...liveness, lastSeenMs };
  // Forget machines that have been gone for at least one TTL. Machines that fail together all
  // disappear within one TTL, so a later loss counts as a separate failure.
  const recent = [...lastSeenMs].filter(([, seenAtMs]) => nowMs - seenAtMs < agentTtlMs);
  return { ...liveness, lastSeenMs: new Map(recent) };
}

/** Returns the IDs of the missing machines on which units are placed, or whose claims keep units waiting. */
export function listMissingHosts(
  { machines, jobs }: SchedulingState,
  { claimants = [] }: LivenessOptions,
): readonly string[] {
  const targets = [...jobs.values()].flatMap(({ target }) => target ?? []);
  return [...new Set([...targets, ...claimants])].filter((id) => !machines.has(id));
}

/**
 * Whether the machines that are present have outlasted the latest loss by so long that they are
 * unlikely to be voting for an outage. The key of a voter that stays cut off expires within two TTLs.
 * A voter whose link flaps keeps its key, so `PeerQuorum` remembers who has admitted a vote.
 */
export function hasOutlastedVoters(cluster: SchedulingState, options: LivenessOptions): boolean {
  const { nowMs, liveness, agentTtlMs } = options;
  const { storeAvailableSinceMs, lastSeenMs, lastMinorityMs = -Infinity } = liveness;
  const lossesMs = listMissingHosts(cluster, options).map((id) => lastSeenMs.get(id) ?? nowMs);
  return nowMs - Math.max(storeAvailableSinceMs, lastMinorityMs, ...lossesMs) >= 2 * agentTtlMs;
}

/**
 * Returns the reason for leaving units on missing machines, which may still be alive. Returns
 * undefined if those machines can be treated as lost.
 */
export function findHoldReason(
  { machines }: SchedulingState,
  options: LivenessOptions & { readonly movesInMinority: boolean },
): string | undefined {
  const { nowMs, liveness, agentTtlMs, movesInMinority } = options;
  if (nowMs - liveness.storeAvailableSinceMs < agentTtlMs) {
    return 'etcd was unavailable, so machines are given time to reconnect';
  }
  const knownCount = liveness.lastSeenMs.size;
  if (movesInMinority || !isMinority(machines.size, knownCount)) return undefined;
  return `only ${machines.size} of ${knownCount} machines are up`;
}

function isMinority(present: number, knownCount: number): boolean {
  return present * 2 < knownCount;
}
