// Divides the time of a search between trying new faults and confirming findings.
import { groupByCause } from '../findings/causes.js';
import type { SearchState } from '../state/search-state.js';
import type { Trial } from '../state/trials.js';
import { estimateStartupMs, measureEntryMs } from './costs.js';

/**
 * The time budget for confirming findings if runs are quick. Confirmations have priority over new faults until
 * they have used `fraction` of the time limit. They get priority again during the last `finalFraction` of the
 * time limit.
 */
const quickRunBudget = { fraction: 1 / 4, finalFraction: 1 / 6 };
/**
 * The time budget for confirming findings if runs are slow. Confirmations get priority when the remaining time
 * is just enough for them. Each confirmation is estimated at `runs` runs, plus `waitMs` of waiting for the
 * application. At most `fraction` of the time limit is reserved for them.
 */
const slowRunBudget = { runs: 7, waitMs: 45_000, fraction: 1 / 2 };

/** Once the hung runs of one fault have used this fraction of the time limit, its repetitions lose their priority. */
const hangFractionMax = 1 / 3;

/**
 * Whether a fault that makes its test hang has used up its share of the time. Further repetitions would hang
 * too, so they wait until the primary faults have been tried.
 */
export function isHangOverBudget(
  { settings }: SearchState,
  { run, outcome, next }: Trial,
): boolean {
  const spentMs = outcome.tries * run.lengthMs;
  return (
    run.isHung && next?.purpose === 'repetition' && spentMs >= settings.timeMs * hangFractionMax
  );
}

/** Whether the unconfirmed findings in `suspects` should be confirmed now, before any new fault is tried. */
export function isTimeToConfirm(
  search: SearchState,
  suspects: readonly Trial[],
  elapsedMs: number,
): boolean {
  const { timeMs, protocol } = search.settings;
  if (protocol.hasSlowRuns === true) {
    const neededMs = Math.min(estimateNeededMs(search, suspects), timeMs * slowRunBudget.fraction);
    return timeMs - elapsedMs <= neededMs;
  }
  const spentMs = search.log
    .filter(({ spec }) => spec.purpose === 'repetition' || spec.purpose === 'control')
    .reduce((total, entry) => total + measureEntryMs(entry), 0);
  return (
    spentMs < timeMs * quickRunBudget.fraction ||
    elapsedMs > timeMs * (1 - quickRunBudget.finalFraction)
  );
}

function estimateNeededMs(search: SearchState, suspects: readonly Trial[]): number {
  const startupMs = estimateStartupMs(search);
  return groupByCause(suspects.map(({ outcome }) => outcome)).reduce((total, [{ shown: run }]) => {
    const runMs = run.lengthMs + (run.batch === undefined ? 0 : startupMs);
    return total + slowRunBudget.runs * runMs + slowRunBudget.waitMs;
  }, 0);
}
