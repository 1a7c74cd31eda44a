// Rules for faults that hit while a test calls `Reconcile` directly. After the fault, Corral calls `Reconcile`
// again. These extra calls may take the operator further than the test expects, which is not a bug. A paused run
// without the fault shows what the extra calls do on their own.
import type { Evidence, Rule } from '../../classifier/rule.js';
import type { TestRun } from '../../runs/test-run.js';
import { findDifferences, includesDifference, isDuplicate } from '../analysis/differences.js';
import type { ObjectDifference } from '../analysis/differences.js';
import { createPause, defaultRecoveryMs, findPausedRun } from '../analysis/pauses.js';
import { findFaultedCall, getRequests, hasOnlyDirectCalls } from '../analysis/timeline.js';
import { diagnoseUncompared } from './uncompared.js';

const category = 'to-review';

/**
 * Wraps a rule so that its diagnosis stays provisional until a run without the fault has shown whether Corral's
 * extra calls of `Reconcile` cause the same problem.
 */
export function requireControlRun(rule: Rule): Rule {
  return {
    name: rule.name,
    check(evidence) {
      const diagnosis = rule.check(evidence);
      const { run } = evidence;
      if (diagnosis === undefined || findFaultedCall(run) === undefined) return diagnosis;
      if (findControl(evidence) !== undefined) return diagnosis;
      const pause = createPause(run, defaultRecoveryMs);
      return { ...diagnosis, next: { purpose: 'control', pause, isUrgent: true } };
    },
  };
}

/**
 * Matches if Corral's extra calls of `Reconcile` fail the test or create duplicates even without the fault. The
 * effect of the fault is then unknown.
 */
export const unrepeatableCall: Rule = {
  name: 'unexplained',
  check(evidence) {
    const { run, baselines } = evidence;
    const control = findFaultedCall(run) === undefined ? undefined : findControl(evidence);
    if (control === undefined) return undefined;
    const unpaused = baselines.filter(({ pause }) => pause === undefined);
    const comparison = findDifferences(run, unpaused);
    // If the objects cannot be compared, continue with no differences. This rule can still match if the test also
    // failed in the run without the fault (`control`).
    const differences = comparison.kind === 'present' ? comparison.value : [];
    const duplicates = differences.filter(isDuplicate);
    const versusControl = findDifferences(run, [{ ...control, pause: undefined }]);
    if (duplicates.length > 0 && versusControl.kind === 'missing')
      return diagnoseUncompared(versusControl, evidence);
    const exceedsControl = (duplicate: ObjectDifference): boolean =>
      versusControl.kind === 'present' && includesDifference(versusControl.value, duplicate);
    if (duplicates.some(exceedsControl)) return undefined;
    if (duplicates.length > 0) {
      const message =
        'Calling Reconcile again creates more objects, even without the fault. Unless that is intended, Reconcile is not idempotent.';
      return { category, message, differences };
    }
    if (control.code === 0 || (run.code === 0 && differences.length === 0)) return undefined;
    const message =
      'The test depends on how often Reconcile is called: it also fails without the fault if Corral calls Reconcile again.';
    return { category, message, differences };
  },
};

/**
 * Matches if `Reconcile` requested no retry after the error, and the state was only repaired because Corral
 * called it again. This is not a finding, because Corral cannot see whether the controller's watches and
 * predicates would trigger such a call.
 */
export const swallowedError: Rule = {
  name: 'swallowed-error',
  check({ run, repetitions, baselines }) {
    const settled = repetitions.find(({ pause }) => pause !== undefined);
    const isSwallowed = getRequests(run).some(({ isErrorSwallowed }) => isErrorSwallowed);
    if (settled?.code !== 0 || !isSwallowed || !hasOnlyDirectCalls(run)) return undefined;
    const comparison = findDifferences(run, baselines);
    const differences =
      comparison.kind === 'present' ? comparison.value.filter(({ isMinor }) => !isMinor) : [];
    const getState = (faulted: TestRun): 'damaged' | 'intact' | 'unknown' => {
      const others = findDifferences(faulted, baselines);
      if (others.kind === 'missing') return 'unknown';
      const isDamage = (other: ObjectDifference): boolean =>
        !other.isMinor && includesDifference(differences, other);
      return others.value.some(isDamage) ? 'damaged' : 'intact';
    };
    const unpaused = [run, ...repetitions].filter(({ pause }) => pause === undefined);
    const isRepaired =
      getState(settled) === 'intact' &&
      unpaused.every((faulted) => getState(faulted) === 'damaged');
    if (run.code === 0 && !isRepaired) return undefined;
    const message =
      "Reconcile asked for no retry, and only Corral's extra call repaired the state. A manager makes that call only if an event passes the controller's predicates.";
    const next = unpaused.length < 2 ? ({ purpose: 'repetition' } as const) : undefined;
    return { category, message, differences, occurrences: unpaused.length, next };
  },
};

function findControl({ run, baselines }: Evidence): TestRun | undefined {
  return findPausedRun(baselines, createPause(run, defaultRecoveryMs));
}
