// The runs of a test with a fault: the first one, and those that prove the fault to be the cause of a failure.
import { isDeepStrictEqual } from 'node:util';
import type { Failure } from '@corral/witness';
import { pairOf } from '../plan/pairs.js';
import type { Target } from '../plan/plan.js';
import type { Subject, Trial } from '../plan/subject.js';
import { isReached, isUntouched } from '../runs/attempt.js';
import type { Attempt } from '../runs/attempt.js';
import { confirm, outcomeOf } from '../runs/examine.js';
import type { RunWith } from '../runs/protocol.js';
import type { Stage } from '../runs/stage.js';
import { creditCompiling, planFaults } from './baselines.js';
import type { Order, Session } from './session.js';

/** A racy test has other orders in each run, and may have the one that is asked for in the next. */
const racyTries = 3;
/** A test that has failed so often before its fault gets no more. */
const deathsMost = 3;

/** Thrown through a protocol's screen, which knows no end of the search. */
class Over extends Error {}

/** Undefined where the fault has no outcome: the search is over, or the test's faults were planned anew. */
export async function tryFault(
  session: Session,
  stage: Stage,
  target: Target,
): Promise<Trial | undefined> {
  const { subject, planned } = target;
  const { failure } = planned;
  const { vocabulary } = subject;
  const run = await runnerFor(session, stage, subject, failure, {});
  if (run === 'of-test') {
    subject.ofTest.push(failure);
    session.plan.drop(target);
    return undefined;
  }
  let shown = await run(failure);
  for (let i = 1; i < racyTries && subject.isRacy && shown && !isReached(shown); i += 1) {
    shown = await run(failure);
  }
  if (shown === undefined) return undefined;
  if (shown.result?.isRetried === true && shown.code === 0) {
    // The test failed, and its runner has hidden why.
    subject.aside = { reason: 'retried', shown };
    return undefined;
  }
  creditCompiling(session, subject, shown);
  if (isUntouched(shown) && hasLearnedFrom(session, subject, shown)) return undefined;
  const trial = { outcome: outcomeOf(failure, shown, subject.plain), planned, vocabulary };
  subject.trials.push(trial);
  session.plan.done(target, !hasDied(shown));
  const pair = session.wishes.only.length > 0 ? undefined : pairOf(trial.outcome);
  if (pair !== undefined) subject.planned.push(subject.toPlanned(pair, 'pair', planned.tier));
  const deaths = subject.trials.filter(({ outcome }) => hasDied(outcome.shown));
  if (deaths.length === deathsMost && !subject.isRacy) subject.aside = { reason: 'flaky', shown };
  return trial;
}

/** Alone, so that neither another job's port nor its load is taken for the effect of the fault. */
export async function confirmTrial(
  session: Session,
  stage: Stage,
  subject: Subject,
  trial: Trial,
): Promise<void> {
  const { outcome, vocabulary } = trial;
  const order = { vocabulary, isAlone: true };
  const run = await runnerFor(session, stage, subject, outcome.failure, order);
  if (run !== 'of-test') trial.outcome = await confirm(outcome, run, subject.plain);
  trial.confirmedAt = subject.plain.failed;
}

/** True if that is news. A single test keeps its faults: `confirm` allows for its flakiness. */
export function setAsideIfFlaky({ plan }: Session, subject: Subject): boolean {
  const { failing } = subject.plain;
  const isKnown = subject.aside !== undefined || subject.isRacy;
  if (failing === undefined || isKnown || plan.subjects.length === 1) return false;
  subject.aside = { reason: 'flaky', shown: failing };
  return true;
}

function hasDied(run: Attempt): boolean {
  return run.code !== 0 && isUntouched(run);
}

/** A run that its fault missed is one more baseline. True if that shows a key to be random, and so renames its faults. */
function hasLearnedFrom(session: Session, subject: Subject, run: Attempt): boolean {
  if (run.code !== 0 || subject.hasSettledNames) return false;
  if ((run.result?.status ?? 'passed') !== 'passed') return false;
  const before = subject.vocabulary;
  const { planned } = subject;
  subject.addBaseline(run);
  planFaults(session, subject);
  const isSame = isDeepStrictEqual(before, subject.vocabulary);
  subject.planned.push(...planned.filter(({ depth }) => depth === 'pair'));
  return !isSame;
}

type Run = (failure?: Failure) => Promise<Attempt | undefined>;

async function runnerFor(
  session: Session,
  stage: Stage,
  subject: Subject,
  failure: Failure,
  order: Order,
): Promise<Run | 'of-test'> {
  const run: Run = (next) =>
    session.runFairly(stage, subject, { ...order, failure: next }, hasDied);
  // A fault that somebody names is tried, whoever sends its request.
  const screen = session.wishes.only.length > 0 ? undefined : subject.choice?.screen;
  if (screen === undefined) return run;
  const runOrThrow: RunWith = async (next) => (await run(next)) ?? Promise.reject(new Over());
  const unlessOver = (error: unknown): undefined => {
    if (error instanceof Over) return undefined;
    throw error;
  };
  const screened = await screen(failure, runOrThrow).catch((error: unknown) => {
    unlessOver(error);
    return runOrThrow;
  });
  return screened === undefined ? 'of-test' : (next) => screened(next).catch(unlessOver);
}
