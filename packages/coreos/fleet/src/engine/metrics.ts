// The engine's metrics, under fleet's metric names.
import { Counter, DurationHistogram, exponentialBuckets, renderMetricFamily } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { SchedulingTask } from './scheduler.js';

export class EngineMetrics {
  readonly #tasks = new Counter('fleet_engine_task_count_total');
  readonly #failedTasks = new Counter('fleet_engine_task_failure_count_total');
  readonly #rounds = new Counter('fleet_engine_reconcile_count_total').fromZero();
  readonly #failedRounds = new Counter('fleet_engine_reconcile_failure_count_total').fromZero();
  readonly #durations = new DurationHistogram(
    exponentialBuckets(0.001, 14),
    'fleet_engine_reconcile_duration_second',
  );
  /** The wall-clock time at which this engine became the leader, or 0 while it is not. */
  #leaderSinceMs = 0;

  setLeaderSince(sinceMs: number | undefined): void {
    this.#leaderSinceMs = sinceMs ?? 0;
  }

  async measureRound(clock: Clock, work: () => Promise<void>): Promise<void> {
    const startMs = clock.now();
    this.#rounds.add();
    try {
      await work();
    } catch (error) {
      this.#failedRounds.add();
      throw error;
    } finally {
      this.#durations.add(clock.now() - startMs);
    }
  }

  async measureTask(kind: SchedulingTask['kind'], work: () => Promise<void>): Promise<void> {
    const labels = `type="${kind}"`;
    this.#tasks.add(labels);
    try {
      await work();
    } catch (error) {
      this.#failedTasks.add(labels);
      throw error;
    }
  }

  render(): readonly string[] {
    const since: readonly [string, number] = ['', this.#leaderSinceMs / 1_000];
    const families = [
      this.#tasks,
      this.#failedTasks,
      this.#rounds,
      this.#failedRounds,
      this.#durations,
    ];
    return [
      ...renderMetricFamily('fleet_engine_leader_start_time', 'gauge', [since]),
      ...families.flatMap((family) => family.render()),
    ];
  }
}
