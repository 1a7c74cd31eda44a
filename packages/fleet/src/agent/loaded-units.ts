// The units on a machine, with what their agent knows of each, and the ways in which they change. A problem
// with one unit is told and kept with it, and holds up no other.
import { errorMessage } from '@corral/kit';
import type { Logger } from '@corral/kit';
import type { UnitManager } from '@corral/units';
import type { Job, Snapshot } from '../model/snapshot.js';
import { isBatch, newKnownUnit } from './known-units.js';
import type { KnownUnit, Start } from './known-units.js';

export type LoadedUnitsOptions = {
  readonly units: UnitManager;
  readonly logger: Logger;
  /** Something about a unit is different. */
  readonly onChange: (unit: string) => void;
  /** Another round has something to do. */
  readonly onWork: () => void;
};

/** Where every manager keeps the units that agents load. */
const folder = '/run/fleet/units/';
const lacksUnit = 'a required unit is not on this machine, or did not start';

export class LoadedUnits {
  readonly #options: LoadedUnitsOptions;
  readonly #byName = new Map<string, KnownUnit>();
  #needsReload = false;

  constructor(options: LoadedUnitsOptions) {
    this.#options = options;
  }

  get byName(): ReadonlyMap<string, KnownUnit> {
    return this.#byName;
  }

  /** Takes over the units that an earlier agent has left. Running ones go on. */
  async adopt(): Promise<void> {
    for (const { name, fragmentPath, activeState } of await this.#options.units.states()) {
      if (fragmentPath?.startsWith(folder) !== true || this.#byName.has(name)) continue;
      this.#set(name, { isStarted: activeState !== 'inactive' });
    }
  }

  /** Learns what the earlier agent knew, as far as the registry has kept it. */
  recall({ jobs, states }: Pick<Snapshot, 'jobs' | 'states'>, machineId: string): void {
    for (const [name, { isStarted }] of this.#byName) {
      const job = jobs.get(name);
      const state = states.get(name)?.get(machineId);
      // Nobody knows whether an old request was fulfilled, and the unit may do well.
      const asked = state?.generation ?? job?.startRequest?.generation ?? 0;
      const more = { asked, fulfilled: asked, isStarted: isStarted || hasRun(job) };
      this.#set(name, { job, hash: state?.hash ?? '', ...more });
    }
  }

  async load(job: Job): Promise<void> {
    const { name, file } = job;
    const before = this.#byName.get(name);
    const isStarted = before?.isStarted === true || hasRun(job);
    try {
      await this.#options.units.load(name, file.text);
      this.#needsReload = true;
      this.#set(name, { job, hash: file.hash, isStarted, problem: undefined });
    } catch (error) {
      this.#fail(name, { job }, error);
    }
  }

  /** Once after all loads, and before any start. */
  async reload(): Promise<void> {
    if (!this.#needsReload) return;
    this.#needsReload = false;
    await this.#options.units.daemonReload();
  }

  /** Resolves when the unit has stopped and is gone, which may take long, or could not be taken away. */
  async unload(name: string): Promise<void> {
    this.#set(name, { isLeaving: true });
    try {
      await this.#options.units.unload(name);
      this.#needsReload = true;
      this.#byName.delete(name);
      this.#options.onChange(name);
      // Others may need its place.
      this.#options.onWork();
    } catch (error) {
      this.#fail(name, { isLeaving: false }, error);
    }
  }

  async stop(name: string): Promise<void> {
    this.#set(name, { isStarted: false });
    await this.#options.units.stop(name).catch((error: unknown) => this.#fail(name, {}, error));
  }

  /** Stops what runs here and may be started elsewhere. Global units run everywhere. */
  async pause(): Promise<void> {
    const { units, logger } = this.#options;
    const movable = [...this.#byName].flatMap(([name, { job, isStarted }]) =>
      isStarted && job?.requirements.isGlobal !== true ? [name] : [],
    );
    // Those that have failed or done their work stay as they are, and are not started again.
    const active = (await units.states(movable)).filter(
      ({ activeState }) => activeState !== 'inactive' && activeState !== 'failed',
    );
    const names = active.map(({ name }) => name);
    if (names.length === 0) return;
    logger.warn('the registry is unreachable; stopping units that other machines may start', {
      units: names,
    });
    await Promise.all(names.map((name) => this.stop(name)));
  }

  /** Resolves when the manager has done it, which takes as long as the unit needs. */
  async start({ job, command }: Start): Promise<void> {
    const { name, startRequest, run } = job;
    const asked = startRequest?.generation ?? 0;
    this.#set(name, { job, isStarted: true, asked, completed: undefined });
    try {
      const result = await this.#options.units.command(command, name);
      if (result === 'dependency') {
        // The other unit may come to this machine a moment later.
        if (this.#byName.has(name)) this.#fail(name, { isStarted: false }, new Error(lacksUnit));
        return;
      }
      if (result !== 'done') {
        this.#options.logger.warn('a unit did not start', { unit: name, result });
      }
      const completed = result === 'done' && isBatch(job) ? run?.id : undefined;
      if (!this.#byName.has(name)) return;
      this.#set(name, { fulfilled: asked, problem: undefined, completed });
      if (completed !== undefined) this.#options.onWork();
    } catch (error) {
      // Another try would end in the same way until the unit has another text.
      const isRefused = await this.#isUnloadable(name);
      if (!this.#byName.has(name)) return;
      this.#fail(name, isRefused ? { fulfilled: asked } : { isStarted: false }, error);
    }
  }

  /** Whether the manager has read the unit, and cannot run it as it is. */
  async #isUnloadable(name: string): Promise<boolean> {
    const [status] = await this.#options.units.states([name]).catch(() => []);
    return status !== undefined && status.loadState !== 'loaded';
  }

  #set(name: string, change: Partial<KnownUnit>): void {
    this.#byName.set(name, { ...(this.#byName.get(name) ?? newKnownUnit), ...change });
    this.#options.onChange(name);
  }

  /** Told once: the same is tried again and again. */
  #fail(name: string, change: Partial<KnownUnit>, error: unknown): void {
    const problem = errorMessage(error);
    if (this.#byName.get(name)?.problem !== problem) {
      this.#options.logger.warn('cannot bring a unit to its target state', {
        unit: name,
        problem,
      });
    }
    this.#set(name, { ...change, problem });
  }
}

function hasRun(job: Job | undefined): boolean {
  return job?.targetState === 'launched' && job.run?.isCompleted === true;
}
