// The news that the keeper tells all who watch a cluster, in one stream: how things stand whenever that has
// changed, and what happened, each event with a number by which a watcher goes on after a pause.
import type { Fault, FaultRecord } from '@corral/trials';
import type { NodeAction } from '../runtime/runtime.js';
import type { Role } from '../plan/cluster-plan.js';
import type { ClusterStatus, NodeStatus } from '../status/status.js';

/** A member's part in an election, as its own log says. */
export type ElectionStep = {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly node: string;
  readonly did: 'lost-leader' | 'stood' | 'voted' | 'won';
  /** Whom it lost, or voted for. */
  readonly about?: string;
};

export type Happening =
  /** `fault` is its number, as in FaultRecord; null for one that is over at once. */
  | { readonly kind: 'fault'; readonly fault: number | null; readonly spec: Fault }
  | { readonly kind: 'healed'; readonly fault: number; readonly spec: Fault }
  /** Done on purpose, without being a fault. */
  | { readonly kind: 'order'; readonly node: string; readonly action: NodeAction }
  | {
      readonly kind: 'member';
      readonly node: string;
      readonly role: Role;
      readonly change: 'added' | 'removed';
    }
  /** A node came or went, and nobody had asked for it. */
  | { readonly kind: 'node'; readonly node: string; readonly state: NodeStatus['state'] }
  | {
      readonly kind: 'election';
      readonly term: number;
      readonly leader: string;
      /** Null for the first leader that was seen. */
      readonly before: string | null;
      /** How long nobody led, so that writes waited; null where that is not known. */
      readonly waitedMs: number | null;
      /** By their time; empty where the members' logs do not say. */
      readonly steps: readonly ElectionStep[];
    }
  /** Other code or another system went to the nodes. */
  | { readonly kind: 'rollout'; readonly text: string };

/** `at`: when it began, if that was earlier than now. Milliseconds since 1970. */
export type TellHappening = (happening: Happening, at?: number) => void;

export type ClusterEvent = Happening & {
  /** Grows from one event to the next, also when the cluster starts again. */
  readonly id: number;
  /** When it happened, or began: milliseconds since 1970. */
  readonly at: number;
  /** From `at` until it was done, for events that are told only then, such as the end of a node. */
  readonly tookMs?: number;
};

/** Events by their numbers; not whole where some are not kept any more. */
export type Past = { readonly events: readonly ClusterEvent[]; readonly isWhole: boolean };

/** The writes of clients within the last seconds. */
export type Rates = {
  readonly at: number;
  readonly writesPerSecond: number;
  /** From proposal to commit, as the leader measured it; null without a write or a measurement. */
  readonly writeMs: { readonly p50: number; readonly p99: number } | null;
};

export type ClusterNews =
  | {
      readonly kind: 'status';
      readonly status: ClusterStatus;
      readonly faults: readonly FaultRecord[];
    }
  | {
      readonly kind: 'event';
      readonly event: ClusterEvent;
      /** Where a reader that breaks off here goes on, if that is not behind the event's number. */
      readonly resume?: number;
    }
  | { readonly kind: 'rates'; readonly rates: Rates }
  /** Events between the one that was asked for and `first` are not kept any more. */
  | { readonly kind: 'missed'; readonly first: number };
