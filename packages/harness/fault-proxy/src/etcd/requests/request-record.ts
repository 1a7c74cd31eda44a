// The etcd-specific fields of a recorded request.
import type { KeyRange } from '../../requests/key-ranges.js';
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
  /** Set if the request went to an etcd that the application started itself. See `FaultProxy.standBefore`. */
  readonly isToOwnServer?: boolean;
  /** When the member's response arrived at the proxy, in milliseconds since the start of the run. */
  readonly respondedAt?: number;
  /**
   * The store's revision (in the v2 API, its index) in the response. For a write, this is the
   * revision that it created, and for an event, the revision of the change.
   */
  readonly revision?: number;
  /** The hexadecimal ID of the lease that the request granted, renewed, revoked or queried. */
  readonly lease?: string;
  /** The TTL of the lease that the request granted. */
  readonly ttlMs?: number;
  /** The puts and deletes that this request made, in the same order as the key ranges in `wrote`. */
  readonly writes?: readonly KeyWrite[];
  /** The watch's number within the run, starting at 1. It is set on the watch request and on the watch's events. */
  readonly watch?: number;
  /** The revision from which a watch asked for events. Undefined if it started at the current one. */
  readonly startRevision?: number;
  /** When a watch ended, in milliseconds since the start of the run. */
  readonly endedAt?: number;
  /**
   * Whether a fault or the server ended the watch. It is not set if the client ended the watch, or if a v2
   * watch ended normally after delivering its event.
   */
  readonly isInterrupted?: boolean;
  /** The key that an event is about. */
  readonly eventKey?: KeyRange;
  /** The code that sent the request, if the test runner has looked for it. See `EtcdRunOptions.findCaller`. */
  readonly caller?: RequestCaller;
};

/** The code that sent a request. */
export type RequestCaller = {
  /** The application's innermost calls, starting with the one that sent the request. Empty if they are unknown. */
  readonly frames: readonly { readonly file: string; readonly line: number }[];
  /** Whether test code sent the request without involving the application. */
  readonly isTest?: boolean;
  /** The function through which the test code entered the application, and the thread that made the call. */
  readonly entry?: { readonly name: string; readonly thread: string } | undefined;
  /**
   * What would become of an error that the application returns. It is undefined for work in the background.
   * - `checked`: the test uses it.
   * - `discarded`: the test may ignore it.
   * - `none`: the test waits for a function that has no error result.
   */
  readonly errorPath?: 'checked' | 'discarded' | 'none' | undefined;
  /** How long the proxy was blocked while it looked for the caller. */
  readonly lookupMs?: number;
};

/** A put or a delete that etcd has applied. */
export type KeyWrite = {
  readonly keys: KeyRange;
  readonly isDelete: boolean;
  /** The hexadecimal ID of the lease that a put attached to the key. */
  readonly lease?: string;
  /** Set if a put left the key's lease unchanged (`ignore_lease`). */
  readonly keepsLease?: boolean;
  /** The time to live that a write of the v2 API gave the key or directory. */
  readonly ttlMs?: number;
  /** A hash of the value that a put wrote. */
  readonly digest?: string;
};
