// Presents the report of `corral check` as text and as an exit code: PASS, FAIL or UNDECIDED with a headline,
// followed by rows. Without `--verbose`, a FAIL leaves out what does not help to understand the failure.
import { join } from 'node:path';
import {
  describeGaps,
  describeHeadline,
  describeMissingEvidence,
  explainFailure,
  formatFaultTable,
  getCheckStatuses,
  hasServiceLostWrites,
  isAboutData,
  listOtherFindings,
} from '@corral/check/check';
import type { CheckResult, CheckStatus, Gap, Note } from '@corral/check/check';
import { escapeControls, exitCodes, formatSeconds, shellQuote } from '@corral/kit';
import type { Context } from '../context/context.js';
import { createColors } from '../context/context.js';
import { formatTable, pluralize } from './table.js';

type View = {
  readonly dir: string;
  readonly pagePath: string;
  readonly raftPage?: string | undefined;
  readonly isVerbose: boolean;
};

/** One line below the verdict. It is not printed without a text, and in a brief report if it is only a `detail`. */
type Row = readonly [name: string, text: string | undefined | false, importance?: 'detail'];

export const verdictLabels = { passed: 'PASS', violation: 'FAIL', undecided: 'UNDECIDED' };

const serviceTestAdvice =
  'to test your service, add --client COMMAND: see docs/guides/check-your-service.md';
/** A longer list of gaps is summarized by its first subjects. */
const gapLengthMax = { full: 90, subjects: 60 };
/** Nearly every run has gaps of the last kinds, so a summary prefers the others. */
const gapOrder: readonly Gap['kind'][] = [
  'missed',
  'unavailable',
  'limit',
  'out-of-time',
  'left-out',
];

export function verdictExitCode({ verdict, findings }: CheckResult): number {
  if (verdict === 'passed') return 0;
  if (verdict === 'undecided') return exitCodes.E_FAILED;
  return findings.some(isAboutData) ? exitCodes.E_DIVERGED : exitCodes.E_TIMEOUT;
}

export function renderVerdict(report: CheckResult, view: View, context: Context): string {
  const { green, red } = createColors(context, 'stdout');
  const label = (report.verdict === 'passed' ? green : red)(verdictLabels[report.verdict]);
  const isBrief = report.verdict === 'violation' && !view.isVerbose;
  const rows = [
    ...listExplanationRows(report, view),
    ...(report.target === 'probes' ? [] : listDataRows(report)),
    ...listRunRows(report, view),
    ...listNextSteps(report, view, isBrief),
  ].filter(([, text, importance]) => text && !(isBrief && importance === 'detail'));
  const cells = formatFaultTable(report.table);
  const table = formatTable(cells.map((row) => row.map((cell) => escapeControls(cell))));
  return [
    `${label}  ${describeHeadline(report)}`,
    ...(cells.length === 0 ? [] : ['', table.replaceAll(/^/gm, ' '), '']),
    ...rows.map(([name, text]) => ` ${name.padEnd(30)}${text}`),
    '',
  ].join('\n');
}

/** Returns the texts or the names of the notes of one kind. */
export function listNotes(notes: readonly Note[], kind: Note['kind']): readonly string[] {
  return notes
    .filter((note) => note.kind === kind)
    .flatMap((note) => ('text' in note ? note.text : 'names' in note ? note.names : []));
}

/** An `unproven` gap is reported as missing evidence instead. */
export function listUncovered(gaps: readonly Gap[]): readonly Gap[] {
  return gaps.filter(({ kind }) => kind !== 'unproven');
}

function listExplanationRows(report: CheckResult, { dir }: View): readonly Row[] {
  const { verdict, target, findings, gaps, notes, details } = report;
  const { smallest, runs, passedRuns, waitedMs } = details;
  const exits = listNotes(notes, 'unexpected-exit').join('; ');
  const kinds = findings.map(({ kind }) => kind);
  const isService = target === 'client';
  const waitAdvice = notes.some(({ kind }) => kind === 'may-redeliver')
    ? '; a queue that redelivers later needs a longer --recovery-time'
    : '';
  return [
    ...listOtherFindings(report).map((text): Row => ['also found', text]),
    ['missing evidence', verdict === 'violation' && describeMissingEvidence(gaps)],
    [
      'likely cause',
      isService &&
        kinds[0] === 'duplicated' &&
        'a retry or a redelivery has repeated a write that is not idempotent',
    ],
    ...listNotes(notes, 'clue').map((text): Row => ['clue', text]),
    ['unexpected exits', exits && `${exits}; see ${join(dir, 'logs')}`],
    ['manual recoveries', listNotes(notes, 'manual-recovery').join('; ')],
    ['smallest schedule', smallest],
    ['runs', runs !== undefined && `${passedRuns} of ${runs} passed`],
    ['waited for the lost writes', waitedMs !== undefined && `${waitedMs / 1_000} s${waitAdvice}`],
    [
      'to check for lost writes',
      isService &&
        notes.some(({ kind }) => kind === 'no-recovery-command') &&
        getCheckStatuses(report).durability.kind === 'skipped' &&
        'if the service needs a manual step to start again, add --recovery-command COMMAND',
    ],
    [
      'if the copies only lag',
      isService && report.set?.anomalies?.join() === 'diverged' && 'increase --recovery-time',
    ],
  ];
}

function listDataRows(report: CheckResult): readonly Row[] {
  const { lost, acknowledged, unread, unknown, notTaken, gap, watch, locks, details } = report;
  const statuses = getCheckStatuses(report);
  const reason = explainFailure(report);
  const describe = (status: CheckStatus, finding: string): string => {
    if (status.kind !== 'skipped') return finding;
    return status.reason === reason ? 'not checked' : `not checked: ${status.reason}`;
  };
  const yesOrNo = (status: CheckStatus | undefined, suffix = ''): string | undefined =>
    status && describe(status, `${status.kind === 'passed' ? 'yes' : 'no'}${suffix}`);
  const unverifiedNote = unread === 0 ? '' : `; ${unread} could not be verified`;
  const faultNote = gap?.fault === undefined ? '' : `, during ${gap.fault.text}`;
  const rows: readonly Row[] = [
    ['details', hasServiceLostWrites(report) && reason],
    [
      'acknowledged writes lost',
      describe(statuses.durability, `${lost.length} of ${acknowledged}${unverifiedNote}`),
    ],
    ['final read matches the adds', yesOrNo(statuses.set)],
    ['linearizable', yesOrNo(statuses.linearizability)],
    [
      'watchers saw each event once',
      watch && yesOrNo(statuses.watches, `: ${describeWatch(watch)}`),
    ],
    ['locks and leases correct', locks && yesOrNo(statuses.locks, `: ${describeLocks(locks)}`)],
    ['audited responses', details.audited?.toString()],
    ['longest time without a write', gap && `${Math.round(gap.milliseconds)} ms${faultNote}`],
    ['indeterminate writes', `${unknown}; requests that failed with no effect: ${notTaken}`],
  ];
  return rows.map(([name, text]) => [name, text, 'detail']);
}

function listRunRows(report: CheckResult, { isVerbose }: View): readonly Row[] {
  const { gaps, notes, table, details } = report;
  const { faults, tookMs, reducedRate, clientCrashes, tested, corral, commit } = details;
  const silent = listNotes(notes, 'silent').join(' ');
  const untested = listNotes(notes, 'untested').join(', ');
  return [
    ['faults', faults && `${faults}${tookMs === undefined ? '' : `, in ${formatSeconds(tookMs)}`}`],
    [
      'write rate',
      reducedRate !== undefined &&
        `lowered to ${reducedRate} per second, because the application could not keep up`,
      'detail',
    ],
    ['situations', details.situations, 'detail'],
    ['members converged', report.target === 'etcd' && describeConvergence(report), 'detail'],
    ['corrupted', details.damage],
    ['service recovered', details.recovered, 'detail'],
    [
      'not seen to recover',
      silent && `${silent}: no request has succeeded there since the last fault`,
    ],
    ["each node's copy", details.copies, 'detail'],
    ['client crashes', clientCrashes !== undefined && `${clientCrashes}; see client.log`],
    ['probes', details.probes, 'detail'],
    ['tested', table.length === 0 && tested && `only ${tested}`, 'detail'],
    ['not tested', untested && `${untested}; ${serviceTestAdvice}`],
    ['not covered', summarizeGaps(listUncovered(gaps), isVerbose)],
    ...listNotes(notes, 'warning').map((text): Row => ['warning', text]),
    ['its test failed with', details.testFailure],
    ['tested code', details.code, 'detail'],
    [
      'checked with',
      corral && `corral ${corral}${commit === undefined ? '' : `, commit ${commit}`}`,
      'detail',
    ],
  ];
}

function listNextSteps(
  { target, details: { smallest, repeat } }: CheckResult,
  { dir, pagePath, raftPage }: View,
  isBrief: boolean,
): readonly Row[] {
  const needsScript = target === 'client' || target === 'probes' || smallest !== undefined;
  return [
    ['all details', isBrief && `corral check report ${shellQuote(dir)} --verbose`],
    ['report', pagePath],
    ['raft trace', raftPage],
    ['reproduce', needsScript ? join(dir, 'repro.sh') : repeat],
  ];
}

function summarizeGaps(gaps: readonly Gap[], isVerbose: boolean): string {
  const text = describeGaps(gaps).join('; ');
  if (isVerbose || text.length <= gapLengthMax.full) return text;
  const sorted = gapOrder.flatMap((kind) => gaps.filter((gap) => gap.kind === kind));
  const subjects = [...new Set(sorted.map(({ subject }) => subject))];
  const list = (count: number): string => subjects.slice(0, count).join(', ');
  let count = 1;
  while (count < subjects.length && list(count + 1).length <= gapLengthMax.subjects) count += 1;
  const remainderNote = count === subjects.length ? '' : ` and ${subjects.length - count} more`;
  const summary = `${list(count)}${remainderNote}; --verbose has the details`;
  return summary.length < text.length ? summary : text;
}

function describeWatch(watch: NonNullable<CheckResult['watch']>): string {
  if (watch.kind === 'violation') return `watcher ${watch.watcher}, at revision ${watch.index}`;
  return `${pluralize(watch.changes, 'event')}, ${pluralize(watch.watchers, 'watcher')}`;
}

function describeLocks(locks: NonNullable<CheckResult['locks']>): string {
  return locks.kind === 'violation'
    ? `client ${locks.client}`
    : pluralize(locks.holds, 'acquisition');
}

function describeConvergence({ findings, details: { equalAfterMs } }: CheckResult): string {
  if (equalAfterMs !== undefined) return `after ${equalAfterMs} ms`;
  const hasFailed = findings.some(({ kind }) => kind === 'not-recovered' || kind === 'diverged');
  // A check that stops at a violation or an error does not wait for the members to converge.
  return hasFailed ? 'no' : 'not checked';
}
