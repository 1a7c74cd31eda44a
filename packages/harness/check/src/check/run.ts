// Runs a check on a live cluster. Clients send requests while faults are injected one at a time.
// After a failure or abort, it still tries to heal the cluster, and returns the history.
import type { History } from '@corral/history-checker';
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import type { CheckedCluster } from './checked-cluster.js';
import type { ApiName } from '../store/store-apis.js';
import { joinHistories, shiftToZero } from './histories.js';
import { Nemesis } from './nemesis.js';
import type { NemesisPlan } from './nemesis.js';
import { recoveryTimeoutMs } from './fault-cycle.js';
import { workloads } from './workloads.js';
import type { WorkloadName } from './workloads.js';
import type { CheckOptions } from './options.js';
import type { Workload } from '../workload/workload.js';

/** Applies after the cluster has failed to recover. The reads may still succeed if a quorum is up. */
const finalReadsTimeoutMs = 10_000;

export type CheckRun = {
  /** Its times are relative to the first request or event. */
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

/** The clients of a check. */
export type CheckClients = {
  /** Not started yet. */
  readonly workloads: readonly Workload[];
  /** The APIs whose data must converge. `undefined` stands for the cluster's default. */
  readonly apis: readonly (ApiName | undefined)[];
  /** How long each workload may take for its first write. Default: 10 s. */
  readonly startTimeoutMs?: number;
  /** Makes the final requests of other clients, while the workloads make theirs. */
  readonly finish?: (withinMs: number) => Promise<unknown>;
  /** Whether the verdict is already FAIL. The check then ends without waiting for members that may have diverged. */
  readonly hasViolation?: () => boolean;
};

/** The cluster must be healthy. Errors after the clients have started are returned in the result, not thrown. */
export async function runCheck(
  cluster: CheckedCluster,
  options: Omit<CheckOptions, 'faults'>,
  plan: NemesisPlan,
): Promise<CheckRun> {
  const { clients, seed, rate, api } = options;
  const [firstName = 'register', ...otherNames] = [options.workload].flat();
  const ratePerWorkload = rate === undefined ? undefined : rate / (1 + otherNames.length);
  const create = (name: WorkloadName): Workload =>
    cluster.workload({ ...workloads[name], clients, seed, rate: ratePerWorkload, api });
  const [first, others] = [create(firstName), otherNames.map(create)];
  const run = await runClients(cluster, options, plan, {
    workloads: [first, ...others],
    apis: [api],
  });
  const history = joinHistories([first.history, ...others.map((workload) => workload.history)]);
  return { history: shiftToZero(history), directory: first.directory, ...run };
}

/** Runs the clients under the faults of `plan`, and halts them. Only an error at their start is thrown. */
export async function runClients(
  cluster: CheckedCluster,
  options: Pick<CheckOptions, 'clients' | 'timeMs' | 'onProgress' | 'signal'>,
  plan: NemesisPlan,
  { workloads: running, apis, startTimeoutMs, finish, hasViolation }: CheckClients,
): Promise<Omit<CheckRun, 'history' | 'directory'>> {
  const { clients, onProgress = () => undefined } = options;
  const forEach = async (action: (workload: Workload) => Promise<unknown>): Promise<void> => {
    await Promise.all(running.map(action));
  };
  await using _ = { [Symbol.asyncDispose]: () => forEach((workload) => workload.halt()) };
  await forEach((workload) => workload.start(startTimeoutMs));
  const startedAt = systemClock.now();
  const nemesis = new Nemesis(plan, options);
  let failure: ClusterError | undefined;
  const recordFailure = (error: unknown): void => void (failure ??= asClusterError(error));
  await nemesis.run(startedAt + options.timeMs).catch(recordFailure);
  await cluster.heal().catch(recordFailure);
  const healedAt = systemClock.now();
  const summary = { faults: nemesis.counts, tookMs: healedAt - startedAt };
  if (hasViolation?.() === true) return { ...summary, equalAfterMs: undefined, trouble: failure };
  // Keep the clients running briefly, because damage from the last fault only shows when the
  // cluster is used. Skip this after a failure, so that the failed step stays last in the progress
  // output.
  if (failure === undefined) {
    onProgress({ kind: 'step', name: 'recovery', state: 'started' });
    await forEach((workload) => workload.progress(clients, recoveryTimeoutMs)).catch(recordFailure);
  }
  await forEach((workload) => workload.halt());
  // Compare the members before the final reads, whose watchers would wait in vain for a diverged
  // member. At most one wait takes the full recovery timeout.
  let isBroken = hasErrorCode(failure, 'E_TIMEOUT');
  if (!isBroken) {
    const converge = (api: ApiName | undefined): Promise<unknown> =>
      cluster.waitFor.converged({ within: recoveryTimeoutMs, api }).catch((error: unknown) => {
        isBroken = true;
        recordFailure(error);
      });
    await Promise.all(apis.map(converge));
  }
  const ms = Math.round(systemClock.now() - healedAt);
  const withinMs = isBroken ? finalReadsTimeoutMs : recoveryTimeoutMs;
  await Promise.all([
    forEach((workload) => workload.stop(withinMs).catch(recordFailure)),
    finish?.(withinMs).catch(recordFailure),
  ]);
  // On failure, leave the step unfinished, which the progress output shows as failed.
  if (failure === undefined) {
    const text = 'all members have the same data';
    onProgress({ kind: 'step', name: 'recovery', state: 'done', ms, text });
  }
  return { ...summary, equalAfterMs: failure === undefined ? ms : undefined, trouble: failure };
}

function asClusterError(error: unknown): ClusterError {
  if (error instanceof ClusterError) return error;
  return new ClusterError('E_FAILED', errorMessage(error), { cause: error });
}
