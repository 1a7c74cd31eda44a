// What any manager of units can do: systemd, or the supervisor of a node that has none. Words for states,
// jobs and commands are systemd's. (systemctl(1), org.freedesktop.systemd1(5))

/** The part with which a cloud-config sets up the units of a machine. */
export interface UnitSetup {
  /** Unit files, drop-ins and links count as they are now. What runs goes on as it was started. */
  daemonReload(): Promise<void>;
  /**
   * Makes the links of [Install], in place of others: below /etc or, with `runtime`, below /run. Throws
   * UnitError E_UNIT_FILE where systemd refuses.
   */
  enable(unit: string, options: { readonly runtime: boolean }): Promise<void>;
  /**
   * start, stop, restart, reload, try-restart, reload-or-restart, reload-or-try-restart or reset-failed;
   * waits for the job and gives its result: done, failed, skipped, … Only `done` is success.
   */
  command(command: string, unit: string): Promise<string>;
}

/**
 * What an agent needs besides. Calls for different units may go on at the same time. All throw UnitError:
 * E_UNIT_NAME for a text that is no name of a unit, E_UNIT_MANAGER where the manager does not answer.
 */
export interface UnitManager extends UnitSetup {
  /**
   * Writes the text to a file in /run/fleet/units, links it into the manager, and enables a unit with
   * [Install] until the next boot. An older file of this name is replaced. Call daemonReload() before the
   * unit is started: once, after all loads. Throws UnitError E_UNIT_FILE, and then no file is left.
   */
  load(unit: string, text: string): Promise<void>;
  /**
   * Stops the unit, waits for its end (TimeoutStopSec= at most), and removes its links, its file and its
   * failed state. Does nothing for a unit that is not there. Call daemonReload() afterwards.
   */
  unload(unit: string): Promise<void>;
  /** Asks for a start and does not wait for it. Throws UnitError E_UNIT_START where none can be tried. */
  start(unit: string): Promise<void>;
  /** Asks for a stop and does not wait for it. Does nothing for a unit that is not there. */
  stop(unit: string): Promise<void>;
  /**
   * The units of these names, in this order; without names, all that the manager has in memory. A name
   * that it does not know is `not-found`, inactive and dead.
   */
  states(units?: readonly string[]): Promise<readonly UnitStatus[]>;
  /**
   * Calls back for each unit that there is, and again when its load, active or sub state differs, until the
   * function that it returns is called. Short states may be left out; the last one never is.
   */
  onChange(listener: (unit: UnitStatus) => void): () => void;
}

/** The result of a job, in systemd's words. */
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

/** The unit that a timer, a path or a socket starts, and when; in milliseconds since the Unix epoch. */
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
  /** Why it is so, in words for people, where the manager has more to tell than its result. */
  readonly reason: string | undefined;
  /** The name where the unit has no Description=. */
  readonly description: string;
  /** As the node numbers it. */
  readonly mainPid: number | undefined;
  /** The main file, as a path on the node. */
  readonly fragmentPath: string | undefined;
  /** When the active state began, in milliseconds since the Unix epoch; undefined before the first start. */
  readonly since: number | undefined;
  /** Absent where it starts none, is down, or the manager does not tell. */
  readonly trigger?: Trigger | undefined;
};

/** What a manager says of a name that it does not know. */
export function unknownUnit(name: string): UnitStatus {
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

/** "loaded active running": what changes are told for. */
export function stateWords(
  unit: Pick<UnitStatus, 'loadState' | 'activeState' | 'subState'>,
): string {
  return `${unit.loadState} ${unit.activeState} ${unit.subState}`;
}
