// Reruns parts of a failed check for the search in shrink.ts, and decides whether each fails in the same way.
import { systemClock } from '@corral/kit';
import { startTimeLimit } from '../workload/waits.js';
import { startStep } from './progress.js';
import type { StepOutcome } from './progress.js';
import type { RoundsRun, RunnerOptions } from './runner.js';
import { describeRounds } from './schedule.js';
import type { Schedule } from './schedule.js';
import { shrinkSchedule } from './shrink.js';
import type { FailedRun, ShrinkOptions, ShrinkResult } from './shrink.js';

export type EvaluatedRun = FailedRun & {
  readonly runError: RoundsRun['runError'];
  readonly result: { readonly verdict: string };
  /** The kinds of failure that the run has proved, the one in the verdict's headline first. */
  readonly anomalies: readonly string[];
};

/** Replays a schedule on a new cluster. A reset is not enough, because files outside the disks survive it. */
export type Rerun<Run> = (schedule: Schedule, signal: AbortSignal) => Promise<Run>;

type SearchOptions<Run> = Pick<RunnerOptions, 'onProgress'> & {
  readonly budgetMs: number;
  readonly signal: AbortSignal;
  /** A replay that waits less for the target, so that it may fail where the full one would not. */
  readonly quickReplay?: Rerun<Run> | undefined;
};

/** The share of the budget that is kept for confirming the result of quick replays. */
const confirmationShare = 1 / 3;
/** A failure may depend on timing, especially if some of its reruns have passed. */
const confirmationAttempts = { reliable: 2, unreliable: 5 };

/** `failedRun` must have an anomaly. */
export async function findSmallestSchedule<Run extends EvaluatedRun>(
  replay: Rerun<Run>,
  failedRun: Omit<EvaluatedRun, 'result' | 'runError'>,
  options: SearchOptions<Run>,
): Promise<ShrinkResult<Run>> {
  const { budgetMs, quickReplay } = options;
  const deadline = systemClock.now() + budgetMs;
  const createRerun = createRerunFactory<Run>(failedRun.anomalies[0] ?? '', options);
  const search = (rerun: ShrinkOptions<Run>['rerun'], limitMs: number) =>
    shrinkSchedule({ ...options, ...failedRun, rerun, budgetMs: limitMs });
  if (quickReplay === undefined) return search(createRerun(replay), budgetMs);

  const quick = await search(createRerun(quickReplay), budgetMs * (1 - confirmationShare));
  const { smallest } = quick;
  if (smallest === undefined) return quick;
  const attempts =
    confirmationAttempts[smallest.failures === smallest.reruns ? 'reliable' : 'unreliable'];
  const confirm = createRerun(replay, ' with the full wait');
  using limit = startTimeLimit(deadline - systemClock.now(), options.signal);
  try {
    for (let attempt = 0; attempt < attempts; attempt += 1) {
      limit.signal.throwIfAborted();
      const result = await confirm(smallest.rounds, limit.signal);
      if (typeof result === 'object') return { ...quick, smallest: { ...smallest, ...result } };
    }
  } catch (error) {
    const isOutOfTime = limit.isTimeUp();
    return { ...quick, isUnconfirmed: true, isOutOfTime, ...(!isOutOfTime && { error }) };
  }
  return await search(createRerun(replay), deadline - systemClock.now());
}

/** The reruns of all functions that the factory creates are numbered together. */
function createRerunFactory<Run extends EvaluatedRun>(
  anomaly: string,
  options: SearchOptions<Run>,
): (replay: Rerun<Run>, note?: string) => ShrinkOptions<Run>['rerun'] {
  let rerunCount = 0;
  return (replay, note = '') =>
    async (rounds, signal) => {
      rerunCount += 1;
      const step = startStep(`rerun ${rerunCount}`, options);
      step.update(`replaying ${describeRounds(rounds)}${note}`);
      const finish = (result: string, outcome: StepOutcome): void =>
        step.finish(`${result}${note}: ${describeRounds(rounds)}`, outcome);
      let run: Run;
      try {
        run = await replay({ version: 1, rounds }, signal);
        signal.throwIfAborted();
      } catch (error) {
        // The progress output shows an unfinished step as failed, or as interrupted after Ctrl-C.
        if (!options.signal.aborted)
          finish(signal.aborted ? 'out of time' : 'could not run', 'inconclusive');
        throw error;
      }
      if (run.anomalies.includes(anomaly)) {
        finish('reproduced', 'failed');
        return { evidence: run };
      }
      const hasPassed = run.anomalies.length === 0 && !isUndecided(run);
      finish(describeOtherResult(run), hasPassed ? undefined : 'inconclusive');
      return isUndecided(run) ? 'undecided' : 'absent';
    };
}

function isUndecided({ runError, result }: EvaluatedRun): boolean {
  return runError !== undefined || result.verdict === 'undecided';
}

function describeOtherResult(run: EvaluatedRun): string {
  const { anomalies, runError } = run;
  if (anomalies.length > 0) return `another anomaly (${anomalies.join(', ')})`;
  if (runError !== undefined) return `undecided (${runError.message})`;
  return isUndecided(run) ? 'undecided' : 'passed';
}
