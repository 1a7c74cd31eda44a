// Collects the checks that a search could not make because their evidence was missing.
import type { ClassifiedOutcome, Outcome, SkippedCheck } from '../classifier/outcome.js';
import { listInconclusive, listOutcomes } from './findings.js';
import type { Findings } from './findings.js';

/**
 * The maximum number of reasons for skipped checks in the report's headline. The checks themselves are always
 * named.
 */
const headlineReasonsMax = 3;

/** A skipped check, with the number of faults for which it was skipped. */
type SkippedCheckCount = SkippedCheck & { readonly faults: number };

export function getSkippedChecks(
  outcome: Outcome & Partial<ClassifiedOutcome>,
): readonly SkippedCheck[] {
  return outcome.classification?.skippedChecks ?? [];
}

/**
 * Counts for how many faults each check was skipped. Faults that caused a finding are included, because the
 * skipped check might have explained the failure differently.
 */
export function countSkippedChecks(result: Findings): readonly SkippedCheckCount[] {
  const { undecided = [], expected = [], passedUp, unattributed, findings, toReview } = result;
  const grouped = [...findings, ...toReview].flatMap(listOutcomes);
  const outcomes = [undecided, expected, passedUp, unattributed, grouped, listInconclusive(result)];
  const checks = outcomes.flat().flatMap(getSkippedChecks);
  const counts = new Map<string, SkippedCheckCount>();
  for (const { rule, reason } of checks) {
    const key = `${rule}\n${reason}`;
    counts.set(key, { rule, reason, faults: (counts.get(key)?.faults ?? 0) + 1 });
  }
  return [...counts.values()];
}

/**
 * Describes the skipped checks in a sentence without a final period, such as
 * `Skipped checks: a, b (the reason)`. Returns undefined if `checks` is empty.
 */
export function describeSkippedChecks(checks: readonly SkippedCheck[]): string | undefined {
  if (checks.length === 0) return undefined;
  const shownReasons = [...new Set(checks.map(({ reason }) => reason))].slice(
    0,
    headlineReasonsMax,
  );
  const byReason = Map.groupBy(checks, ({ reason }) =>
    shownReasons.includes(reason) ? reason : 'for other reasons, which -o json lists',
  );
  const parts = [...byReason].map(
    ([reason, group]) => `${[...new Set(group.map(({ rule }) => rule))].join(', ')} (${reason})`,
  );
  return `Skipped checks: ${parts.join('; ')}`;
}
