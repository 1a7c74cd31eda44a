// The report of a check, and the only place that decides its verdict. The text, the JSON, the HTML page, the exit code
// and the library only present this report.
import type { History } from '@corral/history-checker';
import { describeGaps, isAboutData } from './facts.js';
import type { Finding, Gap, RunFacts } from './facts.js';
import { checkProperties, getCheckStatuses } from './history-result.js';
import type { CheckStatus, HistoryResult } from './history-result.js';

/** `findings` and `gaps` include those of the history. The finding that explains the failure best comes first. */
export type CheckResult = HistoryResult &
  RunFacts & {
    /**
     * `violation` means that there is a finding, which may also be a failed recovery. `undecided` means that the run
     * proves neither correctness nor a violation. It counts as a failure.
     */
    readonly verdict: 'passed' | 'violation' | 'undecided';
  };

/** The facts of a history that no run of a check has recorded. */
export const noFacts: RunFacts = {
  target: 'history',
  findings: [],
  gaps: [],
  rounds: [],
  notes: [],
  table: [],
  details: {},
};

/** Checks a history alone. It does not show whether the cluster recovered, as the `result` of a check does. */
export function evaluateHistory(history: History): CheckResult {
  return createReport(checkProperties(history), noFacts);
}

/** The requests of a probe have no values, so its history cannot be wrong. */
export function evaluateProbes(history: History): CheckResult {
  const result = checkProperties({ ...history, operations: [] });
  const reason = 'probes check no data';
  const skippedChecks = (result.skippedChecks ?? []).map(({ check }) => ({ check, reason }));
  return createReport({ ...result, skippedChecks }, { ...noFacts, target: 'probes' });
}

export function createReport(result: HistoryResult, facts: RunFacts): CheckResult {
  const checksData = facts.target !== 'probes';
  const findings = [
    ...facts.findings.filter(isAboutData),
    ...(checksData ? listFindings(result) : []),
    ...facts.findings.filter((finding) => !isAboutData(finding)),
  ];
  // A run that has ended early lacks its final reads, and its own reason explains that better.
  const hasEndedWell = findings.length === 0 && !facts.gaps.some(isDecisive);
  const gaps = [...facts.gaps, ...(checksData && hasEndedWell ? listMissingEvidence(result) : [])];
  return { ...result, ...facts, findings, gaps, verdict: decideVerdict(findings, gaps) };
}

/** A proved failure stands, whatever else the run has missed. */
function decideVerdict(findings: readonly Finding[], gaps: readonly Gap[]): CheckResult['verdict'] {
  if (findings.length > 0) return 'violation';
  return gaps.some(isDecisive) ? 'undecided' : 'passed';
}

function isDecisive({ kind }: Gap): boolean {
  return kind === 'missed' || kind === 'unproven';
}

/** Explains in one sentence what is wrong or unproven. Returns undefined if the check passed. */
export function explainFailure({
  findings,
  gaps,
}: Pick<RunFacts, 'findings' | 'gaps'>): string | undefined {
  return findings[0]?.text ?? describeMissingEvidence(gaps);
}

/** Says why the gaps rule out a PASS, and what to do about it. Returns undefined if they do not. */
export function describeMissingEvidence(gaps: readonly Gap[]): string | undefined {
  const missed = gaps.filter(({ kind }) => kind === 'missed');
  const texts = [
    ...gaps.flatMap(({ kind, reason, remedy }) => (kind === 'unproven' ? [reason, remedy] : [])),
    missed.length > 0 && `planned faults missed their targets: ${describeGaps(missed).join(', ')}`,
    ...missed.map(({ remedy }) => remedy),
  ];
  return [...new Set(texts)].filter(Boolean).join('; ') || undefined;
}

function listFindings(result: HistoryResult): readonly Finding[] {
  const { linearizability, durability, watches, locks } = getCheckStatuses(result);
  const { set } = result;
  const toFindings = (kind: Finding['kind'], status?: CheckStatus): readonly Finding[] =>
    status?.kind === 'violated' ? [{ kind, text: status.reason }] : [];
  return [
    ...toFindings('not-linearizable', linearizability),
    ...(set === undefined
      ? toFindings('lost', durability)
      : (set.anomalies ?? []).map((kind) => ({ kind, text: set.reason }))),
    ...toFindings('violation', watches),
    ...toFindings('violation', locks),
  ];
}

/** A PASS needs evidence for these properties. Watches and locks may go unchecked, which its headline then says. */
function listMissingEvidence(result: HistoryResult): readonly Gap[] {
  const { set, linearizability, durability } = getCheckStatuses(result);
  const required = set === undefined ? [linearizability, durability] : [set];
  const status = required.find((candidate) => candidate.kind === 'skipped');
  return status ? [{ kind: 'unproven', subject: 'the history', reason: status.reason }] : [];
}
