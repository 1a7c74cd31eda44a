// Harm that no test asserts: differences between the objects of passed runs with a fault and without it.
import { settledMs } from '@corral/witness/kubernetes';
import { findFaultedRequest } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import type { Judgement, NextRun, Runs } from '../runs/examiner.js';
import { differencesOf, duplicateSaid, isDuplicate, isIn } from './differences.js';
import type { ObjectDifference } from './differences.js';
import { crashIn } from './failed-test.js';
import {
  hasWaited,
  notRepaired,
  patienceFor,
  patienceMs,
  pausedAmong,
  pausing,
} from './patience.js';
import { checkTimeOf, quietMsOf } from './timeline.js';

/** So many baseline runs show most of what differs from run to run. */
const masking = 3;
/** With these, chance explains a difference in about 3 of 100 cases. A race may fail to come once. */
const proof = { sightings: 3, missesMost: 1, baselines: 4, baselinesPerMiss: 2 };

type Sighted = {
  readonly differences: readonly ObjectDifference[];
  /** The runs that show them, the one whose operator had most time first. */
  readonly runs: readonly TestRun[];
};

export function judgePassed({ faulted, baselines }: Runs): Judgement {
  const [first] = faulted;
  const harmless = { shown: first, differences: [] };
  if ((findFaultedRequest(first)?.at ?? 0) >= checkTimeOf(first)) return harmless;
  // A test that was made to wait may have failed for that.
  const failed = faulted.filter((run) => run.code !== 0 && (!run.pause || crashIn(run, baselines)));
  if (failed[0] !== undefined) {
    const harm = {
      evidence: 'unexplained',
      said: 'the test passed with this fault at first, but failed when the run was repeated',
    } as const;
    return { shown: failed[0], differences: [], harm, sightings: failed.length };
  }
  const sighted = sightedIn(faulted, baselines);
  const [best = first] = sighted.runs;
  const neededMs = patienceFor(first);
  const isUnsettled = quietMsOf(best) < settledMs / 2;
  const isCutShort =
    !hasWaited(best, neededMs) &&
    pausedAmong(faulted, first, isUnsettled ? settledMs : neededMs).length > 0;
  // Where the operator never got the time, a state that it passes through anyway says nothing.
  const differences = sighted.differences.filter(({ isLagging }) => !isCutShort || !isLagging);
  const sightings = sighted.runs.length;
  const misses = faulted.length - sightings;
  // A surplus object is worth a look even if it came only once.
  const isChance = misses > proof.missesMost && sightings === 1 && !differences.some(isDuplicate);
  if (differences.length === 0 || isChance) return harmless;

  const needsTime =
    !differences.some(isDuplicate) && differences.some(({ isSurplus }) => !isSurplus);
  const nextRun = (): NextRun | undefined => {
    if (baselines.length < masking) return { hasFault: false, isUrgent: true };
    if (misses > proof.missesMost) return undefined;
    if (needsTime && !isCutShort) {
      if (isUnsettled) return { ...pausing(first, true, settledMs), isUrgent: true };
      if (pausedAmong(baselines, first, patienceMs).length === 0)
        return pausing(first, false, patienceMs);
    }
    // The quick runs come before the long one, which they may spare.
    if (sightings < proof.sightings - 1) return { hasFault: true };
    if (needsTime && !isCutShort && !hasWaited(best, neededMs))
      return pausing(first, true, neededMs);
    if (sightings < proof.sightings) return { hasFault: true };
    return baselines.length < proof.baselines + misses * proof.baselinesPerMiss
      ? { hasFault: false }
      : undefined;
  };
  const harmOf = (): NonNullable<Judgement['harm']> => {
    if (misses > proof.missesMost)
      return {
        evidence: 'unexplained',
        said: 'the final state of the objects differed in only some of the runs with the fault',
      };
    if (differences.some(isDuplicate)) return { evidence: 'duplicate', said: duplicateSaid };
    if (differences.every(({ isMinor }) => isMinor)) {
      return {
        evidence: 'minor-change',
        said: 'the test passed, and the objects differ only in ways that recording or repairing the fault could explain',
      };
    }
    if (!isCutShort) return { evidence: 'changed-state', said: notRepaired(best) };
    return {
      evidence: 'short-wait',
      said: 'the final state of the objects differed, but the test finished before the operator could react',
    };
  };
  return {
    shown: best.code === 0 ? best : first,
    differences,
    sightings,
    harm: harmOf(),
    next: nextRun(),
  };
}

/** Of the differences of the first run, those that no pause has removed, and that come most often. */
function sightedIn(faulted: readonly TestRun[], baselines: readonly TestRun[]): Sighted {
  const all = faulted.map((run) => ({ run, found: differencesOf(run, baselines) ?? [] }));
  const lasting = (all[0]?.found ?? []).filter((one) =>
    all.every(({ run, found }) => run.pause === undefined || one.isSurplus || isIn(found, one)),
  );
  const countOf = (one: ObjectDifference): number =>
    all.filter(({ found }) => isIn(found, one)).length;
  const [lead] = lasting.toSorted(
    (a, b) => countOf(b) - countOf(a) || Number(a.isMinor) - Number(b.isMinor),
  );
  if (lead === undefined) return { differences: [], runs: [] };
  const showing = all
    .filter(({ found }) => isIn(found, lead))
    .toSorted((a, b) => quietMsOf(b.run) - quietMsOf(a.run));
  const differences = (showing[0]?.found ?? []).filter(
    (one) => isIn(lasting, one) && showing.every(({ found }) => isIn(found, one)),
  );
  return { differences, runs: showing.map(({ run }) => run) };
}
