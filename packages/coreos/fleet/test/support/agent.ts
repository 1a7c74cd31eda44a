// A fake agent and engine for one machine. It places every unit on that machine and reports the
// state that the registry asks for. Tests can override the state of a launched unit.
import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '@corral/kit';
import type { Job, Snapshot, UnitState } from '../../src/model/snapshot.js';
import type { TestCluster } from './cluster.js';

export class TestAgent {
  readonly machineId: string;
  /**
   * The states to report for launched units instead of "active running". An entry is cleared when
   * its unit stops.
   */
  readonly outcomes = new Map<string, Partial<UnitState>>();
  /** The states to report for loaded units instead of "inactive dead", as if systemd had started them. */
  readonly loadedStates = new Map<string, Partial<UnitState>>();
  /** Units that the fake engine leaves unscheduled. */
  readonly unplaced = new Set<string>();
  /** The actions taken, such as "start a.service". */
  readonly actions: string[] = [];
  readonly #cluster: TestCluster;
  readonly #clock: Clock;
  readonly #controller = new AbortController();
  #running = new Set<string>();
  #loop: Promise<void> | undefined;
  #rounds = 0;

  constructor(cluster: TestCluster, machineId: string, clock: Clock) {
    this.#cluster = cluster;
    this.machineId = machineId;
    this.#clock = clock;
  }

  start(): void {
    this.#loop = this.#run();
  }

  async stop(): Promise<void> {
    this.#controller.abort();
    await this.#loop;
  }

  /** Waits until all earlier changes to the registry have been handled. */
  async waitUntilIdle(): Promise<void> {
    const targetRound = this.#rounds + 2;
    while (this.#rounds < targetRound) await this.#clock.sleep(20);
  }

  async #run(): Promise<void> {
    while (!this.#controller.signal.aborted) {
      const snapshot = await this.#cluster.registry.snapshot();
      for (const job of snapshot.jobs.values()) await this.#reconcile(job, snapshot);
      for (const unit of snapshot.states.keys()) {
        if (!snapshot.jobs.has(unit)) await this.#drop(unit);
      }
      this.#rounds += 1;
      await this.#clock.sleep(100, { signal: this.#controller.signal }).catch(() => undefined);
    }
  }

  /**
   * Reconciles one unit. It writes only values that differ from the registry, because most rounds
   * change nothing.
   */
  async #reconcile(job: Job, { states }: Snapshot): Promise<void> {
    const { name, targetState, target, launchedOn, requirements } = job;
    const reported = states.get(name)?.get(this.machineId);
    const isLaunchedHere = launchedOn === this.machineId;
    if (targetState === 'inactive' || this.unplaced.has(name)) {
      const isPresent = reported !== undefined || isLaunchedHere || this.#running.has(name);
      if (isPresent && (target !== undefined || requirements.isGlobal)) await this.#drop(name);
      if (target !== undefined) await this.#cluster.unplace(name, target);
      return;
    }
    if (target === undefined && !requirements.isGlobal) {
      await this.#cluster.place(name, this.machineId);
    }
    const isLaunched = targetState === 'launched';
    if (isLaunched !== this.#running.has(name)) {
      this.actions.push(`${isLaunched ? 'start' : 'stop'} ${name}`);
      if (isLaunched) this.#running.add(name);
      else this.#markStopped(name);
    }
    const agent = this.#cluster.agent(this.machineId);
    if (isLaunched && !isLaunchedHere) await agent.setLaunched(name);
    if (!isLaunched && isLaunchedHere) await agent.clearLaunched(name);
    const stoppedState = {
      activeState: 'inactive',
      subState: 'dead',
      ...this.loadedStates.get(name),
    };
    const running = { activeState: 'active', subState: 'running' };
    const state = isLaunched ? { ...running, ...this.outcomes.get(name) } : stoppedState;
    const expected = { ...state, hash: job.file.hash };
    if (reported === undefined || !matchesState(reported, expected)) {
      await this.#cluster.report(name, this.machineId, expected);
    }
  }

  #markStopped(unit: string): void {
    this.#running.delete(unit);
    this.outcomes.delete(unit);
    this.loadedStates.delete(unit);
  }

  async #drop(unit: string): Promise<void> {
    this.#markStopped(unit);
    const agent = this.#cluster.agent(this.machineId);
    await agent.clearLaunched(unit);
    await agent.forget(unit);
  }
}

function matchesState(state: UnitState, expected: Partial<UnitState>): boolean {
  return isDeepStrictEqual({ ...state, ...expected }, { ...state });
}
