// Failover modes, which determine what clients see when the leader is lost.
export const failovers = [
  /** Behave like etcd: lost requests have an unknown outcome, and an election waits for its timeout. */
  'etcd',
  /** Minimize disruption: lost requests are retried, and a killed leader is replaced immediately. */
  'quick',
] as const;
export type Failover = (typeof failovers)[number];
