// Limits how many nodes start at once. Starting more than the cores can serve is no faster, and starves
// the members until they lose their leader.
import type { Clock, Timer } from '@corral/kit';
import { bootTimeoutMs } from '../../model/runtime/boot-timeout.js';
import { concurrentStartsMin } from '../../model/runtime/capacity.js';

export type StartPacerOptions = {
  readonly clock: Clock;
  /** Only called once a node has to wait. */
  readonly countCores: () => Promise<number>;
  /** A counter of the CPU time that the host has used. */
  readonly readBusyCpuMs: () => number;
  readonly isLoadingImages: () => boolean;
  /** An upper bound on the nodes whose units would be stopped if the starts delayed their heartbeats. */
  readonly countServingNodes?: () => number;
};

/** More than one, because a starting node also waits for the disk and for etcd. */
const slotsPerCore = 2;
/** More serving nodes than this need about half of the cores for themselves. */
const servingNodesPerCoreMax = 16;
/** A node that takes longer on a host with spare CPU hangs or waits for another node, and gives up its slot. */
const slotTimeoutMs = 15_000;
const checkIntervalMs = 5_000;
const saturatedLoad = 0.85;
/**
 * After this long without progress, slots are freed even on a saturated host. The nodes may be waiting
 * for a queued one, which needs time to start before the boot times out.
 */
const stallTimeoutMs = bootTimeoutMs - 45_000;

export class StartPacer {
  readonly #options: StartPacerOptions;
  readonly #queue: (() => void)[] = [];
  readonly #usedSlots = new Set<{ readonly takenAt: number }>();
  #cores = 1;
  /** Grows while no start finishes, because the nodes may all be waiting for the last one. */
  #extraSlots = 0;
  #lastProgressAt = 0;
  /** Set while starts are queued. */
  #checkTimer: Timer | undefined;

  constructor(options: StartPacerOptions) {
    this.#options = options;
  }

  get hasFreeSlot(): boolean {
    const isCrowded =
      (this.#options.countServingNodes?.() ?? 0) > this.#cores * servingNodesPerCoreMax;
    const slots = isCrowded
      ? Math.ceil(this.#cores / 2)
      : Math.max(concurrentStartsMin, this.#cores * slotsPerCore);
    return this.#usedSlots.size < slots + this.#extraSlots;
  }

  /** Runs `start` once a slot is free, in the order of the calls. */
  run(start: () => Promise<void>): Promise<void> {
    const finished = new Promise<void>((resolve) => {
      this.#queue.push(() => resolve(this.runNow(start)));
    });
    this.#admit();
    if (this.#queue.length > 0 && this.#checkTimer === undefined) {
      this.#lastProgressAt = this.#options.clock.now();
      this.#scheduleCheck();
      void this.#fitToCores();
    }
    return finished;
  }

  /** Takes a slot even if none is free. */
  async runNow(start: () => Promise<void>): Promise<void> {
    const { clock } = this.#options;
    const slot = { takenAt: clock.now() };
    this.#usedSlots.add(slot);
    try {
      await start();
    } finally {
      this.#usedSlots.delete(slot);
      this.#lastProgressAt = clock.now();
      this.#extraSlots = 0;
      this.#admit();
    }
  }

  /** Runs all queued starts at once. */
  flush(): void {
    for (const start of this.#queue.splice(0)) start();
    this.#admit();
  }

  async #fitToCores(): Promise<void> {
    this.#cores = await this.#options.countCores().catch(() => 1);
    this.#admit();
  }

  #scheduleCheck(): void {
    const { clock, readBusyCpuMs, isLoadingImages } = this.#options;
    const [scheduledAt, busyMsBefore] = [clock.now(), readBusyCpuMs()];
    this.#checkTimer = clock.setTimer(checkIntervalMs, () => {
      const now = clock.now();
      const load = (readBusyCpuMs() - busyMsBefore) / (now - scheduledAt) / this.#cores;
      if (isLoadingImages()) this.#lastProgressAt = now;
      else if (now - this.#lastProgressAt >= stallTimeoutMs) this.#freeSlots(now);
      else if (load < saturatedLoad) this.#freeSlots(now - slotTimeoutMs);
      this.#scheduleCheck();
      this.#admit();
    });
  }

  #freeSlots(takenAtMax: number): void {
    for (const slot of this.#usedSlots) {
      if (slot.takenAt > takenAtMax) continue;
      this.#usedSlots.delete(slot);
      if (this.#lastProgressAt <= takenAtMax) this.#extraSlots += 1;
    }
  }

  #admit(): void {
    while (this.#queue.length > 0 && this.hasFreeSlot) this.#queue.shift()?.();
    if (this.#queue.length > 0) return;
    this.#checkTimer?.cancel();
    this.#checkTimer = undefined;
    this.#extraSlots = 0;
  }
}
