// The check that runs if no workload, API or fault is chosen. It uses every API, with registers,
// watches and leases, through every member and worker.
import type { History } from '@corral/history-checker';
import type { Layout } from '../engine/layout.js';
import { requireMatchingLayout } from '../engine/parse-schedule.js';
import { planReplay } from '../engine/runner.js';
import { recoveryTimeoutMs } from '../engine/target.js';
import type { NamedStep } from '../engine/target.js';
import type { ApiName } from '../store/store-apis.js';
import type { StoreAddress, WorkloadOptions } from '../workload/options.js';
import type { RecordingClient } from '../workload/recording-client.js';
import { createAudit, defaultCheckRate } from './default-audit.js';
import { listSequences, planDefaultRounds, toNamedStep } from './default-schedule.js';
import type { ScheduleOptions } from './default-schedule.js';
import type { ObservedEtcdRun } from './etcd-report.js';
import { createEtcdTarget } from './etcd-target.js';
import type { EtcdCluster } from './etcd-target.js';
import { joinHistories, shiftToZero } from './histories.js';
import { FinalChecks } from './final-checks.js';
import { monitorLeaders } from './leader-monitor.js';
import type { CheckOptions } from './options.js';
import { runClients } from './run.js';
import type { CheckedCluster, PrepareTarget } from './run.js';
import type { SequenceCluster } from './sequences/sequence.js';
import { workloads } from './workloads.js';

type DefaultCheckOptions = Omit<CheckOptions, 'workload' | 'api'> &
  Pick<WorkloadOptions, 'leaseTtlSeconds' | 'toleratesSnapshotBugs'> &
  ScheduleOptions & {
    readonly apis: readonly ApiName[];
    readonly layout: Layout;
    readonly restartsLeases: boolean;
    readonly members: readonly StoreAddress[];
    /** The addresses of `workers`. */
    readonly proxies: readonly StoreAddress[];
  };

export type DefaultCheckRun = Required<ObservedEtcdRun> & {
  /**
   * The recorded histories. Each etcd API has a separate history, because v2 and v3 number their writes
   * separately.
   */
  readonly histories: ReadonlyMap<ApiName, History>;
};

type DefaultCheckCluster = CheckedCluster &
  EtcdCluster &
  SequenceCluster & {
    recordingClient(options: { readonly apis: readonly ApiName[] }): RecordingClient;
  };

/**
 * The request timeout of most clients. It is shorter than an election, so that the clients keep probing their
 * member during a fault. One client of each node has a longer timeout, so that it makes progress even if the
 * machine is overloaded.
 */
const probeTimeoutMs = 800;

/**
 * Runs the default check, and returns its histories. The cluster must be healthy. Errors after the clients
 * have started are returned in the result, not thrown.
 */
export async function runDefaultCheck(
  cluster: DefaultCheckCluster,
  options: DefaultCheckOptions,
): Promise<DefaultCheckRun> {
  const { apis, members, layout, schedule, seed, rate = defaultCheckRate } = options;
  const client = cluster.recordingClient({ apis });
  const sequences = listSequences(options);
  const stepNames = sequences.map(([name]) => name);
  if (schedule !== undefined) requireMatchingLayout(schedule, layout, stepNames);
  const violations: string[] = [];
  const violationFound = new AbortController();
  const onViolation = (reason: string): void => {
    violations.push(reason);
    violationFound.abort();
  };
  // A compaction would cancel the watch with which `snapshot-install` looks for skipped events.
  let mayCompact = true;
  const withoutCompaction =
    (step: NamedStep): NamedStep =>
    (...args) => {
      mayCompact = false;
      return step(...args).finally(() => (mayCompact = true));
    };
  const prepare: PrepareTarget = (context) => {
    const steps = sequences.map(([name, sequence]): readonly [string, NamedStep] => {
      const step = toNamedStep(sequence, { ...context, cluster, client, onViolation });
      return [name, name === 'snapshot-install' ? withoutCompaction(step) : step];
    });
    return {
      target: {
        ...createEtcdTarget(cluster, layout, context, pinned),
        steps: Object.fromEntries(steps),
      },
      plan: schedule === undefined ? planDefaultRounds(options) : planReplay(schedule),
    };
  };
  const specs = apis.flatMap((api) => listWorkloads(api, options));
  const clientCount = specs.reduce((sum, { clients }) => sum + clients, 0);
  const running = specs.map((spec) => {
    const workloadRate = (rate * spec.clients) / clientCount;
    const workload = cluster.workload({ ...spec, seed, rate: workloadRate, probeTimeoutMs });
    return { ...spec, workload };
  });
  // The workers of a real etcd run its gateway. That avoids a failed member for up to a minute, so it has to serve its
  // clients again only at the end of the check.
  const hasGateways = options.isRealEtcd === true;
  // The clients of a lock may wait for each other for a long time, so they say nothing about their node.
  const pinned = running.filter(
    ({ keys, through }) => keys !== 'lock' && !(hasGateways && through === options.workers),
  );
  using finalChecks = new FinalChecks({
    ...options,
    directory: `${client.directory}-ttl`,
    onViolation,
  });
  const resumeTimeoutMs = (hasGateways ? 2 : 1) * recoveryTimeoutMs;
  const { audit, gaps } = createAudit(options, {
    directory: `${client.directory}-audit`,
    mayCompact: () => mayCompact,
    onViolation,
  });
  try {
    await finalChecks.start();

    using _ = monitorLeaders(members, onViolation);
    const run = await runClients(cluster, options, prepare, {
      workloads: running.map(({ workload }) => workload),
      apis,
      // Allow a long time for the first write. Taking a lock needs several writes within one TTL, which an
      // overloaded machine often misses.
      startTimeoutMs: recoveryTimeoutMs,
      resumeTimeoutMs,
      start: () => audit.start(recoveryTimeoutMs, options.signal),
      halt: (hasRecovered, signal) =>
        hasRecovered ? audit.finish(resumeTimeoutMs, signal) : audit.halt(),
      otherHistories: apis.map((api) => () => client.getSettledHistory(api)),
      finish: (withinMs, signal, isConverged) =>
        Promise.all([
          client.stop(withinMs, signal),
          finalChecks.finish(cluster, withinMs, signal, isConverged),
        ]),
      violated: violationFound.signal,
    });
    // Wait for the requests in flight. A history that lacks one of these writes could look like a violation.
    await client.halt();
    const histories = [...client.histories].map(([api, sequenceHistory]) => {
      const others = running.flatMap((entry) => (entry.api === api ? entry.workload.history : []));
      return [api, shiftToZero(joinHistories([sequenceHistory, ...others]))] as const;
    });
    return {
      ...run,
      histories: new Map(histories),
      violations: [...violations],
      gaps: [...finalChecks.gaps, ...gaps],
      audited: audit.verifiedCount,
    };
  } finally {
    await Promise.all([client.halt(), audit.halt()]);
  }
}

/**
 * Returns the options of the workloads to run on `api`. Each client stays with one node, so that a faulty
 * node blocks only its own clients.
 */
function listWorkloads(
  api: ApiName,
  { members, workers, clients, leaseTtlSeconds, toleratesSnapshotBugs }: DefaultCheckOptions,
): readonly (WorkloadOptions & {
  readonly api: ApiName;
  readonly clients: number;
  readonly through: readonly string[];
})[] {
  const pinTo = (through: readonly string[], count: number) => {
    return { api, through, toleratesSnapshotBugs, clients: Math.max(count, through.length) };
  };
  const memberNames = members.map(({ name }) => name);
  // Send no local reads through a proxy. It spreads requests over the members, so a later read could return
  // older data.
  const throughProxy = { mix: { ...workloads.watch.mix, localGet: 0 }, watchers: 1 };
  return [
    { ...workloads.watch, ...pinTo(memberNames, Math.max(clients, 2 * members.length)) },
    ...(workers.length > 0
      ? [{ ...workloads.watch, ...throughProxy, ...pinTo(workers, 2 * workers.length) }]
      : []),
    ...(api === 'v3'
      ? [{ ...workloads.lock, leaseTtlSeconds, ...pinTo([...memberNames, ...workers], clients) }]
      : []),
  ];
}
