// Runs a check on a live cluster. Clients send requests while faults are injected one at a time.
// After a failure or abort, it still tries to heal the cluster, and returns the history.
import type { History } from '@corral/checker';
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import type { CheckedCluster } from './checked-cluster.js';
import { shiftToZero } from './histories.js';
import { joinHistories } from './histories.js';
import { Nemesis } from './nemesis.js';
import type { NemesisPlan } from './nemesis.js';
import { recoveryTimeoutMs } from './fault-cycle.js';
import { workloads } from './workloads.js';
import type { WorkloadName } from './workloads.js';
import type { CheckOptions } from './options.js';
import type { Workload } from '../workload/workload.js';

/** Applies after recovery has timed out. The reads may still succeed if a quorum is up. */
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

/** The cluster must be healthy. Errors after the clients have started are returned in the result, not thrown. */
export async function runCheck(
  cluster: CheckedCluster,
  options: Omit<CheckOptions, 'faults'>,
  plan: NemesisPlan,
): Promise<CheckRun> {
  const { clients, api, onProgress = () => undefined } = options;
  await using group = new WorkloadGroup(cluster, options);
  await group.forEach((workload) => workload.start());
  const startedAt = systemClock.now();
  const nemesis = new Nemesis(plan, options);
  let failure: ClusterError | undefined;
  const recordFailure = (error: unknown): void => void (failure ??= asClusterError(error));
  await nemesis.run(startedAt + options.timeMs).catch(recordFailure);
  await cluster.heal().catch(recordFailure);
  const healedAt = systemClock.now();
  // Keep the clients running briefly, because damage from the last fault only shows when the
  // cluster is used. Skip this after a failure, so that the failed step stays last in the progress
  // output.
  if (failure === undefined) {
    onProgress({ kind: 'step', name: 'recovery', state: 'started' });
    await group
      .forEach((workload) => workload.progress(clients, recoveryTimeoutMs))
      .catch(recordFailure);
  }
  // Do not wait for the full recovery timeout twice.
  const hasTimedOut = hasErrorCode(failure, 'E_TIMEOUT');
  await group
    .forEach((workload) => workload.stop(hasTimedOut ? finalReadsTimeoutMs : recoveryTimeoutMs))
    .catch(recordFailure);
  if (!hasTimedOut)
    await cluster.waitFor.converged({ within: recoveryTimeoutMs, api }).catch(recordFailure);
  const ms = Math.round(systemClock.now() - healedAt);
  // On failure, leave the step unfinished, which the progress output shows as failed.
  if (failure === undefined) {
    const text = 'all members have the same data';
    onProgress({ kind: 'step', name: 'recovery', state: 'done', ms, text });
  }
  return {
    history: shiftToZero(group.history),
    directory: group.first.directory,
    faults: nemesis.counts,
    tookMs: healedAt - startedAt,
    equalAfterMs: failure === undefined ? ms : undefined,
    trouble: failure,
  };
}

class WorkloadGroup implements AsyncDisposable {
  readonly first: Workload;
  readonly #others: readonly Workload[];

  constructor(
    cluster: CheckedCluster,
    { workload: names, clients, seed, rate, api }: Omit<CheckOptions, 'faults'>,
  ) {
    const [first = 'register', ...others] = [names].flat() as readonly WorkloadName[];
    const ratePerWorkload = rate === undefined ? undefined : rate / (1 + others.length);
    const create = (name: WorkloadName): Workload =>
      cluster.workload({ ...workloads[name], clients, seed, rate: ratePerWorkload, api });
    this.first = create(first);
    this.#others = others.map(create);
  }

  get history(): History {
    return joinHistories([this.first.history, ...this.#others.map(({ history }) => history)]);
  }

  async forEach(action: (workload: Workload) => Promise<unknown>): Promise<void> {
    await Promise.all([this.first, ...this.#others].map(action));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.forEach((workload) => workload.halt());
  }
}

function asClusterError(error: unknown): ClusterError {
  if (error instanceof ClusterError) return error;
  return new ClusterError('E_FAILED', errorMessage(error), { cause: error });
}
