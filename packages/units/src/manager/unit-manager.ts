// The interface of a unit manager, which is either systemd or the supervisor of a node without it.
// The names of states, jobs and commands are systemd's. (systemctl(1), org.freedesktop.systemd1(5))

/** The operations that a cloud-config needs to set up a machine's units. */
export interface UnitSetup {
  /** Rereads unit files, drop-ins and links. Running units keep the configuration that they were started with. */
  daemonReload(): Promise<void>;
  /**
   * Creates the links of [Install] under /etc, or under /run with `runtime`, replacing existing
   * ones. Throws UnitError E_UNIT_FILE if systemd rejects the request.
   */
  enable(unit: string, options: { readonly runtime: boolean }): Promise<void>;
  /**
   * Runs start, stop, restart, reload, try-restart, reload-or-restart, reload-or-try-restart or
   * reset-failed. Waits for the job and returns its result, such as done, failed or skipped. Only
   * `done` means success.
   */
  command(command: string, unit: string): Promise<string>;
}

/**
 * The additional operations that a fleet agent needs. Calls for different units may run
 * concurrently. All methods throw UnitError, with E_UNIT_NAME for an invalid unit name and
 * E_UNIT_MANAGER if the manager does not respond.
 */
export interface UnitManager extends UnitSetup {
  /**
   * Writes `text` to a file in /run/fleet/units, replacing any older one, and links it into the
   * manager. A unit with [Install] is enabled until the next boot. Call `daemonReload` once after
   * all loads, before starting the unit. On failure, throws UnitError E_UNIT_FILE and leaves no
   * file behind.
   */
  load(unit: string, text: string): Promise<void>;
  /**
   * Stops the unit, waits up to TimeoutStopSec= for it to exit, and removes its links, file and
   * failed state. Does nothing if the unit does not exist. Call `daemonReload` afterward.
   */
  unload(unit: string): Promise<void>;
  /**
   * Requests a start without waiting for it. Throws UnitError E_UNIT_START if the start cannot even
   * be attempted.
   */
  start(unit: string): Promise<void>;
  /** Requests a stop without waiting for it. Does nothing if the unit does not exist. */
  stop(unit: string): Promise<void>;
  /**
   * Returns the status of the named units, in order, or by default of all units that the manager
   * has in memory. An unknown unit is reported as `not-found`, inactive and dead.
   */
  states(units?: readonly string[]): Promise<readonly UnitStatus[]>;
  /**
   * Calls `listener` for each existing unit, and again whenever its load, active or sub state
   * changes. Short-lived states may be skipped, but the latest one never is. Returns a function
   * that unsubscribes.
   */
  onChange(listener: (unit: UnitStatus) => void): () => void;
}

/** The result of a job, as systemd names it. */
export type JobResult = 'done' | 'failed' | 'skipped' | 'timeout' | 'canceled' | 'dependency';

export type LoadState =
  | 'stub'
  | 'loaded'
  | 'not-found'
  | 'bad-setting'
  | 'error'
  | 'merged'
  | 'masked';

export type ActiveState =
  | 'active'
  | 'reloading'
  | 'inactive'
  | 'failed'
  | 'activating'
  | 'deactivating'
  | 'maintenance';

/** The unit that a timer, path or socket unit starts. The times are in milliseconds since the Unix epoch. */
export type Trigger = {
  readonly unit: string;
  readonly next?: number | undefined;
  readonly last?: number | undefined;
};

export type UnitStatus = {
  readonly name: string;
  readonly loadState: LoadState;
  readonly activeState: ActiveState;
  /** running, exited, dead, failed, start-pre, auto-restart, … */
  readonly subState: string;
  /** How its last run ended: success, exit-code, signal, timeout, start-limit-hit, … */
  readonly result: string;
  /** A human-readable explanation of the state, if the manager knows more than `result`. */
  readonly reason: string | undefined;
  /** Defaults to the unit's name if it has no Description=. */
  readonly description: string;
  /** The process ID as seen inside the node. */
  readonly mainPid: number | undefined;
  /** The main file, as a path on the node. */
  readonly fragmentPath: string | undefined;
  /**
   * When the unit entered its active state, in milliseconds since the Unix epoch. Undefined before
   * the first start.
   */
  readonly since: number | undefined;
  /** Absent if the unit triggers nothing, is inactive, or the manager does not report it. */
  readonly trigger?: Trigger | undefined;
};

/** The status that a manager reports for an unknown unit. */
export function notFoundStatus(name: string): UnitStatus {
  return {
    name,
    loadState: 'not-found',
    activeState: 'inactive',
    subState: 'dead',
    result: 'success',
    reason: undefined,
    description: name,
    mainPid: undefined,
    fragmentPath: undefined,
    since: undefined,
  };
}

/** Formats the states that `onChange` compares, such as "loaded active running". */
export function formatStates(
  unit: Pick<UnitStatus, 'loadState' | 'activeState' | 'subState'>,
): string {
  return `${unit.loadState} ${unit.activeState} ${unit.subState}`;
}
