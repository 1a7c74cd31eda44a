// Tracks what this process waits for in other processes, such as a response or a lock, so that a
// command can report a stalled wait and end it on a signal.
import { ClusterError } from '../errors/cluster-error.js';
import { systemClock } from '../seams/clock.js';
import type { Clock } from '../seams/clock.js';

export type Stall = {
  /** Completes the sentence "waiting for ...". */
  readonly subject: string;
  readonly advice?: string;
  /**
   * When the wait fails. `ending` means after `interrupt` or `abandonStalled`. `overdue` is for work
   * that may still progress, and means a minute after `interrupt`.
   */
  readonly failsWhen: 'overdue' | 'ending' | 'now';
  /** How long the other process has been silent. Defaults to the duration of the wait. */
  readonly silentMs?: number;
  /** Defaults to an E_TIMEOUT that names `subject`. */
  readonly error?: Error;
};

export type Wait = {
  /** Called periodically. Returns undefined while the wait is not unusually long. */
  readonly findStall: (elapsedMs: number, isInterrupted?: boolean) => Stall | undefined;
  /** Whether `interrupt` ends the wait at once if the command has no cleanup. */
  readonly isInterruptible: boolean;
};

const checkIntervalMs = 250;
const noticeIntervalMs = 30_000;
/** An overloaded process can be silent for many seconds, and a cleanup must outlast that. */
const cleanupSilenceMsMax = 20_000;
const overdueAfterMs = 60_000;

export class WaitTracker {
  /** Receives a line for the user. Concurrent waits for the same subject share one line. */
  onNotice: ((text: string) => void) | undefined;
  readonly #clock: Clock;
  readonly #interruptibleWaits = new Set<AbortController>();
  readonly #noticeTimes = new Map<string, number>();
  #isEnding = false;
  #isInterrupted = false;
  #hasCleanup = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isInterrupted(): boolean {
    return this.#isInterrupted;
  }

  /** `work` must reject when its signal aborts. */
  async track<T>(wait: Wait, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    if (wait.isInterruptible && this.#isInterrupted && !this.#hasCleanup)
      throw new WaitInterruptedError('interrupted');
    const controller = new AbortController();
    if (wait.isInterruptible) this.#interruptibleWaits.add(controller);
    let elapsedMs = 0;
    let interruptedMs = 0;
    const timer = this.#clock.every(checkIntervalMs, () => {
      elapsedMs += checkIntervalMs;
      if (this.#isInterrupted) interruptedMs += checkIntervalMs;
      const stall = wait.findStall(elapsedMs, this.#isInterrupted);
      if (stall === undefined) return;
      const { subject, advice, failsWhen, silentMs = elapsedMs } = stall;
      this.#notify(`waiting for ${subject}${advice === undefined ? '' : `; ${advice}`}`);
      const mustEnd = this.#isEnding && (!this.#hasCleanup || silentMs >= cleanupSilenceMsMax);
      const isOverdue = interruptedMs >= overdueAfterMs;
      if (failsWhen === 'now' || (failsWhen === 'ending' && mustEnd) || isOverdue)
        this.#giveUp(stall, controller);
    });
    try {
      return await work(controller.signal);
    } catch (error) {
      controller.signal.throwIfAborted();
      throw error;
    } finally {
      timer.cancel();
      this.#interruptibleWaits.delete(controller);
    }
  }

  /** Call this on a signal. Unless the command has a cleanup, ends current and later interruptible waits. */
  interrupt({ hasCleanup }: { readonly hasCleanup: boolean }): void {
    this.#isEnding = true;
    this.#isInterrupted = true;
    this.#hasCleanup = hasCleanup;
    if (hasCleanup) return;
    for (const controller of this.#interruptibleWaits)
      controller.abort(new WaitInterruptedError('interrupted'));
  }

  /** Makes current and later waits fail once they stall. Call this when the command has to end. */
  abandonStalled(): void {
    this.#hasCleanup = false;
    this.#isEnding = true;
  }

  #giveUp({ subject, error }: Stall, controller: AbortController): void {
    const message = `gave up waiting for ${subject}`;
    // Show a notice if the command is already ending. An interrupted command prints no error, so the user would
    // not otherwise learn that its cleanup may be incomplete.
    if (this.#isEnding) this.#notify(message);
    controller.abort(error ?? new ClusterError('E_TIMEOUT', message));
  }

  #notify(text: string): void {
    const now = this.#clock.now();
    const lastTime = this.#noticeTimes.get(text) ?? -Infinity;
    if (this.onNotice === undefined || now - lastTime < noticeIntervalMs) return;
    this.#noticeTimes.set(text, now);
    this.onNotice(text);
  }
}

export class WaitInterruptedError extends Error {}

/** There is one tracker for the process, because signals and stderr also belong to the process. */
export const processWaits = new WaitTracker(systemClock);
