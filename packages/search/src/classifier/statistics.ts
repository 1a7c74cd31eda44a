// Decides whether a fault is the cause of a failure, from repeated runs with and without it.

export type RunCounts = {
  /** How many runs with the fault failed. */
  readonly failed: number;
  /** The number of runs with the fault. */
  readonly tries: number;
  /** How many of the test's baseline runs failed. */
  readonly plainFailed: number;
  /** The number of the test's baseline runs. */
  readonly plainTries: number;
};

export type Tally = { readonly total: number; readonly failed: number };

const faultedRunsBeforeControl = 3;
const faultedRunsMax = 12;
/** A search tries dozens of faults, so a test with mixed results needs a stricter significance level. */
const significanceLevel = { consistent: 0.03, mixed: 0.01 };
/** After this many runs with the fault, a p-value above this one will not become significant. */
const futility = { runs: 6, pValue: 0.2 };

/**
 * `controls` counts the baseline runs made since the fault's first run. At least one is needed,
 * because a test that passed earlier may have failed in every run since.
 */
export function isConfirmed(counts: RunCounts, controls: Tally): boolean {
  const isConsistent = counts.failed === counts.tries && counts.plainFailed === 0;
  const level = isConsistent ? significanceLevel.consistent : significanceLevel.mixed;
  return controls.total > 0 && computePValue(counts) <= level;
}

/** Whether the runs point to the fault as the cause. A single failure in many runs does not. */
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
  // Prefer controls while there are few baseline runs. They are quicker if the fault causes a hang.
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

/** Fisher's exact test, one-sided: the chance of so many failures with a fault that has no effect. */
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
