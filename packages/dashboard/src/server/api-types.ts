// The HTTP API as JSON: what `curl` reads and sends, and the page too. docs/dashboard.md describes it, and
// /api/v1/openapi.json for machines. All paths are below the address with the token.
//
//   GET    api/v1/status               Standing
//   GET    api/v1/events?after=ID      ClusterNews as server-sent events; an event has its number as id
//   POST   api/v1/faults               FaultOrder    -> FaultRecord, or null for one that is over at once
//   POST   api/v1/heal                 HealTarget    -> Standing
//   POST   api/v1/fail-next            FailureOrder  -> NextFailure
//   GET    api/v1/fail-next/ID?waitMs=N   NextFailure: at once when it is over, else as soon as it is, or after N ms
//   DELETE api/v1/fail-next            null; those that wait are undone, as by heal
//   POST   api/v1/nodes/NAME/ACTION    start, stop, restart, reboot -> Standing
//   GET    api/v1/logs?node=N&unit=U&since=ISO&tail=N&follow=1   LogLine as server-sent events
//   GET    api/v1/keys/PATH?...        what /v2/keys/PATH of a member answers, also with wait=true; PUT, POST, DELETE too
//   GET    api/v1/fleet                FleetStatus, or null without fleet
//   GET    api/v1/locks                Locks
//   GET    api/v1/discovery            Discovery, or null without a token
//   GET    api/v1/openapi.json
//   GET    metrics                     of all members, each line with the label node
//   GET    cloud-config/               the validator
//
// An error has the status that fits it, and Refusal as its body. A stream that cannot go on ends with a message of
// the type `refusal`, which has the same as its data.
import type { Remedy } from '@corral/kit';
import type { ClusterStatus } from '@corral/cluster';
import type { FaultRecord, FaultSpec } from '@corral/trials';

/** The cluster's status and its active faults. The OpenAPI schema is named `StatusResponse`. */
export type StatusResponse = {
  readonly status: ClusterStatus;
  readonly faults: readonly FaultRecord[];
};

export type FaultRequest = {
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
  /**
   * The machines that hold the lock. `id` is the machine ID, and `node` is the node's name if the
   * machine belongs to this cluster.
   */
  readonly holders: readonly {
    readonly id: string;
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
