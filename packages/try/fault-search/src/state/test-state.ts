// Uses the past runs of one test to decide what the test needs next: more runs without a fault, runs with faults,
// or nothing.
import type { RequestFault } from '@corral/fault-proxy';
import type { Test } from '../runners/runner.js';
import { formatFaultId, formatRequestId } from '../runs/fault-id.js';
import { inferVocabulary } from '../runs/request-shapes.js';
import type { TestRun } from '../runs/test-run.js';
import { createCache } from './cache.js';
import { planFaults } from './fault-plan.js';
import type { FaultPlan } from './fault-plan.js';
import type { PlannedFault } from './run-log.js';
import type { SearchSettings } from './settings.js';
import { baselinesForStableNames, failedWithoutFault } from './test-history.js';
import type { TestHistory } from './test-history.js';
import { collectTrials, passedAfterRetry, planSecondFault } from './trials.js';
import type { Trial } from './trials.js';

/**
 * How often to run a test without a fault before concluding that it always fails. A test that fails half of the
 * time passes at least once in five runs, with 97% probability.
 */
const failingBaselinesMax = 5;
/**
 * Limits the time for repeating one test without a fault. Together, these runs may take at most `ms`, and at most
 * `fraction` of the test's share of the time. That share is the search's time limit divided by the number of tests.
 */
const extraBaselineBudget = { ms: 20_000, fraction: 1 / 4 };
/** A test counts as flaky once this many of its runs have failed before their fault was injected. */
const earlyFailuresMax = 3;

/** The reason why Corral does not inject faults into a test, or has stopped doing so. */
export type Exclusion = {
  readonly reason:
    | 'fails-alone'
    | 'flaky'
    | 'racy'
    | 'retried'
    | 'skipped'
    | 'not-run'
    | 'too-slow';
  /** The run that shows the reason. */
  readonly shown: TestRun;
};

export type TestState = TestHistory & {
  /** The test. Undefined means the whole command. */
  readonly test: Test | undefined;
  readonly needsBaseline: boolean;
  /** Why the test gets no further faults. */
  readonly exclusion?: Exclusion | undefined;
  /** The faults that are planned for the test. Undefined while it needs more baseline runs, or if none has passed. */
  readonly plan?: FaultPlan | undefined;
  readonly trials: readonly Trial[];
  /** The planned faults that have not been tried. */
  readonly pending: readonly PlannedFault[];
  /** The planned faults that will not be tried, because their request comes from the test code. */
  readonly testFaults: readonly RequestFault[];
  /** The duration of a run without a fault. */
  readonly durationMs: number;
  /**
   * The state that results from the test's runs in a process of its own, which confirm suspicious results from
   * its batch. It is only set while the test runs in a batch.
   */
  readonly isolated?: TestState;
};

const cachedPlan = createCache<FaultPlan | undefined>();

/** Computes the state of one test. `testCount` is the number of tests that share the search's time limit. */
export function deriveTestState(
  test: Test | undefined,
  history: TestHistory,
  testCount: number,
  settings: SearchSettings,
): TestState {
  const { baselines, serverToCheck } = history;
  // Ignore the duration of the first run if there are others, because it may include compilation.
  const timedRuns = baselines.length > 1 ? baselines.slice(1) : baselines;
  const durationMs = Math.max(0, ...timedRuns.map(({ lengthMs }) => lengthMs));
  const base = { ...history, test, durationMs, trials: [], pending: [], testFaults: [] };
  const last = baselines.at(-1);
  if (last === undefined || serverToCheck !== undefined) return { ...base, needsBaseline: true };
  const reason = findExclusionReason(last);
  if (reason) return { ...base, needsBaseline: false, exclusion: { reason, shown: last } };
  if (needsAnotherBaseline(history, durationMs, testCount, settings)) {
    return { ...base, needsBaseline: true };
  }
  const plan = cachedPlan(last, [settings, ...baselines], () =>
    planFaults(test, baselines, settings),
  );
  if (plan === undefined) {
    return { ...base, needsBaseline: false, exclusion: { reason: 'fails-alone', shown: last } };
  }
  const trials = collectTrials(history, plan.selection.rules ?? [], settings);
  const exclusion = findFlakiness(history, plan, trials, testCount);
  const untried = listUntried(plan, trials, settings);
  const pending = exclusion === undefined ? untried.pending : [];
  return { ...base, ...untried, needsBaseline: false, plan, trials, exclusion, pending };
}

function findExclusionReason({
  result,
  code,
  isHung,
  test,
}: TestRun): Exclusion['reason'] | undefined {
  if (result?.isRetried === true) return 'retried';
  if (isHung && test !== undefined) return 'too-slow';
  if (code !== 0 || result === undefined) return undefined;
  return result.status === 'skipped' || result.status === 'not-run' ? result.status : undefined;
}

function needsAnotherBaseline(
  { baselines, faultEntries }: TestHistory,
  durationMs: number,
  testCount: number,
  { protocol, only, timeMs, ownsFault }: SearchSettings,
): boolean {
  if (faultEntries.length > 0) return false;
  const { ms, fraction } = extraBaselineBudget;
  const isCheap =
    (baselines.length + 1) * durationMs <= Math.min(ms, (timeMs * fraction) / testCount);
  const passed = baselines.filter(({ code }) => code === 0);
  if (passed.length === 0) {
    if (baselines.length < 2) return true;
    if (baselines.length >= failingBaselinesMax || (!isCheap && testCount > 1)) return false;
    // The test has failed in every run so far. Only run it again if it sends concurrent requests, because it might
    // pass when they arrive in a different order.
    return protocol.choose(baselines.slice(-1), inferVocabulary(baselines)).races.length > 0;
  }
  const sendsRequests = passed.some(({ seen }) => seen.length > 0);
  if (baselines.length >= baselinesForStableNames || !sendsRequests) return false;
  // Make the extra runs if they are cheap. With `--only` or shards, always make them, because request names must
  // then be the same on every machine.
  return isCheap || only.length > 0 || ownsFault !== undefined;
}

function findFlakiness(
  { baselines, faultEntries }: TestHistory,
  plan: FaultPlan,
  trials: readonly Trial[],
  testCount: number,
): Exclusion | undefined {
  const retried = faultEntries.find(
    ({ spec, run }) => spec.purpose === 'fault' && passedAfterRetry(run),
  );
  if (retried !== undefined) return { reason: 'retried', shown: retried.run };
  const failedBaseline = baselines.findLast(({ code }) => code !== 0);
  if (failedBaseline !== undefined) {
    return plan.faults.length === 0 ? { reason: 'flaky', shown: failedBaseline } : undefined;
  }
  // In a suite, a test counts as flaky if it fails in a later run without a fault. If it is the only test, the
  // search continues with it, and the statistics account for such failures.
  const failedControl = faultEntries.findLast(
    ({ spec, run }) => testCount > 1 && spec.purpose === 'control' && failedWithoutFault(run),
  );
  const failedRun =
    failedControl?.run ??
    trials.filter(({ run }) => failedWithoutFault(run))[earlyFailuresMax - 1]?.run;
  return failedRun && { reason: 'flaky', shown: failedRun };
}

function listUntried(
  plan: FaultPlan,
  trials: readonly Trial[],
  { only }: SearchSettings,
): Pick<TestState, 'pending' | 'testFaults'> {
  const triedIds = new Set(trials.map(({ planned }) => formatFaultId(planned.fault)));
  const untried = [
    ...plan.faults,
    ...(only.length > 0 ? [] : trials.flatMap(planSecondFault)),
  ].filter(({ fault }) => !triedIds.has(formatFaultId(fault)));
  const testRequestIds = new Set(
    trials.flatMap(({ outcome }) =>
      outcome.classification.rank === 'test-request' ? formatRequestId(outcome.failure) : [],
    ),
  );
  const isTestFault = ({ fault }: PlannedFault): boolean =>
    testRequestIds.has(formatRequestId(fault)) &&
    plan.selection.affectsAllClients?.(fault) !== true;
  return {
    pending: untried.filter((planned) => !isTestFault(planned)),
    testFaults: untried.filter(isTestFault).map(({ fault }) => fault),
  };
}
