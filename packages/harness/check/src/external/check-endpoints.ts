// Checks an external cluster. Faults come from the user's nemesis command, if there is one, and the
// check's keys are deleted afterward.
import { ClusterError, systemClock } from '@corral/kit';
import { commonCheckKeys, validateCheckOptions } from '../check/options.js';
import type { CheckOptions } from '../check/options.js';
import { addReport } from '../check/etcd-report.js';
import type { ReportedRun } from '../check/etcd-report.js';
import { waitForWrites } from '../check/etcd-target.js';
import { planSeededFaults } from '../check/fault-schedule.js';
import { runWorkloads } from '../check/run.js';
import type { CheckedCluster, EtcdRun, PrepareTarget } from '../check/run.js';
import { requireMatchingLayout } from '../engine/parse-schedule.js';
import { planReplay } from '../engine/runner.js';
import { toRole } from '../engine/schedule.js';
import { defaultWorkloads } from '../check/workloads.js';
import type { WorkloadName } from '../check/workloads.js';
import { withArgumentCheck } from '../arguments/unused-arguments.js';
import { validateCommand } from './validate-command.js';
import type { ClusterInfo } from './resolve-cluster.js';
import type { CommandOptions } from './command.js';
import { ExternalCluster } from './external-cluster.js';
import type { ExternalClusterOptions } from './external-cluster.js';
import { CommandNemesis } from './command-nemesis.js';

/**
 * The default number of requests per second for an external cluster. It is low because others may be using
 * the cluster.
 */
const externalClusterRate = 50;

export type ExternalCheckOptions = Omit<
  CheckOptions,
  'faults' | 'loseQuorum' | 'api' | 'workload'
> & {
  /** The workloads to run. Default: `watch` and `lock` with the v3 API, `register` with the v2 API. */
  readonly workload?: CheckOptions['workload'] | undefined;
  /** The command to run with `start` and `stop` for each fault. Without it, no faults are injected. */
  readonly nemesis?: CommandOptions | undefined;
};

/** What is known about a check before its first write. */
export type ExternalCheckInfo = ClusterInfo & {
  /** The prefix of all keys that the check writes. */
  readonly folder: string;
  readonly workload: readonly WorkloadName[];
  readonly rate: number;
};

export type ExternalCheckRun = ReportedRun & {
  /** The error that kept the check's keys from being deleted, or undefined if they were deleted. */
  readonly left: ClusterError | undefined;
};

/**
 * Runs a check on the external etcd cluster at the given endpoints. Throws `ClusterError` before writing
 * anything if the cluster cannot be checked. Later errors are returned in the result. `onStart` is called
 * once all preconditions are met.
 */
export const checkEndpoints = withArgumentCheck(
  'checkEndpoints',
  [
    {
      endpoints: true,
      api: true,
      prefix: true,
      ca: true,
      cert: true,
      key: true,
      ciphers: true,
      username: true,
      password: true,
    },
    {
      ...commonCheckKeys,
      nemesis: { command: true, log: true, savedLog: true, folder: true, environment: true },
    },
    true,
  ],
  checkExternalCluster,
);

async function checkExternalCluster(
  access: ExternalClusterOptions,
  options: ExternalCheckOptions,
  onStart: (info: ExternalCheckInfo) => void = () => undefined,
): Promise<ExternalCheckRun> {
  const { rate = externalClusterRate, nemesis: command, ...rest } = options;
  validateCheckOptions({ ...rest, rate });
  if (command !== undefined) validateCommand(command);
  await using cluster = await ExternalCluster.connect(access);
  const { info, keyPrefix, waitFor } = cluster;
  const workload = [options.workload ?? defaultWorkloads(info.api)].flat();
  const targets = info.members.map(({ name }) => name);
  const layout = { targets, diskTargets: [], others: [], central: [] };
  const { schedule } = options;
  if (schedule?.rounds.some(({ faults }) => faults.length > 0) === true)
    throw new ClusterError(
      'E_CONFIG',
      "cannot replay the schedule's faults: only --nemesis reaches an external cluster",
    );
  if (schedule !== undefined)
    requireMatchingLayout(schedule, layout, command === undefined ? [] : ['nemesis']);
  onStart({ ...info, folder: keyPrefix, workload, rate });
  const nemesis = command && new CommandNemesis(command, cluster, options);
  const checked: CheckedCluster = {
    waitFor,
    heal: async () => nemesis?.heal(),
    workload: (workloadOptions) => cluster.workload(workloadOptions),
  };
  const prepare: PrepareTarget = ({ violated, clients, hasAnomaly }) => ({
    target: {
      layout,
      clients,
      hasAnomaly,
      steps: nemesis === undefined ? {} : { nemesis: nemesis.toStep(violated) },
      findPrimaries: async () => [(await nemesis?.waitUntilHealthy(violated))?.leader ?? []].flat(),
      async waitUntilReady(after) {
        const since = systemClock.now();
        await nemesis?.waitUntilHealthy(violated);
        await waitForWrites({ clients, violated }, { since, after });
      },
    },
    plan:
      schedule === undefined
        ? planSeededFaults(
            { ...options, faults: nemesis === undefined ? [] : ['kill'] },
            { central: targets.length, victimsMax: 1 },
            ({ restMs, holdMs, victims }) => ({
              step: 'nemesis',
              nodes: victims.map(toRole),
              restMs,
              holdMs,
              faults: [],
            }),
          )
        : planReplay(schedule),
  });
  let cleanupError: ClusterError | undefined;
  let run: EtcdRun;
  try {
    run = await runWorkloads(checked, { ...rest, workload, rate, api: info.api }, prepare);
  } finally {
    await cluster.deleteKeys().catch((error: unknown) => {
      if (!(error instanceof ClusterError)) throw error;
      cleanupError = error;
    });
  }
  return { ...addReport(run), left: cleanupError };
}
