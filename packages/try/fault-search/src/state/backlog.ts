// Collects the pending faults of all tests, and removes those that would only repeat a known result.
import type { RecordedRequest } from '@corral/fault-proxy';
import { countBy } from '../runs/collections.js';
import { createCache } from './cache.js';
import type { PlannedFault } from './run-log.js';
import type { SearchSettings } from './settings.js';
import { findSharedRequests } from './shared-requests.js';
import { failedWithoutFault } from './test-history.js';
import type { TestState } from './test-state.js';
import type { Trial } from './trials.js';

/**
 * Limits repeated results. Once a test has simply failed with the injected error for this many faults, the
 * search skips the other faults that cause the same kind of error at the same kind of request.
 */
const propagationsMax = 2;

export type Candidate = {
  readonly state: TestState;
  readonly planned: PlannedFault;
  /** Whether the fault targets the setup or cleanup that the tests share. */
  readonly isShared: boolean;
};

export type Backlog = {
  /** The faults that a complete search would still try. */
  readonly candidates: readonly Candidate[];
  /** The faults that are skipped, because similar faults have only made a test fail with the injected error. */
  readonly redundant: readonly Candidate[];
};

const cachedSharedRequests = createCache<ReadonlySet<RecordedRequest>>();

export function collectBacklog(tests: readonly TestState[], settings: SearchSettings): Backlog {
  const { isStrict } = settings;
  const traces = tests.flatMap(({ plan }) => (plan === undefined ? [] : [plan.trace]));
  const sharedRequests = cachedSharedRequests(settings, traces, () => findSharedRequests(traces));
  const trials = tests.flatMap((state) => state.trials);
  const toKeys = (selected: readonly Trial[]): ReadonlySet<string> =>
    new Set(selected.map(({ planned }) => planned.key));
  const triedKeys = toKeys(trials.filter(({ run }) => !failedWithoutFault(run)));
  const propagated = trials.filter(isPropagated);
  const propagatedKeys = toKeys(propagated);

  const specific: Candidate[] = [];
  const cheapestShared = new Map<string, Candidate>();
  for (const state of tests) {
    for (const planned of state.pending) {
      const { fault, key, tier } = planned;
      // A `late-start` fault names no request. It affects the first request that the test sends.
      const request = fault.name === '' ? state.plan?.trace[0]?.request : planned.request;
      // Try a fault on shared setup or cleanup only in the fastest test. The exception is the most promising
      // faults (tier 0), whose bug may show in just one test. Try those in every test, until the application is
      // seen to pass the fault's error on.
      const isWorthRepeating = tier === 0 && !propagatedKeys.has(key);
      if (request === undefined || !sharedRequests.has(request) || isWorthRepeating) {
        specific.push({ state, planned, isShared: false });
      } else if (!triedKeys.has(key)) {
        const cheapestMs = cheapestShared.get(key)?.state.durationMs ?? Infinity;
        if (state.durationMs < cheapestMs)
          cheapestShared.set(key, { state, planned, isShared: true });
      }
    }
  }

  const propagations = countBy(propagated, ({ planned }) => planned.errorClass?.byShape);
  const isRedundant = ({ planned: { errorClass } }: Candidate): boolean =>
    !isStrict && errorClass !== undefined && propagations(errorClass.byShape) >= propagationsMax;
  const candidates: Candidate[] = [];
  const redundant: Candidate[] = [];
  for (const candidate of specific.concat([...cheapestShared.values()]))
    (isRedundant(candidate) ? redundant : candidates).push(candidate);
  return { candidates, redundant };
}

function isPropagated({ outcome, next }: Trial): boolean {
  return next === undefined && outcome.classification.rank === 'passed-up';
}

/**
 * Returns the faults that a search must try to count as complete. Each shape of primary fault (see
 * `PlannedFault.shape`) must be tried in one test. In addition, each test must get at least one fault.
 */
export function selectRequiredFaults(
  tests: readonly TestState[],
  candidates: readonly Candidate[],
): readonly Candidate[] {
  const testsByShape = new Map(
    tests.flatMap((state) => state.trials.map(({ planned }) => [planned.shape, state] as const)),
  );
  const covered = new Set(tests.filter(({ trials }) => trials.length > 0));
  return candidates.filter(({ state, planned }) => {
    if (planned.priority !== 'primary') return false;
    if (!testsByShape.has(planned.shape)) testsByShape.set(planned.shape, state);
    const isRequired = testsByShape.get(planned.shape) === state || !covered.has(state);
    covered.add(state);
    return isRequired;
  });
}
