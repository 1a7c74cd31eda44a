// Wraps one of the user's units as a `CheckedService`, which is the target of a fault schedule.
import type { Timeline } from '@corral/check';
import { recoveryTimeoutMs } from '@corral/check/internal/service';
import type { CheckedService, ServiceLayout } from '@corral/check/internal/service';
import { withUnitType } from '@corral/fleet/client';
import { ClusterError, errorMessage, hasErrorCode, systemClock } from '@corral/kit';
import { selectRules } from '../../model/plan/node-rules.js';
import type { Environment } from '../../model/runtime/provider.js';
import { isCentral } from '../../model/status/status.js';
import type { ClusterStatus } from '../../model/status/status.js';
import type { CommandResult } from './exec.js';
import type { ServiceCluster } from './service-cluster.js';
import type { ServiceWaiter } from './service-waiter.js';
import { requirePublishedAddress } from './published-address.js';

export type HostCluster = ServiceCluster &
  Pick<CheckedService, 'inject' | 'heal' | 'workload'> & {
    readonly timeline: Timeline;
    readonly waitFor: Pick<ServiceWaiter, 'unit'>;
    exec(node: string, command: readonly string[]): Promise<CommandResult>;
  };

export type ServiceSelection = {
  /** The service's unit, such as `db` or `db.service`. Default: your only unit that keeps running. */
  readonly unit?: string | undefined;
  readonly recoveryMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

/**
 * How often `restoreUnit` repeats the start of a unit. A unit without a restart policy may fail while its
 * peers are still down.
 */
const startIntervalMs = 10_000;
const quotedLogLines = 20;
/**
 * Starts the unit that is named in `$0`. `reset-failed` also lifts systemd's limit on starts, which repeated
 * kills can reach.
 */
const startScript = 'systemctl reset-failed -- "$0"; systemctl start --no-block -- "$0"';

/**
 * Returns the selected unit as a `CheckedService`, once it runs on all its nodes. Throws ClusterError
 * E_CONFIG or E_FAILED.
 */
export async function openService(
  cluster: HostCluster,
  selection: ServiceSelection,
): Promise<CheckedService> {
  const layout = await findLayout(cluster, selection.unit);
  const { unit, targets } = layout;
  const { recoveryMs: within = recoveryTimeoutMs, signal } = selection;
  await cluster.waitFor.unit(unit, { nodes: targets, within, signal }).catch((error: unknown) => {
    if (!hasErrorCode(error, 'E_TIMEOUT')) throw error;
    throw new ClusterError(
      'E_FAILED',
      `the service does not run even without faults: ${errorMessage(error)}`,
      { cause: error },
    );
  });
  const { plan } = cluster;
  const addresses: Record<string, Record<number, string>> = {};
  for (const { node, port } of plan.publishedPorts ?? [])
    (addresses[node] ??= {})[port] = requirePublishedAddress(plan, node, port).address;
  return {
    layout,
    addresses,
    findUnitFailure: (environment) => findUnitFailure(cluster, unit, environment),
    syncDisks: () => Promise.all(layout.diskTargets.map((node) => syncDisks(cluster, node))),
    inject: (spec, options) => cluster.inject(spec, options),
    heal: (faults) => cluster.heal(faults),
    workload: (options) => cluster.workload(options),
    restoreUnit: (...args) => restoreUnit(cluster, unit, ...args),
  };
}

async function findLayout(
  cluster: HostCluster,
  requestedUnit: string | undefined,
): Promise<ServiceLayout> {
  const { plan } = cluster;
  const nodes = (await cluster.status()).nodes.filter(({ removed }) => removed !== true);
  const downNode = nodes.find(({ state }) => state !== 'running');
  if (downNode !== undefined) {
    throw new ClusterError(
      'E_FAILED',
      `cannot find the nodes of the service while ${downNode.name} is ${downNode.state}`,
      {
        remedies: ['start all nodes, and heal their faults first'],
      },
    );
  }
  const unit = selectUnit(nodes, requestedUnit);
  const fleetUnit = await cluster
    .fleet()
    .unit(unit)
    .catch(() => undefined);
  if (fleetUnit?.places.length === 1) {
    throw new ClusterError(
      'E_CONFIG',
      `a schedule needs fixed targets, but fleet may move ${unit} to another node`,
      {
        remedies: ['start the unit from a cloud-config'],
      },
    );
  }
  const otherNodes = nodes.filter(({ userUnits = [] }) =>
    userUnits.every(({ name, state }) => name !== unit || state === 'skipped'),
  );
  const targets = nodes.filter((node) => !otherNodes.includes(node)).map(({ name }) => name);
  const diskNodes = plan.nodes.filter((node) => selectRules(plan.disk, node).length > 0);
  return {
    unit,
    targets,
    diskTargets: diskNodes.map(({ name }) => name).filter((name) => targets.includes(name)),
    others: otherNodes.map(({ name }) => name),
    central: otherNodes.filter(isCentral).map(({ name }) => name),
    partitionLimit:
      plan.runtime === 'process'
        ? 'only container nodes can cut the connections of your programs'
        : undefined,
  };
}

function selectUnit(nodes: ClusterStatus['nodes'], requestedUnit: string | undefined): string {
  const units = nodes.flatMap(({ userUnits = [] }) => userUnits);
  const matches = units.filter(({ name, state }) =>
    requestedUnit === undefined
      ? !['completed', 'skipped', 'stopped'].includes(state)
      : name === withUnitType(requestedUnit) && state !== 'skipped',
  );
  const [unit, secondUnit] = new Set(matches.map(({ name }) => name));
  if (unit !== undefined && secondUnit === undefined) return unit;
  const problem =
    requestedUnit === undefined
      ? 'cannot tell which unit is the service'
      : `no node has started the unit "${requestedUnit}"`;
  const names = [...new Set(units.map(({ name }) => name))].join(', ');
  throw new ClusterError('E_CONFIG', `${problem}; your units: ${names || 'none'}`, {
    remedies: [
      names === ''
        ? 'start the service from a cloud-config'
        : 'name one of them with --unit, or with the option "unit" in a test',
    ],
  });
}

async function findUnitFailure(
  cluster: HostCluster,
  unit: string,
  environment: Environment,
): Promise<ClusterError | undefined> {
  const node = (await cluster.status()).nodes.find(({ userUnits = [] }) =>
    userUnits.some(
      ({ name, problem }) => name === unit && (problem === 'failed' || problem === 'restart-loop'),
    ),
  );
  if (node === undefined) return undefined;
  const log = await cluster.access(node, environment).lastLines(unit, quotedLogLines);
  return new ClusterError(
    'E_FAILED',
    `cannot start the check: ${unit} does not stay up on ${node.name}`,
    {
      details: { node: node.name, log },
      remedies: ["fix the cause that the unit's log shows"],
    },
  );
}

/** Names each disk, because a plain `sync` would also flush the disks of other clusters on this host. */
async function syncDisks(cluster: HostCluster, name: string): Promise<void> {
  const { nodes, disk } = cluster.plan;
  const disks = nodes.flatMap((node) => (node.name === name ? selectRules(disk, node) : []));
  const paths = disks.map(({ path }) => path);
  const { code, stderr } = await cluster.exec(name, ['sync', '--file-system', ...paths]);
  if (code !== 0)
    throw new ClusterError('E_FAILED', `cannot sync the disks of ${name}: ${stderr.trim()}`);
}

async function restoreUnit(
  cluster: HostCluster,
  unit: string,
  ...[node, withinMs, signal]: Parameters<CheckedService['restoreUnit']>
): Promise<string | undefined> {
  const deadline = systemClock.now() + withinMs;
  for (;;) {
    await cluster.exec(node, ['sh', '-c', startScript, unit]).catch((error: unknown) => {
      throw new ClusterError(
        'E_FAILED',
        `cannot start ${unit} on ${node}: ${errorMessage(error)}`,
        { cause: error },
      );
    });
    try {
      await cluster.waitFor.unit(unit, { nodes: node, within: startIntervalMs, signal });
      cluster.timeline.note(systemClock.now(), `${unit} runs on ${node}`, 'note', [node]);
      return undefined;
    } catch (error) {
      if (!hasErrorCode(error, 'E_TIMEOUT')) throw error;
      if (systemClock.now() < deadline) continue;
      // Extract the unit's state from the timeout message, where it stands between the headline and the unit's log.
      const message = errorMessage(error);
      return message.split(`\n${unit} on ${node}: `)[1]?.split('\n')[0] ?? message;
    }
  }
}
