// The options of a check, and their validation.
import { ClusterError } from '@corral/kit';
import type { Step } from '@corral/kit';
import type { ApiName } from '../store/store-apis.js';
import type { Schedule } from '../engine/schedule.js';
import { allCheckFaultKinds } from '../faults.js';
import type { CheckFaultKind } from './fault-schedule.js';
import type { WorkloadName } from './workloads.js';

export type CheckOptions = {
  /** The workload to run. If several are listed, they run concurrently, each with its own clients. */
  readonly workload: WorkloadName | readonly WorkloadName[];
  /** The fault kinds to inject. If empty, only the clients run. */
  readonly faults: readonly CheckFaultKind[];
  /** Replays these rounds in full, instead of generating any from `faults`. */
  readonly schedule?: Schedule | undefined;
  readonly timeMs: number;
  readonly seed: number;
  /** Requests per second, across all clients. */
  readonly rate?: number | undefined;
  /** The number of clients per workload. */
  readonly clients: number;
  /** The etcd API that the clients use. Default: the API that the cluster's store is configured for. */
  readonly api?: ApiName | undefined;
  /** Allows faults on so many nodes that the cluster loses quorum. It must still recover afterward. */
  readonly loseQuorum?: boolean;
  readonly onProgress?: (step: Step) => void;
  /** Stops the faults early. The history recorded so far can still be checked. */
  readonly signal?: AbortSignal;
  /** Whether a member has crashed, which ends the check early. The caller must report the crash. */
  readonly hasCrashed?: (() => Promise<boolean>) | undefined;
};

/** The names of the check options that apply both to Corral's own clusters and to external clusters. */
export const commonCheckKeys = {
  workload: true,
  schedule: true,
  timeMs: true,
  seed: true,
  rate: true,
  clients: true,
  onProgress: true,
  signal: true,
  hasCrashed: true,
} as const;

/** The maximum number of operations in one check. All operations stay in memory until the history is checked. */
const operationsMax = 5_000_000;
const timeMsMin = 1_000;

/** Throws `ClusterError` E_CONFIG if the duration, the rate, the number of clients or a fault kind is invalid. */
export function validateCheckOptions({
  timeMs,
  rate,
  clients,
  faults = [],
}: Pick<CheckOptions, 'timeMs' | 'rate' | 'clients'> &
  Partial<Pick<CheckOptions, 'faults'>>): void {
  const fail = (message: string): never => {
    throw new ClusterError('E_CONFIG', message);
  };
  if (!(timeMs >= timeMsMin)) fail(`a check of ${timeMs} ms is too short: the minimum is 1 s`);
  if (rate !== undefined && !(rate > 0))
    fail(`a rate of ${rate} operations per second is invalid: it must be greater than 0`);
  if (!(Number.isInteger(clients) && clients > 0 && clients <= 1_000)) {
    fail(`cannot run ${clients} clients: the number must be from 1 to 1000`);
  }
  const expectedOperations = ((rate ?? 0) * timeMs) / 1_000;
  if (expectedOperations > operationsMax) {
    fail(
      `${rate ?? 0} operations per second for ${timeMs / 1_000} s exceed the limit of ${operationsMax} ` +
        'operations per check: use a shorter time or a lower rate',
    );
  }
  const unknownKind = faults.find((kind) => !allCheckFaultKinds.includes(kind));
  if (unknownKind === undefined) return;
  fail(`unknown fault "${unknownKind}"; expected one of: ${allCheckFaultKinds.join(' ')}`);
}
