// One life of a program: its clock, its event loop, and what becomes of both when it is stopped,
// paused or killed.
import { everyUsingTimer, sleepUsingTimer } from '@corral/kit';
import type { Clock, Prng, Timer } from '@corral/kit';
import type { EventKind, Loop, Owner, SimEvent } from './loop.js';

/** How a machine's clocks run. */
export type ClockState = {
  /** Local milliseconds per virtual one. */
  rate: number;
  /** Added to the wall time. */
  offsetMs: number;
};

/** `spread` is by how much the rates of two machines may differ from the true one. */
export function drawClock(prng: Prng, spread: number): ClockState {
  return { rate: 1 + spread * (2 * prng.next() - 1), offsetMs: 0 };
}

/** The wall time at which every world begins. */
export const epoch = 1_600_000_000_000;
/** Node's timers wait at least this long. */
const timerMsMin = 1;
const kinds: readonly EventKind[] = ['timer', 'input', 'deferred'];

export class SimProcess implements Owner, Clock {
  readonly number: number;
  /** Bytes of answers to clients in the present turn. */
  answeredBytes = 0;
  readonly #loop: Loop;
  readonly #state: ClockState;
  readonly #passMs: number;
  #alive = true;
  #held: SimEvent[] | undefined;
  readonly #onDeath = new Set<() => void>();

  /** `passMs` is how long a pass of the event loop takes: what comes in meanwhile shares a turn. */
  constructor(loop: Loop, options: { number: number; state: ClockState; passMs: number }) {
    this.#loop = loop;
    this.number = options.number;
    this.#state = options.state;
    this.#passMs = options.passMs;
  }

  get alive(): boolean {
    return this.#alive;
  }

  get paused(): boolean {
    return this.#held !== undefined;
  }

  admits(event: SimEvent): boolean {
    if (!this.#alive) return false;
    if (this.#held === undefined) return true;
    this.#held.push(event);
    return false;
  }

  /** Something reaches the program after `delayMs` of the world's time. */
  after(delayMs: number, run: () => void, kind: EventKind = 'input'): SimEvent {
    return this.#loop.at(this.#loop.now + delayMs, run, this, kind);
  }

  /** setImmediate: behind all input that is there. */
  readonly defer = (run: () => void): void => {
    this.after(this.#passMs, run, 'deferred');
  };

  /** SIGKILL, or the end of the power: no event reaches it any more. */
  kill(): void {
    if (!this.#alive) return;
    this.#alive = false;
    this.#held = undefined;
    for (const tell of this.#onDeath) tell();
  }

  /** Gives what takes `listener` back. */
  onDeath(tell: () => void): () => void {
    this.#onDeath.add(tell);
    return () => void this.#onDeath.delete(tell);
  }

  /** SIGSTOP: state stays, everything that comes waits. */
  pause(): void {
    this.#held ??= [];
  }

  /** SIGCONT: overdue timers first, then what waits in the sockets, as Node's loop has it. */
  resume(): void {
    const held = this.#held ?? [];
    this.#held = undefined;
    for (const kind of kinds) {
      for (const event of held) if (event.kind === kind) this.#loop.again(event);
    }
  }

  // Clock

  now(): number {
    return this.#loop.now * this.#state.rate;
  }

  wallTime(): number {
    return epoch + this.#loop.now + this.#state.offsetMs;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    const delay = Math.max(timerMsMin, delayMs) / this.#state.rate;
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
