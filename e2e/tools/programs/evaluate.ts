// Evaluates the `corral try` results for the buggy and the fixed version of a sample program, and
// decides whether a whole series of programs passed.
import type { SampleProgram } from './programs.js';
import type { Trial } from './trial.js';

/**
 * `found` and `missed` say whether `corral try` reported the bug. `alarm` is a finding in the fixed
 * program. `unproven` means that the fixed program had no finding, but was not shown to survive the
 * faults either.
 */
export type TrialResult = 'found' | 'missed' | 'alarm' | 'unproven' | 'aborted' | 'not tried';

export function evaluateTrials(
  { exposedBy }: Pick<SampleProgram, 'exposedBy'>,
  buggy: Trial,
  fixed: Trial,
): TrialResult {
  if (fixed.findingIds.length > 0) return 'alarm';
  if (fixed.exitCode !== 0 || fixed.survived === 0) return 'unproven';
  return buggy.findingKinds.some((kind) => exposedBy.includes(kind)) ? 'found' : 'missed';
}

export function isSuccess(results: readonly TrialResult[], missedMax: number): boolean {
  const evaluated = results.filter((result) => result !== 'not tried');
  const missed = evaluated.filter((result) => result === 'missed');
  const isConclusive = evaluated.every((result) => result === 'found' || result === 'missed');
  return evaluated.length > 0 && isConclusive && missed.length <= missedMax;
}

export function formatTrial(trial: Trial): string {
  const { findingIds, survived, toReview, propagated, expected, inconclusive, verdict, exitCode } =
    trial;
  return [
    ...findingIds,
    `${survived} survived`,
    ...(toReview === 0 ? [] : [`${toReview} to review`]),
    ...(propagated === 0 ? [] : [`${propagated} propagated`]),
    ...(expected === 0 ? [] : [`${expected} failed as expected`]),
    ...(inconclusive.length === 0 ? [] : [`inconclusive: ${inconclusive.join(', ')}`]),
    `verdict ${verdict}, exit code ${exitCode}`,
  ].join('; ');
}
