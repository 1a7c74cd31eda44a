// Writes the leading engine's decisions to the registry. It moves a unit off a lost machine in three
// steps: remove the unit, check that the machine is still gone, and place the unit. A machine that
// registers after the check sees the removal. One that registered before it may have started the unit
// again, so it gets the unit back. No unit is placed while another machine claims it.
import type { Logger } from '@corral/kit';
import type { SchedulingState } from '../model/snapshot.js';
import type { ClusterView } from '../registry/cluster-view.js';
import type { Placements } from '../registry/placements.js';
import type { LeaderElection } from './leader-election.js';
import type { EngineMetrics } from './metrics.js';
import type { SchedulingTask } from './scheduler.js';
import type { Claim, ClaimStore } from '../registry/claim-store.js';

type TaskRunnerOptions = {
  readonly view: Pick<ClusterView, 'refresh'>;
  readonly leadership: Pick<LeaderElection, 'isLeading'>;
  readonly placements: Placements;
  readonly claims: Pick<ClaimStore, 'list'>;
  readonly metrics: EngineMetrics;
  readonly logger: Logger;
};

const concurrentTasksMax = 16;

export class TaskRunner {
  readonly #options: TaskRunnerOptions;
  /** The lost machine of each unit whose removal has not been checked. It outlasts a failed round. */
  readonly #uncheckedRemovals = new Map<string, string>();
  /** For each unit that had to wait in the last round, the machines that claim it. */
  #waiting: ReadonlyMap<string, readonly string[]> = new Map();

  constructor(options: TaskRunnerOptions) {
    this.#options = options;
  }

  /** The machines whose claims kept units waiting in the last round. */
  get claimants(): readonly string[] {
    return [...this.#waiting.values()].flat();
  }

  /**
   * Returns false if the lease ended first, or a unit has to wait. Removals start at once, but no unit is placed
   * before `revokedClaims` resolves.
   */
  async run(
    tasks: readonly SchedulingTask[],
    { machines, jobs }: SchedulingState,
    revokedClaims: Promise<readonly Claim[]>,
  ): Promise<boolean> {
    const removals = tasks.filter(({ kind }) => kind === 'remove');
    for (const { unit, machineId } of removals) {
      if (!machines.has(machineId)) this.#uncheckedRemovals.set(unit, machineId);
    }
    if (!(await this.#runAll(removals))) return false;
    const additions = tasks.filter(({ kind }) => kind === 'place');
    const [reversals, reported] = await Promise.all([
      this.#findReversals(additions),
      this.#listReportedElsewhere(additions, machines),
      this.#updateWaiting(additions, revokedClaims),
    ]);
    // If a lost machine has returned, only give it its units back, because the other placements are now
    // outdated. Refreshing the view starts another scheduling round.
    if (reversals.length > 0) this.#options.view.refresh();
    if (!(await this.#runAll(reversals))) return false;
    this.#uncheckedRemovals.clear();
    if (reversals.length > 0) return true;
    const waiting = new Set([...this.#waiting.keys(), ...reported]);
    // A unit must not arrive before its MachineOf= peers. The loop also visits the units that it adds.
    for (const peer of waiting) {
      for (const { unit } of additions) {
        if (jobs.get(unit)?.requirements.peers.includes(peer) === true) waiting.add(unit);
      }
    }
    const ready = additions.filter(({ unit }) => !waiting.has(unit));
    const isDone = await this.#runAll(ready);
    return isDone && waiting.size === 0;
  }

  async #updateWaiting(
    additions: readonly SchedulingTask[],
    revokedClaims: Promise<readonly Claim[]>,
  ): Promise<void> {
    const listed = additions.length === 0 ? [] : await this.#options.claims.list();
    // The list may be older than a revocation. Compare indexes, because the machine may have written a new claim.
    const revokedIndexes = new Set((await revokedClaims).map(({ index }) => index));
    const claims = listed.filter(({ index }) => !revokedIndexes.has(index));
    const waiting = new Map<string, readonly string[]>();
    for (const { unit, machineId } of additions) {
      const machineIds = claims.flatMap((claim) =>
        claim.machineId !== machineId && claim.units.has(unit) ? claim.machineId : [],
      );
      if (machineIds.length === 0) continue;
      waiting.set(unit, machineIds);
      if (!this.#waiting.has(unit))
        this.#options.logger.info('a unit waits until other machines have stopped it', {
          unit,
          machineIds,
        });
    }
    this.#waiting = waiting;
  }

  /** Agents of fleet 1.0 and of earlier releases write no claims, so only a unit's state shows that they have it. */
  async #listReportedElsewhere(
    additions: readonly SchedulingTask[],
    machines: SchedulingState['machines'],
  ): Promise<readonly string[]> {
    const reporters = await this.#options.placements.readReporters(
      // A unit from a lost machine has passed this check before it was placed there.
      additions.flatMap(({ unit }) => (this.#uncheckedRemovals.has(unit) ? [] : unit)),
    );
    return additions.flatMap(({ unit, machineId }) =>
      reporters.get(unit)?.some((id) => id !== machineId && machines.has(id)) === true ? unit : [],
    );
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

  async #runAll(tasks: readonly SchedulingTask[]): Promise<boolean> {
    const { leadership, metrics } = this.#options;
    for (let offset = 0; offset < tasks.length; offset += concurrentTasksMax) {
      const batch = tasks.slice(offset, offset + concurrentTasksMax);
      if (!leadership.isLeading) return false;
      await Promise.all(
        batch.map((task) => metrics.measureTask(task.kind, () => this.#runTask(task))),
      );
    }
    return true;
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
