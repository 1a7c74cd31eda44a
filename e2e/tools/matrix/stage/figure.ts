// Metrics and their limits. Time limits assume an idle host, so they are scaled by how busy the
// host is.
import { readFileSync } from 'node:fs';

/** A measured value, with its optional limits. */
export type Figure = {
  readonly what: string;
  readonly value: number;
  /** The unit to print after the value, such as `ms` or `MiB`. It is '' for a count. */
  readonly unit: string;
  readonly most?: number;
  readonly least?: number;
};

/**
 * Multiplies a time limit by the host's slowdown. The factor is capped at `slowdownMax`, because
 * the nodes themselves may be the cause of the slowdown.
 */
export function onBusyMachine(metric: Figure, slowdown: number): Figure {
  const { most: max, unit } = metric;
  if (max === undefined || unit !== 'ms') return metric;
  return { ...metric, most: max * Math.min(slowdown, slowdownMax) };
}

/** Above this slowdown, exceeding a time limit or a limit on leader changes is inconclusive and not a violation. */
export const slowdownMax = 3;

export function isWithin({ value, most: max = Infinity, least: min = -Infinity }: Figure): boolean {
  return value <= max && value >= min;
}

type SchedulerTimes = { readonly ran: number; readonly waited: number };

/**
 * Estimates how busy the host is, by comparing this process's CPU time with the time that it waited
 * in the run queue.
 */
export class ProcessorShare {
  readonly #startTimes = readSchedulerTimes();

  /**
   * How many times slower this process has run than on an idle host, since the meter was created.
   * It is 1 if the kernel provides no data.
   */
  get slowdown(): number {
    const { ran: runNs, waited: waitNs } = readSchedulerTimes();
    const [runDelta, waitDelta] = [runNs - this.#startTimes.ran, waitNs - this.#startTimes.waited];
    return runDelta > 0 ? (runDelta + waitDelta) / runDelta : 1;
  }
}

/** Reads the scheduler statistics of the JavaScript thread from /proc/pid/schedstat (proc(5)). */
function readSchedulerTimes(): SchedulerTimes {
  try {
    const [runNs = 0, waitNs = 0] = readFileSync('/proc/self/schedstat', 'utf8')
      .split(' ')
      .map(Number);
    return { ran: runNs, waited: waitNs };
  } catch {
    // This kernel does not keep scheduler statistics.
    return { ran: 0, waited: 0 };
  }
}
