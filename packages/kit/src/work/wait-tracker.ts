// Tracks what this process waits for in other processes, such as a response or a lock, so that a
// command can report a stalled wait and end it on a signal.
import { ClusterError } from '../errors/cluster-error.js';
import { systemClock } from '../seams/clock.js';
import type { Clock } from '../seams/clock.js';

export type Stall = {
  /** Completes the sentence "waiting for ...". */
  readonly subject: string;
  readonly advice?: string;
  /** When the wait fails. `ending` means after `abandonStalled` has been called. */
  readonly failsWhen: 'never' | 'ending' | 'now';
  /** Defaults to an E_TIMEOUT that names `subject`. */
  readonly error?: Error;
};

export type Wait = {
  /** Called periodically. Returns undefined while the wait is not unusually long. */
  readonly findStall: (elapsedMs: number) => Stall | undefined;
  /** Whether `interrupt` may end the wait, because no cleanup depends on its result. */
  readonly isInterruptible: boolean;
};

const checkIntervalMs = 250;
const noticeIntervalMs = 30_000;

export class WaitTracker {
  /** Receives a line for the user. Concurrent waits for the same subject share one line. */
  onNotice: ((text: string) => void) | undefined;
  readonly #clock: Clock;
  readonly #interruptibleWaits = new Set<AbortController>();
  readonly #noticeTimes = new Map<string, number>();
  #isEnding = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** `work` must reject when its signal aborts. */
  async track<T>(wait: Wait, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const controller = new AbortController();
    if (wait.isInterruptible) this.#interruptibleWaits.add(controller);
    let elapsedMs = 0;
    const timer = this.#clock.every(checkIntervalMs, () => {
      elapsedMs += checkIntervalMs;
      const stall = wait.findStall(elapsedMs);
      if (stall !== undefined) this.#handleStall(stall, controller);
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

  /** Ends the interruptible waits that are in progress. Later waits belong to a cleanup, and go on. */
  interrupt(): void {
    for (const controller of this.#interruptibleWaits)
      controller.abort(new WaitInterruptedError('interrupted'));
  }

  /** Makes current and later waits fail once they stall. Call this when the command has to end. */
  abandonStalled(): void {
    this.#isEnding = true;
  }

  #handleStall({ subject, advice, failsWhen, error }: Stall, controller: AbortController): void {
    this.#notify(`waiting for ${subject}${advice === undefined ? '' : `; ${advice}`}`);
    if (failsWhen === 'never' || (failsWhen === 'ending' && !this.#isEnding)) return;
    const message = `gave up waiting for ${subject}`;
    // An interrupted command prints no error, although its cleanup may now be incomplete.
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
