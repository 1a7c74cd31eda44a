// Wraps the user's units as a `CheckedService`, which is the target of a fault schedule.
import { isDeepStrictEqual } from 'node:util';
import {
  describeSlowness,
  measureCpuShare,
  openScope,
  recoveryTimeoutMs,
} from '@corral/check/service';
import type {
  CheckedService,
  ContainerObserver,
  ServiceLayout,
  UnitFailure,
} from '@corral/check/service';
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import { listSharedDisks } from '../../model/plan/compose-data.js';
import { selectRules } from '../../model/plan/node-rules.js';
import type { Environment } from '../../model/runtime/provider.js';
import { openComposeProject } from './compose-service.js';
import { requireInjectableFaults } from './injectable-faults.js';
import type { FaultSelection } from './injectable-faults.js';
import { requirePublishedAddress } from './published-address.js';
import type { HostCluster } from './service-cluster.js';
import { findLayout, findUserPrograms } from './service-layout.js';
import { listLoggedErrors } from './service-logs.js';
import { ServiceRecovery } from './service-recovery.js';
import { UnitExitReader } from './unit-exits.js';
import { describeUnitFailures, findUnitFailure } from './unit-failures.js';
import { UnitOperator } from './unit-operator.js';

export type ServiceSelection = {
  /**
   * The service's units, such as `db`, `db,proxy` or `['db.service', 'proxy']`. Default: on a temporary cluster, all
   * your units that keep running and that fleet cannot move, and on other clusters, your only unit that keeps running.
   */
  readonly unit?: string | readonly string[] | undefined;
  readonly recoveryMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

type OpenOptions = ServiceSelection &
  FaultSelection & {
    readonly environment?: Environment;
    /** Called during the wait when further units have failed or are being restarted. */
    readonly onUnitFailure?: (failure: UnitFailure) => void;
  };

type WaitOptions = ServiceSelection & {
  readonly environment: Environment;
  readonly report: (failure: UnitFailure | undefined) => void;
};

/** RabbitMQ, for example, does not write the record of a new queue at once, and a sync cannot save it before that. */
const flushMs = 3_000;
const watchIntervalMs = 1_000;
/** A unit counts as running only after some seconds, so a shorter wait could fail although the unit is healthy. */
const startMsMin = 5_000;

/**
 * Returns the selected units as a `CheckedService`, once they run on all their nodes. Throws ClusterError
 * E_CONFIG, E_FAILED or E_FAULT_UNAVAILABLE.
 */
export async function openService(
  cluster: HostCluster,
  options: OpenOptions,
): Promise<CheckedService> {
  const { environment = {}, signal } = options;
  const reportedUnits = new Set<string>();
  const report = (failure: UnitFailure | undefined): void => {
    if (failure === undefined || failure.units.every((unit) => reportedUnits.has(unit))) return;
    for (const unit of failure.units) reportedUnits.add(unit);
    options.onUnitFailure?.(failure);
  };
  const layout = await waitForService(cluster, { ...options, environment, report });
  await requireInjectableFaults(cluster, layout, options);
  const { plan } = cluster;
  const addresses: Record<string, Record<number, string>> = {};
  for (const { node, port } of plan.publishedPorts ?? [])
    (addresses[node] ??= {})[port] = requirePublishedAddress(plan, node, port).address;
  const compose = plan.compose && openComposeProject(cluster, layout, environment, options);
  const operator = compose?.operator ?? new UnitOperator(cluster, layout);
  const recovery = new ServiceRecovery(cluster, operator, signal);
  const requiredUnits = layout.services.flatMap(({ unit, mustRun }) => (mustRun ? unit : []));
  const exits = new UnitExitReader(cluster, layout, environment);
  // The clients keep this object, so it is updated in place when a fault has changed an address.
  const nodeAddresses: Record<string, string> = {};
  const readAddresses = (): void => {
    for (const { name, address } of cluster.plan.nodes) nodeAddresses[name] = address;
  };
  readAddresses();
  return {
    ...(compose?.containers ?? withoutContainers(layout)),
    layout: compose?.layout ?? layout,
    addresses,
    flushMs: layout.diskTargets.length === 0 ? 0 : flushMs,
    nodeAddresses,
    ...(await findUserPrograms(cluster)),
    measureCpuShare,
    listMarks: () => cluster.timeline.marks,
    findUnitFailure: () => findUnitFailure(cluster, environment, requiredUnits),
    findClues: async (since) => [
      ...((await compose?.findClues()) ?? []),
      ...(await listLoggedErrors(cluster, environment, layout, since)),
    ],
    syncDisks: () => syncDisks(cluster, layout.diskTargets),
    inject: (spec, injectOptions) =>
      exits.during(spec, () => recovery.inject(spec, injectOptions)).finally(readAddresses),
    heal: (faults) => recovery.heal(faults),
    workload: (workloadOptions) => cluster.workload(workloadOptions),
    restoreUnit: (...args) => recovery.restoreUnit(...args),
    readExits: (node) => exits.read(node),
  };
}

function withoutContainers({ diskTargets }: ServiceLayout): ContainerObserver {
  const listNone = () => Promise.resolve([]);
  return {
    listJobs: listNone,
    listDataNodes: () => Promise.resolve(diskTargets),
    listPowerSets: listNone,
    listServerNodes: listNone,
    requireRoom: () => Promise.resolve(),
    endRound: () => undefined,
    skipRestartDelays: () => Promise.resolve(false),
    findUnhealthy: listNone,
    listNotes: () => [],
  };
}

/** The default selection can change during the wait, as when a setup job completes and lets other units start. */
async function waitForService(cluster: HostCluster, options: WaitOptions): Promise<ServiceLayout> {
  const deadline = systemClock.now() + (options.recoveryMs ?? recoveryTimeoutMs);
  let layout = await waitForLayout(cluster, options, deadline);
  for (;;) {
    using scope = openScope(options.signal);
    const { signal } = scope;
    const within = Math.max(startMsMin, Math.round(deadline - systemClock.now()));
    const waits = Object.entries(layout.nodesByUnit).map(([unit, nodes]) =>
      cluster.waitFor.unit(unit, { nodes, within, signal }),
    );
    const current = await Promise.race([
      Promise.all(waits).then(
        () => findLayout(cluster, options.unit),
        async (error: unknown) => {
          throw hasErrorCode(error, 'E_TIMEOUT')
            ? await toSlowStartError(cluster, error, options)
            : error;
        },
      ),
      watchUnits(cluster, layout, { ...options, signal }),
    ]);
    if (isDeepStrictEqual(current, layout) || systemClock.now() > deadline) return current;
    layout = current;
  }
}

/** A unit that is still starting may go on to start the selected ones. */
async function waitForLayout(
  cluster: HostCluster,
  options: WaitOptions,
  deadline: number,
): Promise<ServiceLayout> {
  const { unit, environment, report, signal } = options;
  for (;;) {
    try {
      return await findLayout(cluster, unit);
    } catch (error) {
      if (!(error instanceof ClusterError) || error.code !== 'E_CONFIG') throw error;
      if (error.details['isStarting'] !== true)
        throw addUnitFailure(error, await findUnitFailure(cluster, environment));
      if (systemClock.now() > deadline) throw await toSlowStartError(cluster, error, options);
      report(await findUnitFailure(cluster, environment));
      await systemClock.sleep(watchIntervalMs, { signal });
    }
  }
}

/** A unit that has failed may have kept the selected ones from starting. */
function addUnitFailure(error: ClusterError, failure: UnitFailure | undefined): ClusterError {
  if (failure === undefined) return error;
  const { code, message, remedies, details } = error;
  return new ClusterError(code, `${message}; ${failure.text}`, {
    remedies,
    details: { ...details, log: failure.log },
  });
}

async function toSlowStartError(
  cluster: HostCluster,
  cause: unknown,
  { environment, recoveryMs = recoveryTimeoutMs }: WaitOptions,
): Promise<ClusterError> {
  const headline = `the service has not started within ${recoveryMs / 1_000} s, but ${describeSlowness()}`;
  const { text, log } = await describeUnitFailures(cluster, environment);
  // The error of a wait continues with its unit's state and log, which matter if that unit has simply exited.
  const [reason = '', ...lines] = errorMessage(cause).split(/:?\n/);
  return new ClusterError('E_FAILED', `${headline}: ${text && `${text}; `}${reason}`, {
    cause,
    details: { log: text === '' ? lines : log },
    remedies: [
      'increase --recovery-time, or the option "recoveryMs" in a test',
      'fix the cause that the log shows',
    ],
  });
}

/** Throws when systemd has given up on a unit, and returns the new layout when the selected units have changed. */
async function watchUnits(
  cluster: HostCluster,
  layout: ServiceLayout,
  { unit, environment, report, signal }: WaitOptions,
): Promise<ServiceLayout> {
  for (;;) {
    // Any unit is reported, because the selected ones may be waiting for it.
    const units = Object.keys(layout.nodesByUnit);
    const failure = await findUnitFailure(cluster, environment, units, { includesOthers: true });
    if (failure?.hasGivenUp === true) throw failure.error;
    report(failure);
    await systemClock.sleep(watchIntervalMs, { signal });
    // A service that exits with 0 leaves nothing to select. The wait then times out with that unit's log.
    const current = await findLayout(cluster, unit).catch(() => layout);
    if (!isDeepStrictEqual(current, layout)) return current;
  }
}

/** Names each disk, because a plain `sync` would also flush the disks of other clusters on this host. */
async function syncDisks(cluster: HostCluster, targets: readonly string[]): Promise<void> {
  const syncs = cluster.plan.nodes.map(async (node) => {
    const shared = listSharedDisks(cluster.plan, node);
    // A node that shares a disk can lose power with a target.
    if (shared.length === 0 && !targets.includes(node.name)) return;
    const paths = [...selectRules(cluster.plan.disk, node), ...shared].map(({ path }) => path);
    const { code, stderr } = await cluster.exec(node.name, ['sync', '--file-system', ...paths]);
    if (code !== 0)
      throw new ClusterError('E_FAILED', `cannot sync the disks of ${node.name}: ${stderr.trim()}`);
  });
  await Promise.all(syncs);
}
