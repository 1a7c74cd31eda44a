// A fake clock that moves only when a test advances it.
import { everyUsingTimer, sleepUsingTimer } from '../seams/clock.js';
import type { Clock, Timer } from '../seams/clock.js';

type PendingTimer = {
  readonly dueAt: number;
  readonly sequence: number;
  readonly callback: () => void;
};

export class ManualClock implements Clock {
  #now = 0;
  #wallOffset: number;
  #nextSequence = 0;
  readonly #pending = new Set<PendingTimer>();

  constructor(options: { wallTime?: number } = {}) {
    this.#wallOffset = options.wallTime ?? 1_600_000_000_000;
  }

  now(): number {
    return this.#now;
  }

  wallTime(): number {
    return this.#wallOffset + this.#now;
  }

  /** Steps the wall clock without moving monotonic time. */
  stepWallTime(deltaMs: number): void {
    this.#wallOffset += deltaMs;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const timer = {
      dueAt: this.#now + Math.max(0, delayMs),
      sequence: this.#nextSequence++,
      callback,
    };
    this.#pending.add(timer);
    return { cancel: () => void this.#pending.delete(timer) };
  }

  every(periodMs: number, callback: () => void): Timer {
    return everyUsingTimer(this, periodMs, callback);
  }

  sleep(delayMs: number, options: { signal?: AbortSignal | undefined } = {}): Promise<void> {
    return sleepUsingTimer(this, delayMs, options.signal);
  }

  get pendingTimers(): number {
    return this.#pending.size;
  }

  /** Advances time and runs the due timers in order. Promises settle before, between and after the timers. */
  async advance(deltaMs: number): Promise<void> {
    const end = this.#now + deltaMs;
    await flushPromises();
    for (;;) {
      const due = [...this.#pending]
        .filter((timer) => timer.dueAt <= end)
        .sort((a, b) => a.dueAt - b.dueAt || a.sequence - b.sequence)[0];
      if (due === undefined) break;
      this.#pending.delete(due);
      this.#now = due.dueAt;
      due.callback();
      await flushPromises();
    }
    this.#now = end;
    await flushPromises();
  }
}

function flushPromises(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
