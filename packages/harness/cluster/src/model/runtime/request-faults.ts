// Types for request faults, which fail single requests that applications on the host send through
// the client proxies. See nodes/client-proxy/.
import type { RequestFaultKind } from '@corral/fault-proxy';

/**
 * The request faults that a cluster supports. `late-start` is excluded because it does not target a
 * request. `killed-before` and `killed-after` are excluded because only `corral try` knows which
 * processes it may kill.
 */
type SupportedRequestFaultKind = Exclude<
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

/**
 * The current state of a request fault. `hit` and `problem` are both null while the fault is waiting for a
 * matching request.
 */
export type RequestFaultStatus = RequestFaultSpec &
  RequestFaultOutcome & {
    readonly id: number;
    /**
     * The number of open connections that the fault cannot affect, because they were opened before
     * the client proxies started watching requests.
     */
    readonly unwatched: number;
  };

/** Makes the member at this client URL the leader, then kills it. */
export type KillLeader = (memberUrl: string) => Promise<unknown>;

export interface RequestFaultInjector {
  /**
   * Starts watching new client connections, so that faults can be injected into their requests.
   * Throws ClusterError E_FAULT_UNAVAILABLE if there are no client proxies.
   */
  watch(killLeader: KillLeader): Promise<void>;
  /**
   * Registers a fault, and resolves when a matching request has arrived. The fault is armed by the
   * time any later call on this object resolves.
   */
  failNext(spec: RequestFaultSpec): Promise<RequestFaultOutcome>;
  /**
   * Cancels the pending faults, whose `failNext` calls then resolve with `problem` set. Also ends the
   * outages and delays that earlier faults have started.
   */
  cancelPending(): Promise<void>;
  /** Counts the open connections that faults cannot affect, because they were opened before `watch`. */
  countUnwatched(): Promise<number>;
}
