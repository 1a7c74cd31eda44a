// The trace format: what Raft members did, as plain JSON data. Each event belongs to one node and
// refers to no other event, so a member can keep its own bounded record, and the records of several
// members can be merged by time. Raft's messages and entries appear without their data.
import type { Role } from '../ready.js';

export type Trace = {
  /** Where the events come from, such as the command that reproduces them. */
  readonly source: string;
  readonly events: readonly TraceEvent[];
  /** The violation that the last event caused, if any. */
  readonly violation?: TraceViolation;
  /**
   * Set for the trace of a running cluster, whose times are milliseconds since the Unix epoch. `absent`
   * has the reason for each member whose events could not be collected, such as "paused".
   */
  readonly live?: { readonly absent: Readonly<Record<string, string>> };
};

type TraceViolation = {
  readonly invariant: string;
  /** The invariant in plain words, unless its name says it all. */
  readonly guarantee?: string | undefined;
  readonly detail: string;
  /** The log index that the violation is about. */
  readonly index?: number | undefined;
};

export type TraceEvent = {
  /** The name of a member or a client. Undefined for an event of the whole cluster, such as a fault. */
  readonly node: string | undefined;
  readonly atMs?: number | undefined;
  /** The message that caused the event. Without an ID, it matches the latest equal message that its sender sent. */
  readonly received?: TraceMessage | undefined;
  /** What happened, apart from the messages and the change of state. */
  readonly notes: string[];
  readonly sent: TraceMessage[];
  /** The member's state after the event, if it may have changed. */
  state?: MemberState;
  /** True if the event stands for a violation that was noticed later. A trace is cut around it. */
  readonly isMarked?: boolean;
};

/** `peer` is the recipient of a sent message, or the sender of a received one. */
export type TraceMessage = {
  readonly peer: string;
  readonly text: string;
  /** Tells equal messages apart, if one recorder has seen both the sending and the arrival. */
  readonly id?: number | undefined;
};

export type MemberState = {
  readonly role: Role | 'down';
  readonly term: number;
  readonly vote: string | undefined;
  readonly commit: number;
  /** A snapshot has replaced the entries before this index. */
  readonly firstIndex: number;
  /** The last index that is on the member's disk. */
  readonly stableIndex: number;
  /** The end of the log, and any earlier entries of interest, in ascending order. */
  readonly log: readonly TraceEntry[];
  /** The first entry of each of the log's latest terms, which gives the terms of the entries that `log` lacks. */
  readonly termStarts: readonly TraceEntry[];
  /** True if the member's next events are lost, so that this state is out of date. */
  readonly isStale?: boolean;
};

/** `change` describes a membership change, such as "add n4". */
export type TraceEntry = {
  readonly index: number;
  readonly term: number;
  readonly change?: string;
};
