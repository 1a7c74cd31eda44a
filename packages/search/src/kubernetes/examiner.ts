// Whether a fault has harmed an operator. Operators converge, so a failed check is not enough: the test may not have
// waited. Nor is a passed one: the objects may have ended differently.
import { isOfTest, settledMs } from '@corral/witness/kubernetes';
import type { Roles } from '@corral/witness/kubernetes';
import { assertionOf, placeOf } from '../findings/assertion.js';
import { hasCrashedOutsideTest } from '../runners/output.js';
import { hitOf, linesOf } from '../runs/attempt.js';
import type { Attempt } from '../runs/attempt.js';
import type { Assessment, Examiner, NextRun, Runs } from '../runs/examiner.js';
import { differencesOf } from './differences.js';
import type { ObjectDifference } from './differences.js';
import { senderOf } from './sender.js';
import { checkTimeOf, lateMsOf, quietMsOf, seenIn, stepsOf } from './timeline.js';

/** Informers pause for up to 5 s after two errors, and operators often requeue after 5 s. */
const patienceMs = 6_000;
/** A test that waits as long by itself needs no help. Some of its time goes to the fault. */
const quietEnoughMs = 5_000;
/** With these, chance explains a difference in fewer than 3 of 100 cases. */
const proof = { faulted: 3, baselines: 4 };
/** So many show most of what differs from run to run. */
const masking = 3;

type Judged = Omit<Assessment, 'sender'>;

export function examinerFor(roles: Roles): Examiner {
  const known = new WeakMap<Attempt, Attempt>();
  // The first baseline runs were made before anybody knew which client is the test's.
  const withRoles = (run: Attempt): Attempt => {
    const marked = known.get(run) ?? {
      ...run,
      seen: seenIn(run).map((one) => (isOfTest(roles, one) ? { ...one, isSpared: true } : one)),
    };
    known.set(run, marked);
    return marked;
  };
  return { assess: (runs) => assess({ ...runs, baselines: runs.baselines.map(withRoles) }, roles) };
}

function assess(runs: Runs, roles: Roles): Assessment {
  const [first] = runs.faulted;
  const sender = runs.isNamed ? 'application' : senderOf(runs, roles);
  if (sender === 'test') return { sender, shown: first, differences: [] };
  const judged = first.code === 0 ? ofPassed(runs) : ofFailed(runs);
  if (sender === 'application' || judged.harm === undefined) return { ...judged, sender };
  const said = "test and operator share one client, so this request may be the test's own";
  const next = judged.next?.isUrgent === true ? judged.next : undefined;
  return { ...judged, sender, harm: { evidence: 'unknown-sender', said }, next };
}

function ofFailed({ faulted, baselines, isStrict }: Runs): Judged {
  const [first] = faulted;
  const waited = faulted.find(({ pause }) => pause !== undefined);
  const last = waited !== undefined && waited.code !== 0 ? waited : first;
  // The pause would show in the times of the same failure.
  const shown = placeOf(assertionOf(last)) === placeOf(assertionOf(first)) ? first : last;
  const differences = differencesOf(last, baselines);
  const judged = (
    evidence: NonNullable<Judged['harm']>['evidence'],
    said: string,
    next?: NextRun,
  ): Judged => ({
    shown,
    differences: differences ?? [],
    harm: { evidence, said },
    next,
  });
  if (isStrict) return judged('test-failed', '');
  if (hasCrashed(first))
    return { ...judged('crashed', 'The operator crashed.'), shown: first, differences: [] };
  if (differences?.some(isDuplicate) === true) return judged('duplicate', duplicateSaid);
  if (waited?.code === 0) {
    return judged(
      'short-wait',
      'the test ended before the operator could react: it passes when it is made to wait',
    );
  }
  const isPatient = quietMsOf(last) >= quietEnoughMs;
  const next = isPatient || waited !== undefined ? undefined : pausing(first, true, patienceMs);
  const lateMs = lateMsOf(last);
  if (lateMs !== undefined) {
    const said = `the test ended before the operator could react: objects were still changing ${Math.ceil(lateMs)} ms later`;
    return judged('short-wait', said, next);
  }
  if (!isPatient && next === undefined) {
    return judged(
      'short-wait',
      'the test may have ended before the operator could react, and cannot be made to wait',
    );
  }
  if (differences?.length === 0) {
    const said =
      'the objects ended as they do without the fault, so the test checks something else: an event, a call, or a passing state';
    return judged('unexplained', said, next);
  }
  return judged('wrong-result', isPatient ? notRepaired(last) : '', next);
}

function ofPassed({ faulted, baselines }: Runs): Judged {
  const [first] = faulted;
  const shown = faulted.toSorted((a, b) => quietMsOf(b) - quietMsOf(a))[0] ?? first;
  const isBefore = (hitOf(first)?.at ?? 0) < checkTimeOf(first);
  const lasting = isBefore ? commonTo(shown, faulted, baselines) : [];
  const quietMs = quietMsOf(shown);
  const hasPaused = (runs: readonly Attempt[], ms: number): boolean =>
    runs.some(
      ({ pause }) =>
        pause !== undefined && pause.quietMs >= ms && pause.afterWrites === stepsOf(first),
    );
  // Where the operator never got the time, only what time cannot undo counts.
  const isUnsettled = quietMs < settledMs / 2;
  const isCutShort =
    quietMs < quietEnoughMs && hasPaused(faulted, isUnsettled ? settledMs : patienceMs);
  const differences = isCutShort ? lasting.filter(({ isSurplus }) => isSurplus) : lasting;
  if (differences.length === 0) return { shown: first, differences };
  const needsTime =
    differences.some(({ isSurplus }) => !isSurplus) && !differences.some(isDuplicate);
  const nextRun = (): NextRun | undefined => {
    if (baselines.length < masking) return { hasFault: false, isUrgent: true };
    if (needsTime && isUnsettled) {
      return { ...pausing(first, true, settledMs), isUrgent: true };
    }
    if (needsTime && !hasPaused(baselines, patienceMs)) return pausing(first, false, patienceMs);
    if (needsTime && quietMs < quietEnoughMs) return pausing(first, true, patienceMs);
    if (faulted.length < proof.faulted) return { hasFault: true };
    return baselines.length < proof.baselines ? { hasFault: false } : undefined;
  };
  // A test that was made to wait may have failed for that.
  const passed = shown.code === 0 ? shown : first;
  return { shown: passed, differences, harm: harmOf(differences, shown), next: nextRun() };
}

function harmOf(differences: readonly ObjectDifference[], shown: Attempt): Judged['harm'] {
  if (differences.some(isDuplicate)) return { evidence: 'duplicate', said: duplicateSaid };
  if (differences.every(({ isMinor }) => isMinor)) {
    const said =
      'the test passed and the objects ended differently, but only as a record or a repair of the fault might explain';
    return { evidence: 'minor-change', said };
  }
  return { evidence: 'changed-state', said: notRepaired(shown) };
}

/** The differences of `shown` that each run with the fault has. */
function commonTo(
  shown: Attempt,
  faulted: readonly Attempt[],
  baselines: readonly Attempt[],
): readonly ObjectDifference[] {
  const others = faulted
    .filter((run) => run !== shown)
    .map((run) => differencesOf(run, baselines) ?? []);
  return (differencesOf(shown, baselines) ?? []).filter(({ key, object }) =>
    others.every((some) => some.some((one) => one.key === key && one.object === object)),
  );
}

const duplicateSaid = 'The operator created more objects than it does without the fault.';

function isDuplicate({ isSurplus, isMinor }: ObjectDifference): boolean {
  return isSurplus && !isMinor;
}

function notRepaired(shown: Attempt): string {
  return `More time does not help: no object changed for ${Math.floor(quietMsOf(shown) / 1000)} s.`;
}

function pausing(first: Attempt, hasFault: boolean, quietMs: number): NextRun {
  return { hasFault, pause: { afterWrites: stepsOf(first), quietMs } };
}

/** A test that panics in its own flow has a place, and may just have met an object that was not ready. */
function hasCrashed(run: Attempt): boolean {
  return !run.isHung && hasCrashedOutsideTest(linesOf(run));
}
