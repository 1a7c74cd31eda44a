// Searches for the smallest schedule of a failed check, if the command line allows that, and describes the result.
import { describeHeadline, describeRounds, findSmallestSchedule } from '@corral/check/check';
import type { ShrinkResult } from '@corral/check/check';
import { errorMessage, pluralize } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import { readDuration } from '../../options/options.js';
import type { ProgressReporter } from '../../render/progress.js';
import { isServiceCheck } from './target.js';
import type { CheckFlags, CheckOutcome, CheckTarget } from './target.js';

type Reduction = Partial<Pick<ShrinkResult<CheckOutcome>, 'smallest'>> & {
  readonly text: string;
};

/** A check of etcd is part of a quick edit cycle, so it searches only on request. */
export function readShrinkTime(flags: CheckFlags): number {
  const searchesByDefault = isServiceCheck(flags) && flags.schedule === undefined;
  return readDuration('--shrink-time', flags.shrinkTime ?? (searchesByDefault ? '10m' : '0s'));
}

/** Returns undefined if there is nothing to report. */
export async function reduceFailure(
  outcome: CheckOutcome,
  { rerun }: CheckTarget,
  {
    flags,
    progress,
    budgetMs,
  }: { readonly flags: CheckFlags; readonly budgetMs: number; readonly progress: ProgressReporter },
  context: Context,
): Promise<Reduction | undefined> {
  const { result, anomalies, shortRecoveryMs } = outcome;
  const { signal } = context;
  const hasNoFault = result.notes.some(({ kind }) => kind === 'no-fault');
  if (anomalies.length === 0 || hasNoFault || signal.aborted) return undefined;
  if (budgetMs === 0)
    return rerun !== undefined && (flags.shrinkTime ?? flags.schedule) === undefined
      ? { text: 'not searched: to search, run repro.sh with --shrink-time 3m' }
      : undefined;
  if (rerun === undefined)
    return { text: 'not searched: a check replaces only a cluster that it has booted' };
  if (flags.quiet !== true)
    printErr(
      context,
      `found: ${describeHeadline(result)}\nsearching for the smallest schedule for up to ${budgetMs / 1_000} s; Ctrl-C keeps the result so far\n`,
    );
  const search = await findSmallestSchedule(rerun, outcome, {
    budgetMs,
    signal,
    onProgress: progress.on,
    quickReplay:
      shortRecoveryMs === undefined ? undefined : (...args) => rerun(...args, shortRecoveryMs),
  });
  progress.close();
  return { smallest: search.smallest, text: describeSearch(search) };
}

export function describeSearch({
  smallest,
  reruns,
  undecided,
  isOutOfTime,
  isUnconfirmed = false,
  error,
}: ShrinkResult<unknown>): string {
  const finding =
    smallest === undefined
      ? `none found in ${pluralize(reruns, 'rerun')}`
      : `${describeRounds(smallest.rounds)}, which failed in ${smallest.failures} of ${pluralize(smallest.reruns, 'rerun')}${isUnconfirmed ? ', but only with a shorter wait' : ''}`;
  const unfinished = `${finding}; the search is unfinished`;
  if (error !== undefined) return `${unfinished}: ${errorMessage(error)}`;
  if (isOutOfTime) return `${unfinished}: increase --shrink-time`;
  return undecided === 0
    ? finding
    : `${unfinished}: the reruns of ${pluralize(undecided, 'candidate')} were undecided`;
}
