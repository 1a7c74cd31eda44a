// Groups a test's runs by the fault that they are for, and classifies each group.
import type { RequestFault } from '@corral/fault-proxy';
import { classify } from '../classifier/classify.js';
import type { Assessment } from '../classifier/classify.js';
import type { FollowUp, Rule } from '../classifier/rule.js';
import type { Tally } from '../classifier/statistics.js';
import { formatFaultId } from '../runs/fault-id.js';
import { findFaultedRequest, findRetry, wasFaultInjected } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import { createCache } from './cache.js';
import type { LogEntry, PlannedFault, RunLog } from './run-log.js';
import type { SearchSettings } from './settings.js';
import { failedWithoutFault } from './test-history.js';
import type { TestHistory } from './test-history.js';

/**
 * How many runs of a flaky test Corral makes to get a fault injected. A flaky test orders its requests differently
 * each time, so the targeted request may be missing in one run and appear in the next.
 */
const flakyTestAttemptsMax = 3;
/**
 * The maximum number of passing baseline runs to compare with. The limit saves time, because each additional run
 * causes all faults of the test to be classified again.
 */
const comparedBaselinesMax = 8;
/**
 * How many useless runs to tolerate before giving up on classifying a fault. A run is useless if its fault was not
 * injected, or if it failed without a fault.
 */
const wastedRunsMax = { urgentOrPaused: 4, other: 12 };

/** The result of trying one fault in one test. */
export type Trial = Pick<Assessment, 'outcome'> & {
  /** The run that would make the outcome more certain. Undefined if the outcome is final. */
  readonly next: FollowUp | IsolatedRun | undefined;
  readonly planned: PlannedFault;
  /** The first run with the fault. */
  readonly run: TestRun;
};

/** A run in a process of its own, to repeat a fault that was suspicious in a batch. */
export type IsolatedRun = { readonly isUrgent?: false } & (
  | { readonly purpose: 'baseline' }
  | { readonly purpose: 'fault'; readonly planned: PlannedFault }
);

const cachedAssessment = createCache<Assessment>();

export function collectTrials(
  { baselines, faultEntries }: TestHistory,
  rules: readonly Rule[],
  settings: SearchSettings,
): readonly Trial[] {
  const controls = selectRuns(faultEntries, 'control');
  const tally = countFailures([...baselines, ...controls]);
  const comparedBaselines = [...baselines, ...controls].filter(
    ({ code, pause }, i) =>
      pause !== undefined || (code === 0 && i < comparedBaselinesMax + tally.failed),
  );
  const probes = new Map<string, TestRun>();
  for (const { spec, run } of faultEntries.toReversed()) {
    const isFirstRun = spec.purpose === 'fault' || spec.purpose === 'probe';
    if (isFirstRun && spec.fault && wasFaultInjected(run))
      probes.set(formatFaultId(spec.fault), run);
  }
  const findProbe = (fault: RequestFault): TestRun | undefined => probes.get(formatFaultId(fault));
  const attemptsMax = baselines.some(({ code }) => code !== 0) ? flakyTestAttemptsMax : 1;

  const byFault = Map.groupBy(
    faultEntries,
    ({ spec }) => spec.planned && formatFaultId(spec.planned.fault),
  );
  return [...byFault.values()].flatMap((entries): readonly Trial[] => {
    const attempts = entries.filter(({ spec }) => spec.purpose === 'fault');
    const first = attempts.find(({ run }) => wasFaultInjected(run)) ?? attempts[attemptsMax - 1];
    const planned = first?.spec.planned;
    if (first === undefined || planned === undefined || passedAfterRetry(first.run)) return [];
    const { run } = first;
    const evidence = {
      run,
      repetitions: selectRuns(entries, 'repetition').filter(wasFaultInjected),
      baselines: comparedBaselines,
      heldControl: entries.find(isHeldControl)?.run,
      findProbe,
      isSelected: settings.only.length > 0,
      isStrict: settings.isStrict,
    };
    const tallies = { all: tally, controls: countFailures(selectRuns(entries, 'control')) };
    const classifyTrial = (): Assessment => classify(planned.fault, evidence, rules, tallies);
    // Bypass the cache if the cached result is waiting for a run with another fault (a `probe`), because that run
    // may exist by now. Such runs are not in `inputs`, because they normally do not affect the result.
    const inputs = [settings, ...entries, ...baselines, ...controls];
    const cached = cachedAssessment(first, inputs, classifyTrial);
    const { outcome, next } = cached.next?.purpose === 'probe' ? classifyTrial() : cached;
    const isCostly = next?.isUrgent === true || (next !== undefined && 'pause' in next);
    const isFutile =
      entries.filter(isWasted).length >= wastedRunsMax[isCostly ? 'urgentOrPaused' : 'other'];
    return [{ planned, run, outcome, next: isFutile ? undefined : next }];
  });
}

/** Whether the test failed, and its runner retried it until it passed. */
export function passedAfterRetry({ code, result }: TestRun): boolean {
  return code === 0 && result?.isRetried === true;
}

/** Counts the runs and their failures. A paused run that failed is left out, because the pause may be the cause. */
function countFailures(runs: readonly TestRun[]): Tally {
  const counted = runs.filter(({ code, pause }) => code === 0 || pause === undefined);
  return { total: counted.length, failed: counted.filter(({ code }) => code !== 0).length };
}

/**
 * Whether the test passed, and no rule found a problem. Unlike the category `survived`, this is also true if
 * some checks were skipped.
 */
export function passedWithoutFinding({ outcome }: Trial): boolean {
  const { rank: category, skippedChecks = [] } = outcome.classification;
  return category === 'survived' || (category === 'undecided' && skippedChecks.length > 0);
}

/**
 * Plans a harder version of a fault that the application survived by retrying a write. The new fault hits both the
 * write and its retry. Returns an empty list for any other trial.
 */
export function planSecondFault(trial: Trial): readonly PlannedFault[] {
  const { planned, run } = trial;
  const { fault, key } = planned;
  const request = findFaultedRequest(run);
  const isRepeatable = ['answer-lost', 'refused'].includes(fault.kind) && !fault.times;
  const wasRetried = request?.sort === 'write' && findRetry(request, run) !== undefined;
  if (!passedWithoutFinding(trial) || !isRepeatable || !wasRetried) return [];
  return [{ ...planned, fault: { ...fault, times: 2 }, priority: 'twice', key: `twice ${key}` }];
}

function selectRuns(entries: RunLog, purpose: LogEntry['spec']['purpose']): readonly TestRun[] {
  return entries.flatMap((entry) =>
    entry.spec.purpose === purpose && !isHeldControl(entry) ? entry.run : [],
  );
}

/**
 * Whether the entry is a run without a fault in which Corral delayed the test (see `Hold`). The delay may change
 * the test's result and its timing, so such a run is not used as a baseline.
 */
function isHeldControl({ spec }: LogEntry): boolean {
  return spec.purpose === 'control' && spec.hold !== undefined;
}

function isWasted({ spec, run }: LogEntry): boolean {
  return spec.fault === undefined ? failedWithoutFault(run) : !wasFaultInjected(run);
}
