// The embedded supervisor: starts, watches, restarts and ends the services of one node, in the
// order and with the dependencies that they name. Units that a plain process cannot imitate (mounts,
// slices, Docker's units) is skipped with the reason and never fails the boot.
import { mkdirSync } from 'node:fs';
import { errorMessage } from '@corral/kit';
import type { Timer } from '@corral/kit';
import { enableUnit } from '../files/enable.js';
import { filesOfUnit, realName } from '../files/load.js';
import { parseBoolean } from '../files/unit-file.js';
import type { JobResult, UnitManager } from '../manager/unit-manager.js';
import type { Relations } from '../options/relations.js';
import type { UnitState } from '../services/service-state.js';
import { planBoot } from './boot.js';
import type { BootOptions, UnitCommand } from './boot.js';
import { JobQueue } from './job-queue.js';
import { orderUnits } from './ordering.js';
import { findOn } from './start-plan.js';
import { StartTransaction } from './start-transaction.js';
import type { Jobs, NodeOptions } from './start-transaction.js';
import { SupervisedUnits } from './supervised-units.js';
import { UnitTable } from './unit-table.js';

export type SupervisorOptions = NodeOptions & {
  /** A unit's process came up (ready) or ended. */
  readonly onChange: (unit: string, state: UnitState['state']) => void;
};

/** How long a boot, and its urgent unit, wait for jobs that take long. */
const patienceMs = 10_000;

export class Supervisor {
  /** For agents and programs of the node, with all that systemd would tell them. */
  readonly manager: UnitManager;
  readonly #options: SupervisorOptions;
  readonly #units: UnitTable;
  readonly #queue: JobQueue;
  /** Calls that end all services and go on; nothing starts meanwhile, whoever asks. */
  #endings = 0;

  constructor(options: SupervisorOptions) {
    this.#options = options;
    this.#units = new UnitTable(options.clock);
    this.manager = new SupervisedUnits(this, options, this.#units);
    this.#queue = new JobQueue((dropped) => options.logger.warn('ordering cycle', { dropped }));
    mkdirSync(options.logFolder, { recursive: true });
  }

  // The unit manager of a cloud-config.

  /** Unit files are read at each start; there is nothing to reload. */
  daemonReload(): Promise<void> {
    return Promise.resolve();
  }

  /** Makes the links of [Install]; a unit that is not there is reported, not an error. */
  enable(name: string, options: { readonly runtime: boolean }): Promise<void> {
    try {
      const result = enableUnit(this.#options.root, name, options);
      if (result.kind === 'skipped') this.#units.refuse(name, 'skipped', result.reason, 'skipped');
    } catch (error) {
      this.#units.refuse(name, 'failed', errorMessage(error), 'failed');
    }
    return Promise.resolve();
  }

  /** A command of systemctl(1), as a cloud-config may name it. */
  async command(command: string, asked: string): Promise<string> {
    const name = this.#realName(asked);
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

  /** Starts a unit and what it needs; what cannot run here is skipped with its reason. */
  start(name: string): Promise<JobResult> {
    if (this.#endings > 0) return Promise.resolve('canceled');
    const real = this.#realName(name);
    return this.#queueStarts([real]).get(real)?.ended ?? Promise.resolve('done');
  }

  /** Stops it and the active units that need it (Requires=, BindsTo=, PartOf=), these first. */
  stop(name: string): Promise<void> {
    return this.#stopWith(this.#realName(name), new Set());
  }

  /** SIGKILL to all of it; it stays down until it is started. */
  async kill(name: string): Promise<void> {
    await this.#units.started.get(this.#realName(name))?.running.kill();
  }

  /** systemctl reset-failed: it has not failed, and its start limit begins anew. */
  resetFailed(name: string): void {
    this.#units.resetLimits(name);
    this.#units.started.get(name)?.running.resetFailed();
  }

  /** Units that went down with it come up again. */
  async restart(name: string): Promise<JobResult> {
    const down = new Set<string>();
    await this.#stopWith(name, down);
    if (this.#endings > 0) return 'canceled';
    const jobs = this.#queueStarts([...down]);
    await allEnded(jobs);
    return jobs.get(name)?.result ?? 'done';
  }

  /**
   * Ends all services in the reverse of their order; nothing is left running. Gives those that did not end in
   * their time, and were killed.
   */
  stopAll(): Promise<readonly string[]> {
    return this.#end(() => this.#stopAll());
  }

  /** Units whose stop goes on. */
  get stopping(): readonly string[] {
    const started = [...this.#units.started];
    return started.filter(([, { running }]) => running.isStopping).map(([name]) => name);
  }

  /**
   * SIGKILL to everything, and no restart: the machine lost its power. The next boot knows nothing of how
   * often units were started before.
   */
  killAll(): Promise<void> {
    return this.#end(async () => {
      await Promise.all([...this.#units.started.values()].map(({ running }) => running.kill()));
      this.#units.resetLimits();
    });
  }

  /** SIGSTOP or SIGCONT to everything. */
  signalAll(signal: 'SIGSTOP' | 'SIGCONT'): void {
    for (const { running } of this.#units.started.values()) running.signal(signal);
  }

  /**
   * As an operating system boots: what the targets want and `options` add, and what the commands of a
   * cloud-config start, these one after another. A job that takes long holds up neither the urgent unit
   * behind it in the list nor the boot: it goes on.
   */
  async boot(commands: readonly UnitCommand[] = [], options: BootOptions = {}): Promise<void> {
    this.#units.activity.beginAnew();
    this.#forgetGone();
    const plan = planBoot(this.#options.root, commands, options);
    const wanted = plan.wanted.map((name) => this.#realName(name));
    const listed = plan.listed.map((name) => this.#realName(name));
    const jobs = this.#queueStarts([...wanted, ...listed], listed);
    if (await this.#endSoon(jobs)) return;
    const { urgent } = options;
    if (urgent !== undefined && this.#queue.has(urgent)) {
      await this.start(urgent);
      await this.#endSoon(jobs);
    }
    for (const { name, result } of jobs.values()) {
      if (result === undefined)
        this.#options.logger.warn('unit is still starting; the boot continues without it', {
          unit: name,
        });
    }
  }

  /** Units of the last boot whose files were below /run. */
  #forgetGone(): void {
    for (const name of [...this.#units.started.keys()]) {
      const isGone = filesOfUnit(this.#options.root, name).length === 0;
      if (isGone && !this.#units.isUp(name)) this.#units.forget(name);
    }
  }

  pidOf(name: string): number | undefined {
    return this.#units.started.get(name)?.running.pid;
  }

  units(): readonly UnitState[] {
    return this.#units.states(this.#queue.waiting());
  }

  /** Other names of a unit mean the same one. */
  #realName(name: string): string {
    return realName(this.#options.root, name);
  }

  async #end<T>(all: () => Promise<T>): Promise<T> {
    this.#endings += 1;
    this.#queue.cancelAll();
    try {
      return await all();
    } finally {
      this.#endings -= 1;
    }
  }

  async #stopAll(): Promise<readonly string[]> {
    const killed: string[] = [];
    const orders = [...this.#units.started].map(([name, one]) => [name, one.relations] as const);
    const { predecessors } = orderUnits(new Map(orders));
    const jobs = new Map<string, Promise<void>>();
    const stop = (name: string): Promise<void> => {
      const known = jobs.get(name);
      if (known !== undefined) return known;
      const later = [...this.#units.started.keys()].filter((one) =>
        predecessors.get(one)?.has(name),
      );
      const job = Promise.all(later.map(stop)).then(async () => {
        const running = this.#units.started.get(name)?.running;
        await running?.stop();
        if (running?.state.active === 'failed') killed.push(name);
      });
      jobs.set(name, job);
      return job;
    };
    await Promise.all([...this.#units.started.keys()].map(stop));
    await this.killAll();
    return killed;
  }

  #queueStarts(names: readonly string[], listed: readonly string[] = []): Jobs {
    const transaction = new StartTransaction({
      node: this.#options,
      units: this.#units,
      queue: this.#queue,
      start: (name) => this.start(name),
      stop: (name) => this.stop(name),
      onState: (name, state, relations) => this.#onState(name, state, relations),
    });
    return transaction.queue(names, listed);
  }

  /** False when some still go on after a while. */
  async #endSoon(jobs: Jobs): Promise<boolean> {
    let timer: Timer | undefined;
    const late = new Promise<false>((resolve) => {
      timer = this.#options.clock.setTimer(patienceMs, () => resolve(false));
    });
    try {
      return await Promise.race([allEnded(jobs).then(() => true), late]);
    } finally {
      timer?.cancel();
    }
  }

  #onState(name: string, state: UnitState['state'], relations: Relations): void {
    this.#options.onChange(name, state);
    if (state === 'inactive' || state === 'failed') {
      for (const other of this.#units.dependents(name, ['BindsTo'])) void this.stop(other);
      for (const other of this.#unneededWithout(name)) void this.stop(other);
    }
    const next = { failed: relations.OnFailure, inactive: relations.OnSuccess };
    if (state !== 'failed' && state !== 'inactive') return;
    for (const other of next[state]) void this.start(other);
  }

  /** Units with StopWhenUnneeded= that this one has used, and that no other one does. */
  #unneededWithout(name: string): readonly string[] {
    const uses = ['Requires', 'Requisite', 'BindsTo', 'Wants'] as const;
    const relations = this.#units.started.get(name)?.relations;
    return [...new Set(uses.flatMap((use) => relations?.[use] ?? []))].filter((other) => {
      if (!this.#units.isUp(other) || this.#units.dependents(other, uses).length > 0) return false;
      const { unit } = findOn(this.#options, other);
      return parseBoolean(unit?.get('Unit', 'StopWhenUnneeded')) === true;
    });
  }

  /** Units that need each other stop once; `visited` gets the names of all. */
  async #stopWith(name: string, seen: Set<string>): Promise<void> {
    seen.add(name);
    for (const other of this.#units.stoppedWith(name)) {
      if (!seen.has(other)) await this.#stopWith(other, seen);
    }
    this.#queue.cancel(name);
    await this.#units.started.get(name)?.running.stop();
  }

  /** Also the units that are told to reload with it; what they make of that is theirs. */
  async #reload(name: string): Promise<JobResult> {
    const others = this.#units.reloadedWith(name);
    const result = (await this.#units.started.get(name)?.running.reload()) ?? 'failed';
    for (const other of others) await this.#units.started.get(other)?.running.reload();
    return result;
  }
}

async function allEnded(jobs: Jobs): Promise<void> {
  await Promise.all([...jobs.values()].map((job) => job.ended));
}
