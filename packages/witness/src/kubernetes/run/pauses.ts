// Makes a test wait for its operator by holding one of the test's requests until the operator is idle.
import type { Clock } from '@corral/kit';
import { isAside } from '../names/seen.js';
import type { Facts, KubernetesSeen } from '../names/seen.js';
import { faultEndIn, testWritesIn, watchesEndIn } from '../names/times.js';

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
const overtimeMs = { brief: 1_500, long: 6_000 };
const pollMs = 25;

type View = {
  readonly seen: readonly KubernetesSeen[];
  /** Milliseconds since the start of the run. */
  now(): number;
};

export class Pauses {
  readonly #clock: Clock;
  readonly #run: View;
  readonly #hasFault: boolean;
  #pause: Pause | undefined;
  #waiting: Promise<void> | undefined;
  #isCleaningUp = false;
  #hasPaused = false;

  constructor(
    clock: Clock,
    run: View,
    { pause, hasFault }: { pause?: Pause | undefined; hasFault: boolean },
  ) {
    this.#clock = clock;
    this.#run = run;
    this.#pause = pause;
    this.#hasFault = hasFault;
  }

  /** Resolves when this request from the test may be forwarded. */
  async before(request: Facts, isWrite: boolean): Promise<void> {
    if (isAside(request)) return;
    const startsCleanUp = isWrite && request.phase === 'clean-up' && !this.#isCleaningUp;
    this.#isCleaningUp ||= startsCleanUp;
    const pause = this.#pause;
    if (pause !== undefined && (startsCleanUp || (!isWrite && this.#isDue(pause)))) {
      this.#pause = undefined;
      this.#hasPaused = true;
      this.#waiting = this.#untilQuiet(pause.quietMs);
    } else if (startsCleanUp && !this.#hasPaused) this.#waiting = this.#untilQuiet(settledMs);
    await this.#waiting;
  }

  #isDue({ afterWrites }: Pause): boolean {
    const { seen } = this.#run;
    if (this.#hasFault && seen.every(({ failure }) => failure === undefined)) return false;
    // Until the operator has opened a watch, the test is still in its setup.
    return seen.some(({ sort }) => sort === 'watch') && testWritesIn(seen).length >= afterWrites;
  }

  async #untilQuiet(quietMs: number): Promise<void> {
    const run = this.#run;
    const isHealed = faultEndIn(run.seen) <= run.now();
    const overtime = isHealed && quietMs <= settledMs ? overtimeMs.brief : overtimeMs.long;
    const limit = run.now() + quietMs + overtime;
    while (run.now() < limit && this.#busyUntil() + quietMs > run.now()) {
      await this.#clock.sleep(pollMs);
    }
  }

  #busyUntil(): number {
    const { seen } = this.#run;
    const faultEnd = faultEndIn(seen);
    // A manager whose watches have all ended has been stopped, unless the fault ended them.
    const isStopped = faultEnd < Infinity && watchesEndIn(seen) < Infinity;
    if (isStopped || seen.every(({ sort }) => sort !== 'watch')) return -Infinity;
    const endOf = ({ sort, at, endedAt = Infinity }: KubernetesSeen): number =>
      sort === 'watch' || sort === 'event' ? at : endedAt;
    return seen.reduce((last, one) => (isAside(one) ? last : Math.max(last, endOf(one))), faultEnd);
  }
}
