// The rules for operators, in order of precedence.
import { isTestRequest } from '@corral/witness/kubernetes';
import type { Roles } from '@corral/witness/kubernetes';
import type { Evidence, Rule } from '../../classifier/rule.js';
import type { TestRun } from '../../runs/test-run.js';
import { getRequests } from '../analysis/timeline.js';
import { changedState, minorChange } from './changed-state.js';
import { crashed } from './crashed.js';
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
import { testFailed } from './test-failed.js';
import {
  failedRepetition,
  intermittentDifference,
  provokedError,
  unchangedState,
} from './unexplained.js';
import { wrongResult } from './wrong-result.js';

const harmRules: readonly Rule[] = [
  // The first run with the fault failed.
  testFailed,
  crashed,
  duplicateInFailedRun,
  passesWithPause,
  changedAfterFailure,
  ineffectivePause,
  failsWithPauseAlone,
  unchangedState,
  provokedError,
  wrongResult,
  // The first run with the fault passed.
  failedRepetition,
  intermittentDifference,
  duplicateInPassedRun,
  minorChange,
  unfinishedState,
  changedState,
];

export function createRules(roles: Roles): readonly Rule[] {
  // The first baseline runs were recorded before the roles of the clients were known.
  const markBaseline = memoize<TestRun>((run) => markTestRequests(run, roles));
  const markBaselines = memoize<Evidence>((evidence) => ({
    ...evidence,
    baselines: evidence.baselines.map(markBaseline),
  }));
  return [
    createTestRequestRule(roles),
    createUnknownSenderRule(roles, harmRules),
    createUnattributedRule(roles),
    ...harmRules,
  ].map((rule) => ({ name: rule.name, check: (evidence) => rule.check(markBaselines(evidence)) }));
}

function markTestRequests(run: TestRun, roles: Roles): TestRun {
  const requests = getRequests(run).map((request) =>
    isTestRequest(roles, request) ? { ...request, isSpared: true } : request,
  );
  return { ...run, seen: requests };
}

/** Later analyses are cached by object identity, so each input must keep yielding the same copy. */
function memoize<T extends object>(copy: (input: T) => T): (input: T) => T {
  const copies = new WeakMap<T, T>();
  return (input) => {
    const result = copies.get(input) ?? copy(input);
    copies.set(input, result);
    return result;
  };
}
