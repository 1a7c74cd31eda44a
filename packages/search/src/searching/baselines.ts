// The runs of a test without a fault: they tell which faults it gets, or why it gets none.
import { ClusterError } from '@corral/kit';
import type { RecordedRequest } from '@corral/witness';
import { vocabularyOf } from '../plan/shapes.js';
import { Subject } from '../plan/subject.js';
import type { Aside } from '../plan/subject.js';
import type { TestRun } from '../runs/test-run.js';
import type { TestEnvironment } from '../runs/test-environment.js';
import { named } from './listing.js';
import { unlessReuseHarms } from './server-reuse.js';
import type { Session } from './session.js';

/** A test whose race is lost half of the time passes in one of so many, but for three searches in a hundred. */
const failingRunsMost = 5;
/** More baseline runs than one are made while they take no longer than this, nor than this part of a test's time. */
const cheap = { ms: 20_000, part: 1 / 4 };
/** One test of many that hangs without a fault must not use up the search. */
const baselineLimit = { leastMs: 60_000, part: 1 / 5 };

/** Runs the test without a fault, and plans its faults or sets it aside. False if the search was over before. */
export async function takeBaselines(
  session: Session,
  stage: TestEnvironment,
  subject: Subject,
): Promise<boolean> {
  do {
    const order = { limitMs: limitOf(session, subject) };
    let run = await session.runFairly(stage, subject, order, ({ code }) => code !== 0);
    if (run === undefined) break;
    if (splitIntoSubtests(session, subject, run)) return true;
    if (run.code !== 0) run = await unlessReuseHarms(session, stage, subject, run, order);
    subject.addBaseline(run);
    const reason = unfitBy(run);
    subject.aside = reason && { reason, shown: run };
    if (reason !== undefined) return true;
    creditCompiling(session, subject, run);
  } while (needsMore(session, subject));
  const failed = subject.baselines.findLast(({ code }) => code !== 0);
  if (subject.passed.length === 0) {
    if (failed === undefined || session.deadline.isOver) return false;
    subject.aside = { reason: 'fails-alone', shown: failed };
    restoreParent(session, subject);
    return true;
  }
  subject.isRacy = failed !== undefined;
  planFaults(session, subject);
  if (failed !== undefined && subject.planned.length === 0) {
    subject.aside = { reason: 'flaky', shown: failed };
  }
  return true;
}

export function planFaults({ wishes, plan, share }: Session, subject: Subject): void {
  if (wishes.only.length > 0) subject.planOnly(wishes.only);
  else subject.plan((planned) => share.hasFault?.(subject.test, planned) ?? true);
  plan.compareTests();
}

/** The first run of a whole command may have compiled: the next one that passes tells for how long. */
export function creditCompiling({ deadline }: Session, subject: Subject, run: TestRun): void {
  const [first] = subject.baselines;
  if (subject.test !== undefined || first === undefined || first === run || run.code !== 0) return;
  if (subject.isCompiled) return;
  subject.isCompiled = true;
  deadline.giveBack(Math.max(0, first.lengthMs - run.lengthMs));
}

function limitOf({ wishes, plan, deadline }: Session, subject: Subject): number {
  // The first run of a whole command may have to compile.
  const isFirst = subject.test === undefined && subject.baselines.length === 0;
  if (wishes.limitMs !== undefined && !isFirst) return wishes.limitMs;
  if (plan.subjects.length === 1) return Infinity;
  return Math.max(baselineLimit.leastMs, deadline.timeMs * baselineLimit.part);
}

function splitIntoSubtests({ wishes, plan }: Session, subject: Subject, run: TestRun): boolean {
  const { test } = subject;
  const wanted = wishes.suite?.test;
  const subtests = (run.result?.subtests ?? []).filter(({ id }) => id !== test?.id);
  if (test === undefined || test.id === wanted) return false;
  if (subject.isUndivided || (subtests.length === 0 && (wanted === undefined || !isPassed(run))))
    return false;
  const tests = wanted === undefined ? subtests : named(wanted, subtests);
  plan.remove(subject);
  const parent = wanted === undefined && isPassed(run) ? test : undefined;
  plan.add(tests.map((one) => Object.assign(new Subject(one, wishes.protocol), { parent })));
  return true;
}

/** A subtest that needs its siblings is searched as a part of its parent. */
function restoreParent({ wishes, plan }: Session, { parent, test: own }: Subject): void {
  if (parent === undefined) return;
  if (plan.subjects.some(({ test }) => test === parent)) {
    // The second of tests that are known to depend on each other: the rest would fail, too, perhaps by a long timeout.
    const rest = own?.parent === parent ? plan.waiting.filter((one) => one.parent === parent) : [];
    for (const one of rest) plan.remove(one);
  } else plan.add([Object.assign(new Subject(parent, wishes.protocol), { isUndivided: true })]);
}

function isPassed({ code, result }: TestRun): boolean {
  return code === 0 && result?.status === 'passed';
}

function unfitBy({ result, code, isHung, test }: TestRun): Aside['reason'] | undefined {
  if (result?.isRetried === true) return 'retried';
  if (isHung && test !== undefined) return 'too-slow';
  if (code !== 0 || result === undefined) return undefined;
  return result.status === 'skipped' || result.status === 'not-run' ? result.status : undefined;
}

function needsMore({ wishes, plan, deadline, share }: Session, subject: Subject): boolean {
  const { baselines, passed } = subject;
  const { protocol, only } = wishes;
  const budgetMs = Math.min(cheap.ms, (deadline.timeMs * cheap.part) / plan.subjects.length);
  const isCheap = (baselines.length + 1) * subject.usualMs <= budgetMs;
  if (passed.length === 0) {
    if (baselines.length < 2) return true;
    if (baselines.length === failingRunsMost || (!isCheap && plan.subjects.length > 1))
      return false;
    return protocol.choose(baselines.slice(-1), vocabularyOf(baselines)).races.length > 0;
  }
  if (subject.hasSettledNames || passed.every(({ seen }) => seen.length === 0)) {
    return false;
  }
  // There the names of requests have to be the same on every machine.
  const isExact = only.length > 0 || share.hasFault !== undefined;
  return isExact || isCheap;
}

/** The command lines with that word that sent a write. Throws ClusterError E_USAGE where there are none. */
export function mortalIn(seen: readonly RecordedRequest[], word: string): readonly string[] {
  const linesOf = (some: readonly RecordedRequest[]): readonly string[] => [
    ...new Set(some.flatMap(({ process: line }) => line ?? [])),
  ];
  const writes = seen.filter(({ sort }) => sort === 'write');
  const mortal = linesOf(writes.filter(({ isKillable }) => isKillable === true));
  if (mortal.length > 0) return mortal;
  const others = linesOf(writes).map((line) => `\n  ${line}`);
  throw new ClusterError(
    'E_USAGE',
    `--kill ${word}: no process with this text in its command line sent a write. The test command and test runners are never killed. ` +
      (others.length === 0
        ? 'No other process sent a write either.'
        : `These processes sent writes:${others.join('')}`),
  );
}
