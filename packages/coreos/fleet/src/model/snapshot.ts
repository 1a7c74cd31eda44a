// The cluster state as described by the registry, in sorted order. The engine, agents, API and
// clients work on these values, and only registry/ knows how they are stored.
import type { Requirements } from './requirements.js';
import type { UnitFile } from './unit-text.js';

/**
 * The states that a user can request for a unit: only stored (`inactive`), assigned to a machine
 * (`loaded`), or also started there (`launched`).
 */
export const targetStates = ['inactive', 'loaded', 'launched'] as const;
export type TargetState = (typeof targetStates)[number];

export type Machine = {
  readonly id: string;
  readonly publicIp: string;
  /** The metadata that the machine reports, merged with the changes that users have made through the API. */
  readonly metadata: ReadonlyMap<string, string>;
  /** If set, the machine's engine never becomes the leader. */
  readonly isEngineDisabled: boolean;
  /** Set if the machine casts outage votes, and its engine polls for them before it moves units. */
  readonly canVote?: boolean;
  readonly version: string;
};

/** A user's request to start a launched unit again. */
export type StartRequest = {
  /** Increases with each request. */
  readonly generation: number;
  /** `start` has no effect on a running unit. */
  readonly command: 'start' | 'restart';
};

/** A unit that a user has submitted. */
export type Job = {
  readonly name: string;
  readonly file: UnitFile;
  readonly requirements: Requirements;
  readonly targetState: TargetState;
  /** The ID of the machine on which the unit is placed. Global units have none. */
  readonly target: string | undefined;
  /** The ID of the machine that has started the unit. */
  readonly launchedOn: string | undefined;
  readonly startRequest: StartRequest | undefined;
  /** The current run of the unit. It records whether a batch unit has already completed. */
  readonly run?: Run;
};

/**
 * One requested execution of a unit that exits by itself. Once any machine has completed it, it is
 * not repeated.
 */
export type Run = {
  /** The store's index at which the unit's target state was last written. */
  readonly id: string;
  readonly isCompleted: boolean;
};

/** The systemd state of one unit, as reported by one machine. */
export type UnitState = {
  readonly unit: string;
  readonly machineId: string;
  readonly loadState: string;
  readonly activeState: string;
  readonly subState: string;
  /** The hash of the running unit's text. Empty if the machine does not report it. */
  readonly hash: string;
  /** The generation of the last start request that the machine has fulfilled. */
  readonly generation?: number | undefined;
};

/** The engine lease, which names the machine whose engine places units. */
export type Lease = {
  readonly machineId: string;
  readonly version: number;
  readonly ttlMs: number;
  /** The store's index of the lease, for compare-and-swap. */
  readonly index: number;
};

/** The part of the cluster state on which scheduling decisions are based. */
export type SchedulingState = {
  /** Keyed by machine ID. */
  readonly machines: ReadonlyMap<string, Machine>;
  /** Keyed by unit name. */
  readonly jobs: ReadonlyMap<string, Job>;
  /** The store's index at the time of the read. Later changes have a higher index. */
  readonly index: number;
};

export type Snapshot = SchedulingState & {
  /** Keyed by unit name, then by machine ID. The states of a destroyed unit linger briefly. */
  readonly states: ReadonlyMap<string, ReadonlyMap<string, UnitState>>;
  readonly lease: Lease | undefined;
};

/**
 * Returns a unit's current state, as opposed to its target state. `launched` only means that a
 * start was requested. Use `UnitState` to tell whether the unit is running. A global unit has no
 * overall state, and is reported as inactive.
 */
export function currentState(snapshot: Snapshot, { name, target, launchedOn }: Job): TargetState {
  const isReported = snapshot.states.get(name)?.has(target ?? '') === true;
  if (target === undefined || !isReported) return 'inactive';
  return launchedOn === target ? 'launched' : 'loaded';
}
