// Failover modes, which determine what clients see when the leader is lost.
export const failoverModes = [
  /**
   * Behave like etcd: requests sent to the lost leader have an unknown outcome, and followers wait
   * for the election timeout.
   */
  'etcd',
  /** Minimize disruption: lost requests are retried, and a killed leader is replaced immediately. */
  'quick',
] as const;
export type FailoverMode = (typeof failoverModes)[number];
