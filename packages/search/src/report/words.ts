// Faults, and what became of requests, in words for people.
import { pluralize } from '@corral/kit';
import type { RequestFault, ProtocolName, RecordedRequest } from '@corral/witness';
import { etcdDialect } from '../etcd/dialect.js';
import type { Findings, Untried } from '../findings/findings.js';
import { kubernetesDialect } from '../kubernetes/dialect.js';
import { userAgentAdvice } from '../kubernetes/user-agent.js';
import { findRetry } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { Dialect, FailureWords } from '../runs/dialect.js';
import { isSilent } from '../runs/examine.js';
import type { Outcome } from '../runs/examine.js';
import { formatFaultId } from '../runs/fault-id.js';
import { briefly } from './coverage.js';
import { briefDiffOf } from './differences.js';

const dialects: Readonly<Record<ProtocolName, Dialect>> = {
  etcd: etcdDialect,
  kubernetes: kubernetesDialect,
};

export const ofTestSaid = 'skipped, because the request seems to come from the test code';
export const unattributedSaid = 'not counted, because the request may come from the test code';

export function dialectOf({ protocol }: TestRun): Dialect {
  return dialects[protocol];
}

export function wordsOf({ failure: { kind }, shown }: Outcome): FailureWords {
  const hit = shown.seen.find(({ failure }) => failure !== undefined);
  const words = dialectOf(shown).wordsOf(kind, hit);
  if (words === undefined) throw new Error(`${kind} is not a fault of ${shown.protocol}`);
  return words;
}

/** What went wrong, in one line. */
export function harmOf(outcome: Outcome): string {
  return isSilent(outcome) ? briefDiffOf(outcome.differences ?? []) : briefly(outcome.shown);
}

/** The lines that end the doubt about who sent a request; none where there was no doubt. */
export function senderAdviceOn(
  { toReview, unattributed, ofTest, coverage }: Findings,
  command: readonly string[],
): readonly string[] {
  const hasDoubt = toReview.some(({ ranking }) => ranking.evidence === 'unknown-sender');
  if (!hasDoubt && unattributed.length + ofTest.length === 0) return [];
  return userAgentAdvice([coverage?.runner ?? '', ...command]);
}

export function ratesOf(outcome: Outcome): string {
  const { failed, tries, plainFailed, plainTries } = outcome;
  return `${isSilent(outcome) ? 'seen' : 'failed'} in ${failed} of ${tries} runs with the fault, and in ${plainFailed} of ${plainTries} without it`;
}

/** The JSON report keeps the released values, some of which mislead in a trace. */
export function responseOf({ answer }: RecordedRequest): string | undefined {
  if (answer === 'taken' || answer === 'answered') return 'OK';
  if (answer === 'lease lives') return 'lease is alive';
  // `refused` is also the name of a fault, and this is an error of the server.
  return answer?.replace(/^refused: /, 'error: ');
}

/** Some faults let the request succeed. The same request after that is new work, not a retry. */
export function retryAfterError(hit: RecordedRequest, run: TestRun): RecordedRequest | undefined {
  const { failure, answer, sort } = hit;
  const { go, back } = (failure && dialectOf(run).wordsOf(failure, hit)?.arrows) ?? {};
  const isError = answer === undefined || /^(refused: |[45]\d\d )/.test(answer);
  const hasFailed = isError || go === 'broken' || back === 'broken';
  return hasFailed && sort !== 'event' ? findRetry(hit, run) : undefined;
}

export function saidOf(request: RecordedRequest, dialect: Dialect): string {
  const { failure } = request;
  const said = [responseOf(request), failure && dialect.wordsOf(failure)?.short];
  return said.filter((one) => one !== undefined).join(', ') || 'no response';
}

/** `TestLock: Put a#1=refused`; without a test for the whole command. */
export function labelOf(one: Outcome | Untried): string {
  const [test, failure] = 'shown' in one ? [one.shown.test, one.failure] : [one.test, one];
  return test === undefined ? formatFaultId(failure) : `${test}: ${formatFaultId(failure)}`;
}

/** As `labelOf`, but for people: JUnit's test names have to stay the same. */
export function titleOf(one: Outcome | Untried): string {
  return labelOf(one) + noteOn('shown' in one ? one.failure : one);
}

/** The ID that `--only` accepts, with an explanation if it names no request. */
export function describeFault(failure: RequestFault): string {
  return formatFaultId(failure) + noteOn(failure);
}

function noteOn({ kind }: RequestFault): string {
  return kind === 'late-start' ? ' (etcd starts 2 s late)' : '';
}

export function occurrenceOf({ count, times }: RequestFault): string {
  return `occurrence #${count}${times === 2 ? ' and its retry' : ''}`;
}

/** After "Your test". */
export function howItEnded({ code, isHung, lengthMs }: TestRun): string {
  if (code === 0) return 'passed, but the objects ended up in a different state';
  return isHung
    ? `hung and was killed after ${(lengthMs / 1000).toFixed(1)} s (--run-timeout allows more time)`
    : `exited with ${code}`;
}

/** Why a run did not get its fault. */
export function whyMissed({ shown }: Outcome): string {
  const problem = shown.seen.find((one) => one.problem !== undefined)?.problem;
  const { status = 'passed' } = shown.result ?? {};
  if (shown.code !== 0)
    return `${problem ?? 'the test failed before the fault'}: ${briefly(shown)}`;
  if (status !== 'passed')
    return status === 'skipped' ? 'the test skipped itself' : 'the test did not run';
  return problem ?? 'the request was not sent';
}

export function passedUpSaid(count: number): string {
  return `propagated: in ${pluralize(count, 'run')} the injected error was propagated to the test, which is correct for a library. If your application must tolerate these faults, add --strict.`;
}
