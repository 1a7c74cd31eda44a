// Builds the specification of each kind of run.
import type { FollowUp } from '../classifier/rule.js';
import type { PlannedFault, RunSpec } from '../state/run-log.js';
import type { SearchState } from '../state/search-state.js';
import type { TestState } from '../state/test-state.js';
import type { IsolatedRun, Trial } from '../state/trials.js';

/**
 * The extra time that a run gets before it times out, because clients back off after a fault. npm's `etcd3` waits
 * for 5 s, and Python's gRPC for 10 s.
 */
const recoveryAllowanceMs = 20_000;
/**
 * A pause in a test may last this much longer than the requested `quietMs`. This time is added to the timeout of a
 * paused run.
 */
const pauseOverrunMs = 6_000;
/**
 * The timeout of a run without a fault: `fraction` of the search's time limit, but at least `minMs`. It keeps one
 * hanging test from using up the time of the whole suite.
 */
const baselineTimeout = { minMs: 60_000, fraction: 1 / 5 };
/** After this many tests have failed on a reused server, all further tests get a new server right away. */
const newServerTestsMin = 2;

export function createBaselineSpec(search: SearchState, state: TestState): RunSpec {
  const { tests, settings } = search;
  const isFirstRun = state.baselines.length === 0;
  // Do not apply the user's timeout to the first run of a whole command, which may have to compile.
  const fixedTimeoutMs = isFirstRun && state.test === undefined ? undefined : settings.runTimeoutMs;
  const suiteTimeoutMs = Math.max(
    baselineTimeout.minMs,
    settings.timeMs * baselineTimeout.fraction,
  );
  const startsWithNewServer =
    isFirstRun &&
    state.isolated === undefined &&
    tests.filter(({ needsNewServer }) => needsNewServer).length >= newServerTestsMin;
  return {
    ...createCommonFields(search, state),
    purpose: 'baseline',
    needsNewServer: state.needsNewServer || state.serverToCheck === 'new' || startsWithNewServer,
    timeoutMs: fixedTimeoutMs ?? (tests.length === 1 ? Infinity : suiteTimeoutMs),
  };
}

/**
 * Creates the run that checks whether a test can run in parallel with itself. Its timeout is based on the test's
 * known duration, so a run that hangs on a collision cannot block the search for long.
 */
export function createParallelCheckSpec(search: SearchState, state: TestState): RunSpec {
  return { ...createCommonFields(search, state), purpose: 'baseline' };
}

export function createFaultSpec(
  search: SearchState,
  state: TestState,
  planned: PlannedFault,
): RunSpec {
  return { ...createCommonFields(search, state), purpose: 'fault', planned, fault: planned.fault };
}

export function createFollowUpSpec(
  search: SearchState,
  state: TestState,
  { planned, run }: Trial,
  followUp: FollowUp | IsolatedRun,
): RunSpec {
  const { isolated = state } = state;
  if (followUp.purpose === 'baseline') return createBaselineSpec(search, isolated);
  if (followUp.purpose === 'fault') {
    const spec = createFaultSpec(search, isolated, followUp.planned);
    // Let no other run overlap with this one. It repeats a suspicious fault from a batch, and may be the last run
    // needed to confirm the finding. Exempt a test in a sequence, whose confirmation only starts after this run.
    return { ...spec, isExclusive: spec.isExclusive || state.test?.sequence === undefined };
  }
  const common = createCommonFields(search, run.batch === undefined ? isolated : state);
  // Runs that confirm a finding run alone. Otherwise, a failure from another job's load or ports could be blamed
  // on the fault.
  const spec = {
    ...common,
    planned,
    isExclusive: common.isExclusive || followUp.isUrgent !== true,
  };
  if (followUp.purpose === 'probe') return { ...spec, purpose: 'probe', fault: followUp.fault };
  const { purpose, pause, hold } = followUp;
  const fault = purpose === 'repetition' ? planned.fault : undefined;
  const delayMs = (pause ? pause.quietMs + pauseOverrunMs : 0) + (hold?.maxMs ?? 0);
  return { ...spec, purpose, fault, pause, hold, timeoutMs: spec.timeoutMs + delayMs };
}

function createCommonFields(
  { isSerial, settings }: SearchState,
  { test, needsExclusiveRuns, needsNewServer, durationMs, isolated }: TestState,
): Omit<RunSpec, 'purpose'> {
  return {
    test,
    isBatched: isolated !== undefined,
    isExclusive: isSerial || needsExclusiveRuns,
    needsNewServer,
    timeoutMs: settings.runTimeoutMs ?? durationMs + recoveryAllowanceMs,
  };
}
