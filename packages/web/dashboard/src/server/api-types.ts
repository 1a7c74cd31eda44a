// The JSON types of the HTTP API, which the dashboard and other clients use. docs/reference/dashboard.md is
// the reference, and api/v1/openapi.json the machine-readable description. All paths are relative
// to the dashboard's URL, which includes the token.
//
//   GET    api/v1/status                  StatusResponse
//   GET    api/v1/events?after=ID         ClusterUpdate as server-sent events, with the event's ID
//   POST   api/v1/faults                  FaultRequest -> FaultRecord, or null if it is instantaneous
//   POST   api/v1/heal                    HealTarget -> StatusResponse
//   POST   api/v1/fail-next               RequestFaultSpec -> RequestFaultStatus
//   GET    api/v1/fail-next/ID?waitMs=N   RequestFaultStatus, after waiting up to N ms for it to finish
//   DELETE api/v1/fail-next               null; cancels the pending request faults, as heal does
//   POST   api/v1/nodes/NAME/ACTION       start, stop, restart or reboot -> StatusResponse
//   GET    api/v1/logs?node=N&unit=U&since=ISO&tail=N&follow=1   LogLine as server-sent events
//   GET    api/v1/keys/PATH?...           a member's /v2/keys/PATH; also watches, PUT, POST, DELETE
//   GET    api/v1/fleet                   FleetStatus, or null if fleet is not running
//   GET    api/v1/locks                   Locks
//   GET    api/v1/discovery               Discovery, or null if there is no discovery token
//   GET    api/v1/openapi.json
//   GET    metrics                        the metrics of all members, with a `node` label
//   GET    cloud-config/                  the cloud-config validator
//
// A failed request gets a matching HTTP status and an `ErrorResponse` body. A stream that fails
// ends with a message of type `refusal`, whose data is an `ErrorResponse`.
import type { Remedy } from '@corral/kit';
import type { ClusterStatus } from '@corral/cluster';
import type { FaultRecord, FaultSpec } from '@corral/check';

/** The cluster's status and its active faults. The OpenAPI schema is named `Standing`. */
export type StatusResponse = {
  readonly status: ClusterStatus;
  readonly faults: readonly FaultRecord[];
};

export type FaultRequest = {
  /** Makes an instantaneous fault respond with its spec and reach instead of null. */
  readonly reach?: boolean;

  readonly spec: FaultSpec;
  /** Heal the fault automatically after this many milliseconds. */
  readonly forMs?: number;
};

export type ErrorResponse = {
  /** The error code that the CLI also prints, such as E_UNKNOWN_NODE. */
  readonly id: string;
  readonly message: string;
  readonly remedies: readonly Remedy[];
};

/** locksmith's reboot locks, one per group. Machines without a group use the group ''. */
export type Locks = readonly {
  readonly group: string;
  readonly max: number;
  readonly holders: readonly {
    /** The machine ID. */
    readonly id: string;
    /** The node's name, or null if the machine is not part of this cluster. */
    readonly node: string | null;
    /** When the lock was acquired, in ISO 8601. Null if the program that acquired it did not record the time. */
    readonly since: string | null;
    readonly reason: string | null;
  }[];
  /** Explains why the lock cannot be changed and how to fix that. Null if there is no problem. */
  readonly problem: string | null;
}[];

export type Discovery = {
  readonly url: string;
  readonly token: string;
  readonly size: number;
  /** The registered members, in registration order. */
  readonly seats: readonly { readonly id: string; readonly name: string; readonly url: string }[];
};
