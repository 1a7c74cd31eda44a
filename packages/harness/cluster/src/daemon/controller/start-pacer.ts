// Limits how many nodes start at once. Each starting node takes one of a limited number of slots. Starting
// more nodes than the CPU cores can handle is no faster, and starves the members until they lose their
// leader.
import type { Clock, Timer } from '@corral/kit';
import { bootTimeoutMs } from '../../model/runtime/boot-timeout.js';
import { concurrentStartsMin } from '../../model/runtime/capacity.js';

type StartPacerOptions = {
  readonly clock: Clock;
  /** Returns the number of CPU cores. It is called only once a node has to wait for a slot. */
  readonly countCores: () => Promise<number>;
  /** A counter of the CPU time that the host has used. */
  readonly readBusyCpuMs: () => number;
  readonly isLoadingImages: () => boolean;
  /**
   * Returns an upper bound on the number of running nodes that depend on timely heartbeats. Their units would
   * be stopped if the load from starting nodes delayed those heartbeats.
   */
  readonly countServingNodes?: () => number;
};

/**
 * How many nodes may start at once on each core. A starting node also waits for the disk and for etcd, so it
 * does not need a whole core.
 */
const slotsPerCore = 2;
/**
 * With more running nodes per core than this, fewer nodes may start at once, because the running nodes need
 * about half of the cores for themselves.
 */
const servingNodesPerCoreMax = 16;
/**
 * On a host with spare CPU, a starting node loses its slot after this time. Such a node either hangs or waits
 * for another node.
 */
const slotTimeoutMs = 15_000;
const checkIntervalMs = 5_000;
const saturatedLoad = 0.85;
/**
 * If no start finishes for this long, all slots are freed, even on a saturated host. The starting nodes may
 * be waiting for a queued node, which needs time to start before the boot times out.
 */
const stallTimeoutMs = bootTimeoutMs - 45_000;

export class StartPacer {
  readonly #options: StartPacerOptions;
  readonly #queue: (() => void)[] = [];
  readonly #usedSlots = new Set<{ readonly takenAt: number }>();
  #cores = 1;
  /**
   * The number of slots beyond the normal limit. It grows while no start finishes, because the starting nodes
   * may all be waiting for the last node in the queue.
   */
  #extraSlots = 0;
  #lastProgressAt = 0;
  /** The timer of the next check for stalled starts. It is set only while starts are queued. */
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
    const finished: PromiseWithResolvers<void> = Promise.withResolvers();
    this.#queue.push(() => finished.resolve(this.runNow(start)));
    this.#startQueued();
    if (this.#queue.length > 0 && this.#checkTimer === undefined) {
      this.#lastProgressAt = this.#options.clock.now();
      this.#scheduleCheck();
      void this.#updateCoreCount();
    }
    return finished.promise;
  }

  /** Runs `start` at once, even if no slot is free. The start still counts toward the limit. */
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
      this.#startQueued();
    }
  }

  /** Runs all queued starts at once. */
  flush(): void {
    for (const start of this.#queue.splice(0)) start();
    this.#startQueued();
  }

  async #updateCoreCount(): Promise<void> {
    this.#cores = await this.#options.countCores().catch(() => 1);
    this.#startQueued();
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
      this.#startQueued();
    });
  }

  #freeSlots(takenAtMax: number): void {
    for (const slot of this.#usedSlots) {
      if (slot.takenAt > takenAtMax) continue;
      this.#usedSlots.delete(slot);
      if (this.#lastProgressAt <= takenAtMax) this.#extraSlots += 1;
    }
  }

  #startQueued(): void {
    while (this.#queue.length > 0 && this.hasFreeSlot) this.#queue.shift()?.();
    if (this.#queue.length > 0) return;
    this.#checkTimer?.cancel();
    this.#checkTimer = undefined;
    this.#extraSlots = 0;
  }
}
