// Reruns parts of a failed check for the search in shrink.ts. Each rerun starts from an empty service.
import { startStep } from '../check/steps.js';
import { ContractError } from '../workload/service-calls.js';
import { describeRounds } from './schedule.js';
import type { Round } from './schedule.js';
import { runServiceCheck } from './service-check.js';
import type { CheckedService, ServiceCheckOptions, ServiceRun } from './service-check.js';
import { shrinkSchedule } from './shrink.js';
import type { ShrinkResult } from './shrink.js';

/** A service on a cluster that the check has booted, and whose data it may therefore delete. */
export interface DisposableService {
  /** Restarts the service on empty disks. Returns undefined if that cannot delete its data. */
  reset(signal: AbortSignal): Promise<CheckedService | undefined>;
  /** Replaces the cluster with a new one. */
  recreate(signal: AbortSignal): Promise<CheckedService>;
}

/** `failedRun` must have an anomaly, and `options` must be the ones that it ran with. */
export function findSmallestSchedule(
  disposable: DisposableService,
  failedRun: Pick<ServiceRun, 'schedule' | 'periods' | 'anomalies' | 'anomalyAt'>,
  options: ServiceCheckOptions & { readonly budgetMs: number; readonly signal: AbortSignal },
  runCheck = runServiceCheck,
): Promise<ShrinkResult<ServiceRun>> {
  const [anomaly] = failedRun.anomalies;
  let canReset = true;
  let rerunCount = 0;

  const runOnEmptyService = async (
    rounds: readonly Round[],
    signal: AbortSignal,
  ): Promise<ServiceRun> => {
    const rerunOptions: ServiceCheckOptions = {
      ...options,
      schedule: { version: 1, rounds },
      skipsCopies: anomaly !== 'diverged' && anomaly !== 'not-recovered',
      needsEmptyService: true,
      onProgress: undefined,
      signal,
    };
    try {
      const service = canReset ? await disposable.reset(signal) : undefined;
      if (service !== undefined) return await runCheck(service, rerunOptions);
    } catch (error) {
      // Unless the run was aborted or the client broke its contract, ignore the error and recreate the
      // cluster below. Data outside the disks survives a reset, and the service then returns that data or
      // fails to start.
      if (signal.aborted || error instanceof ContractError) throw error;
    }
    canReset = false;
    return runCheck(await disposable.recreate(signal), rerunOptions);
  };

  const rerun = async (
    rounds: readonly Round[],
    signal: AbortSignal,
    isRetry = false,
  ): Promise<ServiceRun | undefined> => {
    rerunCount += 1;
    const finishStep = startStep(`rerun ${rerunCount}`, options);
    const run = await runOnEmptyService(rounds, signal);
    signal.throwIfAborted();
    const isReproduced = run.anomalies.some((kind) => kind === anomaly);
    const finding = isReproduced ? 'reproduced' : describeOtherResult(run);
    finishStep(`${finding}${canReset ? '' : ' on a new cluster'}: ${describeRounds(rounds)}`);
    // A rerun whose fault could not be injected says nothing about its schedule, so it gets a second attempt.
    if (run.anomalies.length === 0 && run.runError !== undefined && !isRetry)
      return rerun(rounds, signal, true);
    return isReproduced ? run : undefined;
  };

  return shrinkSchedule({ ...options, ...failedRun, rounds: failedRun.schedule.rounds, rerun });
}

function describeOtherResult({ anomalies, runError, result }: ServiceRun): string {
  if (anomalies.length > 0) return `failed differently (${anomalies.join(', ')})`;
  if (runError !== undefined) return `undecided (${runError.message})`;
  return result.verdict;
}
