// Writes the leading engine's decisions to the registry. It moves a unit off a lost machine in three
// steps: remove the unit, check that the machine is still gone, and place the unit. A machine that
// registers after the check sees the removal. One that registered before it may have started the unit
// again, so it gets the unit back.
import type { Logger } from '@corral/kit';
import type { SchedulingState } from '../model/snapshot.js';
import type { ClusterView } from '../registry/cluster-view.js';
import type { Placements } from '../registry/placements.js';
import type { LeaderElection } from './leader-election.js';
import type { EngineMetrics } from './metrics.js';
import type { SchedulingTask } from './scheduler.js';
import { largeClusterMin } from '../model/cluster-size.js';

export type TaskRunnerOptions = {
  readonly view: Pick<ClusterView, 'refresh'>;
  readonly leadership: Pick<LeaderElection, 'isLeading'>;
  readonly placements: Placements;
  readonly metrics: EngineMetrics;
  readonly logger: Logger;
};

const concurrentTasksMax = 16;

export class TaskRunner {
  readonly #options: TaskRunnerOptions;
  /** The lost machine of each unit whose removal has not been checked. It outlasts a failed round. */
  readonly #uncheckedRemovals = new Map<string, string>();

  constructor(options: TaskRunnerOptions) {
    this.#options = options;
  }

  /** Returns false if the lease ended first, or a unit has to wait. */
  async run(tasks: readonly SchedulingTask[], { machines }: SchedulingState): Promise<boolean> {
    const removals = tasks.filter(({ kind }) => kind === 'remove');
    for (const { unit, machineId } of removals) {
      if (!machines.has(machineId)) this.#uncheckedRemovals.set(unit, machineId);
    }
    if (!(await this.#runAll(removals))) return false;
    const additions = tasks.filter(({ kind }) => kind === 'place');
    const reversals = await this.#findReversals(additions);
    // If a lost machine has returned, only give it its units back, because the other placements are now
    // outdated. Refreshing the view starts another scheduling round.
    if (reversals.length > 0) this.#options.view.refresh();
    if (!(await this.#runAll(reversals))) return false;
    this.#uncheckedRemovals.clear();
    if (reversals.length > 0) return true;
    return this.#runAll(additions, (task) => this.#awaitsUnload(task, machines));
  }

  /**
   * A machine of a large cluster can see a removal late, so the unit waits until that machine has unloaded it.
   * Unlike the launched marker, the unit's state outlasts `fleetctl destroy`.
   */
  async #awaitsUnload(
    { unit, machineId }: SchedulingTask,
    machines: SchedulingState['machines'],
  ): Promise<boolean> {
    if (machines.size < largeClusterMin) return false;
    const reporters = await this.#options.placements.listReporters(unit);
    return reporters.some((id) => id !== machineId && machines.has(id));
  }

  async #findReversals(additions: readonly SchedulingTask[]): Promise<readonly SchedulingTask[]> {
    const lostIds = [...new Set(this.#uncheckedRemovals.values())];
    const areBack = await Promise.all(
      lostIds.map((id) => this.#options.placements.isRegistered(id)),
    );
    return additions.flatMap((task) => {
      const machineId = this.#uncheckedRemovals.get(task.unit) ?? '';
      return areBack[lostIds.indexOf(machineId)] === true ? { ...task, machineId } : [];
    });
  }

  async #runAll(
    tasks: readonly SchedulingTask[],
    mustWait?: (task: SchedulingTask) => Promise<boolean>,
  ): Promise<boolean> {
    const { leadership, metrics } = this.#options;
    let isDone = true;
    for (let offset = 0; offset < tasks.length; offset += concurrentTasksMax) {
      const batch = tasks.slice(offset, offset + concurrentTasksMax);
      const waits = mustWait === undefined ? [] : await Promise.all(batch.map(mustWait));
      if (!leadership.isLeading) return false;
      const ready = batch.filter((_, i) => waits[i] !== true);
      isDone &&= ready.length === batch.length;
      await Promise.all(
        ready.map((task) => metrics.measureTask(task.kind, () => this.#runTask(task))),
      );
    }
    return isDone;
  }

  async #runTask(task: SchedulingTask): Promise<void> {
    const { placements, view, logger } = this.#options;
    const { unit, machineId } = task;
    if (task.kind === 'place') {
      if (!(await placements.place(unit, machineId))) return;
      logger.info('placed a unit', { unit, machineId });
    } else {
      if (!(await placements.remove(unit, machineId))) return;
      logger.info('removed a unit from its machine', { unit, machineId, why: task.reason });
    }
    // Reread the registry, so that the view's digest includes this change even if the watch hangs. Other
    // machines check their own views against that digest.
    view.refresh();
  }
}
