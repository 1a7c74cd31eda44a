// Polls for an event on behalf of an active unit, and starts the triggered unit when the event
// occurs. Polling is suspended while the triggered unit runs.
import type { Timer } from '@corral/kit';
import type { PassedSocket } from '../services/command-builder.js';
import type { Watcher, WatcherContext } from './passive-unit.js';

export interface PolledEvents {
  /** The unit's sub-state while it is polling. */
  readonly waitingSubState: 'waiting' | 'listening';
  readonly pollIntervalMs: number;
  readonly passedSockets?: readonly PassedSocket[];
  /** Prepares for the first poll. If this throws, the unit enters the failed state. */
  open(): void | Promise<void>;
  close?(): void;
  /** Discards the changes that have happened so far. */
  reset?(): void;
  poll(): boolean;
  /**
   * Whether the event is still pending after the triggered unit could not be started. If so, the
   * watching unit fails instead of retrying forever.
   */
  wouldFireAgain?(): boolean;
}

/**
 * After a slow poll, wait this many times its duration before the next one. This limits polling to
 * about 5% of the time.
 */
const slowPollDelayFactor = 20;

export class PollingWatcher implements Watcher {
  readonly #events: PolledEvents;
  readonly #context: WatcherContext;
  #timer: Timer | undefined;
  #isStarting = false;
  #unsubscribe: () => void = () => undefined;

  constructor(events: PolledEvents, context: WatcherContext) {
    this.#events = events;
    this.#context = context;
  }

  get passedSockets(): readonly PassedSocket[] | undefined {
    return this.#events.passedSockets;
  }

  async start(): Promise<void> {
    await this.#events.open();
    this.#unsubscribe = this.#context.triggered.onChange(() => this.#onTriggeredChange());
    this.#wait(0);
  }

  stop(): void {
    this.#unsubscribe();
    this.#timer?.cancel();
    this.#events.close?.();
  }

  pause(): void {
    this.#timer?.cancel();
  }

  resume(): void {
    if (this.#context.state.sub === this.#events.waitingSubState) this.#poll();
  }

  #onTriggeredChange(): void {
    const { state, triggered } = this.#context;
    if (this.#isStarting || state.active !== 'active') return;
    if (triggered.activity.isUp !== (state.sub === 'running')) this.#wait();
  }

  #wait(delayMs = this.#events.pollIntervalMs): void {
    const { clock, state, triggered } = this.#context;
    this.#timer?.cancel();
    if (triggered.activity.isUp) {
      state.set('active', 'running', { reason: undefined });
      return;
    }
    this.#events.reset?.();
    state.set('active', this.#events.waitingSubState, { reason: undefined });
    this.#timer = clock.setTimer(delayMs, () => this.#poll());
  }

  #poll(): void {
    const { clock } = this.#context;
    const startedAt = clock.now();
    if (this.#events.poll()) {
      void this.#startTriggered();
      return;
    }
    const delayMs = Math.max(
      this.#events.pollIntervalMs,
      (clock.now() - startedAt) * slowPollDelayFactor,
    );
    this.#timer = clock.setTimer(delayMs, () => this.#poll());
  }

  async #startTriggered(): Promise<void> {
    const { state, triggered } = this.#context;
    state.set('active', 'running', { reason: undefined });
    this.#isStarting = true;
    const rejection = await triggered.start();
    this.#isStarting = false;
    if (state.active !== 'active' || triggered.activity.isUp) return;
    if (rejection === undefined || this.#events.wouldFireAgain?.() === false) {
      this.#wait();
      return;
    }
    // The event is still pending and the unit cannot start. Fail instead of retrying forever.
    this.stop();
    state.set('failed', 'failed', { result: 'resources', reason: rejection });
  }
}
