// A check of a live cluster: clients at work, one fault after another with time to heal, and at the end,
// however it came, a whole cluster and all that clients were told.
import type { History } from '@corral/checker';
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import type { CheckedCluster } from './checked-cluster.js';
import { fromZero } from './histories.js';
import { joinHistories } from './histories.js';
import { Nemesis } from './nemesis.js';
import type { Play } from './nemesis.js';
import { recoveryMs } from './strike-once.js';
import { workloads } from './workloads.js';
import type { WorkloadName } from './workloads.js';
import type { CheckOptions } from './options.js';
import type { Workload } from '../workload/workload.js';

/** Without all members, but perhaps with a majority. */
const lastReadsMs = 10_000;

export type CheckRun = {
  /** Its times count from its first request. */
  readonly history: History;
  /** Where the keys of its first workload are in the store. */
  readonly directory: string;
  /** How often each fault was there. */
  readonly faults: Readonly<Record<string, number>>;
  /** How long clients worked, faults included. */
  readonly tookMs: number;
  /** From the end of the last fault until all members held the same. */
  readonly equalAfterMs: number | undefined;
  /** Why that did not come. */
  readonly trouble: ClusterError | undefined;
};

/** Checks a healthy cluster. The result has whatever goes wrong once clients are at work. */
export async function runCheck(
  cluster: CheckedCluster,
  options: Omit<CheckOptions, 'faults'>,
  play: Play,
): Promise<CheckRun> {
  const { clients, api, onProgress = () => undefined } = options;
  await using loads = new Loads(cluster, options);
  await loads.each((load) => load.start());
  const begun = systemClock.now();
  const nemesis = new Nemesis(play, options);
  let trouble: ClusterError | undefined;
  const note = (error: unknown): void => void (trouble ??= asClusterError(error));
  await nemesis.rage(begun + options.timeMs).catch(note);
  await cluster.heal().catch(note);
  const healed = systemClock.now();
  // Clients go on for a moment: what the last fault broke shows only when it is used.
  if (trouble === undefined) {
    // After trouble the step of the fault stays the last one, and is shown as failed.
    onProgress({ kind: 'step', name: 'recovery', state: 'started' });
    await loads.each((load) => load.progress(clients, recoveryMs)).catch(note);
  }
  // A cluster that did not recover had its time.
  const isLost = hasErrorCode(trouble, 'E_TIMEOUT');
  await loads.each((load) => load.stop(isLost ? lastReadsMs : recoveryMs)).catch(note);
  if (!isLost) await cluster.waitFor.converged({ within: recoveryMs, api }).catch(note);
  const ms = Math.round(systemClock.now() - healed);
  // Without its end the step counts as failed.
  if (trouble === undefined) {
    const text = 'all members have the same data';
    onProgress({ kind: 'step', name: 'recovery', state: 'done', ms, text });
  }
  return {
    history: fromZero(loads.history),
    directory: loads.first.directory,
    faults: nemesis.counts,
    tookMs: healed - begun,
    equalAfterMs: trouble === undefined ? ms : undefined,
    trouble,
  };
}

/** All workloads of a check. */
class Loads implements AsyncDisposable {
  readonly first: Workload;
  readonly #others: readonly Workload[];

  constructor(
    cluster: CheckedCluster,
    { workload, clients, seed, rate, api }: Omit<CheckOptions, 'faults'>,
  ) {
    const [first = 'register', ...others] = [workload].flat() as readonly WorkloadName[];
    const share = rate === undefined ? undefined : rate / (1 + others.length);
    const make = (name: WorkloadName): Workload =>
      cluster.workload({ ...workloads[name], clients, seed, rate: share, api });
    this.first = make(first);
    this.#others = others.map(make);
  }

  get history(): History {
    return joinHistories([this.first.history, ...this.#others.map(({ history }) => history)]);
  }

  async each(act: (load: Workload) => Promise<unknown>): Promise<void> {
    await Promise.all([this.first, ...this.#others].map(act));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.each((load) => load.halt());
  }
}

function asClusterError(error: unknown): ClusterError {
  if (error instanceof ClusterError) return error;
  return new ClusterError('E_FAILED', errorMessage(error), { cause: error });
}
