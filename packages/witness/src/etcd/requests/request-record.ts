// The etcd-specific fields of a recorded request.
import type { RecordedRequest } from '../../requests/types.js';

/** The response summary for a request whose condition was not met. */
export const conditionUnmet = 'condition did not hold';

export type EtcdRequestRecord = RecordedRequest & {
  /** The number of leases that the application held at the time of the request. */
  readonly leases?: number;
  /**
   * Whether this request successfully put a key after an injected lease expiry had deleted one of
   * its client's keys.
   */
  readonly isAfterLeaseLoss?: boolean;
  /** The number of the connection that carried the request. Numbering starts at 1 in each run. */
  readonly connection?: number;
  /** Whether the request used the v2 API, whose events cannot be compacted. */
  readonly isV2?: boolean;
};
