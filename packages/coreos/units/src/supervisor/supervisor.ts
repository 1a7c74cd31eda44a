// The embedded supervisor starts, monitors, restarts and stops the services of one node, following
// their ordering and dependencies. Units that a plain process cannot emulate (mounts, slices,
// Docker's units) are skipped with a reason, and never fail the boot.
import { mkdirSync } from 'node:fs';
import { errorMessage, tryOrUndefined } from '@corral/kit';
import type { Timer } from '@corral/kit';
import { enableUnit } from '../files/enable.js';
import { findUnitFiles, resolveAlias } from '../files/load.js';
import { parseBoolean } from '../files/unit-file.js';
import type { RunningUnit } from '../kinds/running-unit.js';
import type { JobResult, UnitManager } from '../manager/unit-manager.js';
import type { UnitDependencies } from '../options/dependencies.js';
import type { UnitState } from '../services/service-state.js';
import { planBoot } from './boot.js';
import type { BootOptions, UnitCommand } from './boot.js';
import { JobQueue } from './job-queue.js';
import { orderUnits } from './ordering.js';
import { getNodeUnitLoadInfo } from './start-plan.js';
import { StartTransaction } from './start-transaction.js';
import type { Jobs, NodeOptions } from './start-transaction.js';
import { SupervisedUnits } from './supervised-units.js';
import { UnitTable } from './unit-table.js';

type SupervisorOptions = NodeOptions & {
  /** Called when a started unit's simplified state changes, for example from activating to active. */
  readonly onChange: (unit: string, state: UnitState['state']) => void;
};

/** How long a boot waits for slow jobs before it continues without them. */
const slowJobTimeoutMs = 10_000;

export class Supervisor {
  /**
   * Exposes the supervisor as a `UnitManager`, so that the node's agents and programs can use it in
   * place of systemd.
   */
  readonly manager: UnitManager;
  readonly #options: SupervisorOptions;
  readonly #units: UnitTable;
  readonly #queue: JobQueue;
  /** The number of `stopAll`, `stopAllExcept` and `killAll` calls in progress. No unit can start while there is one. */
  #shutdownsInProgress = 0;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#units = new UnitTable(options.clock);
    this.manager = new SupervisedUnits(this, options, this.#units);
    this.#queue = new JobQueue((dropped) => options.logger.warn('ordering cycle', { dropped }));
    mkdirSync(options.logFolder, { recursive: true });
  }

  // The `UnitSetup` methods that a cloud-config uses.

  /** Does nothing, because unit files are read at every start. */
  daemonReload(): Promise<void> {
    return Promise.resolve();
  }

  /**
   * Creates the links that the unit's [Install] section specifies. A missing unit is reported in
   * `units()` instead of causing an error.
   */
  enable(name: string, options: { readonly runtime: boolean }): Promise<void> {
    try {
      const result = enableUnit(this.#options.root, name, options);
      if (result.kind === 'skipped') this.#units.reject(name, 'skipped', result.reason, 'skipped');
    } catch (error) {
      this.#units.reject(name, 'failed', errorMessage(error), 'failed');
    }
    return Promise.resolve();
  }

  /** Runs a systemctl(1) command, such as start or reload, and returns the job result. */
  async command(command: string, requestedName: string): Promise<string> {
    const name = this.#resolveAlias(requestedName);
    const isUp = this.#units.isUp(name);
    switch (command) {
      case 'start':
        return this.start(name);
      case 'stop':
        await this.stop(name);
        return 'done';
      case 'restart':
        return this.restart(name);
      case 'try-restart':
        return isUp ? this.restart(name) : 'done';
      case 'reload':
        return this.#reload(name);
      case 'reload-or-restart':
      case 'reload-or-try-restart': {
        if (!isUp) return command.includes('try') ? 'done' : this.start(name);
        const result = await this.#reload(name);
        return result === 'done' ? result : this.restart(name);
      }
      case 'reset-failed':
        this.resetFailed(name);
        return 'done';
      default:
        return 'skipped';
    }
  }

  /** Starts a unit and its dependencies. Units that cannot run here are skipped with a reason. */
  start(name: string): Promise<JobResult> {
    if (this.#shutdownsInProgress > 0) return Promise.resolve('canceled');
    const resolvedName = this.#resolveAlias(name);
    return this.#queueStarts([resolvedName]).get(resolvedName)?.finished ?? Promise.resolve('done');
  }

  /** Stops the active units that depend on this one (Requires=, BindsTo=, PartOf=), and then the unit itself. */
  stop(name: string): Promise<void> {
    return this.#stopWithDependents(this.#resolveAlias(name), new Set());
  }

  /** Sends SIGKILL to all of the unit's processes. The unit stays down until it is started again. */
  async kill(name: string): Promise<void> {
    await this.#units.started.get(this.#resolveAlias(name))?.running.kill();
  }

  /** Clears the unit's failed state and its start limit, like `systemctl reset-failed`. */
  resetFailed(name: string): void {
    this.#units.resetStartLimits(name);
    this.#units.started.get(name)?.running.resetFailed();
  }

  /** Restarts a unit, along with the dependent units that stopping it takes down. */
  async restart(name: string): Promise<JobResult> {
    const stopped = new Set<string>();
    await this.#stopWithDependents(name, stopped);
    if (this.#shutdownsInProgress > 0) return 'canceled';
    const jobs = this.#queueStarts([...stopped]);
    await waitForJobs(jobs);
    return jobs.get(name)?.result ?? 'done';
  }

  /**
   * Stops all units in reverse start order, leaving nothing running. Returns the units that did not
   * stop in time and were killed.
   */
  stopAll(): Promise<readonly string[]> {
    return this.#shutDown(async () => {
      const killed = await this.#stopInOrder([...this.#units.started.keys()]);
      await this.killAll();
      return killed;
    });
  }

  /** Like `stopAll`, but keeps the unit `name` running, with the units that it requires or is ordered after. */
  stopAllExcept(name: string): Promise<readonly string[]> {
    const { started } = this.#units;
    const predecessors = this.#findPredecessors();
    const kept = new Set([this.#resolveAlias(name)]);
    // A Set iterator also visits the entries that are added during the loop.
    for (const unit of kept) {
      const { Requires = [], BindsTo = [] } = started.get(unit)?.dependencies ?? {};
      for (const other of [...(predecessors.get(unit) ?? []), ...Requires, ...BindsTo])
        kept.add(other);
    }
    return this.#shutDown(() =>
      this.#stopInOrder([...started.keys()].filter((unit) => !kept.has(unit))),
    );
  }

  get stopping(): readonly string[] {
    const started = [...this.#units.started];
    return started.filter(([, { running }]) => running.isStopping).map(([name]) => name);
  }

  /**
   * Simulates a power loss by sending SIGKILL to everything, without restarts. Also resets the
   * start limits for the next boot.
   */
  killAll(): Promise<void> {
    return this.#shutDown(async () => {
      await Promise.all([...this.#units.started.values()].map(({ running }) => running.kill()));
      this.#units.resetStartLimits();
    });
  }

  signalAll(signal: 'SIGSTOP' | 'SIGCONT', exceptUnits: readonly string[] = []): void {
    for (const [name, { running }] of this.#units.started)
      if (!exceptUnits.includes(name)) running.signal(signal);
  }

  /**
   * Boots the node by starting the units that the boot targets and `options` want. The units in the
   * cloud-config's `commands` start one at a time. A slow job continues in the background, and then
   * holds up neither the boot nor the `options.urgent` unit.
   */
  async boot(commands: readonly UnitCommand[] = [], options: BootOptions = {}): Promise<void> {
    this.#units.runHistory.reset();
    this.#forgetRemovedUnits();
    const plan = planBoot(this.#options.root, commands, options);
    const wanted = plan.wanted.map((name) => this.#resolveAlias(name));
    const sequential = plan.sequential.map((name) => this.#resolveAlias(name));
    const jobs = this.#queueStarts([...wanted, ...sequential], sequential);
    if (await this.#waitForJobsWithTimeout(jobs)) return;
    const { urgent } = options;
    if (urgent !== undefined && this.#queue.has(urgent)) {
      await this.start(urgent);
      await this.#waitForJobsWithTimeout(jobs);
    }
    for (const { name, result } of jobs.values()) {
      if (result === undefined)
        this.#options.logger.warn('unit is still starting; the boot continues without it', {
          unit: name,
        });
    }
  }

  /** Forgets the units from the previous boot whose files no longer exist, such as those under /run. */
  #forgetRemovedUnits(): void {
    for (const name of [...this.#units.started.keys()]) {
      const isRemoved = findUnitFiles(this.#options.root, name).length === 0;
      if (isRemoved && !this.#units.isUp(name)) this.#units.forget(name);
    }
  }

  findStarted(name: string): RunningUnit | undefined {
    return this.#units.started.get(name)?.running;
  }

  pidOf(name: string): number | undefined {
    return this.#units.started.get(name)?.running.pid;
  }

  units(): readonly UnitState[] {
    return this.#units.states(this.#queue.waiting());
  }

  #resolveAlias(name: string): string {
    return resolveAlias(this.#options.root, name);
  }

  async #shutDown<T>(stopUnits: () => Promise<T>): Promise<T> {
    this.#shutdownsInProgress += 1;
    this.#queue.cancelAll();
    try {
      return await stopUnits();
    } finally {
      this.#shutdownsInProgress -= 1;
    }
  }

  #findPredecessors(): ReadonlyMap<string, ReadonlySet<string>> {
    const orders = [...this.#units.started].map(
      ([name, entry]) => [name, entry.dependencies] as const,
    );
    return orderUnits(new Map(orders)).predecessors;
  }

  /** Stops the units in reverse start order, and returns the ones that had to be killed. */
  async #stopInOrder(names: readonly string[]): Promise<readonly string[]> {
    const killed: string[] = [];
    const predecessors = this.#findPredecessors();
    const jobs = new Map<string, Promise<void>>();
    const stop = (name: string): Promise<void> => {
      const existingJob = jobs.get(name);
      if (existingJob !== undefined) return existingJob;
      const successors = names.filter((other) => predecessors.get(other)?.has(name));
      const job = Promise.all(successors.map(stop)).then(async () => {
        const running = this.#units.started.get(name)?.running;
        await running?.stop();
        if (running?.state.active === 'failed') killed.push(name);
      });
      jobs.set(name, job);
      return job;
    };
    await Promise.all(names.map(stop));
    return killed;
  }

  #queueStarts(names: readonly string[], sequential: readonly string[] = []): Jobs {
    const transaction = new StartTransaction({
      node: this.#options,
      units: this.#units,
      queue: this.#queue,
      start: (name) => this.start(name),
      stop: (name) => this.stop(name),
      onStateChange: (name, state, dependencies) => this.#onStateChange(name, state, dependencies),
    });
    return transaction.queue(names, sequential);
  }

  /** Waits up to `slowJobTimeoutMs` for the jobs, and returns whether all of them finished. */
  async #waitForJobsWithTimeout(jobs: Jobs): Promise<boolean> {
    let timer: Timer | undefined;
    const timeout = new Promise<false>((resolve) => {
      timer = this.#options.clock.setTimer(slowJobTimeoutMs, () => resolve(false));
    });
    try {
      return await Promise.race([waitForJobs(jobs).then(() => true), timeout]);
    } finally {
      timer?.cancel();
    }
  }

  #onStateChange(name: string, state: UnitState['state'], dependencies: UnitDependencies): void {
    this.#options.onChange(name, state);
    if (state === 'inactive' || state === 'failed') {
      for (const other of this.#units.dependents(name, ['BindsTo'])) void this.stop(other);
      for (const other of this.#unitsNoLongerNeeded(name)) void this.stop(other);
    }
    const followUps = { failed: dependencies.OnFailure, inactive: dependencies.OnSuccess };
    if (state !== 'failed' && state !== 'inactive') return;
    for (const other of followUps[state]) void this.start(other);
  }

  /** Returns the dependencies of unit `name` that have StopWhenUnneeded= and that no other unit needs. */
  #unitsNoLongerNeeded(name: string): readonly string[] {
    const dependencyOptions = ['Requires', 'Requisite', 'BindsTo', 'Wants'] as const;
    const dependencies = this.#units.started.get(name)?.dependencies;
    return [...new Set(dependencyOptions.flatMap((option) => dependencies?.[option] ?? []))].filter(
      (other) => {
        if (!this.#units.isUp(other) || this.#units.dependents(other, dependencyOptions).length > 0)
          return false;
        const unit = tryOrUndefined(() => getNodeUnitLoadInfo(this.#options, other).unit);
        return parseBoolean(unit?.get('Unit', 'StopWhenUnneeded')) === true;
      },
    );
  }

  /**
   * Stops a unit's dependents, and then the unit. `visited` collects the stopped units, which also
   * breaks dependency cycles.
   */
  async #stopWithDependents(name: string, visited: Set<string>): Promise<void> {
    visited.add(name);
    for (const other of this.#units.unitsToStopWith(name)) {
      if (!visited.has(other)) await this.#stopWithDependents(other, visited);
    }
    this.#queue.cancel(name);
    await this.#units.started.get(name)?.running.stop();
  }

  /** Reloads a unit, and then the units that the reload propagates to. Only the first unit's result is returned. */
  async #reload(name: string): Promise<JobResult> {
    const others = this.#units.unitsToReloadWith(name);
    const result = (await this.#units.started.get(name)?.running.reload()) ?? 'failed';
    for (const other of others) await this.#units.started.get(other)?.running.reload();
    return result;
  }
}

async function waitForJobs(jobs: Jobs): Promise<void> {
  await Promise.all([...jobs.values()].map((job) => job.finished));
}
