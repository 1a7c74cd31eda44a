// Suggests quick failover to users whose time limits are shorter than an etcd election.
import type { History } from '@corral/checker';

/** Twice etcd's default election timeout. By then another member is the leader. */
const electionMsMax = 2_000;
/** By then, clients have learned that a write was lost with the leader. */
export const lostWriteMsMax = 5_000 + electionMsMax;

/**
 * Returns advice to append to an error message, or '' if the limit is at least `neededMs`.
 * `supportsQuickFailover` means that the store fails over like etcd now, but has a quicker mode.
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

/** A history. `couldBeQuicker` is set if its store could use quick failover, but does not. */
export type WorkloadHistory = History & { readonly couldBeQuicker?: true };
