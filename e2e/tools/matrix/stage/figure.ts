// Figures and the bounds that were promised for them. Limits of time are meant for a machine of one's own, so they
// depend on how busy this one is.
import { readFileSync } from 'node:fs';

/** Something measured, with the bound that was promised for it. */
export type Figure = {
  readonly what: string;
  readonly value: number;
  /** Written behind the value: `ms`, `MiB`; '' for a count. */
  readonly unit: string;
  readonly most?: number;
  readonly least?: number;
};

/**
 * Where others use the machine, too, everything may take longer by as much as they slow it down. More than
 * `slowdownMax` is not made up for: the nodes themselves may be what is slow.
 */
export function onBusyMachine(figure: Figure, slowdown: number): Figure {
  const { most, unit } = figure;
  if (most === undefined || unit !== 'ms') return figure;
  return { ...figure, most: most * Math.min(slowdown, slowdownMax) };
}

/** Behind this, what takes too long or changes too often is not judged. */
export const slowdownMax = 3;

export function isWithin({ value, most = Infinity, least = -Infinity }: Figure): boolean {
  return value <= most && value >= least;
}

type Times = { readonly ran: number; readonly waited: number };

/**
 * How busy the machine is, as this process feels it: what it did, and how long it stood in the queue for a processor
 * meanwhile.
 */
export class ProcessorShare {
  readonly #begun = timesNow();

  /** How many times as long as alone everything took since this was made; 1 where nobody can say. */
  get slowdown(): number {
    const { ran, waited } = timesNow();
    const [running, waiting] = [ran - this.#begun.ran, waited - this.#begun.waited];
    return running > 0 ? (running + waiting) / running : 1;
  }
}

/** In nanoseconds, of the thread that runs JavaScript. (proc(5), /proc/pid/schedstat) */
function timesNow(): Times {
  try {
    const [ran = 0, waited = 0] = readFileSync('/proc/self/schedstat', 'utf8')
      .split(' ')
      .map(Number);
    return { ran, waited };
  } catch {
    // A kernel that does not count.
    return { ran: 0, waited: 0 };
  }
}
