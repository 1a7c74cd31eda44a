// An agent's record of the units on its machine, and pure functions that compare it with the
// desired units to decide what to do.
import type { Job, StartRequest } from '../model/snapshot.js';

/**
 * The agent's record of one unit. The field names appear in the JSON that fleetd prints on SIGUSR1,
 * so they must not change.
 */
export type UnitRecord = {
  /** The job as it was loaded. Undefined for a unit left behind by an earlier agent. */
  readonly job: Job | undefined;
  /** The hash of the loaded unit text. Empty if it is unknown or loading failed. */
  readonly hash: string;
  /** Whether a start was requested. Only the unit manager knows whether the unit is running. */
  readonly isStarted: boolean;
  /** The generation of the last start request that was passed to the unit manager. */
  readonly asked: number;
  /** The generation of the last start request that the unit manager finished, successfully or not. */
  readonly fulfilled: number;
  readonly isLeaving: boolean;
  /** The reason why the unit cannot be loaded or started. */
  readonly problem: string | undefined;
  /** The ID of the run that the unit has completed on this machine. */
  readonly completed: string | undefined;
};

type UnitRecords = ReadonlyMap<string, UnitRecord>;
type DesiredUnits = ReadonlyMap<string, Job>;

export const emptyUnitRecord: UnitRecord = {
  job: undefined,
  hash: '',
  isStarted: false,
  asked: 0,
  fulfilled: 0,
  isLeaving: false,
  problem: undefined,
  completed: undefined,
};

/**
 * Returns the units that are no longer wanted or whose text has changed. A changed unit is loaded
 * again in a later round.
 */
export function unitsToUnload(desired: DesiredUnits, byName: UnitRecords): readonly string[] {
  return [...byName].flatMap(([name, { hash, isLeaving }]) => {
    const job = desired.get(name);
    const isUpToDate = job !== undefined && (hash === '' || hash === job.file.hash);
    return isLeaving || isUpToDate ? [] : [name];
  });
}

/** Returns the new units, and those that failed to load. */
export function unitsToLoad(desired: DesiredUnits, byName: UnitRecords): readonly Job[] {
  return [...desired.values()].filter(({ name }) => (byName.get(name)?.hash ?? '') === '');
}

export function unitsToStop(desired: DesiredUnits, byName: UnitRecords): readonly Job[] {
  return [...desired.values()].filter(
    ({ name, targetState }) => targetState === 'loaded' && byName.get(name)?.isStarted === true,
  );
}

export type StartAction = { readonly job: Job; readonly command: StartRequest['command'] };

export function unitsToStart(desired: DesiredUnits, byName: UnitRecords): readonly StartAction[] {
  return [...desired.values()].flatMap((job): readonly StartAction[] => {
    const { name, targetState, startRequest } = job;
    const tracked = byName.get(name);
    if (targetState !== 'launched' || tracked === undefined || tracked.hash === '') return [];
    if (!tracked.isStarted) return [{ job, command: 'start' }];
    const hasNewRequest = startRequest !== undefined && startRequest.generation > tracked.asked;
    return hasNewRequest ? [{ job, command: startRequest.command }] : [];
  });
}

/**
 * Whether the unit is a batch job, that is, a oneshot without RemainAfterExit=. A oneshot that
 * stays active sets up its machine for other units, so it must run again on each machine.
 * (systemd.service(5))
 */
export function isBatchJob({ file }: Job): boolean {
  const lastValue = (optionName: string): string =>
    file.options.findLast(({ section, name }) => section === 'Service' && name === optionName)
      ?.value ?? '';
  return (
    lastValue('Type') === 'oneshot' && !/^(1|yes|y|true|t|on)$/i.test(lastValue('RemainAfterExit'))
  );
}
