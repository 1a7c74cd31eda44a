// An agent's record of the units on its machine, and pure functions that compare it with the
// desired units to decide what to do.
import type { Job, StartRequest } from '../model/snapshot.js';

export type KnownUnit = {
  /** The job as it was loaded. Undefined for a unit left behind by an earlier agent. */
  readonly job: Job | undefined;
  /** The hash of the loaded text. Empty if that is unknown or loading failed. */
  readonly hash: string;
  /** Whether a start was requested. Only the unit manager knows whether the unit is running. */
  readonly isStarted: boolean;
  /** The generation of the last start request that was passed to the unit manager. */
  readonly asked: number;
  /** The generation of the last start request that the unit manager finished, successfully or not. */
  readonly fulfilled: number;
  /** Whether the unit is being stopped and unloaded. */
  readonly isLeaving: boolean;
  /** The reason why the unit cannot be loaded or started. */
  readonly problem: string | undefined;
  /** The ID of the run that the unit has completed on this machine. */
  readonly completed: string | undefined;
};

type KnownUnits = ReadonlyMap<string, KnownUnit>;
type Wanted = ReadonlyMap<string, Job>;

export const newKnownUnit: KnownUnit = {
  job: undefined,
  hash: '',
  isStarted: false,
  asked: 0,
  fulfilled: 0,
  isLeaving: false,
  problem: undefined,
  completed: undefined,
};

/** A unit whose text has changed is unloaded, and later loaded again. */
export function unitsToUnload(wanted: Wanted, byName: KnownUnits): readonly string[] {
  return [...byName].flatMap(([name, { hash, isLeaving }]) => {
    const job = wanted.get(name);
    const isSame = job !== undefined && (hash === '' || hash === job.file.hash);
    return isLeaving || isSame ? [] : [name];
  });
}

/** Returns the new units, and those that failed to load. */
export function unitsToLoad(wanted: Wanted, byName: KnownUnits): readonly Job[] {
  return [...wanted.values()].filter(({ name }) => (byName.get(name)?.hash ?? '') === '');
}

export function unitsToStop(wanted: Wanted, byName: KnownUnits): readonly Job[] {
  return [...wanted.values()].filter(
    ({ name, targetState }) => targetState === 'loaded' && byName.get(name)?.isStarted === true,
  );
}

export type Start = { readonly job: Job; readonly command: StartRequest['command'] };

export function unitsToStart(wanted: Wanted, byName: KnownUnits): readonly Start[] {
  return [...wanted.values()].flatMap((job): readonly Start[] => {
    const { name, targetState, startRequest } = job;
    const known = byName.get(name);
    if (targetState !== 'launched' || known === undefined || known.hash === '') return [];
    if (!known.isStarted) return [{ job, command: 'start' }];
    const isAsked = startRequest !== undefined && startRequest.generation > known.asked;
    return isAsked ? [{ job, command: startRequest.command }] : [];
  });
}

/**
 * Whether the unit does a piece of work and exits. A oneshot that remains active afterward is not a
 * batch job, because it prepares its machine for other units and must run on each one.
 * (systemd.service(5), RemainAfterExit=)
 */
export function isBatch({ file }: Job): boolean {
  const last = (wanted: string): string =>
    file.options.findLast(({ section, name }) => section === 'Service' && name === wanted)?.value ??
    '';
  return last('Type') === 'oneshot' && !/^(1|yes|y|true|t|on)$/i.test(last('RemainAfterExit'));
}
