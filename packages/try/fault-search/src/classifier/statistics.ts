// Decides whether a fault is the cause of a failure, from repeated runs with and without it.

export type RunCounts = {
  /** How many runs with the fault failed. */
  readonly failed: number;
  /** The number of runs with the fault. */
  readonly tries: number;
  /** How many of the test's runs without a fault ("plain" or baseline runs) failed. */
  readonly plainFailed: number;
  /** The number of the test's runs without a fault. */
  readonly plainTries: number;
};

export type Tally = { readonly total: number; readonly failed: number };

const faultedRunsBeforeControl = 3;
const faultedRunsMax = 12;
/**
 * The highest p-value at which a fault is confirmed as the cause of a failure. `consistent` applies if the test
 * always fails with the fault and never without it. `mixed` applies otherwise. It is stricter, because a search
 * tries dozens of faults and one of them could coincide with random failures.
 */
const significanceLevel = { consistent: 0.03, mixed: 0.01 };
/** Corral stops trying to confirm a fault if the p-value is still above `pValue` after `runs` runs with the fault. */
const futility = { runs: 6, pValue: 0.2 };

/**
 * Whether the runs confirm that the fault causes the failure.
 * `controls` counts the runs without a fault that were made after the fault's first run. At least one is required,
 * because the test may have started to fail for an unrelated reason.
 */
export function isConfirmed(counts: RunCounts, controls: Tally): boolean {
  const isConsistent = counts.failed === counts.tries && counts.plainFailed === 0;
  const level = isConsistent ? significanceLevel.consistent : significanceLevel.mixed;
  return controls.total > 0 && computePValue(counts) <= level;
}

/** Whether the runs suggest that the fault causes the failure. A single failure in many runs is not enough. */
export function isSuspect(counts: RunCounts): boolean {
  if (counts.plainFailed > 0) return computePValue(counts) <= futility.pValue;
  return counts.failed > 1 || (counts.failed === 1 && counts.tries < futility.runs);
}

/** Returns the kind of run to make next, or undefined if the cause is confirmed or never will be. */
export function planConfirmation(
  counts: RunCounts,
  controls: Tally,
): 'repetition' | 'control' | undefined {
  if (controls.total > 0 && (isConfirmed(counts, controls) || isFutile(counts, controls))) {
    return undefined;
  }
  const { tries, plainTries } = counts;
  // A control is a run without the fault. While there are few such runs, prefer a control to a repetition. If the
  // fault causes a hang, the control is much quicker.
  const needsControl =
    controls.total <= tries - faultedRunsBeforeControl || plainTries <= faultedRunsBeforeControl;
  return tries >= faultedRunsBeforeControl && needsControl ? 'control' : 'repetition';
}

function isFutile(counts: RunCounts, controls: Tally): boolean {
  if (counts.tries < futility.runs) return false;
  const againstControls = { ...counts, plainTries: controls.total, plainFailed: controls.failed };
  return (
    counts.tries >= faultedRunsMax ||
    !isSuspect(counts) ||
    (controls.failed > 0 && computePValue(againstControls) > futility.pValue)
  );
}

/**
 * Returns the probability of at least this many failures with the fault, assuming that the fault has no effect.
 * This is the one-sided version of Fisher's exact test.
 */
function computePValue({ failed, tries, plainFailed, plainTries }: RunCounts): number {
  const failures = failed + plainFailed;
  let combinations = 0;
  for (let i = failed; i <= Math.min(tries, failures); i += 1) {
    combinations += binomial(tries, i) * binomial(plainTries, failures - i);
  }
  return combinations / binomial(tries + plainTries, failures);
}

function binomial(n: number, k: number): number {
  if (k > n) return 0;
  let result = 1;
  for (let i = 1; i <= k; i += 1) result = (result * (n - k + i)) / i;
  return result;
}
