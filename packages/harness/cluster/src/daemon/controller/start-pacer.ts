// Limits how many nodes start at once. Starting more than the cores can serve is no faster, and starves
// the members until they lose their leader.
import type { Clock } from '@corral/kit';

/** The default cluster starts all at once on any machine. */
export const slotsMin = 5;
/** More than one, because a starting node also waits for the disk and for etcd. */
const slotsPerCore = 2;
/** A node that takes longer probably hangs or waits for another node, and gives up its slot. */
const slotTimeoutMs = 15_000;

export class StartPacer {
  readonly #clock: Clock;
  readonly #countCores: () => Promise<number>;
  readonly #queue: (() => void)[] = [];
  #hasCountedCores = false;
  #slots = slotsMin;
  /** Grows while no start finishes, because the nodes may all be waiting for the last one. */
  #extraSlots = 0;
  #usedSlots = 0;
  #finishedCount = 0;

  /** `countCores` is only called once a node has to wait. */
  constructor(clock: Clock, countCores: () => Promise<number>) {
    this.#clock = clock;
    this.#countCores = countCores;
  }

  /** Runs `start` once a slot is free, in the order of the calls. */
  run(start: () => Promise<void>): Promise<void> {
    const finished = new Promise<void>((resolve) => {
      this.#queue.push(() => resolve(this.runNow(start)));
    });
    this.#admit();
    if (this.#queue.length > 0 && !this.#hasCountedCores) void this.#fitToCores();
    return finished;
  }

  /** Takes a slot even if none is free. */
  async runNow(start: () => Promise<void>): Promise<void> {
    const finishedBefore = this.#finishedCount;
    let holdsSlot = true;
    const release = (): void => {
      if (holdsSlot) this.#usedSlots -= 1;
      holdsSlot = false;
      this.#admit();
    };
    this.#usedSlots += 1;
    const timer = this.#clock.setTimer(slotTimeoutMs, () => {
      if (this.#finishedCount === finishedBefore) this.#extraSlots += 1;
      release();
    });
    try {
      await start();
    } finally {
      timer.cancel();
      this.#finishedCount += 1;
      this.#extraSlots = 0;
      release();
    }
  }

  /** Runs all waiting and later starts at once. */
  removeLimit(): void {
    this.#slots = Infinity;
    this.#admit();
  }

  async #fitToCores(): Promise<void> {
    this.#hasCountedCores = true;
    const cores = await this.#countCores().catch(() => 1);
    this.#slots = Math.max(this.#slots, cores * slotsPerCore);
    this.#admit();
  }

  #admit(): void {
    while (this.#queue.length > 0 && this.#usedSlots < this.#slots + this.#extraSlots)
      this.#queue.shift()?.();
  }
}
