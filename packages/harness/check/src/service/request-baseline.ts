// Measures how many requests fail before the first fault, and finds out whether more of them keep failing after one.
import { systemClock } from '@corral/kit';
import { toLimit } from '../report/facts.js';
import type { Gap } from '../report/facts.js';
import { probe } from '../workload/service-workload.js';
import {
  cleanCount,
  endsClean,
  hasImproved,
  isComplete,
  isLastinglyWorse,
  isSaturated,
  isSuspicious,
  isWorse,
  windowCount,
} from './error-share.js';
import type { Outcomes } from './error-share.js';
import type { RunningWorkload } from '../workload/service-workload.js';
import { hasSucceeded, isProgress, listSentSince } from '../workload/traffic.js';
import { eventually } from '../workload/waits.js';

/** A window ends after this time, even if a slow application has not served enough requests. */
const windowMsMax = 60_000;
/** The look at the requests between two rounds. It has a failure in 95% of the cases if 2% of the requests fail. */
const sample = { count: 150, msMax: 1_000 };

export class RequestBaseline {
  /** Whether the time of the last comparison ran out while requests were failing. */
  endsInFailure = false;
  readonly #workloads: readonly RunningWorkload[];
  #baseline: Outcomes = [];
  /** The last window that was no worse. A baseline that was unusually good would otherwise make every sample suspicious. */
  #accepted: Outcomes = [];
  /** Set if only some nodes take writes. The roles then decide the share of failures, so only the writers count. */
  #countsOnlyWriters = false;
  #recoveredAt = 0;

  constructor(workloads: readonly RunningWorkload[]) {
    // Other workloads do not keep sending the same requests.
    this.#workloads = workloads.filter((workload) => workload[probe].clients !== undefined);
  }

  /** Whether the baseline has been measured, and no request to any node has failed in it. */
  get isClean(): boolean {
    return !this.#countsOnlyWriters && this.#baseline.length > 0 && !this.#baseline.includes(true);
  }

  get gaps(): readonly Gap[] {
    const { length } = this.#baseline;
    if (isSaturated(this.#baseline))
      return [
        toLimit(
          'a higher share of errors',
          `${describeShare(this.#baseline)} failed even before the first fault`,
        ),
      ];
    if (length === 0 || length >= cleanCount) return [];
    return [
      {
        kind: 'limit',
        subject: 'a lasting failure of few requests',
        reason: `only ${length} requests were sent in ${windowMsMax / 1_000} s, but ${cleanCount} are needed to show 2%`,
        remedy: 'increase --rate or --clients',
      },
    ];
  }

  /** Returns the outcomes of the baseline. */
  async measure(countsOnlyWriters: boolean, signal: AbortSignal): Promise<Outcomes> {
    if (this.#workloads.length === 0) return [];
    this.#countsOnlyWriters = countsOnlyWriters;
    this.#baseline = await this.#hurry(() => this.#observe(isComplete, windowMsMax, signal));
    for (const workload of this.#workloads) workload[probe].endBaseline?.();
    return this.#baseline;
  }

  /** Call this when requests succeed again. The sample is then taken while the check waits for other things. */
  startSample(): void {
    this.#recoveredAt = systemClock.now();
    this.endsInFailure = false;
    for (const workload of this.#workloads) workload[probe].hurry?.(sample.count);
  }

  async isSampleSuspicious(signal: AbortSignal): Promise<boolean> {
    if (this.#baseline.length === 0) return false;
    const since = this.#recoveredAt;
    const isTaken = (): boolean => this.#listOutcomes(since).length >= sample.count;
    // Requests that hang keep the sample small, and fail only later.
    if (!(await eventually(isTaken, Math.max(0, since + sample.msMax - systemClock.now()), signal)))
      for (const workload of this.#workloads) await workload[probe].waitForCalls?.();
    return isSuspicious(this.#listOutcomes(since), [...this.#baseline, ...this.#accepted]);
  }

  /** Describes the failures if they are more frequent than in the baseline, and still are after `recoveryMs`. */
  async findLastingErrors(recoveryMs: number, signal: AbortSignal): Promise<string | undefined> {
    const baseline = this.#baseline;
    if (baseline.length === 0) return undefined;
    let deadline = systemClock.now() + recoveryMs;
    const hasEnded = (): boolean => endsClean(this.#listOutcomes(this.#recoveredAt));
    const isEnough = (window: Outcomes): boolean => hasEnded() || isComplete(window, baseline);
    const observeWindow = async (): Promise<Outcomes> => {
      const window = await this.#observe(isEnough, windowMsMax, signal);
      this.endsInFailure = !hasEnded() && window.at(-1) !== false;
      return window;
    };
    let previous = await this.#hurry(observeWindow);
    if (hasEnded()) return undefined;
    if (!isWorse(previous, baseline)) {
      this.#accepted = previous;
      return undefined;
    }
    // These windows have the usual rate, so that the check's own burst cannot cause their failures.
    for (;;) {
      await this.#observe(hasEnded, Math.max(0, deadline - systemClock.now()), signal);
      // The windows begin a recovery time apart, because adjacent ones differ too little to show a falling share.
      deadline = systemClock.now() + recoveryMs;
      const window = await observeWindow();
      if (hasEnded() || !isLastinglyWorse(window, baseline)) return undefined;
      // A share that keeps falling, as in a pool that drains its dead connections, is not lasting.
      if (!hasImproved(window, previous))
        return `${describeShare(window)} still fail, but ${describeShare(baseline)} did before the first fault`;
      previous = window;
    }
  }

  async #hurry(observe: () => Promise<Outcomes>): Promise<Outcomes> {
    for (const workload of this.#workloads) workload[probe].hurry?.(windowCount);
    return observe().finally(() => {
      for (const workload of this.#workloads) workload[probe].hurry?.(0);
    });
  }

  /** Returns the outcomes of the requests from now on, once `isEnough` accepts them or the time is up. */
  async #observe(
    isEnough: (window: Outcomes) => boolean,
    limitMs: number,
    signal: AbortSignal,
  ): Promise<Outcomes> {
    const since = systemClock.now();
    const isHalted = (): boolean => this.#workloads.some((workload) => workload.isHalted);
    await eventually(() => isHalted() || isEnough(this.#listOutcomes(since)), limitMs, signal);
    signal.throwIfAborted();
    return this.#listOutcomes(since);
  }

  #listOutcomes(since: number): Outcomes {
    // A compare-and-swap may never have worked.
    const requests = listSentSince(this.#workloads, since)
      .filter(({ action }) => action.kind !== 'compareAndSwap')
      .sort((a, b) => (a.returnedAt ?? 0) - (b.returnedAt ?? 0));
    const writers = new Set(requests.filter(isProgress).map(({ node }) => node));
    const countsAll = !this.#countsOnlyWriters || writers.size === 0;
    return requests
      .filter(({ node }) => countsAll || writers.has(node))
      .map((request) => !hasSucceeded(request));
  }
}

export function describeShare(outcomes: Outcomes): string {
  return `${outcomes.filter((hasFailed) => hasFailed).length} of ${outcomes.length} requests`;
}
