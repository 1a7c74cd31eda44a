// Makes a test wait for its operator by holding one of the test's requests until the operator is idle.
import type { Clock } from '@corral/kit';
import { isBackgroundResource } from '../requests/request-record.js';
import type { RequestInfo, KubernetesRequestRecord } from '../requests/request-record.js';
import { findFaultEnd, findTestWrites, findWatchesEnd } from '../requests/timeline.js';

/** A pause before the test's final assertions. */
export type Pause = {
  /**
   * The pause starts at the test's first read after this many writes, and after the fault. Earlier
   * steps keep their timing, and therefore their races.
   */
  readonly afterWrites: number;
  /** The pause ends once the operator has sent nothing for this long. */
  readonly quietMs: number;
};

/**
 * Before its cleanup, every test waits until the operator has been quiet for this long, so that the
 * objects of different runs are comparable.
 */
export const settledMs = 300;
/**
 * Limits how much longer than `quietMs` a pause may take. Some operators are never quiet, and some
 * never resume a watch.
 */
const extraWaitMs = { short: 1_500, long: 6_000 };
const pollMs = 25;

type RunView = {
  readonly requests: readonly KubernetesRequestRecord[];
  /** Milliseconds since the start of the run. */
  now(): number;
};

export class TestPauser {
  readonly #clock: Clock;
  readonly #run: RunView;
  readonly #hasFault: boolean;
  #pause: Pause | undefined;
  #activePause: Promise<void> | undefined;
  #isCleaningUp = false;
  #hasPaused = false;

  constructor(
    clock: Clock,
    run: RunView,
    { pause, hasFault }: { pause?: Pause | undefined; hasFault: boolean },
  ) {
    this.#clock = clock;
    this.#run = run;
    this.#pause = pause;
    this.#hasFault = hasFault;
  }

  /** Resolves when this request from the test may be forwarded. */
  async waitBefore(request: RequestInfo, isWrite: boolean): Promise<void> {
    if (isBackgroundResource(request)) return;
    const startsCleanup = isWrite && request.phase === 'clean-up' && !this.#isCleaningUp;
    this.#isCleaningUp ||= startsCleanup;
    const pause = this.#pause;
    if (pause !== undefined && (startsCleanup || (!isWrite && this.#isDue(pause)))) {
      this.#pause = undefined;
      this.#hasPaused = true;
      this.#activePause = this.#waitUntilQuiet(pause.quietMs);
    } else if (startsCleanup && !this.#hasPaused)
      this.#activePause = this.#waitUntilQuiet(settledMs);
    await this.#activePause;
  }

  #isDue({ afterWrites }: Pause): boolean {
    const { requests } = this.#run;
    if (this.#hasFault && requests.every(({ failure: fault }) => fault === undefined)) return false;
    // Until the operator has opened a watch, the test is still in its setup.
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
    while (run.now() < deadline && this.#busyUntil() + quietMs > run.now()) {
      await this.#clock.sleep(pollMs);
    }
  }

  #busyUntil(): number {
    const { requests } = this.#run;
    const faultEnd = findFaultEnd(requests);
    // A manager whose watches have all ended has been stopped, unless the fault ended them.
    const isStopped = faultEnd < Infinity && findWatchesEnd(requests) < Infinity;
    if (isStopped || requests.every(({ sort }) => sort !== 'watch')) return -Infinity;
    const endOf = ({ sort, at, endedAt = Infinity }: KubernetesRequestRecord): number =>
      sort === 'watch' || sort === 'event' ? at : endedAt;
    return requests.reduce(
      (last, request) => (isBackgroundResource(request) ? last : Math.max(last, endOf(request))),
      faultEnd,
    );
  }
}
