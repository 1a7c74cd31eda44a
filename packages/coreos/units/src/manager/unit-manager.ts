// The interface of a unit manager, which is either systemd or the supervisor of a node without it.
// The names of states, jobs and commands are systemd's. (systemctl(1), org.freedesktop.systemd1(5))

/** The operations that a cloud-config needs to set up a machine's units. */
export interface UnitSetup {
  /** Rereads unit files, drop-ins and links. Running units keep the configuration that they were started with. */
  daemonReload(): Promise<void>;
  /**
   * Creates or replaces the links that the unit's [Install] section specifies. They go under /etc,
   * or under /run if `runtime` is set. Throws UnitError E_UNIT_FILE if systemd rejects the request.
   */
  enable(unit: string, options: { readonly runtime: boolean }): Promise<void>;
  /**
   * Runs a systemctl command on the unit, waits for the job, and returns its result. Only the
   * result `done` means success. The commands are start, stop, restart, reload, try-restart,
   * reload-or-restart, reload-or-try-restart and reset-failed.
   */
  command(command: string, unit: string): Promise<string>;
}

/**
 * Extends `UnitSetup` with the operations that a fleet agent needs. Calls for different units may
 * run concurrently. Methods fail with UnitError: E_UNIT_NAME for an invalid unit name, and
 * E_UNIT_MANAGER if the manager does not respond.
 */
export interface UnitManager extends UnitSetup {
  /**
   * Installs a unit by writing `text` to /run/fleet/units and linking it, replacing any earlier
   * version. A unit with an [Install] section is also enabled until the next boot. After loading
   * all units, call `daemonReload` once before starting them. On failure, throws UnitError
   * E_UNIT_FILE and leaves no file behind.
   */
  load(unit: string, text: string): Promise<void>;
  /**
   * Stops the unit, waits up to TimeoutStopSec= for it to exit, and removes its links, file and
   * failed state. Does nothing if the unit does not exist. Call `daemonReload` afterward. Even if the call
   * fails, the unit may be unable to start until it is loaded again.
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
   * Returns the status of the named units, in the same order. Without `units`, returns all units
   * that the manager has in memory. An unknown unit is reported as `not-found`, inactive and dead.
   */
  states(units?: readonly string[]): Promise<readonly UnitStatus[]>;
  /**
   * Lists the units whose files `load` has written, except templates. A manager may provide this so
   * that callers need not request the states of all units.
   */
  installedNames?(): Promise<readonly string[]>;
  /**
   * Calls `listener` for each existing unit, and again whenever its load, active or sub state
   * changes. Short-lived states may be skipped, but the latest one never is. Returns a function
   * that unsubscribes. To save work, the manager may skip units while `isWanted` rejects them.
   */
  onChange(listener: (unit: UnitStatus) => void, isWanted?: (name: string) => boolean): () => void;
}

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

/**
 * Describes what a timer, path or socket unit starts. For a timer, `next` and `last` are its elapse
 * times in milliseconds since the Unix epoch.
 */
export type Trigger = {
  readonly unit: string;
  readonly next?: number | undefined;
  readonly last?: number | undefined;
};

export type UnitStatus = {
  readonly name: string;
  readonly loadState: LoadState;
  readonly activeState: ActiveState;
  /** The detailed state, such as running, exited, dead, failed, start-pre or auto-restart. */
  readonly subState: string;
  /** How the unit's last run ended, such as success, exit-code, signal, timeout or start-limit-hit. */
  readonly result: string;
  /** A human-readable explanation of the state, if the manager knows more than `result`. */
  readonly reason: string | undefined;
  /** Defaults to the unit's name if it has no Description=. */
  readonly description: string;
  /** The process ID as seen inside the node. */
  readonly mainPid: number | undefined;
  /** The path of the main unit file, as seen inside the node. */
  readonly fragmentPath: string | undefined;
  /** When `activeState` last changed, in milliseconds since the Unix epoch. Undefined before the first start. */
  readonly since: number | undefined;
  /**
   * The unit that this one starts. Absent if there is none, if this unit is inactive, or if the
   * manager does not report triggers.
   */
  readonly trigger?: Trigger | undefined;
};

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
