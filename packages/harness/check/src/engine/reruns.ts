// Reruns parts of a failed check for the search in shrink.ts, and decides whether each fails in the same way.
import { startStep } from './progress.js';
import type { StepOutcome } from './progress.js';
import type { RoundsRun, RunnerOptions } from './runner.js';
import { describeRounds } from './schedule.js';
import type { Round, Schedule } from './schedule.js';
import { shrinkSchedule } from './shrink.js';
import type { RerunResult, ShrinkResult } from './shrink.js';

export type EvaluatedRun = Pick<RoundsRun, 'schedule' | 'injected' | 'periods' | 'runError'> & {
  readonly result: { readonly verdict: string };
  /** Set if a correct history proves nothing, for example because it has too few writes. */
  readonly lacksEvidence?: boolean;
  /** The kinds of failure that the run has proved, the one in the verdict's headline first. */
  readonly anomalies: readonly string[];
  /** When the first of `anomalies` occurred, in the time of `periods`. If undefined, the last round is suspected. */
  readonly anomalyAt: number | undefined;
};

/** Replays a schedule on a new cluster. A reset is not enough, because files outside the disks survive it. */
export type Rerun<Run> = (schedule: Schedule, signal: AbortSignal) => Promise<Run>;

/** `failedRun` must have an anomaly. */
export function findSmallestSchedule<Run extends EvaluatedRun>(
  replay: Rerun<Run>,
  failedRun: Omit<EvaluatedRun, 'result' | 'runError'>,
  options: Pick<RunnerOptions, 'onProgress'> & {
    readonly budgetMs: number;
    readonly signal: AbortSignal;
  },
): Promise<ShrinkResult<Run>> {
  const [anomaly = ''] = failedRun.anomalies;
  let rerunCount = 0;
  const rerun = async (
    rounds: readonly Round[],
    signal: AbortSignal,
  ): Promise<RerunResult<Run>> => {
    rerunCount += 1;
    const step = startStep(`rerun ${rerunCount}`, options);
    step.update(`replaying ${describeRounds(rounds)}`);
    const finish = (result: string, outcome: StepOutcome): void =>
      step.finish(`${result}: ${describeRounds(rounds)}`, outcome);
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
  return shrinkSchedule({ ...options, ...failedRun, rounds: failedRun.schedule.rounds, rerun });
}

function isUndecided({ runError, result, lacksEvidence = false }: EvaluatedRun): boolean {
  return runError !== undefined || result.verdict === 'undecided' || lacksEvidence;
}

function describeOtherResult(run: EvaluatedRun): string {
  const { anomalies, runError } = run;
  if (anomalies.length > 0) return `another anomaly (${anomalies.join(', ')})`;
  if (runError !== undefined) return `undecided (${runError.message})`;
  return isUndecided(run) ? 'undecided' : 'passed';
}
