// Makes a test wait for its operator by holding one of the test's requests until the operator is idle.
import type { Clock } from '@corral/kit';
import { isBackgroundResource } from '../requests/request-record.js';
import type { RequestInfo, KubernetesRequestRecord } from '../requests/request-record.js';
import {
  findActivityEnd,
  findFaultEnd,
  findTestWrites,
  findWatchesEnd,
} from '../requests/timeline.js';
import type { SenderDetector } from './sender-detector.js';

/** A pause before the test's final assertions. */
export type Pause = {
  /**
   * The pause starts at the first read after the test has made this many writes and the fault has
   * been injected, or at the latest when the test's cleanup starts. Earlier steps of the test are
   * not slowed down, so their races can still occur.
   */
  readonly afterWrites: number;
  /** The pause ends once the operator has sent nothing for this long. */
  readonly quietMs: number;
  /**
   * If the test calls `Reconcile` directly, the number of the call to repeat until the reconciler has nothing
   * left to do. Merely waiting would not help such a test.
   */
  readonly reconcileCall?: number | undefined;
};

/**
 * Unless the test has already been paused, its cleanup waits until the operator has been idle for
 * this long. This makes the final objects of different runs comparable.
 */
export const settledMs = 300;
/** How long a pause may last beyond `quietMs`. Some operators are never idle, and some never resume a watch. */
const extraWaitMs = { short: 1_500, long: 6_000 };
const pollMs = 25;

export type RunView = {
  readonly requests: readonly KubernetesRequestRecord[];
  /** Milliseconds since the start of the run. */
  now(): number;
};

type TestPauserOptions = {
  readonly pause: Pause | undefined;
  readonly hasFault: boolean;
  /** Identifies the sender of each request. Undefined if the test's process cannot be inspected. */
  readonly senderDetector: SenderDetector | undefined;
};

export class TestPauser {
  /** The number of the test's direct `Reconcile` call that must be repeated. See `Pause.reconcileCall`. */
  readonly callToSettle: number | undefined;
  readonly #clock: Clock;
  readonly #run: RunView;
  readonly #hasFault: boolean;
  readonly #senderDetector: SenderDetector | undefined;
  #pause: Pause | undefined;
  #activePause: Promise<void> | undefined;
  #isCleaningUp = false;
  #hasPaused = false;

  constructor(clock: Clock, run: RunView, { pause, hasFault, senderDetector }: TestPauserOptions) {
    this.#clock = clock;
    this.#run = run;
    this.#pause = pause;
    this.callToSettle = pause?.reconcileCall;
    this.#hasFault = hasFault;
    this.#senderDetector = senderDetector;
  }

  /** Resolves when this request from the test may be forwarded. */
  async waitBefore(request: RequestInfo, isWrite: boolean): Promise<void> {
    if (isBackgroundResource(request)) return;
    const startsCleanup = isWrite && request.phase === 'clean-up' && !this.#isCleaningUp;
    this.#isCleaningUp ||= startsCleanup;
    const pause = this.#pause;
    if (pause !== undefined && (startsCleanup || (!isWrite && this.#isDue(pause)))) {
      this.#pause = undefined;
      // Count this pause only if the request is known to come from the test. Otherwise the pause may be
      // delaying the operator instead, so the test's cleanup must still wait for the operator.
      this.#hasPaused = request.isSenderUnconfirmed !== true;
      this.#activePause = this.#waitUntilQuiet(pause.quietMs);
    } else if (startsCleanup && !this.#hasPaused)
      this.#activePause = this.#waitUntilQuiet(settledMs);
    await this.#activePause;
  }

  #isDue({ afterWrites }: Pause): boolean {
    const { requests } = this.#run;
    if (this.#hasFault && requests.every(({ failure: fault }) => fault === undefined)) return false;
    // Do not pause before the operator has opened a watch, because the test is still in its setup until then.
    return (
      requests.some(({ sort }) => sort === 'watch') &&
      findTestWrites(requests).length >= afterWrites
    );
  }

  async #waitUntilQuiet(quietMs: number): Promise<void> {
    const run = this.#run;
    const isHealed = findFaultEnd(run.requests) <= run.now();
    const extraMs = isHealed && quietMs <= settledMs ? extraWaitMs.short : extraWaitMs.long;
    const deadline = run.now() + quietMs + extraMs;
    // Also keep waiting while a request's sender is being identified. That request has not been recorded yet,
    // and may be the operator's.
    const isBusy = (): boolean =>
      this.#senderDetector?.isDetecting === true || this.#busyUntil() + quietMs > run.now();
    while (run.now() < deadline && isBusy()) await this.#clock.sleep(pollMs);
    await this.#senderDetector?.verifyHeld();
  }

  #busyUntil(): number {
    const { requests } = this.#run;
    const faultEnd = findFaultEnd(requests);
    // Do not wait for an operator that has been shut down, which is the case if all its watches have ended and
    // no fault is still in effect.
    const isStopped = faultEnd < Infinity && findWatchesEnd(requests) < Infinity;
    if (isStopped || requests.every(({ sort }) => sort !== 'watch')) return -Infinity;
    return Math.max(faultEnd, findActivityEnd(requests));
  }
}
