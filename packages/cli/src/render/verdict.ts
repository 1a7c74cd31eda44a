// Renders the verdict of `corral check`: PASS, FAIL or UNDECIDED with a reason, followed by the
// statistics. Without `--verbose`, a FAIL leaves out what does not help to understand the failure.
import { dirname, join } from 'node:path';
import { formatFaultTable, parseFaultTable, tooShortReason } from '@corral/check/check';
import { escapeControls, exitCodes, formatSeconds, shellQuote } from '@corral/kit';
import { explainFailure, getCheckStatuses } from '@corral/cluster/check';
import type { CheckResult, CheckStatus } from '@corral/cluster/check';
import type { Context } from '../context/context.js';
import { createColors } from '../context/context.js';
import { describeLostWrites } from './lost-writes.js';
import { summarizeNotCovered } from './not-covered.js';
import { formatTable, pluralize } from './table.js';

/** Information about a run other than its history. `corral check run` stores it in the history file. */
export type CheckMetadata = {
  /** The system that received the requests. Absent if `corral check run` did not record the history. */
  readonly tested?: string;
  /** The user's units on the cluster, which received no request. */
  readonly notTested?: string;
  /** How to test the units in `notTested`. */
  readonly advice?: string;
  readonly workload?: string;
  /** The APIs of a default check, such as "v2,v3". Each has its own history. */
  readonly apis?: string;
  readonly seed?: number;
  /**
   * The number of injected faults of each kind, such as "kill 3, pause 2". The text starts with "none" if no
   * fault was injected.
   */
  readonly faults?: string;
  /** The aimed situations that were seen to arise, such as "isolated-primary, stale-node-first". */
  readonly situations?: string;
  /** The round in which the failure was found, with its number and its faults. */
  readonly failedRound?: string;
  /** The rounds that probably caused the anomaly or its largest loss, unless that is just `failedRound`. */
  readonly suspectedRounds?: string;
  /** "existing" if the check left out what could harm the data of a cluster that it had not booted. */
  readonly cluster?: string;
  readonly tookMs?: number;
  /** How many responses the default check has verified while it ran, besides those in its histories. */
  readonly audited?: number;
  /** The time from the end of the last fault until all members had the same data. */
  readonly equalAfterMs?: number;
  /** The error message if the members did not recover or converge. */
  readonly trouble?: string;
  /** The error code that goes with `trouble`. */
  readonly troubleId?: string;
  /** Violations that were detected outside the recorded histories, such as the crash of a member. */
  readonly violation?: string;
  /** Why the run cannot pass even if its history is correct, and what to do about it. */
  readonly missingEvidence?: string;
  /** The faults, members and guarantees that the check left out. */
  readonly notCovered?: string;
  /**
   * Whether the user's service recovered from every fault: "yes", "no" or "unknown". The fields from
   * `recovered` to `clientCrashes` are set only by a check with `--client`.
   */
  readonly recovered?: string;
  /** The nodes through which no request has succeeded since the last fault. */
  readonly silentNodes?: string;
  /** The kinds of failure, such as "lost,diverged". */
  readonly anomalies?: string;
  /** How each node's copy of the service's data compares with the result of the check's final read. */
  readonly copies?: string;
  /** The files that were corrupted. */
  readonly damage?: string;
  /** The exits of the service's units that no fault caused. */
  readonly unexpectedExits?: string;
  /** When the service needed `--recovery-command` to recover. */
  readonly manualRecoveries?: string;
  /** The URLs of a check with `--probe`, which checks no data. */
  readonly probes?: string;
  /** Set if the probes depend on no service but those that they are sent to. */
  readonly isProbeShallow?: boolean;
  /** How long no missing write had arrived when the check gave up on the lost ones. */
  readonly waitedMs?: number;
  /** The number of acknowledged writes at the end of the run, if none of them became readable. */
  readonly stalledWrites?: number;
  /** The containers that exited with 0 after the first fault, and were then regarded as jobs. */
  readonly lateJobs?: string;
  /** The services whose shared volumes no power loss reaches. */
  readonly sharingServices?: string;
  /** The services that got no fault. */
  readonly untouchedServices?: string;
  /** The rows for each service and fault as JSON. Only a project with several services has them. */
  readonly faultTable?: string;
  /** What points to the service that has broken, with one line for each finding. */
  readonly clues?: string;
  /** The writes per second to which the clients slowed down, because the application could not keep up. */
  readonly reducedRate?: number;
  readonly clientCrashes?: number;
  /** How the cluster differed from the user's Compose file, with one line for each difference. */
  readonly warnings?: string;
  /** The result of the search for the smallest schedule of faults that reproduces the failure. */
  readonly smallest?: string;
  /** With `--repeat`: how many runs were made, and how many of them passed. */
  readonly runs?: number;
  readonly passedRuns?: number;
  /** The error of the test that saved the history. A test can fail although its history is correct. */
  readonly testFailure?: string;
  /** The command line that reproduces the check. */
  readonly repeat?: string;
  /** Identifies the code that was tested. */
  readonly code?: string;
  /** The version of Corral that ran the check. */
  readonly corral?: string;
  /** The commit from which that version was built, if it is known. */
  readonly commit?: string;
};

/**
 * Returns the exit code of `corral check`. A cluster that did not recover never passes, even if all its
 * responses were correct.
 */
export function verdictExitCode(
  { verdict }: CheckResult,
  { trouble, troubleId, violation, missingEvidence }: CheckMetadata,
): number {
  if (verdict === 'violation' || violation !== undefined) return exitCodes.E_DIVERGED;
  if (trouble !== undefined) return troubleExitCode(troubleId);
  return verdict === 'passed' && missingEvidence === undefined ? 0 : undecidedExitCode;
}

const undecidedExitCode = 1;

function troubleExitCode(troubleId: string | undefined): number {
  return Object.entries(exitCodes).find(([id]) => id === troubleId)?.[1] ?? undecidedExitCode;
}

export function toVerdictJson(
  result: CheckResult,
  metadata: CheckMetadata,
  reportPath: string,
): Readonly<Record<string, unknown>> {
  const { lost, acknowledged, unread, unknown, notTaken, gap, skippedChecks = [] } = result;
  const { set, linearizability, watches, locks } = getCheckStatuses(result);
  const toJson = ({ kind }: CheckStatus): boolean | null =>
    kind === 'skipped' ? null : kind === 'passed';
  const verdict = {
    schema: 1,
    verdict: verdictLabel(result, metadata).toLowerCase(),
    reason: describeFinding(result, metadata) ?? null,
    headline: verdictReason(result, metadata) ?? describePass(result, metadata),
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
  // The metadata may come from a user's file, so it must not replace a field of the verdict.
  const details = Object.entries(metadata).filter(([name]) => !(name in verdict));
  const table =
    metadata.faultTable === undefined ? {} : { faultTable: parseFaultTable(metadata.faultTable) };
  return { ...verdict, ...Object.fromEntries(details), ...table, page: reportPath };
}

export function renderVerdict(
  result: CheckResult,
  metadata: CheckMetadata,
  reportPath: string,
  context: Context,
  resultsDir = dirname(reportPath),
  isVerbose = false,
): string {
  const { green, red } = createColors(context, 'stdout');
  const label = verdictLabel(result, metadata);
  const headline = verdictReason(result, metadata) ?? describePass(result, metadata);
  const rows = listRows(result, metadata, { reportPath, resultsDir, isVerbose }).filter(
    ([name, text]) =>
      text !== undefined && !(metadata.probes !== undefined && dataRows.includes(name)),
  );
  const cells = formatFaultTable(parseFaultTable(metadata.faultTable));
  const table = formatTable(cells.map((row) => row.map((cell) => escapeControls(cell))));
  return [
    `${(label === 'PASS' ? green : red)(label)}  ${headline}`,
    ...(cells.length === 0 ? [] : ['', table.replaceAll(/^/gm, ' '), '']),
    ...rows.map(([name, text]) => ` ${name.padEnd(30)}${text}`),
    '',
  ].join('\n');
}

function listRows(
  result: CheckResult,
  metadata: CheckMetadata,
  {
    reportPath,
    resultsDir,
    isVerbose,
  }: { readonly reportPath: string; readonly resultsDir: string; readonly isVerbose: boolean },
): readonly Row[] {
  const { unknown, notTaken, gap } = result;
  const finding = describeFinding(result, metadata);
  const faultNote = gap?.fault === undefined ? '' : `, during ${gap.fault.text}`;
  const { tested, notTested, faults, tookMs, notCovered, missingEvidence, unexpectedExits } =
    metadata;
  const durationNote = tookMs === undefined ? '' : `, in ${formatSeconds(tookMs)}`;
  const isService = metadata.recovered !== undefined;
  const isBrief = verdictLabel(result, metadata) === 'FAIL' && !isVerbose;
  const unlessBrief = (text: string | undefined): string | undefined =>
    isBrief ? undefined : text;
  return [
    ['missing evidence', missingEvidence === finding ? undefined : missingEvidence],
    ['likely cause', explainDuplicates(result, metadata)],
    ...toRows('clue', metadata.clues),
    ['unexpected exits', unexpectedExits && `${unexpectedExits}; see ${join(resultsDir, 'logs')}`],
    ['manual recoveries', metadata.manualRecoveries],
    ['smallest schedule', metadata.smallest],
    [
      'runs',
      metadata.runs === undefined ? undefined : `${metadata.passedRuns} of ${metadata.runs} passed`,
    ],
    ['waited for the lost writes', describeWait(metadata)],
    ['details', unlessBrief(hasServiceLostWrites(result, metadata) ? finding : undefined)],
    ...listCheckRows(result, finding, isBrief).filter(
      ([name]) => !isBrief || name !== lostWritesRow || !hasServiceLostWrites(result, metadata),
    ),
    ['audited responses', unlessBrief(metadata.audited?.toString())],
    ['to check for lost writes', adviseRecoveryCommand(result, metadata)],
    [
      'if the copies only lag',
      isService && result.set?.anomalies?.join() === 'diverged'
        ? 'increase --recovery-time'
        : undefined,
    ],
    [
      'longest time without a write',
      unlessBrief(gap && `${Math.round(gap.milliseconds)} ms${faultNote}`),
    ],
    [
      'indeterminate writes',
      unlessBrief(`${unknown}; requests that failed with no effect: ${notTaken}`),
    ],
    ['faults', faults && `${faults}${durationNote}`],
    ['write rate', unlessBrief(describeRate(metadata))],
    ['situations', unlessBrief(metadata.situations)],
    ...(isService
      ? listServiceRows(metadata, finding, isBrief)
      : [
          [
            'members converged',
            isBrief && !hasOtherTrouble(metadata, finding)
              ? undefined
              : describeConvergence(metadata, finding),
          ] as const,
        ]),
    ['probes', unlessBrief(metadata.probes)],
    [
      'tested',
      metadata.faultTable === undefined ? unlessBrief(tested && `only ${tested}`) : undefined,
    ],
    ['not tested', notTested && `${notTested}; ${metadata.advice ?? ''}`],
    [
      'not covered',
      isVerbose || typeof notCovered !== 'string' ? notCovered : summarizeNotCovered(notCovered),
    ],
    ...toRows('warning', metadata.warnings),
    ['its test failed with', metadata.testFailure],
    ['tested code', unlessBrief(metadata.code)],
    ['checked with', unlessBrief(describeBuild(metadata))],
    [
      'all details',
      isBrief ? `corral check report ${shellQuote(resultsDir)} --verbose` : undefined,
    ],
    ['report', reportPath],
    [
      'reproduce',
      isService || metadata.smallest !== undefined ? join(resultsDir, 'repro.sh') : metadata.repeat,
    ],
  ];
}

const lostWritesRow = 'acknowledged writes lost';
/** The rows that say nothing in a check with probes. */
const dataRows = [
  lostWritesRow,
  'linearizable',
  'to check for lost writes',
  'indeterminate writes',
];

/** One line of the statistics below the verdict. A row whose `text` is undefined is not printed. */
type Row = readonly [name: string, text: string | undefined];

function toRows(name: string, lines: unknown): readonly Row[] {
  return typeof lines === 'string' ? lines.split('\n').map((line) => [name, line]) : [];
}

function explainDuplicates(
  { set }: CheckResult,
  { faultTable }: CheckMetadata,
): string | undefined {
  if (set?.anomalies?.[0] !== 'duplicated' || faultTable === undefined) return undefined;
  return 'a retry or a redelivery has repeated a write that is not idempotent';
}

function describeRate({ reducedRate }: CheckMetadata): string | undefined {
  if (reducedRate === undefined) return undefined;
  return `lowered to ${reducedRate} per second, because the application could not keep up`;
}

function describeWait({ waitedMs, faultTable }: CheckMetadata): string | undefined {
  if (typeof waitedMs !== 'number') return undefined;
  const advice =
    faultTable === undefined
      ? ''
      : '; a queue that redelivers later needs a longer --recovery-time';
  return `${waitedMs / 1_000} s${advice}`;
}

function describeBuild({ corral, commit }: CheckMetadata): string | undefined {
  return corral && `corral ${corral}${commit === undefined ? '' : `, commit ${commit}`}`;
}

/**
 * Returns the headline of a check that passed. It states what was verified, and then what was not tested, so
 * that the reader does not assume too much.
 */
function describePass(result: CheckResult, metadata: CheckMetadata): string {
  const { tested, notTested, faults, silentNodes, notCovered, cluster, untouchedServices } =
    metadata;
  const { set, watches, locks } = getCheckStatuses(result);
  const registerClaim =
    tested === undefined
      ? 'the history is linearizable, and no acknowledged write was lost'
      : `${tested} is linearizable in this run, and lost no acknowledged write`;
  const claim =
    set === undefined ? registerClaim : 'the final read returned every acknowledged write';
  return [
    metadata.probes === undefined
      ? claim
      : 'the application recovered from each fault, but no data was checked: that needs --client',
    ...(metadata.isProbeShallow === true
      ? ['the probes depend on no service behind the probed one']
      : []),
    ...(metadata.unexpectedExits === undefined ? [] : ['the service exited unexpectedly']),
    ...(metadata.lateJobs === undefined
      ? []
      : [`${metadata.lateJobs} exited with 0 and stayed down, like a job`]),
    ...(metadata.manualRecoveries === undefined ? [] : ['the service needed the recovery command']),
    ...(String(faults).startsWith('none')
      ? ['no fault was injected']
      : typeof untouchedServices !== 'string'
        ? []
        : [`no fault hit ${untouchedServices.replaceAll(' ', ' or ')}`]),
    ...(metadata.sharingServices === undefined
      ? []
      : [`no power loss reached the shared volumes of ${metadata.sharingServices}`]),
    ...(String(notCovered).includes(tooShortReason) ? ['some faults need a longer --time'] : []),
    ...(watches?.kind === 'skipped' ? ['watches were not checked'] : []),
    ...(locks?.kind === 'skipped' ? ['locks were not checked'] : []),
    ...(silentNodes === undefined
      ? []
      : [`the service was not seen to work on ${silentNodes} at the end`]),
    ...(notTested === undefined ? [] : ['your services were not tested']),
    ...(cluster === 'existing' ? ['--fresh tests more'] : []),
  ].join('; ');
}

/** A brief list has only the violations that `headline` does not describe. */
function listCheckRows(
  result: CheckResult,
  headline: string | undefined,
  isBrief: boolean,
): readonly Row[] {
  const { lost, acknowledged, unread, watch, locks } = result;
  const statuses = getCheckStatuses(result);
  const describe = (status: CheckStatus, finding: string): string | undefined => {
    if (isBrief && (status.kind !== 'violated' || status.reason === headline)) return undefined;
    if (status.kind !== 'skipped') return finding;
    return status.reason === headline ? 'not checked' : `not checked: ${status.reason}`;
  };
  const yesOrNo = (status: CheckStatus, details = ''): string | undefined =>
    describe(status, `${status.kind === 'passed' ? 'yes' : 'no'}${details}`);
  const unverifiedNote = unread === 0 ? '' : `; ${unread} could not be verified`;
  return [
    [
      lostWritesRow,
      // The finding of a set includes its lost writes.
      isBrief && result.set?.reason === headline
        ? undefined
        : describe(statuses.durability, `${lost.length} of ${acknowledged}${unverifiedNote}`),
    ],
    ['final read matches the adds', statuses.set && yesOrNo(statuses.set)],
    ['linearizable', yesOrNo(statuses.linearizability)],
    [
      'watchers saw each event once',
      statuses.watches && watch && yesOrNo(statuses.watches, `: ${describeWatch(watch)}`),
    ],
    [
      'locks and leases correct',
      statuses.locks && locks && yesOrNo(statuses.locks, `: ${describeLocks(locks)}`),
    ],
  ];
}

function adviseRecoveryCommand(
  result: CheckResult,
  { recovered, manualRecoveries, repeat }: CheckMetadata,
): string | undefined {
  const hasCommand =
    manualRecoveries !== undefined || String(repeat).includes(' --recovery-command ');
  if (recovered !== 'no' || hasCommand || getCheckStatuses(result).durability.kind !== 'skipped')
    return undefined;
  return 'if the service needs a manual step to start again, add --recovery-command COMMAND';
}

function listServiceRows(
  metadata: CheckMetadata,
  headline: string | undefined,
  isBrief: boolean,
): readonly Row[] {
  const { damage, recovered, trouble, copies, clientCrashes, silentNodes } = metadata;
  const briefRecovery = isBrief ? undefined : recovered;
  return [
    ['corrupted', damage],
    [
      'service recovered',
      hasOtherTrouble(metadata, headline) ? `${recovered}: ${trouble}` : briefRecovery,
    ],
    [
      'not seen to recover',
      silentNodes && `${silentNodes}: no request has succeeded there since the last fault`,
    ],
    [
      "each node's copy",
      isBrief && !/differs|unreadable/.test(String(copies)) ? undefined : copies,
    ],
    [
      'client crashes',
      clientCrashes === undefined ? undefined : `${clientCrashes}; see client.log`,
    ],
  ];
}

function hasOtherTrouble({ trouble }: CheckMetadata, headline: string | undefined): boolean {
  return trouble !== undefined && trouble !== headline;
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

function describeConvergence(
  { equalAfterMs, trouble, troubleId, tested }: CheckMetadata,
  headline: string | undefined,
): string | undefined {
  if (equalAfterMs !== undefined) return `after ${equalAfterMs} ms`;
  // Report "not checked" if the run recorded neither convergence nor an error. A check that stops at a
  // violation does not wait for the members to converge.
  if (trouble === undefined) return tested && 'not checked';
  const finding = troubleExitCode(troubleId) === undecidedExitCode ? 'unknown' : 'no';
  return trouble === headline ? finding : `${finding}: ${trouble}`;
}

/** Returns the headline of a check that did not pass. */
export function verdictReason(result: CheckResult, metadata: CheckMetadata): string | undefined {
  if (hasServiceLostWrites(result, metadata)) return describeLostWrites(result, metadata);
  const { failedRound, suspectedRounds } = metadata;
  const finding = describeFinding(result, metadata);
  if (verdictLabel(result, metadata) !== 'FAIL') return finding;
  if (suspectedRounds !== undefined) return `${finding}; probably caused by ${suspectedRounds}`;
  return failedRound === undefined ? finding : `${finding}; found in ${failedRound}`;
}

function hasServiceLostWrites({ lost }: CheckResult, { recovered }: CheckMetadata): boolean {
  return recovered !== undefined && lost.length > 0;
}

/**
 * Returns the reason why a check did not pass. A violation is reported first. Otherwise a failed recovery
 * (`trouble`) takes precedence over the checker's reason, because it explains an inconclusive result.
 */
function describeFinding(
  result: CheckResult,
  { trouble, violation, missingEvidence, probes }: CheckMetadata,
): string | undefined {
  if (violation !== undefined) return violation;
  if (probes !== undefined) return trouble ?? missingEvidence;
  const reason = explainFailure(result);
  return result.verdict === 'violation' ? reason : (trouble ?? reason ?? missingEvidence);
}

function verdictLabel(result: CheckResult, metadata: CheckMetadata): 'PASS' | 'FAIL' | 'UNDECIDED' {
  const exitCode = verdictExitCode(result, metadata);
  if (exitCode === 0) return 'PASS';
  return exitCode === undecidedExitCode ? 'UNDECIDED' : 'FAIL';
}
