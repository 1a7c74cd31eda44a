// The rules for operators, in order of precedence.
import { isTestRequest } from '@corral/fault-proxy/kubernetes';
import type { Roles } from '@corral/fault-proxy/kubernetes';
import type { Evidence, Rule } from '../../classifier/rule.js';
import type { TestRun } from '../../runs/test-run.js';
import { memoize } from '../analysis/memoize.js';
import { getRequests } from '../analysis/timeline.js';
import { changedState, minorChange } from './changed-state.js';
import { crashed, panicked } from './crashed.js';
import { requireControlRun, swallowedError, unrepeatableCall } from './direct-call.js';
import { duplicateInFailedRun, duplicateInPassedRun } from './duplicate.js';
import {
  createTestRequestRule,
  createUnattributedRule,
  createUnknownSenderRule,
} from './sender.js';
import {
  changedAfterFailure,
  failsWithPauseAlone,
  ineffectivePause,
  passesWithPause,
  unfinishedState,
} from './short-wait.js';
import { uncomparedObjects } from './uncompared.js';
import {
  failedRepetition,
  intermittentDifference,
  provokedError,
  unchangedState,
  unknownState,
} from './unexplained.js';
import { wrongResult } from './wrong-result.js';

const harmRules: readonly Rule[] = [
  panicked,
  crashed,
  unrepeatableCall,
  // These rules apply if the first run with the fault failed.
  requireControlRun(duplicateInFailedRun),
  swallowedError, // This one also applies if the run passed.
  passesWithPause,
  changedAfterFailure,
  ineffectivePause,
  failsWithPauseAlone,
  requireControlRun(unchangedState),
  provokedError,
  requireControlRun(unknownState),
  requireControlRun(wrongResult),
  // These rules apply if the first run with the fault passed.
  failedRepetition,
  intermittentDifference,
  requireControlRun(duplicateInPassedRun),
  minorChange,
  unfinishedState,
  requireControlRun(changedState),
];

export function createRules(roles: Roles): readonly Rule[] {
  // Mark the test's own requests in the baseline runs. The first of these runs were recorded before Corral knew
  // which client is the test. The copies are memoized, because the analyses use them as cache keys.
  const markBaseline = memoize((run: TestRun) => markTestRequests(run, roles));
  const markBaselines = memoize((evidence: Evidence) => ({
    ...evidence,
    baselines: evidence.baselines.map(markBaseline),
  }));
  return [
    createTestRequestRule(roles),
    createUnknownSenderRule(roles, harmRules),
    createUnattributedRule(roles),
    ...harmRules.map(applyStrictMode),
    uncomparedObjects,
  ].map((rule) => ({ name: rule.name, check: (evidence) => rule.check(markBaselines(evidence)) }));
}

/**
 * Wraps a rule for strict mode, in which every failed test is a finding. The slow runs that the rule requests
 * are postponed (see `Diagnosis.refinement`), so that they do not delay the finding.
 */
function applyStrictMode(rule: Rule): Rule {
  const check: Rule['check'] = (evidence) => {
    const diagnosis = rule.check(evidence);
    const isFinding = evidence.isStrict && evidence.run.code !== 0;
    if (!isFinding || diagnosis?.next === undefined) return diagnosis;
    const refinement = { ...diagnosis.next, isUrgent: false };
    return { ...diagnosis, category: 'to-review', next: undefined, refinement };
  };
  return { ...rule, check };
}

function markTestRequests(run: TestRun, roles: Roles): TestRun {
  const requests = getRequests(run).map((request) =>
    isTestRequest(roles, request) ? { ...request, isSpared: true } : request,
  );
  return { ...run, seen: requests };
}
