// Picks the next run of a search. It is a pure function of the log, the runs in progress and the time.
import type { Category } from '../classifier/outcome.js';
import { isAccepted } from '../findings/accepted-entries.js';
import { haveSameCause } from '../findings/causes.js';
import { formatFaultId } from '../runs/fault-id.js';
import { countBy } from '../state/backlog.js';
import type { Candidate } from '../state/backlog.js';
import type { RunSpec } from '../state/run-log.js';
import type { SearchState } from '../state/search-state.js';
import { baselinesForStableNames } from '../state/test-history.js';
import type { TestState } from '../state/test-state.js';
import type { Trial } from '../state/trials.js';
import { createBaselineSpec, createFaultSpec, createFollowUpSpec } from './run-specs.js';
import { minBy, selectFault } from './select-fault.js';

/**
 * A search starts by running tests only without faults. This phase lasts `ms`, or `fraction` of the time limit if
 * that is shorter. It shows which requests the tests share, and which tests are fastest.
 */
const baselineHeadStart = { ms: 10_000, fraction: 1 / 10 };
/**
 * Divides the time between confirming findings and starting tests that have not run yet. Confirmation runs have
 * priority until they have used `fraction` of the time limit. They get priority again during the last
 * `finalFraction` of the time limit.
 */
const confirmationTime = { fraction: 1 / 4, finalFraction: 1 / 6 };

/**
 * Returns the run to start next, or undefined if none can start now. If none is running either, the search is
 * complete.
 */
export function scheduleRun(
  search: SearchState,
  running: readonly RunSpec[],
  elapsedMs: number,
): RunSpec | undefined {
  const { tests, settings, candidates } = search;
  const idleTests = tests.filter(({ test }) => running.every((spec) => spec.test?.id !== test?.id));
  const followUp = (isWanted: (trial: Trial) => boolean): RunSpec | undefined =>
    selectFollowUp(search, idleTests, isWanted);
  const confirmation = (category: Category): RunSpec | undefined =>
    followUp(({ outcome }) => outcome.classification.rank === category);
  const baseline = (state: TestState | undefined): RunSpec | undefined =>
    state && createBaselineSpec(search, state);
  const fault = (isWanted: (candidate: Candidate) => boolean): RunSpec | undefined => {
    const startable = candidates.filter((other) => isWanted(other) && canStart(other, running));
    const best = selectFault(tests, startable);
    return best && createFaultSpec(search, best.state, best.planned);
  };
  const isPrimary = ({ planned, isShared }: Candidate): boolean =>
    planned.priority === 'primary' && !isShared;
  const startedTest = idleTests.find(
    (state) => state.needsBaseline && (state.baselines.length > 0 || state.needsExclusiveRuns),
  );
  const hasNewFinding = listConfirmed(tests).some(
    ({ outcome }) =>
      outcome.classification.rank === 'finding' && !isAccepted(settings.accepted, outcome),
  );

  return (
    followUp(({ next }) => next?.isUrgent === true) ??
    baseline(startedTest) ??
    (hasTimeForConfirmations(search, elapsedMs) ? confirmation('finding') : undefined) ??
    (areBaselinesAhead(search) ? fault(isPrimary) : undefined) ??
    baseline(selectNewTest(tests, idleTests)) ??
    confirmation('finding') ??
    fault(isPrimary) ??
    fault(({ planned }) => planned.priority === 'primary') ??
    followUp(() => true) ??
    // Skip the low-priority faults once there is a new finding, so that the user gets the report sooner.
    (hasNewFinding
      ? undefined
      : (fault(({ planned }) => planned.priority === 'similar') ?? fault(() => true)))
  );
}

/**
 * Whether the fault can start while `running` is in progress. Faults of the same test only run in parallel once
 * the test has had enough baseline runs. Before that, another run could still change the names of its requests.
 */
function canStart({ state, planned }: Candidate, running: readonly RunSpec[]): boolean {
  const allowsParallelFaults =
    state.baselines.length >= baselinesForStableNames && !state.needsExclusiveRuns;
  return running.every(
    ({ test, purpose, fault }) =>
      test?.id !== state.test?.id ||
      (allowsParallelFaults &&
        purpose === 'fault' &&
        fault !== undefined &&
        formatFaultId(fault) !== formatFaultId(planned.fault)),
  );
}

/**
 * Returns the next run that helps to classify a fault that was already tried. It skips a fault that has the same
 * cause as a confirmed finding. It prefers faults that resemble no confirmed finding.
 */
function selectFollowUp(
  search: SearchState,
  idleTests: readonly TestState[],
  isWanted: (trial: Trial) => boolean,
): RunSpec | undefined {
  const confirmed = listConfirmed(search.tests);
  const isKnown = ({ outcome, next }: Trial): boolean => {
    if (search.settings.only.length > 0) return false;
    if (next?.isUrgent !== true)
      return confirmed.some((other) => haveSameCause(other.outcome, outcome));
    // Skip an undecided run whose suspected cause is already confirmed. Deciding it takes seconds of waiting, and
    // could only report the same bug again.
    const { rank: category, cause } = outcome.classification;
    return (
      category === 'undecided' &&
      confirmed.some((other) => other.outcome.classification.cause === cause)
    );
  };
  const open = idleTests.flatMap((state) =>
    state.trials
      .filter((trial) => trial.next !== undefined && isWanted(trial) && !isKnown(trial))
      .map((trial) => ({ state, ...trial })),
  );
  const best = minBy(open, ({ planned }) =>
    Number(confirmed.some((other) => other.planned.shape === planned.shape)),
  );
  return best?.next && createFollowUpSpec(search, best.state, best.planned, best.next);
}

function listConfirmed(tests: readonly TestState[]): readonly Trial[] {
  return tests.flatMap(({ trials }) =>
    trials.filter(({ outcome }) => outcome.verdict === 'broken'),
  );
}

/** Picks a test that has not run yet, from the group with the fewest started tests. This covers all groups early. */
function selectNewTest(
  tests: readonly TestState[],
  idleTests: readonly TestState[],
): TestState | undefined {
  const waiting = new Set(idleTests.filter(({ needsBaseline }) => needsBaseline));
  const visits = countBy(
    tests.filter((state) => !waiting.has(state)),
    ({ test }) => test?.group,
  );
  return minBy([...waiting], ({ test }) => visits(test?.group));
}

/**
 * Whether the runs without a fault have used more than their share of the time so far. The scheduler then prefers
 * faults to new tests. Otherwise, a large suite could use up the time before any fault is tried.
 */
function areBaselinesAhead(search: SearchState): boolean {
  const { timeMs, protocol } = search.settings;
  const headStartMs = Math.min(baselineHeadStart.ms, timeMs * baselineHeadStart.fraction);
  const shareMs = sumDurations(search, () => true) * (protocol.baselineTimeFraction ?? 1 / 2);
  return (
    sumDurations(search, ({ purpose }) => purpose === 'baseline') > Math.max(headStartMs, shareMs)
  );
}

function hasTimeForConfirmations(search: SearchState, elapsedMs: number): boolean {
  const { timeMs } = search.settings;
  const spentMs = sumDurations(
    search,
    ({ purpose }) => purpose === 'repetition' || purpose === 'control',
  );
  return (
    spentMs < timeMs * confirmationTime.fraction ||
    elapsedMs > timeMs * (1 - confirmationTime.finalFraction)
  );
}

function sumDurations({ log }: SearchState, isCounted: (spec: RunSpec) => boolean): number {
  return log.reduce((total, { spec, run }) => total + (isCounted(spec) ? run.lengthMs : 0), 0);
}
