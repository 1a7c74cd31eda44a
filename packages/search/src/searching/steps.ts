// What a job does next: a baseline, a fault, or the proof of a failure.
import { areAlike, symptomsOf } from '../findings/alike.js';
import { isAcceptedIn } from '../findings/accepted-entries.js';
import type { Target } from '../plan/plan.js';
import type { Subject, Trial } from '../plan/subject.js';
import type { Session } from './session.js';

export type Step =
  | { readonly kind: 'baseline'; readonly subject: Subject }
  | ({ readonly kind: 'fault' } & Target)
  | { readonly kind: 'confirm'; readonly subject: Subject; readonly trial: Trial };

/** So many tests show which requests they share, if their baselines are made within this time. */
const lookahead = { tests: 3, ms: 20_000 };
/** Until every test has had a fault, proofs get this part of the time, and in the end the rest. */
const proofs = { part: 1 / 4, lastPart: 1 / 6 };
const runsPerTest = 3;

/** `isFree` is false for the tests that other jobs are at. `provingMs` is the time that proofs have taken. */
export function nextStep(
  session: Session,
  isFree: (subject: Subject) => boolean,
  provingMs: number,
): Step | undefined {
  const { plan, deadline } = session;
  const { timeMs, spentMs } = deadline;
  const fault = (target: Target | undefined): Step | undefined =>
    target && { kind: 'fault', ...target };
  const baseline = (): Step | undefined => {
    const subject = plan.takeWaiting();
    return subject && { kind: 'baseline', subject };
  };
  const { findings, toReview, hasFinding } = unprovenIn(session, isFree);
  const isLate = spentMs > timeMs * (1 - proofs.lastPart);
  const urgent = isLate || provingMs < timeMs * proofs.part ? findings[0] : undefined;
  const asking = plan.subjects.filter(({ requests }) => requests.length > 0);
  const isEarly = asking.length < lookahead.tests && spentMs < lookahead.ms;
  return (
    urgent ??
    (isEarly ? baseline() : undefined) ??
    (session.wishes.only.length > 0 ? undefined : fault(plan.firstFault(isFree))) ??
    (hasCostlyBaselines(session) ? fault(plan.nextNovel(isFree)) : undefined) ??
    baseline() ??
    findings[0] ??
    fault(plan.nextCase(isFree)) ??
    toReview[0] ??
    // Whoever has a bug to fix wants to hear of it now.
    (hasFinding ? undefined : fault(plan.nextExtra(isFree)))
  );
}

/**
 * An examiner compares runs, so each new test takes about three runs for its first fault. Where the time is too short for
 * all tests, those runs get a third of it, and the rest goes to faults of which no test has had the like.
 */
function hasCostlyBaselines({ plan, deadline }: Session): boolean {
  const compared = plan.subjects.filter(
    ({ choice, trials }) => choice?.examiner && trials.length > 0,
  );
  const sum = (of: (subject: Subject) => number): number =>
    compared.reduce((total, one) => total + of(one), 0);
  const baselines = sum(({ references }) => references.length);
  const runMs = sum(({ usualMs }) => usualMs) / Math.max(1, compared.length);
  const isShort =
    plan.waiting.length * runsPerTest * runMs > (deadline.timeMs - deadline.spentMs) / 2;
  return isShort && baselines * (runsPerTest - 1) > sum(({ trials }) => trials.length);
}

/** Failed runs that need more runs, one for each assertion; those of a kind that nothing has proven come first. */
function unprovenIn(session: Session, isFree: (subject: Subject) => boolean) {
  const { plan, wishes } = session;
  const all = plan.subjects.flatMap((subject) =>
    session
      .outcomesOf(subject)
      .map((outcome, i) => ({ subject, outcome, trial: subject.trials[i] as Trial })),
  );
  const rank = session.ranker(all.map(({ outcome }) => outcome));
  const failed = all
    .filter(({ outcome }) => outcome.failed > 0 && outcome.sender !== 'test')
    .map((one) => ({ ...one, ranking: rank(one.outcome) }))
    .filter(({ ranking }) => ranking.rank !== 'passed-up');
  const proven = failed.filter(({ outcome }) => outcome.verdict === 'broken');
  const known = proven.map(({ outcome }) => symptomsOf(outcome, rank));
  const shapes = new Set(proven.map(({ trial }) => trial.planned.shape));
  const open = failed
    .filter(({ subject, outcome, trial }) => {
      if (outcome.verdict === 'broken' || !isFree(subject)) return false;
      // A baseline run that has failed since may have taken its proof away.
      const isDue = trial.isConfirmed !== true || trial.outcome.verdict === 'broken';
      if (!isDue || wishes.only.length > 0) return isDue;
      const symptoms = symptomsOf(outcome, rank);
      return !known.some((one) => areAlike(one, symptoms));
    })
    .toSorted(
      (a, b) =>
        Number(shapes.has(a.trial.planned.shape)) - Number(shapes.has(b.trial.planned.shape)),
    );
  const stepsOf = (wanted: string): readonly Step[] =>
    open
      .filter(({ ranking }) => ranking.rank === wanted)
      .map(({ subject, trial }) => ({ kind: 'confirm', subject, trial }));
  return {
    findings: stepsOf('finding'),
    toReview: stepsOf('to-review'),
    hasFinding: proven.some(
      ({ outcome, ranking }) =>
        ranking.rank === 'finding' && !isAcceptedIn(wishes.accepted, outcome),
    ),
  };
}
