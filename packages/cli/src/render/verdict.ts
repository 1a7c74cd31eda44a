// Renders the verdict of `corral check`: PASS, FAIL or UNDECIDED with a reason, followed by the
// statistics.
import { exitCodes } from '@corral/kit';
import { explainFailure } from '@corral/cluster/check';
import type { CheckResult } from '@corral/cluster/check';
import type { Context } from '../context/context.js';
import { createColors } from '../context/context.js';
import { pluralize } from './table.js';

/** Information about a run other than its history. `corral check run` stores it in the history file. */
export type CheckMetadata = {
  readonly workload?: string;
  /** The APIs of a default check, such as "v2,v3". Each has its own history. */
  readonly apis?: string;
  readonly seed?: number;
  /** The number of injected faults of each kind, such as "kill 3, pause 2". */
  readonly faults?: string;
  readonly tookMs?: number;
  /** The time from the end of the last fault until all members had the same data. */
  readonly equalAfterMs?: number;
  /** The error message if the members did not recover or converge. */
  readonly trouble?: string;
  /** The error code that goes with `trouble`. */
  readonly troubleId?: string;
  /** The violations that no history shows, such as a crash. */
  readonly violation?: string;
  /** What a default check did not test. */
  readonly notCovered?: string;
  /** The command line that reproduces the check. */
  readonly repeat?: string;
  /** Identifies the code that was tested. */
  readonly code?: string;
};

/** A cluster that did not recover never passes, even if all its responses were correct. */
export function verdictExitCode(
  { verdict }: CheckResult,
  { trouble, troubleId = '', violation }: CheckMetadata,
): number {
  if (verdict === 'violation' || violation !== undefined) return exitCodes.E_DIVERGED;
  const codes: Readonly<Record<string, number>> = exitCodes;
  if (trouble !== undefined) return codes[troubleId] ?? undecidedExitCode;
  return verdict === 'passed' ? 0 : undecidedExitCode;
}

const undecidedExitCode = 1;

export function toVerdictJson(
  result: CheckResult,
  metadata: CheckMetadata,
  reportPath: string,
): Readonly<Record<string, unknown>> {
  const { linearizable, watch, locks, lost, acknowledged, unread, unknown, notTaken, gap } = result;
  return {
    schema: 1,
    verdict: verdictLabel(result, metadata).toLowerCase(),
    reason: verdictReason(result, metadata) ?? null,
    linearizable: linearizable.kind === 'unknown' ? null : linearizable.kind === 'linearizable',
    ...(watch === undefined ? {} : { watch: watch.kind === 'complete' }),
    ...(locks === undefined ? {} : { locks: locks.kind === 'exclusive' }),
    lost: lost.length,
    acknowledged,
    unread,
    unknown,
    notTaken,
    longestGap:
      gap === undefined
        ? null
        : { ms: Math.round(gap.milliseconds), during: gap.fault?.text ?? null },
    ...metadata,
    page: reportPath,
  };
}

export function renderVerdict(
  result: CheckResult,
  metadata: CheckMetadata,
  reportPath: string,
  context: Context,
): string {
  const { lost, acknowledged, unread, unknown, notTaken, gap } = result;
  const { green, red } = createColors(context, 'stdout');
  const label = verdictLabel(result, metadata);
  const reason = verdictReason(result, metadata);
  const unverifiedNote = unread === 0 ? '' : `; ${unread} could not be verified`;
  const { linearizable, watch, locks } = result;
  const linearizableLabels = { linearizable: 'yes', violation: 'no', unknown: 'undecided' };
  const faultNote = gap?.fault === undefined ? '' : `, during ${gap.fault.text}`;
  const { equalAfterMs, trouble, faults, tookMs, repeat } = metadata;
  // Do not repeat the error if the headline already shows it.
  const troubleSuffix = trouble === reason ? '' : `: ${trouble ?? ''}`;
  const notConverged = trouble && `${label === 'UNDECIDED' ? 'unknown' : 'no'}${troubleSuffix}`;
  const converged = equalAfterMs === undefined ? notConverged : `after ${equalAfterMs} ms`;
  const lines: readonly (readonly [string, string | undefined])[] = [
    ['acknowledged writes lost', `${lost.length} of ${acknowledged}${unverifiedNote}`],
    ['linearizable', linearizableLabels[linearizable.kind]],
    ['watchers saw each event once', watch && describeWatch(watch)],
    ['locks and leases correct', locks && describeLocks(locks)],
    ['longest time without a write', gap && `${Math.round(gap.milliseconds)} ms${faultNote}`],
    ['indeterminate writes', `${unknown}; requests that failed with no effect: ${notTaken}`],
    ['faults', faults && `${faults}, in ${((tookMs ?? 0) / 1_000).toFixed(1)} s`],
    ['members converged', converged],
    ['not covered', metadata.notCovered],
    ['tested code', metadata.code],
    ['report', reportPath],
    ['reproduce', repeat],
  ];
  const color = label === 'PASS' ? green : red;
  return [
    `${color(label)}  ${reason ?? 'the history is linearizable, and no acknowledged write was lost'}`,
    ...lines.flatMap(([name, text]) => (text === undefined ? [] : [` ${name.padEnd(30)}${text}`])),
    '',
  ].join('\n');
}

function describeWatch(watch: NonNullable<CheckResult['watch']>): string {
  if (watch.kind === 'violation') return `no: watcher ${watch.watcher}, at revision ${watch.index}`;
  return `yes: ${pluralize(watch.changes, 'event')}, ${pluralize(watch.watchers, 'watcher')}`;
}

function describeLocks(locks: NonNullable<CheckResult['locks']>): string {
  if (locks.kind === 'violation') return `no: client ${locks.client}`;
  return `yes: ${pluralize(locks.holds, 'acquisition')}`;
}

/** A failed recovery takes precedence unless there is a violation, because it explains an inconclusive result. */
function verdictReason(
  result: CheckResult,
  { trouble, violation }: CheckMetadata,
): string | undefined {
  if (violation !== undefined) return violation;
  const reason = explainFailure(result);
  return result.verdict === 'violation' ? reason : (trouble ?? reason);
}

function verdictLabel(result: CheckResult, metadata: CheckMetadata): 'PASS' | 'FAIL' | 'UNDECIDED' {
  const exitCode = verdictExitCode(result, metadata);
  if (exitCode === 0) return 'PASS';
  return exitCode === undecidedExitCode ? 'UNDECIDED' : 'FAIL';
}
