// The interface between `corral check run` and its targets: etcd on a Corral cluster, an external etcd, and the
// user's service.
import { toLimit } from '@corral/check/check';
import type {
  CheckResult,
  CheckRun,
  EvaluatedRun,
  Gap,
  HistoryResult,
  Note,
  ObservedEtcdRun,
  Rerun,
  RunFacts,
  Schedule,
  WorkloadName,
} from '@corral/check/check';
import type { ApiName } from '@corral/cluster';
import type { Redactor } from '@corral/kit';
import type { ProgressReporter } from '../../render/progress.js';
import type { CommonOptions } from '../../options/output-format.js';

export type CheckFlags = CommonOptions & {
  readonly workload?: string;
  readonly faults?: string;
  readonly time?: string;
  readonly seed?: string;
  readonly clients: string;
  readonly rate?: string;
  readonly loseQuorum?: boolean;
  readonly out?: string;
  readonly fresh?: boolean;
  readonly central?: string;
  readonly runtime?: string;
  readonly api?: string;
  readonly store?: string;
  readonly failover?: string;
  readonly client?: string;
  readonly probe?: readonly string[];
  readonly unit?: readonly string[];
  readonly recoveryCommand?: string;
  readonly config?: string;
  readonly compose?: readonly string[];
  readonly keepPorts?: boolean;
  readonly corrupt?: string;
  readonly schedule?: string;
  readonly repeat?: string;
  readonly recoveryTime?: string;
  readonly requestTimeout?: string;
  readonly shrinkTime?: string;
  readonly endpoints?: string;
  readonly nemesis?: string;
  readonly prefix?: string;
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly user?: string;
};

/** Whether the check is of the user's service, and not of etcd. */
export function isServiceCheck({ client, probe }: CheckFlags): boolean {
  return (client ?? probe) !== undefined;
}

export const externalOnlyOptions = ['nemesis', 'prefix', 'cacert', 'cert', 'key', 'user'] as const;

export type CheckParams = {
  /** If undefined, the default workloads for the API are used. */
  readonly workload: readonly WorkloadName[] | undefined;
  readonly api: ApiName | undefined;
  readonly timeMs: number;
  readonly seed: number;
  readonly clients: number;
  readonly rate: number | undefined;
  readonly schedule: Schedule | undefined;
};

export type EtcdOutcome = ObservedEtcdRun & {
  /** The recorded histories: one for each entry of `apis`, or a single history if `apis` is absent. */
  readonly histories: readonly CheckRun['history'][];
  /** The result of the only history, if it is already known. */
  readonly result?: HistoryResult;
  /** The etcd APIs that the clients used. Only the default check sets this field. */
  readonly apis?: readonly ApiName[];
  readonly notes?: readonly Note[];
  readonly workload: readonly WorkloadName[];
  /** The command line that generates the same faults again. Undefined for a replay. */
  readonly reproduceCommand: string | undefined;
  readonly replayCommand: string;
  /** Identifies the code under test. Unknown for an external cluster. */
  readonly code?: string;
};

export type CheckedHistory = {
  readonly history: CheckRun['history'];
  readonly result: HistoryResult;
};

export type CheckOutcome = EvaluatedRun & {
  readonly result: CheckResult;
  /** The histories in the order of the details' `apis`. They and `facts` are what `result` is made of. */
  readonly parts: readonly CheckedHistory[];
  readonly facts: RunFacts;
  /** The command line that replays a schedule, once `--schedule FILE` is appended. */
  readonly replayCommand: string;
  /** The value of `--config`, or of the first `--compose`, in that command. */
  readonly clusterFile?: string | undefined;
  readonly composeProfiles?: string | undefined;
  /** A wait that is probably long enough for the reruns of this failure, if it is shorter than the check's. */
  readonly shortRecoveryMs?: number | undefined;
};

export type CheckOutput = {
  readonly progress: ProgressReporter;
  /** The results directory. */
  readonly dir: string;
  /** Masks all output of the check. A target adds the secrets that it passes on. */
  readonly redactor: Redactor;
};

export interface CheckTarget {
  /** Prints the plan and runs the check. */
  run(): Promise<CheckOutcome>;
  /** Present only on a cluster that the check has booted, because a rerun deletes the data. */
  readonly rerun?:
    | ((
        ...args: [...Parameters<Rerun<CheckOutcome>>, shortRecoveryMs?: number]
      ) => Promise<CheckOutcome>)
    | undefined;
  /** Writes the last lines of each node's log to `dir`. */
  writeLogs?(dir: string): Promise<void>;
  /** Writes the page of the members' Raft events to `dir`. Returns its path if it was saved, and never rejects. */
  saveRaftTrace?(dir: string, outcome: CheckOutcome): Promise<string | undefined>;
  close?(): Promise<void>;
}

export function formatSharedOptions(
  { seed, clients, rate, timeMs }: Pick<CheckParams, 'timeMs' | 'seed' | 'clients' | 'rate'>,
  time: string | undefined,
): readonly string[] {
  return [
    `--time ${time ?? `${timeMs / 1_000}s`} --seed ${seed} --clients ${clients}`,
    ...(rate === undefined ? [] : [`--rate ${rate}`]),
  ];
}

/** Returns the gap for members whose data is not compared, if there are any. */
export function describeUncomparedMembers(
  names: readonly string[],
  reason: string,
): readonly Gap[] {
  return names.length === 0 ? [] : [toLimit(`the data of ${joinWithAnd(names)}`, reason)];
}

/** Joins a list as in "kill, partition and pause". */
export function joinWithAnd(items: readonly string[]): string {
  return items.join(', ').replace(/, ([^,]*)$/, ' and $1');
}
