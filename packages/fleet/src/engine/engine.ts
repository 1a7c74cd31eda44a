// The engine of one machine. One engine in the cluster is the leader and places units. The others
// wait for its lease to expire, and track the cluster so that they can take over immediately.
import { Rounds } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { ClusterView } from '../registry/cluster-view.js';
import type { Placements } from '../registry/placements.js';
import { isLong } from '../model/outage.js';
import type { Assignments } from '../model/snapshot.js';
import { decide } from './decide.js';
import type { Decision, Task } from './decide.js';
import type { Leadership } from './leadership.js';
import { remember } from './memory.js';
import type { Memory } from './memory.js';
import { EngineMetrics } from './metrics.js';

export type EngineOptions = {
  readonly view: Pick<ClusterView, 'latest' | 'onRead' | 'refresh'>;
  readonly leadership: Leadership;
  readonly placements: Placements;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly intervalMs: number;
  readonly agentTtlMs: number;
  readonly movesInMinority: boolean;
};

/** The maximum number of concurrent tasks. */
const parallelTasks = 16;

export class Engine {
  readonly metrics = new EngineMetrics();
  readonly #options: EngineOptions;
  readonly #rounds: Rounds;
  readonly #forgetView: () => void;
  #memory: Memory = { storeSinceMs: 0, seenMs: new Map() };
  /**
   * When the store last responded, on both clocks, because only the monotonic one stops while the
   * machine is suspended.
   */
  #answered = { nowMs: -Infinity, wallMs: -Infinity };
  /** The last cluster state that needs no further decisions. */
  #settled: Assignments | undefined;
  #wasLeading = false;
  #keeping: string | undefined;
  #unplaced: ReadonlyMap<string, string> = new Map();

  /** Starts immediately. */
  constructor(options: EngineOptions) {
    this.#options = options;
    const { clock, intervalMs, agentTtlMs, leadership, view, logger } = options;
    this.#rounds = new Rounds({
      // A longer period would look like a store outage.
      clock,
      periodMs: Math.min(intervalMs, agentTtlMs / 4),
      gatherMs: 0,
      round: () => this.#round(),
      logger,
      failure: 'the engine cannot schedule units',
    });
    this.#forgetView = view.onRead(() => {
      if (leadership.isLeading) this.#rounds.wake();
    });
  }

  /** Resigns, so that another engine can lead immediately. Rejects if the store does not respond. */
  async close(): Promise<void> {
    await this.abandon();
    await this.#options.leadership.resign();
  }

  /** Stops the engine, and leaves its lease to expire. */
  async abandon(): Promise<void> {
    this.#forgetView();
    await this.#rounds.close();
  }

  async #round(): Promise<void> {
    const { leadership, logger, view, clock, agentTtlMs } = this.#options;
    await leadership.claim();
    this.#noteAnswer();
    if (leadership.isLeading !== this.#wasLeading) {
      this.#wasLeading = leadership.isLeading;
      this.metrics.leads(this.#wasLeading ? clock.wallTime() : undefined);
      logger.info(
        this.#wasLeading ? 'this engine is the leader' : 'this engine is no longer the leader',
      );
    }
    const cluster = view.latest;
    if (cluster === undefined) return;
    const options = { nowMs: clock.now(), memory: this.#memory, agentTtlMs };
    this.#memory = remember(cluster, options);
    if (!leadership.isLeading || cluster === this.#settled) return;
    await this.metrics.round(clock, () => this.#act(cluster));
  }

  async #act(cluster: Assignments): Promise<void> {
    const { clock, agentTtlMs, movesInMinority } = this.#options;
    const options = { nowMs: clock.now(), memory: this.#memory, agentTtlMs, movesInMinority };
    const decision = decide(cluster, options);
    this.#tell(decision);
    const isDone = await this.#carryOut(decision.tasks);
    // A hold expires with time, without any change to the cluster, so a held cluster is not settled.
    this.#settled = isDone && decision.keeping === undefined ? cluster : undefined;
  }

  async #carryOut(tasks: readonly Task[]): Promise<boolean> {
    // Remove first, because a unit must leave its machine before it can be placed on another.
    for (const kind of ['remove', 'place'] as const) {
      const some = tasks.filter((task) => task.kind === kind);
      for (let at = 0; at < some.length; at += parallelTasks) {
        if (!this.#options.leadership.isLeading) return false;
        await Promise.all(
          some
            .slice(at, at + parallelTasks)
            .map((task) => this.metrics.task(task.kind, () => this.#do(task))),
        );
      }
    }
    return true;
  }

  async #do(task: Task): Promise<void> {
    const { placements, logger } = this.#options;
    const { unit, machineId } = task;
    if (task.kind === 'place') {
      if (await placements.place(unit, machineId))
        logger.info('placed a unit', { unit, machineId });
    } else if (await placements.remove(unit, machineId)) {
      logger.info('removed a unit from its machine', { unit, machineId, why: task.why });
    }
  }

  #noteAnswer(): void {
    const { clock, agentTtlMs, view } = this.#options;
    const [nowMs, wallMs] = [clock.now(), clock.wallTime()];
    const silenceMs = Math.max(nowMs - this.#answered.nowMs, wallMs - this.#answered.wallMs);
    this.#answered = { nowMs, wallMs };
    if (!isLong(silenceMs, agentTtlMs)) return;
    this.#memory = { ...this.#memory, storeSinceMs: nowMs };
    view.refresh();
  }

  #tell({ keeping, unplaced }: Decision): void {
    const { logger } = this.#options;
    if (keeping !== undefined && keeping !== this.#keeping) {
      logger.warn('units stay placed on machines that are gone', { why: keeping });
    }
    this.#keeping = keeping;
    for (const [unit, why] of unplaced) {
      if (!this.#unplaced.has(unit)) logger.warn('no machine for a unit', { unit, why });
    }
    this.#unplaced = unplaced;
  }
}
