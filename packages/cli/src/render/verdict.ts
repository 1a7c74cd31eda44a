// Renders the verdict of `corral check`: PASS, FAIL or UNDECIDED with a reason, followed by the
// statistics.
import { exitCodes } from '@corral/kit';
import { reasonOf } from '@corral/cluster/check';
import type { Judgement } from '@corral/cluster/check';
import type { Context } from '../context/context.js';
import { colours } from '../context/context.js';
import { pluralize } from './table.js';

/** Information about a run other than its history. `corral check run` stores it in the history file. */
export type CheckFacts = {
  readonly workload?: string;
  readonly seed?: number;
  /** For example "kill 3, pause 2". */
  readonly faults?: string;
  readonly tookMs?: number;
  /** The time from the end of the last fault until all members had the same data. */
  readonly equalAfterMs?: number;
  /** The error message if the members did not recover or converge. */
  readonly trouble?: string;
  readonly troubleId?: string;
  readonly repeat?: string;
  /** Identifies the code that was tested. */
  readonly code?: string;
};

/** A cluster that did not recover fails the check, even if all its responses were correct. */
export function exitCodeOf(
  { verdict }: Judgement,
  { trouble, troubleId = '' }: CheckFacts,
): number {
  if (verdict === 'violation') return exitCodes.E_DIVERGED;
  const known: Readonly<Record<string, number>> = exitCodes;
  if (trouble !== undefined) return known[troubleId] ?? undecided;
  return verdict === 'passed' ? 0 : undecided;
}

/** The exit code for a check that proved neither success nor failure. */
const undecided = 1;

/** Returns the object that `-o json` prints. */
export function verdictObject(
  judgement: Judgement,
  facts: CheckFacts,
  page: string,
): Readonly<Record<string, unknown>> {
  const { linearizable, watch, locks, lost, acknowledged, unread, unknown, notTaken, gap } =
    judgement;
  return {
    schema: 1,
    verdict: wordOf(judgement, facts).toLowerCase(),
    reason: whyOf(judgement, facts) ?? null,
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
    ...facts,
    page,
  };
}

export function renderVerdict(
  judgement: Judgement,
  facts: CheckFacts,
  page: string,
  context: Context,
): string {
  const { lost, acknowledged, unread, unknown, notTaken, gap } = judgement;
  const { green, red } = colours(context, 'stdout');
  const word = wordOf(judgement, facts);
  const reason = whyOf(judgement, facts);
  const isUnread = unread === 0 ? '' : `; ${unread} could not be verified`;
  const { linearizable, watch, locks } = judgement;
  const answers = { linearizable: 'yes', violation: 'no', unknown: 'undecided' };
  const during = gap?.fault === undefined ? '' : `, during ${gap.fault.text}`;
  const { equalAfterMs, trouble, faults, tookMs, repeat } = facts;
  // Do not repeat the error if the headline already shows it.
  const why = trouble === reason ? '' : `: ${trouble ?? ''}`;
  const unequal = trouble && `${word === 'UNDECIDED' ? 'unknown' : 'no'}${why}`;
  const equal = equalAfterMs === undefined ? unequal : `after ${equalAfterMs} ms`;
  const lines: readonly (readonly [string, string | undefined])[] = [
    ['acknowledged writes lost', `${lost.length} of ${acknowledged}${isUnread}`],
    ['linearizable', answers[linearizable.kind]],
    ['watchers saw each event once', watch && describeWatch(watch)],
    ['locks and leases correct', locks && describeLocks(locks)],
    ['longest time without a write', gap && `${Math.round(gap.milliseconds)} ms${during}`],
    ['indeterminate writes', `${unknown}; requests that failed with no effect: ${notTaken}`],
    ['faults', faults && `${faults}, in ${((tookMs ?? 0) / 1_000).toFixed(1)} s`],
    ['members converged', equal],
    ['tested code', facts.code],
    ['report', page],
    ['reproduce', repeat],
  ];
  const colour = word === 'PASS' ? green : red;
  return [
    `${colour(word)}  ${reason ?? 'the history is linearizable, and no acknowledged write was lost'}`,
    ...lines.flatMap(([name, text]) => (text === undefined ? [] : [` ${name.padEnd(30)}${text}`])),
    '',
  ].join('\n');
}

function describeWatch(watch: NonNullable<Judgement['watch']>): string {
  if (watch.kind === 'violation') return `no: watcher ${watch.watcher}, at revision ${watch.index}`;
  return `yes: ${pluralize(watch.changes, 'event')}, ${pluralize(watch.watchers, 'watcher')}`;
}

function describeLocks(locks: NonNullable<Judgement['locks']>): string {
  if (locks.kind === 'violation') return `no: client ${locks.client}`;
  return `yes: ${pluralize(locks.holds, 'acquisition')}`;
}

/**
 * A violation takes precedence. Otherwise a failed recovery does, because it explains why the check
 * was inconclusive.
 */
function whyOf(judgement: Judgement, { trouble }: CheckFacts): string | undefined {
  const reason = reasonOf(judgement);
  return judgement.verdict === 'violation' ? reason : (trouble ?? reason);
}

function wordOf(judgement: Judgement, facts: CheckFacts): 'PASS' | 'FAIL' | 'UNDECIDED' {
  const exitCode = exitCodeOf(judgement, facts);
  if (exitCode === 0) return 'PASS';
  return exitCode === undecided ? 'UNDECIDED' : 'FAIL';
}
