// Loads, starts, stops and unloads the units on a machine, and keeps the agent's record of each. A
// problem with one unit is logged and recorded with that unit, and does not block the others.
import { errorMessage } from '@corral/kit';
import type { Logger } from '@corral/kit';
import type { UnitManager } from '@corral/units';
import { readRequirements } from '../model/requirements.js';
import type { Job, Snapshot } from '../model/snapshot.js';
import { parseUnitText } from '../model/unit-text.js';
import { DependentUnits, listDefaultTriggers } from './dependent-units.js';
import { isBatchJob, emptyUnitRecord } from './unit-records.js';
import type { UnitRecord, StartAction } from './unit-records.js';

type LoadedUnitsOptions = {
  readonly units: UnitManager;
  readonly readUnitFile: (path: string) => Promise<string>;
  readonly logger: Logger;
  readonly onChange: (unit: string) => void;
  readonly requestReconcile: () => void;
};

/** The directory in which every unit manager stores the units that agents load. */
const fleetUnitDir = '/run/fleet/units/';
const unloadAttemptsMax = 3;
const missingDependencyMessage = 'a required unit is not on this machine, or did not start';

export class LoadedUnits {
  readonly #options: LoadedUnitsOptions;
  readonly #byName = new Map<string, UnitRecord>();
  /** Adopted units have no job until the registry responds, so their files tell which are global. */
  readonly #adoptedGlobals = new Set<string>();
  /** Units whose files the fence has removed. They keep their records, and must be loaded again. */
  readonly #fenced = new Set<string>();
  /** Movable units whose files are gone. systemd can still start them until its next reload. */
  readonly #removed = new Set<string>();
  /** Units whose unload may have begun. The unit manager may reject their starts until the next load. */
  readonly #blocked = new Set<string>();
  readonly #dependents: DependentUnits;
  readonly #pendingLoads = new Set<string>();
  readonly #pendingStarts = new Set<StartAction>();
  #lastReload: Promise<void> = Promise.resolve();
  #adoption: Promise<void> | undefined;
  #needsReload = false;

  constructor(options: LoadedUnitsOptions) {
    this.#options = options;
    this.#dependents = new DependentUnits(options.units);
  }

  get byName(): ReadonlyMap<string, UnitRecord> {
    return this.#byName;
  }

  /** Returns the units that an engine may move, and that this machine may still run. */
  listMovable(): readonly string[] {
    return [...[...this.#byName.keys()].filter((name) => this.#isMovable(name)), ...this.#removed];
  }

  /** Whether the unit must be loaded again before it can start. */
  isBlocked(name: string): boolean {
    return this.#blocked.has(name);
  }

  /** Adopts the units left behind by an earlier agent, unless that is done. Running units keep running. */
  adopt(): Promise<void> {
    this.#adoption ??= this.#adoptUnits().catch((error: unknown) => {
      this.#adoption = undefined;
      throw error;
    });
    return this.#adoption;
  }

  /** Rebuilds the records of adopted units from the states that the earlier agent published to the registry. */
  restore({ jobs, states }: Pick<Snapshot, 'jobs' | 'states'>, machineId: string): void {
    for (const [name, { isStarted }] of this.#byName) {
      const job = jobs.get(name);
      const state = states.get(name)?.get(machineId);
      // Treat an earlier start request as fulfilled. Its outcome is unknown, and repeating it could
      // restart a healthy unit.
      const generation = state?.generation ?? job?.startRequest?.generation ?? 0;
      const progress = {
        asked: generation,
        fulfilled: generation,
        isStarted: isStarted || hasCompletedRun(job),
      };
      this.#update(name, { job, hash: state?.hash ?? '', ...progress });
    }
  }

  async load(job: Job): Promise<void> {
    const { name, file } = job;
    const previous = this.#byName.get(name);
    const isStarted = previous?.isStarted === true || hasCompletedRun(job);
    if (!job.requirements.isGlobal) this.#pendingLoads.add(name);
    try {
      await this.#options.units.load(name, file.text);
      this.#blocked.delete(name);
      this.#fenced.delete(name);
      this.#removed.delete(name);
      this.#needsReload = true;
      this.#update(name, {
        job,
        hash: file.hash,
        isStarted,
        problem: undefined,
        ...findCompletedRequest(job),
      });
    } catch (error) {
      this.#recordProblem(name, { job }, error);
    } finally {
      this.#pendingLoads.delete(name);
    }
  }

  /** Runs a daemon-reload if unit files have changed. Call this once after all loads and before any start. */
  reload(): Promise<void> {
    // Reloads run in sequence, so that one of them serves all callers that have waited meanwhile.
    const run = (): Promise<void> => this.#reloadIfNeeded();
    this.#lastReload = this.#lastReload.then(run, run);
    return this.#lastReload;
  }

  /**
   * Stops and removes a unit, which may take a long time. A failure is recorded with the unit
   * instead of thrown.
   */
  async unload(name: string): Promise<void> {
    this.#update(name, { isLeaving: true });
    try {
      await this.#removeFile(name);
      this.#byName.delete(name);
      this.#blocked.delete(name);
      this.#fenced.delete(name);
      this.#options.onChange(name);
      // Reconcile again, because conflicting units may be waiting for this unit to be unloaded.
      this.#options.requestReconcile();
    } catch (error) {
      this.#recordProblem(name, { isLeaving: false }, error);
    }
  }

  /**
   * For a shutdown, after which no round retries a failure and other machines start the units. The
   * signal that ends fleetd can also end the `systemctl` that it has just started.
   */
  async unloadAll(): Promise<void> {
    for (let attempt = 1; attempt <= unloadAttemptsMax; attempt++) {
      await this.adopt().catch((error: unknown) => {
        if (attempt === unloadAttemptsMax) throw error;
      });
      await Promise.all([...this.#byName.keys()].map((name) => this.unload(name)));
    }
  }

  async stop(name: string): Promise<void> {
    this.#update(name, { isStarted: false });
    try {
      await this.#options.units.stop(name);
    } catch (error) {
      this.#recordProblem(name, {}, error);
    }
  }

  /**
   * Stops every unit that an engine may move, however it was started. Also removes the unit's file, so that
   * no timer, socket or dependency can start it again. Rejects if another attempt is needed.
   */
  async fenceMovable(): Promise<void> {
    await this.adopt();
    const movable = [...this.#byName.keys()].filter(
      (name) => this.#isMovable(name) && !this.#fenced.has(name),
    );
    const loading = [...this.#pendingLoads];
    const starting = new Set([...this.#pendingStarts].map(({ job }) => job.name));
    const dependents = new Map(movable.map((name) => [name, this.#listPossibleDependents(name)]));
    const active = new Set(
      await this.#filterActive([...new Set([movable, ...dependents.values()].flat())]),
    );
    for (const [name, candidates] of dependents)
      this.#dependents.record(
        name,
        candidates.filter((candidate) => active.has(candidate)),
      );
    // Skip units that have already failed or finished. Marking them as stopped would make the agent
    // start them again later.
    const names = movable.filter(
      (name) =>
        this.#byName.get(name)?.isLeaving === false && (active.has(name) || starting.has(name)),
    );
    if (names.length > 0) {
      this.#options.logger.warn(
        'the registry is unreachable; stopping units that other machines may start',
        {
          units: names,
        },
      );
    }
    for (const name of names) this.#update(name, { isStarted: false });
    // Reject at the first failure, so that a slow stop of one unit does not delay the retry of another.
    await Promise.all([
      ...movable.filter((name) => !loading.includes(name)).map((name) => this.#fence(name)),
      ...loading.map((name) => Promise.reject(new Error(`${name} is still being loaded`))),
    ]);
    await this.reload();
    if (
      this.#removed.size > 0 ||
      movable.some((name) => this.#byName.has(name) && !this.#fenced.has(name))
    )
      throw new Error('some units are still stopping');
  }

  /** Recovers the units that went down with a fenced unit that is loaded again. Call this before any start. */
  async recoverDependents(): Promise<void> {
    const { units, logger } = this.#options;
    const isLoaded = (name: string): boolean => this.#byName.has(name) && !this.isBlocked(name);
    for (const unit of await this.#dependents.takeStopped(isLoaded)) {
      if (this.#byName.has(unit)) {
        this.#update(unit, { isStarted: false });
        continue;
      }
      await units.start(unit).catch((error: unknown) => {
        logger.warn('cannot start a unit again after fencing', {
          unit,
          problem: errorMessage(error),
        });
      });
    }
  }

  /** Starts or restarts a unit, and resolves when the unit manager has finished the job. */
  async start(action: StartAction): Promise<void> {
    const { job, command } = action;
    const { name, startRequest, run } = job;
    const generation = startRequest?.generation ?? 0;
    this.#update(name, { job, isStarted: true, asked: generation, completed: undefined });
    this.#pendingStarts.add(action);
    try {
      const result = await this.#options.units.command(command, name);
      if (result === 'dependency') {
        // Retry later, because the required unit may arrive on this machine shortly.
        if (this.#byName.has(name))
          this.#recordProblem(name, { isStarted: false }, new Error(missingDependencyMessage));
        return;
      }
      if (result !== 'done') {
        this.#options.logger.warn('a unit did not start', { unit: name, result });
      }
      const completed = result === 'done' && isBatchJob(job) ? run?.id : undefined;
      if (!this.#byName.has(name)) return;
      this.#update(name, { fulfilled: generation, problem: undefined, completed });
      if (completed !== undefined) this.#options.requestReconcile();
    } catch (error) {
      // Retry the start later, unless the unit file is invalid. An invalid file would keep failing
      // until its text changes.
      const isUnloadable = await this.#isUnloadable(name);
      if (!this.#byName.has(name)) return;
      this.#recordProblem(
        name,
        isUnloadable ? { fulfilled: generation } : { isStarted: false },
        error,
      );
    } finally {
      this.#pendingStarts.delete(action);
    }
  }

  #isMovable(name: string): boolean {
    return !(this.#byName.get(name)?.job?.requirements.isGlobal ?? this.#adoptedGlobals.has(name));
  }

  /** Omits batch jobs, because a job that has finished looks like one that was stopped. */
  #listPossibleDependents(unit: string): readonly string[] {
    const globals = [...this.#byName].flatMap(([name, { job }]) =>
      this.#isMovable(name) || (job !== undefined && isBatchJob(job)) ? [] : name,
    );
    return [...globals, ...listDefaultTriggers(unit).filter((name) => !this.#byName.has(name))];
  }

  async #fence(name: string): Promise<void> {
    const record = this.#byName.get(name);
    if (record === undefined) return;
    if (record.isLeaving) throw new Error(`${name} is still stopping`);
    // The agent skips a leaving unit, so it cannot start this one too early if the registry returns.
    this.#update(name, { isLeaving: true });
    try {
      await this.#removeFile(name);
      this.#fenced.add(name);
      // Reload now, because other units may take long to stop.
      await this.reload();
    } finally {
      if (this.#byName.has(name)) this.#update(name, { isLeaving: false });
      this.#options.requestReconcile();
    }
  }

  async #removeFile(name: string): Promise<void> {
    this.#blocked.add(name);
    await this.#options.units.unload(name);
    this.#needsReload = true;
    if (this.#isMovable(name)) this.#removed.add(name);
  }

  async #reloadIfNeeded(): Promise<void> {
    const { units } = this.#options;
    const removed = [...this.#removed];
    if (this.#needsReload) {
      this.#needsReload = false;
      await units.daemonReload().catch((error: unknown) => {
        this.#needsReload = true;
        throw error;
      });
    }
    // A timer or socket may have started a unit between its stop and the reload.
    const restarted = await this.#filterActive(removed);
    for (const name of removed) if (!restarted.includes(name)) this.#removed.delete(name);
    await Promise.all(restarted.map((name) => units.stop(name)));
  }

  async #filterActive(names: readonly string[]): Promise<readonly string[]> {
    if (names.length === 0) return [];
    return (await this.#options.units.states(names)).flatMap(({ name, activeState }) =>
      activeState === 'inactive' || activeState === 'failed' ? [] : name,
    );
  }

  async #adoptUnits(): Promise<void> {
    const { units } = this.#options;
    const statuses = await units.states(await units.installedNames?.());
    const adopted = statuses.filter(({ fragmentPath = '' }) =>
      fragmentPath.startsWith(fleetUnitDir),
    );
    for (const { name, fragmentPath = '' } of adopted) {
      if (await this.#hasGlobalFile(name, fragmentPath)) this.#adoptedGlobals.add(name);
    }
    // Record all units without awaiting in between. The first `#update` starts watching systemd for the
    // recorded units, so the list must be complete by the time that watch runs.
    for (const { name, activeState } of adopted) {
      this.#update(name, { isStarted: activeState !== 'inactive' });
      // The earlier agent may have died while it was unloading the unit.
      if (activeState !== 'active') this.#blocked.add(name);
    }
  }

  async #hasGlobalFile(name: string, path: string): Promise<boolean> {
    try {
      return readRequirements(name, parseUnitText(await this.#options.readUnitFile(path))).isGlobal;
    } catch {
      // Treat a unit with an unreadable file as not global, so that fencing stops it. Stopping a global
      // unit by mistake is safer than running any other unit on two machines.
      return false;
    }
  }

  async #isUnloadable(name: string): Promise<boolean> {
    const [status] = await this.#options.units.states([name]).catch(() => []);
    return status !== undefined && status.loadState !== 'loaded';
  }

  #update(name: string, change: Partial<UnitRecord>): void {
    this.#byName.set(name, { ...(this.#byName.get(name) ?? emptyUnitRecord), ...change });
    this.#options.onChange(name);
  }

  /** The same problem is logged only once, because the operation is retried in every round. */
  #recordProblem(name: string, change: Partial<UnitRecord>, error: unknown): void {
    const problem = errorMessage(error);
    if (this.#byName.get(name)?.problem !== problem) {
      this.#options.logger.warn('cannot bring a unit to its target state', {
        unit: name,
        problem,
      });
    }
    this.#update(name, { ...change, problem });
  }
}

/** Marks the start request behind a completed run as fulfilled. A later request belongs to the next run. */
function findCompletedRequest(job: Job): Partial<UnitRecord> {
  const generation = job.startRequest?.generation ?? Infinity;
  const isFulfilled = hasCompletedRun(job) && generation < Number(job.run?.id);
  return isFulfilled ? { asked: generation, fulfilled: generation } : {};
}

function hasCompletedRun(job: Job | undefined): boolean {
  return job?.targetState === 'launched' && job.run?.isCompleted === true;
}
