// Polls for an event on behalf of an active unit, and starts the triggered unit when the event
// occurs. Polling is suspended while the triggered unit runs.
import type { Timer } from '@corral/kit';
import type { PassedSocket } from '../services/command-builder.js';
import type { Watch, WatchParts } from './passive-unit.js';

export interface PolledEvents {
  /** The unit's sub-state while it is polling. */
  readonly waiting: 'waiting' | 'listening';
  readonly lookMs: number;
  readonly passed?: readonly PassedSocket[];
  /** Called before the first poll. Throwing puts the unit into the failed state. */
  open(): void | Promise<void>;
  close?(): void;
  /** Discards the changes that have happened so far. */
  reset?(): void;
  happen(): boolean;
  /** Called after a rejected start. Returns false if the event would not fire again immediately. */
  persist?(): boolean;
}

/**
 * The delay after a slow poll is this multiple of its duration, so that polling takes only a small
 * share of the time.
 */
const costShare = 20;

export class PollingWatch implements Watch {
  readonly #events: PolledEvents;
  readonly #parts: WatchParts;
  #timer: Timer | undefined;
  #isStarting = false;
  #stopListening: () => void = () => undefined;

  constructor(events: PolledEvents, parts: WatchParts) {
    this.#events = events;
    this.#parts = parts;
  }

  get passed(): readonly PassedSocket[] | undefined {
    return this.#events.passed;
  }

  async begin(): Promise<void> {
    await this.#events.open();
    this.#stopListening = this.#parts.triggered.onChange(() => this.#onTriggered());
    this.#wait(0);
  }

  end(): void {
    this.#stopListening();
    this.#timer?.cancel();
    this.#events.close?.();
  }

  pause(): void {
    this.#timer?.cancel();
  }

  goOn(): void {
    if (this.#parts.state.sub === this.#events.waiting) this.#look();
  }

  #onTriggered(): void {
    const { state, triggered } = this.#parts;
    if (this.#isStarting || state.active !== 'active') return;
    if (triggered.activity.isUp !== (state.sub === 'running')) this.#wait();
  }

  #wait(delayMs = this.#events.lookMs): void {
    const { clock, state, triggered } = this.#parts;
    this.#timer?.cancel();
    if (triggered.activity.isUp) {
      state.set('active', 'running', { reason: undefined });
      return;
    }
    this.#events.reset?.();
    state.set('active', this.#events.waiting, { reason: undefined });
    this.#timer = clock.setTimer(delayMs, () => this.#look());
  }

  #look(): void {
    const { clock } = this.#parts;
    const begun = clock.now();
    if (this.#events.happen()) {
      void this.#start();
      return;
    }
    const delayMs = Math.max(this.#events.lookMs, (clock.now() - begun) * costShare);
    this.#timer = clock.setTimer(delayMs, () => this.#look());
  }

  async #start(): Promise<void> {
    const { state, triggered } = this.#parts;
    state.set('active', 'running', { reason: undefined });
    this.#isStarting = true;
    const refusal = await triggered.start();
    this.#isStarting = false;
    if (state.active !== 'active' || triggered.activity.isUp) return;
    if (refusal === undefined || this.#events.persist?.() === false) {
      this.#wait();
      return;
    }
    // Fail, because the event would otherwise trigger the start over and over.
    this.end();
    state.set('failed', 'failed', { result: 'resources', reason: refusal });
  }
}
