// Builds the specification of each kind of run.
import type { FollowUp } from '../classifier/rule.js';
import type { PlannedFault, RunSpec } from '../state/run-log.js';
import type { SearchState } from '../state/search-state.js';
import type { TestState } from '../state/test-state.js';

/** Clients back off after a fault: npm's `etcd3` for 5 s, and Python's gRPC for 10 s. */
const recoveryAllowanceMs = 20_000;
/** A pause may last this much longer than its quiet time. */
const pauseOverrunMs = 6_000;
/** In a suite, a test that hangs without a fault must not use up the search. */
const baselineTimeout = { minMs: 60_000, fraction: 1 / 5 };
/** Once this many tests have needed a new server, the others get one without trying a reused one. */
const newServerTestsMin = 2;

export function createBaselineSpec(search: SearchState, state: TestState): RunSpec {
  const { tests, settings } = search;
  const isFirstRun = state.baselines.length === 0;
  // The first run of a whole command may have to compile.
  const fixedTimeoutMs = isFirstRun && state.test === undefined ? undefined : settings.runTimeoutMs;
  const suiteTimeoutMs = Math.max(
    baselineTimeout.minMs,
    settings.timeMs * baselineTimeout.fraction,
  );
  const isReuseHopeless =
    isFirstRun && tests.filter(({ needsNewServer }) => needsNewServer).length >= newServerTestsMin;
  return {
    ...createCommonFields(search, state),
    purpose: 'baseline',
    needsNewServer: state.needsNewServer || state.serverToCheck === 'new' || isReuseHopeless,
    timeoutMs: fixedTimeoutMs ?? (tests.length === 1 ? Infinity : suiteTimeoutMs),
  };
}

/** Unlike for a baseline run, the duration is known, so a collision cannot block the search for long. */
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
  planned: PlannedFault,
  followUp: FollowUp,
): RunSpec {
  const common = createCommonFields(search, state);
  // Confirmations run alone, so that another job's load or ports are not blamed on the fault.
  const spec = {
    ...common,
    planned,
    isExclusive: common.isExclusive || followUp.isUrgent !== true,
  };
  if (followUp.purpose === 'probe') return { ...spec, purpose: 'probe', fault: followUp.fault };
  const { purpose, pause } = followUp;
  const [fault, hold] = followUp.purpose === 'repetition' ? [planned.fault, followUp.hold] : [];
  const delayMs = (pause ? pause.quietMs + pauseOverrunMs : 0) + (hold?.maxMs ?? 0);
  return { ...spec, purpose, fault, pause, hold, timeoutMs: spec.timeoutMs + delayMs };
}

function createCommonFields(
  { isSerial, settings }: SearchState,
  { test, needsExclusiveRuns, needsNewServer, durationMs }: TestState,
): Omit<RunSpec, 'purpose'> {
  return {
    test,
    isExclusive: isSerial || needsExclusiveRuns,
    needsNewServer,
    timeoutMs: settings.runTimeoutMs ?? durationMs + recoveryAllowanceMs,
  };
}
