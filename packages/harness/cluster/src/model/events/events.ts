// The types of the update stream that the daemon sends to watchers. It carries the status whenever
// that changes, and events. Each event has an ID from which a watcher can resume.
import type { Fault, FaultRecord } from '@corral/check';
import type { FileDamage } from '@corral/check/faults';
import type { NodeAction } from '../runtime/runtime.js';
import type { Role } from '../plan/cluster-plan.js';
import type { ClusterStatus, NodeStatus } from '../status/status.js';

/** One step that a member took in an election, according to its own log. */
export type ElectionStep = {
  /** Milliseconds since the epoch. */
  readonly at: number;
  readonly node: string;
  /** What the member did. `stood` means that it became a candidate. */
  readonly did: 'lost-leader' | 'stood' | 'voted' | 'won';
  /** The leader that the member lost, or the candidate that it voted for. */
  readonly about?: string;
};

export type ClusterEventData =
  /** A fault was injected. `fault` is the ID from the `FaultRecord`, or null for a one-shot fault. */
  | {
      readonly kind: 'fault';
      readonly fault: number | null;
      readonly spec: Fault;
      readonly damage?: readonly FileDamage[];
    }
  /**
   * A fault was healed. With `isPartial`, `spec` names the healed nodes or links, and the fault stays active
   * on the others.
   */
  | {
      readonly kind: 'healed';
      readonly fault: number;
      readonly spec: Fault;
      readonly isPartial?: true;
    }
  /** A user started, stopped, restarted or rebooted a node. */
  | { readonly kind: 'order'; readonly node: string; readonly action: NodeAction }
  | {
      readonly kind: 'member';
      readonly node: string;
      readonly role: Role;
      readonly change: 'added' | 'removed';
    }
  /** A node changed its state without any request to do so. */
  | { readonly kind: 'node'; readonly node: string; readonly state: NodeStatus['state'] }
  | {
      readonly kind: 'election';
      readonly term: number;
      readonly leader: string;
      /** The previous leader. Null for the first leader that was observed. */
      readonly before: string | null;
      /** How long the cluster had no leader and writes were blocked. Null if unknown. */
      readonly waitedMs: number | null;
      /** Sorted by time. Empty if the members' logs do not show the election. */
      readonly steps: readonly ElectionStep[];
    }
  /** A rollout of new code or a new system has started. */
  | { readonly kind: 'rollout'; readonly text: string };

/** Records an event. `at` is the event's start time in milliseconds since the epoch, and defaults to now. */
export type RecordEvent = (data: ClusterEventData, at?: number) => void;

export type ClusterEvent = ClusterEventData & {
  /** Increases with each event, even across restarts of the cluster. */
  readonly id: number;
  /** When the event happened or started, in milliseconds since the epoch. */
  readonly at: number;
  /**
   * The duration, for events that are only recorded once they are complete, such as injecting a
   * fault or adding a node.
   */
  readonly tookMs?: number;
};

/** A list of past events. `isWhole` is false if some of the requested events are no longer retained. */
export type EventHistory = { readonly events: readonly ClusterEvent[]; readonly isWhole: boolean };

/** The clients' write rate and latency over the last few seconds. */
export type WriteRates = {
  readonly at: number;
  readonly writesPerSecond: number;
  /**
   * The time from a proposal until it is applied, as the members measured it. Null if there were no
   * writes or no measurements.
   */
  readonly writeMs: { readonly p50: number; readonly p99: number } | null;
};

export type ClusterUpdate =
  | {
      readonly kind: 'status';
      readonly status: ClusterStatus;
      readonly faults: readonly FaultRecord[];
    }
  | {
      readonly kind: 'event';
      readonly event: ClusterEvent;
      /**
       * The ID to resume from if the reader disconnects after this update. Absent if that is the
       * event's own ID.
       */
      readonly resume?: number;
    }
  | { readonly kind: 'rates'; readonly rates: WriteRates }
  /** The events between the requested ID and `first` are no longer retained. */
  | { readonly kind: 'missed'; readonly first: number };
