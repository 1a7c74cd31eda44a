// The types for faults in single requests of applications on the host, which connect through the
// client proxies. See nodes/client-proxy/.
import type { RequestFaultKind } from '@corral/witness';

/**
 * Excludes `late-start`, which does not target a request, and the kill faults, because only a
 * search knows which processes it may kill.
 */
export type SupportedRequestFaultKind = Exclude<
  RequestFaultKind<'etcd'>,
  'late-start' | 'killed-before' | 'killed-after'
>;

export const supportedRequestFaultKinds = Object.keys({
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
} satisfies Record<SupportedRequestFaultKind, true>) as readonly SupportedRequestFaultKind[];

/** Fails the `count`th request from now whose name matches `name`. A `*` in the name matches any text. */
export type RequestFaultSpec = {
  readonly name: string;
  readonly kind: RequestFaultKind;
  readonly count: number;
};

export type RequestFaultOutcome = {
  /** The request that the fault hit, and the member's response to it if that is known. */
  readonly hit: { readonly request: string; readonly answer: string | null } | null;
  /** Why the fault could not be injected. */
  readonly problem: string | null;
};

/** `hit` and `problem` are both null while the fault is waiting for a matching request. */
export type RequestFaultStatus = RequestFaultSpec &
  RequestFaultOutcome & {
    readonly id: number;
    /**
     * The number of open connections that request faults cannot affect, because they were opened
     * before watching started.
     */
    readonly unwatched: number;
  };

/** Makes the member at this client URL the leader, then kills it. */
export type KillLeader = (memberUrl: string) => Promise<unknown>;

export interface RequestFaultInjector {
  /**
   * Makes connections that are opened from now on eligible for faults. Throws ClusterError
   * E_FAULT_UNAVAILABLE if there are no client proxies.
   */
  watch(killLeader: KillLeader): Promise<void>;
  /**
   * Registers a fault, and resolves when its request has arrived. The fault is active before any
   * later call resolves.
   */
  failNext(spec: RequestFaultSpec): Promise<RequestFaultOutcome>;
  /** Cancels the pending faults, which then resolve with a `problem`. */
  forget(): Promise<void>;
  /** Returns the number of open connections that are not eligible for faults. */
  unwatched(): Promise<number>;
}
