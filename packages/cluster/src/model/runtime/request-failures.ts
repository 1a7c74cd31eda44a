// Failures of single requests of programs on this machine, which reach the stores by doors. (nodes/doors/)
import type { FailureKind } from '@corral/witness';

/** `late-start` hits no request, and only a search knows which processes it may kill. */
export type RequestFailureKind = Exclude<
  FailureKind<'etcd'>,
  'late-start' | 'killed-before' | 'killed-after'
>;

export const requestFailureKinds = Object.keys({
  'answer-lost': true,
  refused: true,
  'lease-expired': true,
  'watch-ended': true,
  'renewal-lost': true,
  'watch-compacted': true,
  'leader-killed': true,
  'no-leader': true,
  unavailable: true,
  overtaken: true,
} satisfies Record<RequestFailureKind, true>) as readonly RequestFailureKind[];

/** The `count`th request of that name from now on fails. A star in the name stands for any text. */
export type FailureOrder = {
  readonly name: string;
  readonly kind: FailureKind;
  readonly count: number;
};

export type FailureOutcome = {
  /** The request that failed, and what its member said to it, as far as that is known. */
  readonly hit: { readonly request: string; readonly answer: string | null } | null;
  /** Why the failure could not be brought about. */
  readonly problem: string | null;
};

/** Both are null while it waits for its request. */
export type NextFailure = FailureOrder &
  FailureOutcome & {
    readonly id: number;
    /** Connections of programs that are open, and too old for a failure. */
    readonly unwatched: number;
  };

/** Kills the leader, after the member at that client URL has become it. */
export type KillLeader = (member: string) => Promise<unknown>;

export interface RequestFailures {
  /** Connections that begin from now on can be hit. Throws ClusterError E_FAULT_UNAVAILABLE where there are no doors. */
  watch(killLeader: KillLeader): Promise<void>;
  /** Resolves when its request has come. In force before any later call resolves. */
  failNext(order: FailureOrder): Promise<FailureOutcome>;
  /** Those that wait for their request have a problem now. */
  forget(): Promise<void>;
  /** How many connections are open that cannot be hit. */
  unwatched(): Promise<number>;
}
