// The witness notes these facts of requests to etcd alone.
import type { Seen } from '../../names/seen.js';

/** The answer to a request whose condition was not met. */
export const conditionUnmet = 'condition did not hold';

export type EtcdSeen = Seen & {
  /** How many leases the program held then. */
  readonly leases?: number;
  /** A write that was applied, and put a key, after an injected expiry had taken a key from its client. */
  readonly isAfterLeaseLoss?: boolean;
  /** The number of its connection, from 1 in each run. */
  readonly connection?: number;
  /** It came over the v2 API, whose events cannot be compacted away. */
  readonly isV2?: boolean;
};
