// Failover modes, which determine what clients see when the leader is lost.
export const failoverModes = [
  /**
   * Behave like etcd: requests sent to the lost leader have an unknown outcome, followers wait for
   * the election timeout, and a member falls silent while a save is overdue.
   */
  'etcd',
  /**
   * Minimize disruption: lost requests are retried, a killed leader is replaced immediately, and a
   * leader with a slow disk keeps leading.
   */
  'quick',
] as const;
export type FailoverMode = (typeof failoverModes)[number];
