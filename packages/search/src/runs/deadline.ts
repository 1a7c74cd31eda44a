// When a search is over: by its time, in which compiling does not count, or because somebody called it off.
import { systemClock } from '@corral/kit';
import type { Timer } from '@corral/kit';

export class Deadline {
  readonly signal: AbortSignal;
  readonly timeMs: number;
  readonly #timeIsUp = new AbortController();
  #begun = systemClock.now();
  #timer: Timer;

  constructor(timeMs: number, calledOff: AbortSignal) {
    this.timeMs = timeMs;
    this.signal = AbortSignal.any([calledOff, this.#timeIsUp.signal]);
    this.#timer = this.#arm();
  }

  get isOver(): boolean {
    return this.signal.aborted;
  }

  get spentMs(): number {
    return systemClock.now() - this.#begun;
  }

  /** The clock stands still meanwhile. */
  async without<T>(work: () => Promise<T>): Promise<T> {
    const begun = systemClock.now();
    this.#timer.cancel();
    try {
      return await work();
    } finally {
      this.giveBack(systemClock.now() - begun);
    }
  }

  giveBack(ms: number): void {
    this.#timer.cancel();
    this.#begun += ms;
    this.#timer = this.#arm();
  }

  close(): void {
    this.#timer.cancel();
  }

  #arm(): Timer {
    const leftMs = Math.max(0, this.timeMs - this.spentMs);
    return systemClock.setTimer(leftMs, () => this.#timeIsUp.abort());
  }
}
