// The runs of a test with a fault: the first one, and those that prove the fault to be the cause of a failure.
import { isDeepStrictEqual } from 'node:util';
import { rankingBy } from '../findings/rank.js';
import { pairOf } from '../plan/pairs.js';
import type { Target } from '../plan/plan.js';
import type { Subject, Trial } from '../plan/subject.js';
import { wasFaultInjected, isFaultFree } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import { confirm, outcomeOf } from '../runs/examine.js';
import type { NextRun } from '../runs/examiner.js';
import { formatRequestId } from '../runs/fault-id.js';
import type { TestEnvironment } from '../runs/test-environment.js';
import { assessedOutcome, assessmentOf } from './assessed.js';
import { creditCompiling, planFaults } from './baselines.js';
import type { Order, Session } from './session.js';

/** A racy test has other orders in each run, and may have the one that is asked for in the next. */
const racyTries = 3;
/** A test that has failed so often before its fault gets no more. */
const deathsMost = 3;
/** Of the runs that an examiner asks for, so many may be of no use. */
const wastedMost = 4;

/** Undefined where the fault has no outcome: the search is over, or the test's faults were planned anew. */
export async function tryFault(
  session: Session,
  stage: TestEnvironment,
  target: Target,
): Promise<Trial | undefined> {
  const { subject, planned } = target;
  const { failure } = planned;
  const { vocabulary } = subject;
  const run = (): Promise<TestRun | undefined> =>
    session.runFairly(stage, subject, { failure }, hasDied);
  let shown = await run();
  for (let i = 1; i < racyTries && subject.isRacy && shown && !wasFaultInjected(shown); i += 1) {
    shown = await run();
  }
  if (shown === undefined) return undefined;
  if (shown.result?.isRetried === true && shown.code === 0) {
    // The test failed, and its runner has hidden why.
    subject.aside = { reason: 'retried', shown };
    return undefined;
  }
  creditCompiling(session, subject, shown);
  if (isFaultFree(shown) && hasLearnedFrom(session, subject, shown)) return undefined;
  const outcome = outcomeOf(failure, shown, subject.plain);
  const trial: Trial = { outcome, planned, vocabulary, repeats: [] };
  subject.trials.push(trial);
  session.plan.done(target, !hasDied(shown));
  await examine(session, stage, { subject, trial }, ({ isUrgent }) => isUrgent === true);
  const assessed = assessedOutcome(subject, trial, session.wishes);
  if (assessed.sender === 'test') leaveToTest(subject, trial);
  const mayPair =
    session.wishes.only.length === 0 && (assessed.sender ?? 'application') === 'application';
  const pair = mayPair ? pairOf(assessed) : undefined;
  if (pair !== undefined) subject.planned.push(subject.toPlanned(pair, 'pair', planned.tier));
  const deaths = subject.trials.filter((one) => hasDied(one.outcome.shown));
  if (deaths.length === deathsMost && !subject.isRacy) subject.aside = { reason: 'flaky', shown };
  return trial;
}

/** Alone, so that neither another job's port nor its load is taken for the effect of the fault. */
export async function confirmTrial(
  session: Session,
  stage: TestEnvironment,
  subject: Subject,
  trial: Trial,
): Promise<void> {
  const { outcome, vocabulary, repeats } = trial;
  const before = repeats.length;
  await examine(session, stage, { subject, trial, isAlone: true }, () => true);
  if (outcome.failed > 0) {
    const { harm, next } = assessmentOf(subject, trial, session.wishes) ?? {};
    const isToReview = harm !== undefined && rankingBy(harm.evidence, '').rank !== 'finding';
    // Its proof can wait for time that is left.
    if (isToReview && repeats.length > before) return;
    if (next !== undefined) {
      // The runs that it asks for do not come about.
      trial.isConfirmed = true;
      return;
    }
    const more = repeats.slice(before);
    const failed = outcome.failed + more.filter(({ code }) => code !== 0).length;
    trial.outcome = await confirm(
      { ...outcome, failed, tries: outcome.tries + more.length },
      async (failure) => {
        const order = { failure, vocabulary, isAlone: true };
        const run = await session.runFairly(stage, subject, order, hasDied);
        if (failure === undefined && run?.code === 0) subject.addReference(run);
        return run;
      },
      subject.plain,
    );
  }
  trial.isConfirmed = true;
}

/** Makes the runs that the protocol's examiner asks for, while they are `isWanted`. */
async function examine(
  session: Session,
  stage: TestEnvironment,
  { subject, trial, isAlone = false }: { subject: Subject; trial: Trial; isAlone?: boolean },
  isWanted: (next: NextRun) => boolean,
): Promise<void> {
  const { outcome, vocabulary } = trial;
  for (let wasted = 0; wasted < wastedMost;) {
    const { next } = assessmentOf(subject, trial, session.wishes) ?? {};
    if (next === undefined || !isWanted(next)) return;
    const { hasFault, pause } = next;
    const order: Order = {
      failure: hasFault ? outcome.failure : undefined,
      pause,
      vocabulary,
      isAlone,
    };
    const run = await session.run(stage, subject, order);
    if (run === undefined) return;
    // A test that is made to wait may miss a passing state, and fail for that.
    if (hasFault ? !wasFaultInjected(run) : run.code !== 0 && pause === undefined) wasted += 1;
    else if (hasFault) trial.repeats.push(run);
    else {
      subject.addReference(run, { isNeeded: true });
      if (run.code === 0) subject.plain.tries += 1;
    }
  }
}

/** Its other faults would hit the test, too. */
function leaveToTest(subject: Subject, { outcome }: Trial): void {
  const isAtIt = ({ failure }: Subject['planned'][number]): boolean =>
    formatRequestId(failure) === formatRequestId(outcome.failure);
  subject.ofTest.push(...subject.planned.filter(isAtIt).map(({ failure }) => failure));
  subject.planned = subject.planned.filter((one) => !isAtIt(one));
}

/** True if that is news. A single test keeps its faults: `confirm` allows for its flakiness. */
export function setAsideIfFlaky({ plan }: Session, subject: Subject): boolean {
  const { failing } = subject.plain;
  const isKnown = subject.aside !== undefined || subject.isRacy;
  if (failing === undefined || isKnown || plan.subjects.length === 1) return false;
  subject.aside = { reason: 'flaky', shown: failing };
  return true;
}

function hasDied(run: TestRun): boolean {
  return run.code !== 0 && isFaultFree(run);
}

/** A run that its fault missed is one more baseline. True if that shows a key to be random, and so renames its faults. */
function hasLearnedFrom(session: Session, subject: Subject, run: TestRun): boolean {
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
