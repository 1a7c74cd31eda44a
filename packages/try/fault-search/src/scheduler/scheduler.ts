// Picks the next run of a search. It is a pure function of the log, the runs in progress and the time.
import { isAccepted } from '../findings/accepted-entries.js';
import { haveSameCause, haveSameSuspectedCause } from '../findings/causes.js';
import { countBy, sumBy } from '../runs/collections.js';
import { formatFaultId } from '../runs/fault-id.js';
import type { Candidate } from '../state/backlog.js';
import type { RunSpec } from '../state/run-log.js';
import type { SearchState } from '../state/search-state.js';
import { baselinesForStableNames } from '../state/test-history.js';
import type { TestState } from '../state/test-state.js';
import type { Trial } from '../state/trials.js';
import { isHangOverBudget, isTimeToConfirm } from './confirmation-time.js';
import { switchesBatch } from './costs.js';
import type { RunningBatch } from './costs.js';
import { createBaselineSpec, createFaultSpec, createFollowUpSpec } from './run-specs.js';
import { minBy, selectFault } from './select-fault.js';
import { getSequence, SequencePlanner } from './sequences.js';

/**
 * A search starts by running tests only without faults. This phase lasts `ms`, or `fraction` of the time limit if
 * that is shorter. It shows which requests the tests share, and which tests are fastest.
 */
const baselineHeadStart = { ms: 10_000, fraction: 1 / 10 };

type OpenTrial = Trial & { readonly state: TestState };

/**
 * Returns the run to start next, or undefined if none can start now. If the result is undefined and `running` is
 * empty, the search is complete. `runningBatch` is the idle batch process, if any, that the next run could
 * reuse.
 */
export function scheduleRun(
  search: SearchState,
  running: readonly RunSpec[],
  elapsedMs: number,
  runningBatch?: RunningBatch,
): RunSpec | undefined {
  const { tests, settings, candidates } = search;
  const idleTests = tests.filter(({ test }) => running.every((spec) => spec.test?.id !== test?.id));
  const openTrials = listOpenTrials(search, idleTests);
  const followUp = (trial: OpenTrial | undefined): RunSpec | undefined =>
    trial?.next && createFollowUpSpec(search, trial.state, trial, trial.next);
  const suspects = openTrials.filter(
    (trial) => trial.outcome.classification.rank === 'finding' && !waitsForPass(trial),
  );
  const confirmationIf = (isDue: boolean): RunSpec | undefined =>
    isDue ? followUp(suspects.find((trial) => !isHangOverBudget(search, trial))) : undefined;
  const baseline = (state: TestState | undefined): RunSpec | undefined =>
    state && createBaselineSpec(search, state);
  const fault = (isWanted: (candidate: Candidate) => boolean): RunSpec | undefined => {
    const startable = candidates.filter((other) => isWanted(other) && canStart(other, running));
    const best = selectFault(search, startable, runningBatch);
    return best && createFaultSpec(search, best.state, best.planned);
  };
  const isPrimary = ({ planned, isShared }: Candidate): boolean =>
    planned.priority === 'primary' && !isShared;
  const startedTest = idleTests.find(
    (state) => isStarted(state) && state.needsBaseline && getSequence(state) === undefined,
  );
  const urgentTrials = openTrials.filter(({ next }) => next?.isUrgent === true);
  const prefersFaults = areBaselinesAhead(search);
  const hasNewFinding = listConfirmed(tests).some(
    ({ outcome }) =>
      outcome.classification.rank === 'finding' && !isAccepted(settings.accepted, outcome),
  );

  const isWorthARun = hasNewFinding || candidates.some(isPrimary) ? isPrimary : (): boolean => true;
  const passes = new SequencePlanner(search, runningBatch, (state, accepts) => {
    const trial = urgentTrials.find((other) => other.state === state && waitsForPass(other));
    const isDue = state.needsBaseline && (isStarted(state) || accepts !== 'due' || !prefersFaults);
    return (
      followUp(trial) ??
      baseline(isDue && idleTests.includes(state) ? state : undefined) ??
      fault(
        (candidate) => candidate.state === state && (accepts === 'any' || isWorthARun(candidate)),
      )
    );
  });
  const selectBestRun = (): RunSpec | undefined =>
    followUp(urgentTrials[0]) ??
    (prefersFaults ? fault(isPrimary) : undefined) ??
    baseline(selectNewTest(tests, idleTests, runningBatch)) ??
    confirmationIf(settings.protocol.hasSlowRuns !== true) ??
    fault(isPrimary) ??
    fault(({ planned }) => planned.priority === 'primary') ??
    followUp(suspects[0] ?? openTrials[0]) ??
    // Skip the low-priority faults once there is a new finding, so that the user gets the report sooner.
    (hasNewFinding
      ? undefined
      : (fault(({ planned }) => planned.priority === 'similar') ?? fault(() => true)));

  return (
    followUp(urgentTrials.find((trial) => !waitsForPass(trial))) ??
    baseline(startedTest) ??
    confirmationIf(isTimeToConfirm(search, suspects, elapsedMs)) ??
    passes.continue() ??
    passes.begin(selectBestRun())
  );
}

/**
 * Whether the trial needs an urgent run that has to wait, because its test is part of a sequence (see
 * `Test.sequence`). The run is made during the next pass through that sequence.
 */
function waitsForPass({ state, run, next }: OpenTrial): boolean {
  return next?.isUrgent === true && run.batch !== undefined && getSequence(state) !== undefined;
}

function isStarted({ baselines, needsExclusiveRuns }: TestState): boolean {
  return baselines.length > 0 || needsExclusiveRuns;
}

/**
 * Whether the fault can start while `running` is in progress. Faults of the same test only run in parallel once
 * the test has had enough baseline runs. Before that, another run could still change the names of its requests.
 * Tests in a sequence are exempt, because their process cannot skip them, and would otherwise have to run them
 * without a fault.
 */
function canStart({ state, planned }: Candidate, running: readonly RunSpec[]): boolean {
  const allowsParallelFaults =
    (state.baselines.length >= baselinesForStableNames || getSequence(state) !== undefined) &&
    !state.needsExclusiveRuns;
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
 * Returns the tried faults that need another run to be classified. It leaves out a fault that has the same cause as
 * a confirmed finding. Faults that resemble no confirmed finding come first.
 */
function listOpenTrials(
  search: SearchState,
  idleTests: readonly TestState[],
): readonly OpenTrial[] {
  const confirmed = listConfirmed(search.tests);
  const isKnown = ({ outcome, next }: Trial): boolean => {
    if (search.settings.only.length > 0) return false;
    if (next?.isUrgent !== true)
      return confirmed.some((other) => haveSameCause(other.outcome, outcome));
    // Skip an undecided run whose suspected cause is already confirmed. Deciding it takes seconds of waiting, and
    // could only report the same bug again.
    return (
      outcome.classification.rank === 'undecided' &&
      confirmed.some((other) => haveSameSuspectedCause(other.outcome, outcome))
    );
  };
  const resemblesFinding = ({ planned }: Trial): number =>
    Number(confirmed.some((other) => other.planned.shape === planned.shape));
  return idleTests
    .flatMap((state) =>
      state.trials
        .filter((trial) => trial.next !== undefined && !isKnown(trial))
        .map((trial) => ({ state, ...trial })),
    )
    .sort((a, b) => resemblesFinding(a) - resemblesFinding(b));
}

function listConfirmed(tests: readonly TestState[]): readonly Trial[] {
  return tests.flatMap(({ trials }) =>
    trials.filter(({ outcome }) => outcome.verdict === 'broken'),
  );
}

/**
 * Picks a test that has not run yet, from the group with the fewest started tests. This covers all groups early.
 * Tests of the running batch come first.
 */
function selectNewTest(
  tests: readonly TestState[],
  idleTests: readonly TestState[],
  runningBatch: RunningBatch | undefined,
): TestState | undefined {
  const waiting = new Set(idleTests.filter(({ needsBaseline }) => needsBaseline));
  const countStartedTests = countBy(
    tests.filter((state) => !waiting.has(state)),
    ({ test }) => test?.group,
  );
  const inBatch =
    runningBatch && [...waiting].filter((state) => !switchesBatch(state, runningBatch));
  return minBy(inBatch?.length ? inBatch : [...waiting], ({ test }) =>
    countStartedTests(test?.group),
  );
}

/**
 * Whether the runs without a fault have used more than their share of the time so far. The scheduler then prefers
 * faults to new tests. Otherwise, a large suite could use up the time before any fault is tried.
 */
function areBaselinesAhead({ log, settings }: SearchState): boolean {
  const { timeMs, protocol } = settings;
  const headStartMs = Math.min(baselineHeadStart.ms, timeMs * baselineHeadStart.fraction);
  const totalMs = sumBy(log, ({ run }) => run.lengthMs);
  const baselineMs = sumBy(log, ({ spec, run }) =>
    spec.purpose === 'baseline' ? run.lengthMs : 0,
  );
  return baselineMs > Math.max(headStartMs, totalMs * (protocol.baselineTimeFraction ?? 1 / 2));
}
