// Faults, and what became of requests, in words for people.
import { counted } from '@corral/kit';
import type { ProtocolName, Seen } from '@corral/witness';
import { etcdDialect } from '../etcd/dialect.js';
import type { Findings, Untried } from '../findings/findings.js';
import { kubernetesDialect } from '../kubernetes/dialect.js';
import { userAgentAdvice } from '../kubernetes/user-agent.js';
import type { Attempt } from '../runs/attempt.js';
import type { Dialect, FailureWords } from '../runs/dialect.js';
import { isSilent } from '../runs/examine.js';
import type { Outcome } from '../runs/examine.js';
import { idOf } from '../runs/failure-id.js';
import { briefly } from './coverage.js';
import { briefDiffOf } from './differences.js';

const dialects: Readonly<Record<ProtocolName, Dialect>> = {
  etcd: etcdDialect,
  kubernetes: kubernetesDialect,
};

export const ofTestSaid = 'left out, since your test seems to send these requests itself';
export const unattributedSaid = "not counted, since the request may be the test's own";

export function dialectOf({ protocol }: Attempt): Dialect {
  return dialects[protocol];
}

export function wordsOf({ failure: { kind }, shown }: Outcome): FailureWords {
  const hit = shown.seen.find(({ failure }) => failure !== undefined);
  const words = dialectOf(shown).wordsOf(kind, hit);
  if (words === undefined) throw new Error(`${kind} is no fault of ${shown.protocol}`);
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
  return `${isSilent(outcome) ? 'seen' : 'failed'} ${failed} of ${tries} times with it, ${plainFailed} of ${plainTries} without`;
}

export function saidOf({ answer, failure }: Seen, dialect: Dialect): string {
  const said = [answer, failure && dialect.wordsOf(failure)?.short];
  return said.filter((one) => one !== undefined).join(', ') || 'no response';
}

/** `TestLock: Put a#1=refused`; without a test for the whole command. */
export function labelOf(one: Outcome | Untried): string {
  const [test, failure] = 'shown' in one ? [one.shown.test, one.failure] : [one.test, one];
  return test === undefined ? idOf(failure) : `${test}: ${idOf(failure)}`;
}

/** After "Your test". */
export function howItEnded({ code, isHung, lengthMs }: Attempt): string {
  if (code === 0) return 'passed, but the objects ended differently';
  return isHung
    ? `did not end, and was stopped after ${(lengthMs / 1000).toFixed(1)} s (--limit gives it more)`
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
  return problem ?? 'the request did not come';
}

export function passedUpSaid(count: number): string {
  return `passed up: in ${counted(count, 'run')} the test failed with the injected error, as the caller of a library should. If your application has to ride these out, add --strict.`;
}
