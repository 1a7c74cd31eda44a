// From the state of a search that has ended to its findings, with an account of what it has covered.
import { findingsOf } from '../findings/findings.js';
import type { Coverage, Findings, Untried } from '../findings/findings.js';
import type { Target } from '../plan/plan.js';
import type { Subject } from '../plan/subject.js';
import type { Jobs } from './jobs.js';
import type { Session } from './session.js';

export function resultsOf(session: Session, jobs: Jobs, runner: string | undefined): Findings {
  const { plan, wishes } = session;
  const left = plan.left();
  const needed = new Set(plan.needed(left));
  const untried = (targets: readonly Target[]): readonly Untried[] =>
    targets.map(({ subject, planned }) => ({ ...planned.failure, test: subject.test?.id }));
  const all = session.outcomes();
  const outcomes = all.filter(({ sender }) => sender !== 'test');
  const hitTest = all.flatMap(({ sender, failure }) => (sender === 'test' ? failure : []));
  const tried = plan.subjects.filter(({ trials }) => trials.length > 0);
  return findingsOf(outcomes, untried([...needed]), wishes.accepted, {
    rank: session.ranker(outcomes),
    similar: untried(left.filter((one) => !needed.has(one))),
    ofTest: [...hitTest, ...plan.subjects.flatMap(({ ofTest }) => ofTest)],
    failsAlone: tried.length > 0 && tried.every(({ isRacy }) => isRacy),
    problems: jobs.problems,
    coverage: coverageOf(session, jobs, left, runner),
  });
}

function coverageOf(
  session: Session,
  jobs: Jobs,
  left: readonly Target[],
  runner: string | undefined,
): Coverage {
  const { plan, deadline, wishes } = session;
  const { subjects } = plan;
  const known = subjects.filter((one) => jobs.isKnown(one));
  const unrun = subjects.filter((one) => !jobs.isKnown(one));
  const isFaulted = (one: Subject): boolean =>
    session.outcomesOf(one).some(({ tries, sender }) => tries > 0 && sender !== 'test');
  const waiting = new Set(left.map(({ subject }) => subject));
  const isIdle = (one: Subject): boolean =>
    one.aside === undefined && one.trials.length === 0 && !waiting.has(one);
  // A run with a fault takes longer than a baseline run, by what the others have shown.
  const delays = subjects.flatMap((one) =>
    one.trials.map(({ outcome }) => outcome.shown.lengthMs - one.usualMs),
  );
  const delayMs = Math.max(0, sum(delays) / Math.max(1, delays.length));
  // A stress test has thousands of similar requests, which would swamp the estimate.
  const cases = left.filter(({ planned }) => planned.depth === 'case');
  const rest = cases.length + unrun.length > 0 ? cases : left;
  const leftMs =
    sum(rest.map(({ subject }) => subject.usualMs + delayMs)) / Math.max(1, jobs.count);
  const { spentMs } = deadline;
  return {
    runner,
    isShard: (wishes.shard?.count ?? 1) > 1,
    tests: subjects.length,
    faulted: subjects.filter(isFaulted).length,
    idle: known.filter(isIdle).length,
    unrun: unrun.map(({ test }) => test?.id),
    setAside: subjects.flatMap((one) => one.aside ?? flakinessOf(one) ?? []),
    tried: session.outcomes().length,
    isInterrupted: wishes.signal.aborted,
    spentMs,
    // Tests that never ran are taken to be like the others.
    completeMs: ((spentMs + leftMs) * subjects.length) / Math.max(1, known.length),
  };
}

/** A test that was searched for races alone. */
function flakinessOf({ isRacy, baselines }: Subject): Subject['aside'] {
  const shown = baselines.findLast(({ code }) => code !== 0);
  return isRacy && shown !== undefined ? { reason: 'racy', shown } : undefined;
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, one) => total + one, 0);
}
