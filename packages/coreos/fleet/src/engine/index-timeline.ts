// Dates the store's writes on this machine's monotonic clock, which a jump of etcd's clock does not
// affect. A write happened no later than the first response that showed its index or a higher one.
import type { Clock } from '@corral/kit';

export class IndexTimeline {
  readonly #clock: Clock;
  readonly #retentionMs: number;
  readonly #samples: { readonly index: number; readonly atMs: number }[] = [];

  constructor(clock: Clock, retentionMs: number) {
    this.#clock = clock;
    this.#retentionMs = retentionMs;
  }

  /** Records that the store has reached `index`. */
  record(index: number): void {
    const atMs = this.#clock.now();
    if (index > (this.#samples.at(-1)?.index ?? 0)) this.#samples.push({ index, atMs });
    while (atMs - (this.#samples[1]?.atMs ?? atMs) > this.#retentionMs) this.#samples.shift();
  }

  /** Returns the latest time at which the write with this index can have happened. */
  findLatestMs(index: number): number {
    return this.#samples.find((sample) => sample.index >= index)?.atMs ?? this.#clock.now();
  }

  clear(): void {
    this.#samples.length = 0;
  }
}
