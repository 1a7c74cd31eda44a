// Limits that are shorter than an election of etcd: who sets one is told of the failover that takes less.
import type { History } from '@corral/checker';

/** Two election time-outs, as etcd has them by default: by then another member leads. */
const electionMsMax = 2_000;
/** By then clients have heard that a write was lost with the leader. */
export const lostMsMax = 5_000 + electionMsMax;

/**
 * For the end of an error's message; empty where the limit was as long as `neededMs`. `couldBeQuicker`: the cluster's store
 * fails over as etcd does, and has another way.
 */
export function quickerWay(
  limitMs: number,
  couldBeQuicker = false,
  neededMs = electionMsMax,
): string {
  if (!couldBeQuicker || limitMs >= neededMs) return '';
  return (
    `. As with etcd, electing a new leader takes up to ${electionMsMax / 1_000} s, and a write that was sent to ` +
    `the failed leader times out after ${lostMsMax / 1_000} s. To avoid most of this wait, set failover: 'quick' ` +
    'in the cluster spec (corral up --failover quick)'
  );
}

/** What clients of such a store were told. */
export type HistoryOfStore = History & { readonly couldBeQuicker?: true };
