// The time limit of a search. Compilation does not count against it.
import { systemClock } from '@corral/kit';
import type { Timer } from '@corral/kit';

export class Deadline {
  /** Aborted when the time is up, or the user interrupts the search. */
  readonly signal: AbortSignal;
  readonly #limitMs: number;
  readonly #timeout = new AbortController();
  #startedAt = systemClock.now();
  #timer: Timer;

  constructor(limitMs: number, interruption: AbortSignal) {
    this.#limitMs = limitMs;
    this.signal = AbortSignal.any([interruption, this.#timeout.signal]);
    this.#timer = this.#startTimer();
  }

  get hasPassed(): boolean {
    return this.signal.aborted;
  }

  get elapsedMs(): number {
    return systemClock.now() - this.#startedAt;
  }

  /** Stops the clock while `work` runs. */
  async suspendDuring<T>(work: () => Promise<T>): Promise<T> {
    const suspendedAt = systemClock.now();
    this.#timer.cancel();
    try {
      return await work();
    } finally {
      this.extend(systemClock.now() - suspendedAt);
    }
  }

  extend(ms: number): void {
    this.#timer.cancel();
    this.#startedAt += ms;
    this.#timer = this.#startTimer();
  }

  close(): void {
    this.#timer.cancel();
  }

  #startTimer(): Timer {
    const remainingMs = Math.max(0, this.#limitMs - this.elapsedMs);
    return systemClock.setTimer(remainingMs, () => this.#timeout.abort());
  }
}
