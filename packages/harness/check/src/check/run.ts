// Runs a check on a live cluster. Clients send requests while the engine runs rounds of faults.
// After a failure or abort, it still tries to heal the cluster, and returns the history.
// Once a violation is certain, it injects no more faults and does not wait for the cluster to recover.
import type { History } from '@corral/history-checker';
import { hasErrorCode, systemClock } from '@corral/kit';
import type { ClusterError, Step } from '@corral/kit';
import type { ClusterView } from '../cluster-view.js';
import type { ClusterWaiter } from '../cluster-waiter.js';
import type { ApiName } from '../store/store-apis.js';
import { joinHistories, shiftToZero } from './histories.js';
import { startStep } from '../engine/progress.js';
import { asClusterError, describeLastRound, runRounds } from '../engine/runner.js';
import type { RoundPlan, RoundsRun } from '../engine/runner.js';
import { recoveryTimeoutMs } from '../engine/target.js';
import type { Target } from '../engine/target.js';
import type { WorkloadOptions } from '../workload/options.js';
import { delayAbort, eventually } from '../workload/waits.js';
import { ViolationMonitor } from './violation-monitor.js';
import { workloads } from './workloads.js';
import type { WorkloadName } from './workloads.js';
import type { CheckOptions } from './options.js';
import type { Workload } from '../workload/workload.js';

/**
 * The time limit for the final reads if the cluster has failed to recover. The reads may still succeed if a
 * quorum is up.
 */
const finalReadsTimeoutMs = 10_000;
/**
 * The time limit for the final reads once a violation has been found. It is short, because the reads then
 * only add the number of lost writes to the report.
 */
const finalReadsAfterViolationMs = 3_000;
const healAfterFailureMs = 5_000;

/** The part of a cluster's interface that a check needs. */
export interface CheckedCluster {
  readonly waitFor: Pick<ClusterWaiter<ClusterView>, 'converged'>;
  heal(): Promise<unknown>;
  workload(options: WorkloadOptions): Workload;
}

export type CheckRun = {
  /** The recorded history. Its times are relative to the first request or event. */
  readonly history: History;
  /** The store directory that holds the first workload's keys. */
  readonly directory: string;
  /** How often each fault was injected, by name. */
  readonly faults: Readonly<Record<string, number>>;
  /** How long the clients ran, including the time during faults. */
  readonly tookMs: number;
  /** The time from healing the last fault until all members held the same data. */
  readonly equalAfterMs: number | undefined;
  /** The error that kept the cluster from recovering or converging, if any. */
  readonly trouble: ClusterError | undefined;
};

/** A run with the rounds that the engine injected. */
export type EtcdRun = CheckRun & {
  readonly rounds: RoundsRun;
  /** The round that ended the run with a violation or without a recovery. */
  readonly failedRound: string | undefined;
};

export type TargetContext = Pick<Target, 'clients' | 'hasAnomaly'> & {
  /** Aborts once the verdict is FAIL, so that nothing more needs to be awaited. */
  readonly violated: AbortSignal;
};

export type PrepareTarget = (context: TargetContext) => {
  readonly target: Target;
  readonly plan: RoundPlan;
};

type CheckClients = {
  /** The workloads to run. They must not have been started yet. */
  readonly workloads: readonly Workload[];
  /** The APIs whose data must converge. `undefined` stands for the cluster's default. */
  readonly apis: readonly (ApiName | undefined)[];
  /** How long each workload may take for its first write. Default: 10 s. */
  readonly startTimeoutMs?: number;
  /** How long each workload may take to write again after the last round. Default: 60 s. */
  readonly resumeTimeoutMs?: number;
  /**
   * Functions that return the histories of clients outside `workloads`, cut off before any request in flight.
   * These histories are also searched for violations while the check runs.
   */
  readonly otherHistories?: readonly (() => History)[];
  /** Starts the clients outside `workloads`, after the workloads' first writes. */
  readonly start?: () => Promise<unknown>;
  /** Ends the clients outside `workloads` that keep writing. It runs before the members' data is compared. */
  readonly halt?: (hasRecovered: boolean, signal: AbortSignal) => Promise<unknown>;
  /** Sends the final requests of the clients outside `workloads`. It runs during the workloads' final reads. */
  readonly finish?: (
    withinMs: number,
    signal: AbortSignal,
    isConverged: boolean,
  ) => Promise<unknown>;
  /** A signal that the caller aborts when it has found a violation itself. */
  readonly violated?: AbortSignal;
};

/**
 * Runs the chosen workloads under the faults from `prepare`, and returns their joint history. The cluster must be
 * healthy. Errors after the clients have started are returned in the result, not thrown.
 */
export async function runWorkloads(
  cluster: CheckedCluster,
  options: Omit<CheckOptions, 'faults'>,
  prepare: PrepareTarget,
): Promise<EtcdRun> {
  const { clients, seed, rate, api } = options;
  const [firstName = 'register', ...otherNames] = [options.workload].flat();
  const ratePerWorkload = rate === undefined ? undefined : rate / (1 + otherNames.length);
  const create = (name: WorkloadName): Workload =>
    cluster.workload({ ...workloads[name], clients, seed, rate: ratePerWorkload, api });
  const [first, others] = [create(firstName), otherNames.map(create)];
  const run = await runClients(cluster, options, prepare, {
    workloads: [first, ...others],
    apis: [api],
  });
  const history = joinHistories([first.history, ...others.map((workload) => workload.history)]);
  return { history: shiftToZero(history), directory: first.directory, ...run };
}

/**
 * Runs the clients under the faults from `prepare`, and then halts them. Throws only if the clients cannot start.
 * A later error is returned in the result's `trouble`.
 */
export async function runClients(
  cluster: CheckedCluster,
  options: Pick<
    CheckOptions,
    'seed' | 'clients' | 'timeMs' | 'onProgress' | 'signal' | 'hasCrashed'
  >,
  prepare: PrepareTarget,
  { workloads: running, apis, startTimeoutMs, otherHistories, finish, ...others }: CheckClients,
): Promise<Omit<EtcdRun, 'history' | 'directory'>> {
  const { clients, hasCrashed } = options;
  const forEachWorkload = async (act: (workload: Workload) => Promise<unknown>): Promise<void> => {
    await Promise.all(running.map(act));
  };
  await using _ = { [Symbol.asyncDispose]: () => forEachWorkload((workload) => workload.halt()) };
  await forEachWorkload((workload) => workload.start(startTimeoutMs));
  await others.start?.();
  await using monitor = new ViolationMonitor({ workloads: running, otherHistories, hasCrashed });
  const diverged = new AbortController();
  const violated = AbortSignal.any([monitor.signal, diverged.signal, others.violated ?? []].flat());
  const onProgress = (step: Step): void => {
    if (!('progress' in step)) monitor.onStep();
    options.onProgress?.(step);
  };
  let failure: ClusterError | undefined;
  const recordFailure = (error: unknown): void => void (failure ??= asClusterError(error));
  // A violation aborts all waits. Ignore the resulting errors, because they do not mean that the cluster
  // failed to recover.
  const recordFailedWait = (error: unknown): void => {
    if (!violated.aborted) recordFailure(error);
  };
  const startedAt = systemClock.now();
  const hasAnomaly = () => monitor.verify().then(() => violated.aborted);
  const { target, plan } = prepare({ violated, clients: running, hasAnomaly });
  const signal = AbortSignal.any([violated, options.signal ?? []].flat());
  const rounds = await runRounds(target, plan, { ...options, onProgress, signal });
  if (rounds.runError !== undefined) recordFailedWait(rounds.runError);
  const hasFailed = violated.aborted || hasErrorCode(failure, 'E_TIMEOUT');
  const failedRound = hasFailed ? describeLastRound(rounds) : undefined;
  await awaitHealing(cluster.heal().catch(recordFailure), target, failedRound);
  const healedAt = systemClock.now();
  // Keep the clients running briefly, because damage from the last fault only shows when the
  // cluster is used. Skip this after a failure, so that the failed step stays last in the progress
  // output.
  if (failure === undefined && !violated.aborted) {
    startStep('recovery', { onProgress }).update(
      'waiting for writes, and for the members to converge',
    );
    await forEachWorkload((workload) =>
      workload.progress(clients, others.resumeTimeoutMs ?? recoveryTimeoutMs, violated),
    ).catch(recordFailedWait);
  }
  await forEachWorkload((workload) => workload.halt());
  await others.halt?.(failure === undefined && !violated.aborted, violated).catch(recordFailedWait);
  // Compare the members' data before the final reads, during which the watchers would wait in vain for a
  // diverged member. Skip the comparison after a timeout, so that at most one wait takes the full recovery
  // timeout.
  let isBroken = violated.aborted || hasErrorCode(failure, 'E_TIMEOUT');
  if (!isBroken) {
    const wait = { within: recoveryTimeoutMs, signal: violated };
    const converge = (api: ApiName | undefined): Promise<unknown> =>
      cluster.waitFor.converged({ ...wait, api }).catch((error: unknown) => {
        isBroken = true;
        recordFailedWait(error);
        if (hasErrorCode(error, 'E_DIVERGED')) diverged.abort();
      });
    await Promise.all(apis.map(converge));
  }
  const ms = Math.round(systemClock.now() - healedAt);
  const withinMs = isBroken ? finalReadsTimeoutMs : recoveryTimeoutMs;
  const finalReadsSignal = delayAbort(violated, finalReadsAfterViolationMs);
  const stopSignal = isBroken ? abortBeforeTimeout(finalReadsSignal) : finalReadsSignal;
  await Promise.all([
    forEachWorkload((workload) => workload.stop(withinMs, stopSignal).catch(recordFailedWait)),
    finish?.(withinMs, finalReadsSignal, !isBroken).catch(recordFailedWait),
  ]);
  // If the monitor ended the check early for a violation that it cannot confirm, the check is incomplete and
  // must not pass.
  if (await monitor.isFalseAlarm())
    recordFailure(
      'the check stopped early for a violation that it could not confirm; run it again',
    );
  // Report the recovery step as done only on success. The progress output shows an unfinished step as failed.
  const hasRecovered = failure === undefined && !isBroken;
  if (hasRecovered) {
    const text = 'all members have the same data';
    onProgress({ kind: 'step', name: 'recovery', state: 'done', ms, text });
  }
  const equalAfterMs = hasRecovered ? ms : undefined;
  return {
    rounds,
    failedRound,
    faults: rounds.faults,
    tookMs: healedAt - startedAt,
    equalAfterMs,
    trouble: failure,
  };
}

/** After a failed round, a node may never get ready. The daemon continues the healing without this wait. */
async function awaitHealing(
  healing: Promise<unknown>,
  { control }: Target,
  failedRound: string | undefined,
): Promise<void> {
  if (control === undefined || failedRound === undefined) await healing;
  else await eventually(() => healing.then(() => true), healAfterFailureMs, undefined);
}

/**
 * A watcher may wait in vain for a member that has not recovered. The returned signal aborts that wait before it
 * times out, because a timeout would blame the watcher for missing the remaining changes.
 */
function abortBeforeTimeout(signal: AbortSignal): AbortSignal {
  return AbortSignal.any([signal, delayAbort(AbortSignal.abort(), finalReadsTimeoutMs)]);
}
