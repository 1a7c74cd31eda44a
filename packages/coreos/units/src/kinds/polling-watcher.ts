// Polls for an event on behalf of an active unit, and starts the triggered unit when the event
// occurs. Polling is suspended while the triggered unit runs.
import { isOutOfDescriptors } from '@corral/kit';
import type { Timer } from '@corral/kit';
import type { InheritedSocket } from '../services/command-builder.js';
import type { TriggerWatcher, TriggerWatcherContext } from './passive-unit.js';

export interface PolledEventSource {
  /** The unit's sub-state while it is polling. */
  readonly waitingSubState: 'waiting' | 'listening';
  readonly pollIntervalMs: number;
  readonly passedSockets?: readonly InheritedSocket[];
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

export class PollingWatcher implements TriggerWatcher {
  readonly #source: PolledEventSource;
  readonly #context: TriggerWatcherContext;
  #timer: Timer | undefined;
  #isStarting = false;
  #unsubscribe: () => void = () => undefined;

  constructor(source: PolledEventSource, context: TriggerWatcherContext) {
    this.#source = source;
    this.#context = context;
  }

  get passedSockets(): readonly InheritedSocket[] | undefined {
    return this.#source.passedSockets;
  }

  async start(): Promise<void> {
    await this.#source.open();
    this.#unsubscribe = this.#context.triggered.onChange(() => this.#onTriggeredChange());
    this.#schedulePoll(0);
  }

  stop(): void {
    this.#unsubscribe();
    this.#timer?.cancel();
    this.#source.close?.();
  }

  pause(): void {
    this.#timer?.cancel();
  }

  resume(): void {
    if (this.#context.state.sub === this.#source.waitingSubState) this.#poll();
  }

  #onTriggeredChange(): void {
    const { state, triggered } = this.#context;
    if (this.#isStarting || state.active !== 'active') return;
    if (triggered.runHistory.isUp !== (state.sub === 'running')) this.#schedulePoll();
  }

  #schedulePoll(delayMs = this.#source.pollIntervalMs): void {
    const { clock, state, triggered } = this.#context;
    this.#timer?.cancel();
    if (triggered.runHistory.isUp) {
      state.set('active', 'running', { reason: undefined });
      return;
    }
    this.#source.reset?.();
    state.set('active', this.#source.waitingSubState, { reason: undefined });
    this.#timer = clock.setTimer(delayMs, () => this.#poll());
  }

  #poll(): void {
    const { clock } = this.#context;
    const startedAt = clock.now();
    if (this.#source.poll()) {
      void this.#startTriggered();
      return;
    }
    const delayMs = Math.max(
      this.#source.pollIntervalMs,
      (clock.now() - startedAt) * slowPollDelayFactor,
    );
    this.#timer = clock.setTimer(delayMs, () => this.#poll());
  }

  async #startTriggered(): Promise<void> {
    const { state, triggered } = this.#context;
    state.set('active', 'running', { reason: undefined });
    this.#isStarting = true;
    const startError = await triggered.start().catch((error: unknown) => {
      if (!isOutOfDescriptors(error)) throw error;
      // The next poll tries again.
      return undefined;
    });
    this.#isStarting = false;
    if (state.active !== 'active' || triggered.runHistory.isUp) return;
    if (startError === undefined || this.#source.wouldFireAgain?.() === false) {
      this.#schedulePoll();
      return;
    }
    // The event is still pending and the unit cannot start. Fail instead of retrying forever.
    this.stop();
    state.set('failed', 'failed', { result: 'resources', reason: startError });
  }
}
