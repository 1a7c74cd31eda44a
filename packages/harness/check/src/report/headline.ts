// Words the one line that follows PASS, FAIL or UNDECIDED.
import { isAboutData } from './facts.js';
import type { Note, ReportedRound } from './facts.js';
import { getCheckStatuses } from './history-result.js';
import { explainFailure } from './report.js';
import type { CheckResult } from './report.js';

const otherAnomalies = {
  duplicated: 'some IDs were duplicated',
  unexpected: 'unexpected IDs were read',
  diverged: "the nodes' copies differ",
};

export function describeHeadline(report: CheckResult): string {
  const reason = explainFailure(report);
  if (reason === undefined) return describePass(report);
  if (report.verdict === 'undecided') return reason;
  const failure = hasServiceLostWrites(report)
    ? describeLostWrites(report)
    : [reason, ...describeCause(report)];
  return [...failure, ...report.notes.flatMap(describeNewAddress)].join('; ');
}

/** Whether the headline summarizes the lost writes, instead of quoting the first finding. */
export function hasServiceLostWrites({ target, lost }: CheckResult): boolean {
  return target === 'client' && lost.length > 0;
}

/** Returns the texts of the findings that the headline leaves out. */
export function listOtherFindings({ findings }: CheckResult): readonly string[] {
  return [...new Set(findings.map(({ text }) => text))].slice(1);
}

/** Returns the round in which the failure was found, and those that probably caused it. */
export function describeBlamedRounds(rounds: readonly ReportedRound[]): {
  readonly failedRound: string | undefined;
  readonly suspectedRounds: string | undefined;
} {
  const suspects = rounds.filter(({ isSuspected }) => isSuspected).map(({ text }) => text);
  return {
    failedRound: rounds.find(({ hasFailed }) => hasFailed)?.text,
    suspectedRounds: suspects.join(', or ') || undefined,
  };
}

/** States what was verified, and then what was not, so that the reader does not assume too much. */
function describePass(report: CheckResult): string {
  const { gaps, notes } = report;
  const { watches, locks } = getCheckStatuses(report);
  const unavailable = gaps.flatMap(({ kind, subject }) => (kind === 'unavailable' ? subject : []));
  const texts = [
    describeClaim(report),
    unavailable.length > 0 && `the cluster allows no ${unavailable.join(' and no ')}`,
    gaps.some(({ kind }) => kind === 'out-of-time') && 'some faults need a longer --time',
    watches?.kind === 'skipped' && 'watches were not checked',
    locks?.kind === 'skipped' && 'locks were not checked',
    ...notes.map(qualifyPass),
  ];
  return [...new Set(texts)].filter(Boolean).join('; ');
}

function describeClaim({ target, set, notes, details: { tested } }: CheckResult): string {
  if (target === 'probes') {
    const hasFaults = notes.every(({ kind }) => kind !== 'no-fault');
    return `the application ${hasFaults ? 'recovered from each fault' : 'responded'}, but no data was checked: that needs --client`;
  }
  if (set !== undefined) return 'the final read returned every acknowledged write';
  return tested === undefined
    ? 'the history is linearizable, and no acknowledged write was lost'
    : `${tested} is linearizable in this run, and lost no acknowledged write`;
}

function qualifyPass(note: Note): string | undefined {
  const names = 'names' in note ? note.names : [];
  const texts: Record<Note['kind'], string | undefined> = {
    'operator-start': `an operator had to start ${names.join(', ')}, which ${names.length === 1 ? 'has' : 'have'} no restart policy`,
    completed: `${names.join(', ')} exited with 0 after a fault and stayed down`,
    untouched: `no fault hit ${names.join(' or ')}`,
    silent: `the service was not seen to work on ${names.join(' ')} at the end`,
    untested: 'your services were not tested',
    'unexpected-exit': 'the service exited unexpectedly',
    'manual-recovery': 'the service needed the recovery command',
    'no-fault': 'no fault was injected',
    'existing-cluster': '--fresh tests more',
    'shallow-probe': 'the probes depend on no service behind the probed one',
    clue: undefined,
    warning: undefined,
    'stalled-writes': undefined,
    'may-redeliver': undefined,
    'no-recovery-command': undefined,
    'new-address': undefined,
  };
  return texts[note.kind];
}

function describeCause({ target, findings, rounds }: CheckResult): readonly string[] {
  // The failed recovery of an application already names its fault.
  if (target !== 'etcd' && !findings.some(isAboutData)) return [];
  const { failedRound, suspectedRounds } = describeBlamedRounds(rounds);
  if (suspectedRounds !== undefined) return [`probably caused by ${suspectedRounds}`];
  return failedRound === undefined ? [] : [`found in ${failedRound}`];
}

/** Says what was lost, in which round, and through which nodes it had been written. */
function describeLostWrites(report: CheckResult): readonly string[] {
  const { lost, acknowledged, set, rounds, notes } = report;
  const { failedRound, suspectedRounds } = describeBlamedRounds(rounds);
  const verifiedNote = failedRound === undefined ? '' : ` in ${failedRound}`;
  const roundNote =
    suspectedRounds === undefined ? verifiedNote : `, probably in ${suspectedRounds}`;
  return [
    `${lost.length} of ${acknowledged} acknowledged writes ${lost.length === 1 ? 'was' : 'were'} lost${roundNote}`,
    ...(notes.some(({ kind }) => kind === 'stalled-writes')
      ? ['writes are still acknowledged, but none becomes readable any more']
      : []),
    ...describeNodes(lost),
    ...(set?.anomalies ?? []).flatMap((kind) => (kind === 'lost' ? [] : otherAnomalies[kind])),
  ];
}

function describeNodes(lost: CheckResult['lost']): readonly string[] {
  const counts = new Map<string, number>();
  for (const { node } of lost)
    if (node !== undefined) counts.set(node, (counts.get(node) ?? 0) + 1);
  const nodes = [...counts]
    .sort(([, a], [, b]) => b - a)
    .map(([node, count]) => (count === lost.length ? node : `${node} (${count})`));
  return nodes.length === 0 ? [] : [`written via ${nodes.join(', ')}`];
}

function describeNewAddress(note: Note): readonly string[] {
  if (note.kind !== 'new-address') return [];
  return [
    'only the fault ip-change failed, which restarts a container with another address',
    `to reproduce it with Compose: ${note.command}`,
    `to leave it out: --faults ${note.otherFaults.join(',')}`,
  ];
}
