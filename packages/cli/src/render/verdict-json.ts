// Presents the report of `corral check` as the object of `-o json` and `-o yaml`.
import {
  describeBlamedRounds,
  describeGaps,
  describeHeadline,
  describeMissingEvidence,
  explainFailure,
  getCheckStatuses,
} from '@corral/check/check';
import type { CheckResult, CheckStatus } from '@corral/check/check';
import { listNotes, listUncovered, verdictLabels } from './verdict.js';

export function toVerdictJson(
  report: CheckResult,
  pagePath: string,
): Readonly<Record<string, unknown>> {
  const { lost, acknowledged, unread, unknown, notTaken, gap, skippedChecks = [] } = report;
  const { findings, gaps, rounds, notes, table, details } = report;
  const { set, linearizability, watches, locks } = getCheckStatuses(report);
  const toJson = ({ kind }: CheckStatus): boolean | null =>
    kind === 'skipped' ? null : kind === 'passed';
  const verdict = {
    schema: 1,
    verdict: verdictLabels[report.verdict].toLowerCase(),
    reason: explainFailure(report) ?? null,
    headline: describeHeadline(report),
    linearizable: toJson(linearizability),
    ...(set && { set: toJson(set) }),
    ...(watches && { watch: toJson(watches) }),
    ...(locks && { locks: toJson(locks) }),
    skippedChecks,
    lost: lost.length,
    acknowledged,
    unread,
    unknown,
    notTaken,
    longestGap:
      gap === undefined
        ? null
        : { ms: Math.round(gap.milliseconds), during: gap.fault?.text ?? null },
  };
  const summaries = Object.entries({
    ...describeBlamedRounds(rounds),
    anomalies: [...new Set(findings.map(({ kind }) => kind))].join(','),
    missingEvidence: describeMissingEvidence(gaps),
    notCovered: describeGaps(listUncovered(gaps)).join('; '),
    unexpectedExits: listNotes(notes, 'unexpected-exit').join('; '),
    manualRecoveries: listNotes(notes, 'manual-recovery').join('; '),
  }).filter(([, text]) => text);
  // The details may come from a user's file, so they must not replace a field of the verdict.
  const others = Object.entries(details).filter(([name]) => !(name in verdict));
  return {
    ...verdict,
    ...Object.fromEntries([...others, ...summaries]),
    ...(table.length > 0 && { faultTable: table }),
    findings,
    gaps,
    rounds,
    notes,
    page: pagePath,
  };
}
