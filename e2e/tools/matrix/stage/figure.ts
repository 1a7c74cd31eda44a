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
export function onBusyMachine(figure: Figure, slowdown: number): Figure {
  const { most, unit } = figure;
  if (most === undefined || unit !== 'ms') return figure;
  return { ...figure, most: most * Math.min(slowdown, slowdownMax) };
}

/** Above this slowdown, exceeding a time limit or a limit on leader changes is inconclusive and not a violation. */
export const slowdownMax = 3;

export function isWithin({ value, most = Infinity, least = -Infinity }: Figure): boolean {
  return value <= most && value >= least;
}

type Times = { readonly ran: number; readonly waited: number };

/**
 * Estimates how busy the host is, by comparing this process's CPU time with the time that it waited
 * in the run queue.
 */
export class ProcessorShare {
  readonly #begun = timesNow();

  /**
   * How many times slower this process has run than on an idle host, since the meter was created.
   * It is 1 if the kernel provides no data.
   */
  get slowdown(): number {
    const { ran, waited } = timesNow();
    const [running, waiting] = [ran - this.#begun.ran, waited - this.#begun.waited];
    return running > 0 ? (running + waiting) / running : 1;
  }
}

/** Reads the scheduler statistics of the JavaScript thread from /proc/pid/schedstat (proc(5)). */
function timesNow(): Times {
  try {
    const [ran = 0, waited = 0] = readFileSync('/proc/self/schedstat', 'utf8')
      .split(' ')
      .map(Number);
    return { ran, waited };
  } catch {
    // This kernel does not keep scheduler statistics.
    return { ran: 0, waited: 0 };
  }
}
