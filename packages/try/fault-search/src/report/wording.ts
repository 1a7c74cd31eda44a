// The phrases that the reports and the progress lines share.
import { formatSeconds, pluralize } from '@corral/kit';
import type {
  ProtocolName,
  RecordedRequest,
  RequestCaller,
  RequestFault,
} from '@corral/fault-proxy';
import { passedWithDifferences } from '../classifier/outcome.js';
import type { Category, Outcome } from '../classifier/outcome.js';
import { findSourceFrames } from '../etcd/analysis/callers.js';
import { etcdWording } from '../etcd/wording.js';
import { listOutcomes } from '../findings/findings.js';
import type { Finding, UntriedFault } from '../findings/findings.js';
import { kubernetesWording } from '../kubernetes/wording.js';
import { findSkipMessage } from '../runners/output.js';
import { formatLocation, summarizeFailure } from '../runs/failure-summary.js';
import { formatFaultId } from '../runs/fault-id.js';
import type { FaultWording, ProtocolWording } from '../runs/protocol-wording.js';
import {
  findFaultedRequest,
  findInjectionProblem,
  findRetry,
  getOutputLines,
} from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { Exclusion } from '../state/test-state.js';
import { summarizeDifferences, truncate } from './differences.js';

export const categoryMarks: Readonly<Record<Category, string>> = {
  finding: '✗',
  'to-review': '?',
  survived: '✓',
  'passed-up': '↑',
  expected: '~',
  undecided: '…',
  skipped: '-',
  missed: '-',
  unattributed: '-',
  'test-request': '-',
};

/** The phrase for each reason to exclude a test. It is printed after the name of the test. */
export const exclusionReasons: Readonly<Record<Exclusion['reason'], string>> = {
  'fails-alone': 'fails without a fault: it is broken, or depends on other tests',
  flaky: 'is flaky: it sometimes fails without a fault',
  racy: 'is flaky, so Corral only reordered its requests',
  retried: 'is retried by its runner, which hides failures',
  skipped: 'is skipped',
  'not-run': 'cannot be run individually',
  'too-slow': 'timed out without a fault (raise --run-timeout)',
};

const protocolWordings: Readonly<Record<ProtocolName, ProtocolWording>> = {
  etcd: etcdWording,
  kubernetes: kubernetesWording,
};

export function getProtocolWording({ protocol }: TestRun): ProtocolWording {
  return protocolWordings[protocol];
}

export function getFaultWording({ failure: { kind }, shown: run }: Outcome): FaultWording {
  const wording = getProtocolWording(run).describeFault(kind, findFaultedRequest(run));
  if (wording === undefined) throw new Error(`${kind} is not a fault of ${run.protocol}`);
  return wording;
}

/**
 * Returns the fault's ID, as `--only` accepts it. The ID of a `late-start` fault names no request, so an
 * explanation is appended.
 */
export function describeFault(fault: RequestFault): string {
  return formatFaultId(fault) + (fault.kind === 'late-start' ? ' (etcd starts 2 s late)' : '');
}

/** Returns a title such as `TestLock: Put a#1=refused`. */
export function formatTitle(item: Outcome | UntriedFault, formatFault = describeFault): string {
  const [test, fault] = 'shown' in item ? [item.shown.test, item.failure] : [item.test, item];
  return test === undefined ? formatFault(fault) : `${test}: ${formatFault(fault)}`;
}

export function describeOccurrence({ count, times }: RequestFault): string {
  return `occurrence #${count}${times === 2 ? ' and its retry' : ''}`;
}

export function describeExclusion({ reason, shown: run }: Exclusion): string {
  const failure = run.code === 0 || reason === 'too-slow' ? undefined : describeFailure(run);
  const details = reason === 'skipped' ? findSkipMessage(getOutputLines(run)) : failure;
  return `${run.test ?? 'the command'} ${exclusionReasons[reason]}${details ? ` (${details})` : ''}`;
}

/** Returns the rule's name and message. */
export function describeRule({ ranking: { evidence: rule, said: message } }: Finding): string {
  return `${rule}: ${message || 'The test fails with this fault.'}`;
}

/** Returns a phrase such as `5 faults in 3 tests`. */
export function formatFaultAndTestCounts(finding: Finding): string {
  const outcomes = listOutcomes(finding);
  const tests = new Set(outcomes.flatMap(({ shown }) => shown.test ?? []));
  const faults = pluralize(outcomes.length, 'fault');
  return tests.size === 0 ? faults : `${faults} in ${pluralize(tests.size, 'test')}`;
}

/** Describes how the outcome's run ended, in a phrase that follows "Your test". */
export function describeRunResult(outcome: Outcome): string {
  const { shown: run } = outcome;
  const { code, isHung, lengthMs } = run;
  if (passedWithDifferences(outcome))
    return 'passed, but the objects ended up in a different state';
  if (code === 0) return 'passed, but does not check for this';
  if (!isHung) return `exited with ${code}`;
  return `hung and was killed after ${formatSeconds(lengthMs)} (--run-timeout allows more time)`;
}

/** Says in one line what went wrong. */
export function describeSymptom(outcome: Outcome): string {
  const { shown: run, differences = [] } = outcome;
  if (run.code !== 0) return describeFailure(run);
  return summarizeDifferences(differences) ?? `Your test ${describeRunResult(outcome)}`;
}

/** Says in one line why a run failed. */
export function describeFailure(run: TestRun): string {
  if (run.isHung && run.result?.failure === undefined) return 'the test hung and was killed';
  const summary = summarizeFailure(run);
  const message = truncate(summary.message.map((line) => line.trim()).join(' '));
  const parts = [formatLocation(summary), message].filter(Boolean);
  return parts.join(': ') || `the test exited with ${run.code}`;
}

export function describeRates({ shown, failed, tries, plainFailed, plainTries }: Outcome): string {
  return `${shown.code === 0 ? 'Seen' : 'Failed'} in ${failed} of ${tries} runs with this fault, and in ${plainFailed} of ${plainTries} without it.`;
}

/** Says why the fault was not injected. */
export function explainMissedFault({ shown: run }: Outcome): string {
  const problem = findInjectionProblem(run);
  const { status = 'passed' } = run.result ?? {};
  if (run.code !== 0) {
    return `${problem ?? 'the test failed before the fault'}: ${describeFailure(run)}`;
  }
  if (status === 'passed') return problem ?? 'the request was not sent';
  return status === 'skipped' ? 'the test skipped itself' : 'the test did not run';
}

/**
 * Describes a request's response and its fault, for display in a trace. Some recorded values would mislead a
 * reader, so they are reworded: for example, `taken` becomes `OK`. The JSON report keeps the recorded values for
 * compatibility.
 */
export function describeResponse({ answer, failure }: RecordedRequest, run: TestRun): string {
  const response = answer
    ?.replace(/^(taken|answered)$/, 'OK')
    .replace(/^lease lives$/, 'lease is alive')
    // Print a server error as `error`, so that it is not confused with the fault named `refused`.
    .replace(/^refused: /, 'error: ');
  const fault = failure && getProtocolWording(run).describeFault(failure)?.label;
  return [response, fault].filter(Boolean).join(', ') || 'no response';
}

/** Returns the application's stack frames, innermost first, for the request that is most relevant to the finding. */
export function findSource({ outcome, ranking }: Finding): RequestCaller['frames'] {
  return findSourceFrames(outcome.shown, ranking);
}

export function describeSource(finding: Finding): readonly string[] {
  const locations = findSource(finding).map(({ file, line }) => `${file}:${line}`);
  return locations.length === 0 ? [] : [`In your application: ${locations.join(', called from ')}`];
}

/** Returns the sentences that follow a finding's trace: what happened, how to fix it, and how sure that is. */
export function explainFinding(finding: Finding): readonly string[] {
  const { outcome, ranking } = finding;
  const { shown: run, failure: fault } = outcome;
  const wording = getProtocolWording(run);
  const { proof = [] } = ranking;
  // Add a hint that the faulted request may come from the test code. Omit it if the application's source line is
  // known, or if the test sends its own requests to the direct endpoint, which bypasses the fault proxy.
  const source = describeSource(finding);
  const mayBeTestRequest = run.usesDirect === false && fault.name !== '' && source.length === 0;
  return [
    ...source,
    // Skip the general explanation if the rule has already labeled the relevant requests.
    ...(proof.length > 0 ? [] : wording.explainTrace(run)),
    findAdvice(finding),
    describeRates(outcome),
    mayBeTestRequest ? wording.testRequestHint : undefined,
  ].filter((sentence) => sentence !== undefined);
}

/**
 * Returns advice on how to fix the finding. Returns undefined if the advice would be to retry, but the application
 * has already retried.
 */
export function findAdvice({ outcome, ranking }: Finding): string | undefined {
  if (ranking.advice !== undefined) return ranking.advice;
  const { advice, advisesRetry = false } = getFaultWording(outcome);
  const request = findFaultedRequest(outcome.shown);
  const hasRetried = request !== undefined && findRetry(request, outcome.shown) !== undefined;
  return advisesRetry && hasRetried ? undefined : advice;
}
