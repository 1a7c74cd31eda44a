// Looks for a violation while a check runs, so that the check can end as soon as its verdict is FAIL.
// The verdict itself always comes from the complete history.
import { acknowledgedChanges, checkHistory, checkLocks, checkWatch } from '@corral/history-checker';
import type { CheckOptions, History } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import type { Timer } from '@corral/kit';
import { isVerificationDue, shortHistoryMax } from '../engine/verification-budget.js';
import { quickSearchOptions } from '../workload/options.js';
import type { Workload } from '../workload/workload.js';

type ViolationSources = {
  readonly workloads: readonly Pick<Workload, 'counts' | 'settledHistory'>[];
  /**
   * Functions that return the histories of clients outside `workloads`, cut off before any request in flight.
   * These clients send few requests.
   */
  readonly otherHistories?: readonly (() => History)[] | undefined;
  readonly hasCrashed?: (() => Promise<boolean>) | undefined;
};

const intervalMs = 1_000;
/**
 * How long a step of the check must last before the monitor looks for crashed members. Looking is expensive,
 * because it reads the members' logs.
 */
const crashSearchIntervalMs = 5_000;
/**
 * A fake fault that lasts forever, so that `checkLocks` accepts every late expiry of a lease. Late expiries
 * can only be judged from the complete history, which has all faults and elections.
 */
const endlessFault = { at: -Infinity, until: Infinity, kind: 'fault', text: '' } as const;

export class ViolationMonitor {
  readonly #sources: ViolationSources;
  readonly #violationFound = new AbortController();
  readonly #timer: Timer;
  /** Set once a violation has been found. Calling it checks again whether that violation exists. */
  #confirm: (() => boolean | Promise<boolean>) | undefined;
  readonly #verifiedSizes = new Map<object, number>();
  #crashSearch: Promise<void> | undefined;
  #crashSearchDueAt = systemClock.now() + crashSearchIntervalMs;

  constructor(sources: ViolationSources) {
    this.#sources = sources;
    // The search blocks the clients, so a long history is left to `verify`, which runs between the faults.
    this.#timer = systemClock.every(intervalMs, () =>
      this.#search(sources.workloads.filter(({ counts }) => counts.operations <= shortHistoryMax)),
    );
  }

  /** A signal that aborts when the monitor finds a violation. */
  get signal(): AbortSignal {
    return this.#violationFound.signal;
  }

  onStep(): void {
    this.#crashSearchDueAt = systemClock.now() + crashSearchIntervalMs;
  }

  /** Searches the histories and the members' logs now. */
  async verify(): Promise<void> {
    const due = this.#sources.workloads.filter((workload) =>
      isVerificationDue(workload.counts.operations, this.#verifiedSizes.get(workload) ?? 0),
    );
    for (const workload of due) this.#verifiedSizes.set(workload, workload.counts.operations);
    this.#crashSearchDueAt = -Infinity;
    this.#search(due);
    await this.#crashSearch;
  }

  /** Stops the monitor. Returns true if it reported a violation earlier that a second look does not confirm. */
  async isFalseAlarm(): Promise<boolean> {
    await this[Symbol.asyncDispose]();
    return this.#confirm !== undefined && !(await this.#confirm());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#timer.cancel();
    await this.#crashSearch;
  }

  #search(workloads: ViolationSources['workloads']): void {
    const { otherHistories = [], hasCrashed } = this.#sources;
    const histories = workloads.map((workload) => () => workload.settledHistory);
    for (const getHistory of [...otherHistories, ...histories]) {
      if (!this.#hasViolation(getHistory(), quickSearchOptions)) continue;
      this.#report(() => this.#hasViolation(getHistory()));
      return;
    }
    if (hasCrashed === undefined || systemClock.now() < this.#crashSearchDueAt) return;
    // Ignore errors, because the logs of a faulty node may be unreadable. The check reads them again at its
    // end.
    const findCrash = (): Promise<boolean> => hasCrashed().catch(() => false);
    this.#crashSearch ??= findCrash().then((isFound) => {
      if (isFound) this.#report(findCrash);
      this.#crashSearch = undefined;
      this.onStep();
    });
  }

  #hasViolation(history: History, options?: CheckOptions): boolean {
    const { watchers, holds = [] } = history;
    return [
      checkHistory(history, options),
      watchers && checkWatch(watchers, acknowledgedChanges(history), { transactions: true }),
      checkLocks({ holds, marks: [endlessFault] }),
    ].some((verdict) => verdict?.kind === 'violation');
  }

  #report(confirm: () => boolean | Promise<boolean>): void {
    this.#timer.cancel();
    this.#confirm ??= confirm;
    this.#violationFound.abort();
  }
}
