// Suggests quick failover to users whose time limits are shorter than an etcd election.
import type { History } from '@corral/history-checker';

/** The longest that an election should take: twice etcd's default election timeout. */
const electionMsMax = 2_000;
/** The longest time until a write that was sent to a failed leader times out. */
export const lostWriteMsMax = 5_000 + electionMsMax;

/**
 * Returns advice to enable quick failover, for appending to a timeout error. Returns '' if
 * `limitMs` is at least `neededMs`, or if `supportsQuickFailover` is false (the mode is unavailable
 * or already on).
 */
export function suggestQuickFailover(
  limitMs: number,
  supportsQuickFailover = false,
  neededMs = electionMsMax,
): string {
  if (!supportsQuickFailover || limitMs >= neededMs) return '';
  return (
    `. As with etcd, electing a new leader takes up to ${electionMsMax / 1_000} s, and a write that was sent to ` +
    `the failed leader times out after ${lostWriteMsMax / 1_000} s. To avoid most of this wait, set failover: 'quick' ` +
    'in the cluster spec (corral up --failover quick)'
  );
}

/** A history, plus `couldBeQuicker` if the cluster supports quick failover but does not have it enabled. */
export type WorkloadHistory = History & { readonly couldBeQuicker?: true };
