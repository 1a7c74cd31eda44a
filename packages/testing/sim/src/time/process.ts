// A simulated process with its own clock and event loop, which can be paused, resumed and killed.
import { everyUsingTimer, sleepUsingTimer } from '@corral/kit';
import type { Clock, Prng, Timer } from '@corral/kit';
import type { EventKind, EventLoop, EventOwner, SimEvent } from './event-loop.js';

export type ClockState = {
  /** Local milliseconds per virtual millisecond. */
  rate: number;
  /** The offset of the wall clock. */
  offsetMs: number;
};

export function randomClock(prng: Prng, spread: number): ClockState {
  return { rate: 1 + spread * (2 * prng.next() - 1), offsetMs: 0 };
}

/** The wall-clock time at which every simulation starts. */
export const epoch = 1_600_000_000_000;
/** Node's timers wait at least this long. */
const timerMsMin = 1;
const resumeOrder: readonly EventKind[] = ['timer', 'input', 'deferred'];

export class SimProcess implements EventOwner, Clock {
  readonly number: number;
  /** The response bytes sent to clients in the current event-loop iteration. */
  responseBytes = 0;
  readonly #loop: EventLoop;
  readonly #clockState: ClockState;
  readonly #iterationMs: number;
  #alive = true;
  #heldEvents: SimEvent[] | undefined;
  readonly #deathListeners = new Set<() => void>();

  /**
   * `passMs` is the duration of one event-loop iteration. Input that arrives within that time is
   * handled in the same iteration.
   */
  constructor(loop: EventLoop, options: { number: number; state: ClockState; passMs: number }) {
    this.#loop = loop;
    this.number = options.number;
    this.#clockState = options.state;
    this.#iterationMs = options.passMs;
  }

  get alive(): boolean {
    return this.#alive;
  }

  get paused(): boolean {
    return this.#heldEvents !== undefined;
  }

  accepts(event: SimEvent): boolean {
    if (!this.#alive) return false;
    if (this.#heldEvents === undefined) return true;
    this.#heldEvents.push(event);
    return false;
  }

  after(delayMs: number, run: () => void, kind: EventKind = 'input'): SimEvent {
    return this.#loop.scheduleAt(this.#loop.now + delayMs, run, this, kind);
  }

  /** Like `setImmediate`, runs `run` after all pending input. */
  readonly defer = (run: () => void): void => {
    this.after(this.#iterationMs, run, 'deferred');
  };

  /** Simulates SIGKILL or a power loss. The process receives no further events. */
  kill(): void {
    if (!this.#alive) return;
    this.#alive = false;
    this.#heldEvents = undefined;
    for (const listener of this.#deathListeners) listener();
  }

  /** Returns a function that removes the listener. */
  onDeath(listener: () => void): () => void {
    this.#deathListeners.add(listener);
    return () => void this.#deathListeners.delete(listener);
  }

  /** Simulates SIGSTOP. The process keeps its state, and its events are held back. */
  pause(): void {
    this.#heldEvents ??= [];
  }

  /** Simulates SIGCONT. As in Node's event loop, overdue timers run first, and then pending socket input. */
  resume(): void {
    const held = this.#heldEvents ?? [];
    this.#heldEvents = undefined;
    for (const kind of resumeOrder) {
      for (const event of held) if (event.kind === kind) this.#loop.requeue(event);
    }
  }

  // The methods below implement `Clock`.

  now(): number {
    return this.#loop.now * this.#clockState.rate;
  }

  wallTime(): number {
    return epoch + this.#loop.now + this.#clockState.offsetMs;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const delay = Math.max(timerMsMin, delayMs) / this.#clockState.rate;
    const event = this.after(delay, callback, 'timer');
    return {
      cancel() {
        event.run = undefined;
      },
    };
  }

  every(periodMs: number, callback: () => void): Timer {
    return everyUsingTimer(this, periodMs, callback);
  }

  sleep(delayMs: number, options: { signal?: AbortSignal | undefined } = {}): Promise<void> {
    return sleepUsingTimer(this, delayMs, options.signal);
  }
}
