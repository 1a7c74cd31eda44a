// Metrics and their limits. Time limits assume an idle host, so they are scaled by how busy the
// host is.
import { readFileSync } from 'node:fs';

export type Metric = {
  readonly name: string;
  readonly value: number;
  /** Such as `ms` or `MiB`, or '' for a count. */
  readonly unit: string;
  readonly max?: number;
  readonly min?: number;
};

/** The factor is capped at `slowdownMax`, because the nodes themselves may be causing the slowdown. */
export function scaleTimeLimit(metric: Metric, slowdown: number): Metric {
  const { max, unit } = metric;
  if (max === undefined || unit !== 'ms') return metric;
  return { ...metric, max: max * Math.min(slowdown, slowdownMax) };
}

/**
 * Above this slowdown factor, the host is too busy to check limits on time or leader changes.
 * Exceeding one is then inconclusive, not a violation.
 */
export const slowdownMax = 3;

export function isWithinLimits({ value, max = Infinity, min = -Infinity }: Metric): boolean {
  return value <= max && value >= min;
}

type SchedulerTimes = { readonly runNs: number; readonly waitNs: number };

/**
 * Estimates how busy the host is, by comparing this process's CPU time with the time that it waited
 * in the run queue.
 */
export class SlowdownMeter {
  readonly #startTimes = readSchedulerTimes();

  /**
   * The factor by which this process has been slowed down since the meter was created. It is 1 on
   * an idle host, or if the kernel provides no data.
   */
  get slowdown(): number {
    const { runNs, waitNs } = readSchedulerTimes();
    const [runDelta, waitDelta] = [
      runNs - this.#startTimes.runNs,
      waitNs - this.#startTimes.waitNs,
    ];
    return runDelta > 0 ? (runDelta + waitDelta) / runDelta : 1;
  }
}

/** Reads the statistics of the JavaScript thread. See /proc/pid/schedstat in proc(5). */
function readSchedulerTimes(): SchedulerTimes {
  try {
    const [runNs = 0, waitNs = 0] = readFileSync('/proc/self/schedstat', 'utf8')
      .split(' ')
      .map(Number);
    return { runNs, waitNs };
  } catch {
    // This kernel does not keep scheduler statistics.
    return { runNs: 0, waitNs: 0 };
  }
}
