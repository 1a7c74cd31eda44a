// Implements `corral wait`, which waits for a condition and describes the cluster's state if it
// times out.
import {
  UnitProbe,
  canUseQuickFailover,
  describeProblems,
  describeWriteProblems,
  explainMissing,
  hasConnectedLeader,
  hasKey,
  isCentral,
  nameFlag,
} from '@corral/cluster';
import type { Cluster, ClusterStatus } from '@corral/cluster';
import { isInState, unitStates, describeUnitLocation, withUnitType } from '@corral/cluster/fleet';
import { ClusterError, errorMessage, poll, systemClock } from '@corral/kit';
import { suggestQuickFailover } from '@corral/check';
import type { Context } from '../context/context.js';
import { printOut } from '../context/context.js';
import { UsageError } from '../render/error.js';
import { printObject } from '../render/objects.js';
import { readOutputFormat } from '../options/output-format.js';
import type { CommonOptions } from '../options/output-format.js';
import { readDuration, createProgress } from '../options/options.js';
import type { StatusView } from '../render/status.js';
import { extractClusterName, openCluster } from '../options/select-cluster.js';
import { confirmHealth, loadStatusView } from '../status-view/report.js';

export type WaitFlags = CommonOptions & { readonly for: string; readonly timeout: string };

type Condition = (status: ClusterStatus) => boolean | Promise<boolean>;

const conditions: Readonly<Record<string, Condition>> = {
  ready: (status) => status.state === 'healthy',
  leader: hasConnectedLeader,
  converged: (status) =>
    status.nodes.every((node) => node.slowToAnswer !== true) &&
    new Set(appliedIndexes(status)).size === 1,
};

/** Throws ClusterError E_TIMEOUT, with the cluster's current state, if the condition is not met in time. */
export async function runWait(
  arg: string | undefined,
  rawFlags: WaitFlags,
  context: Context,
): Promise<void> {
  const isCondition = arg === undefined || Object.hasOwn(conditions, arg);
  const { rest, options } = extractClusterName(isCondition ? [] : [arg], rawFlags, context);
  const flags = { ...options, for: (isCondition ? arg : rest[0]) ?? rawFlags.for };
  const format = readOutputFormat(flags);
  const timeoutMs = readDuration('--timeout', flags.timeout);
  const cluster = await openCluster(undefined, flags, context);
  const unit = parseUnitCondition(flags.for, cluster, context);
  const isMet: Condition =
    unit === undefined ? parseCondition(flags.for, cluster) : () => isUnitInState(cluster, unit);
  const progress = createProgress(flags, context, `corral wait ${flags.for}`);
  const waiting = poll(
    async () => {
      const current = await cluster.status({ units: false });
      if (!(await isMet(current))) return undefined;
      if (flags.for !== 'ready') return current;
      // Confirm with the full status, because the status without units misses some problems of services.
      const full = await cluster.status();
      return (await isMet(full)) ? full : undefined;
    },
    // A unit condition has its own polling intervals, because each check may start a program on each node.
    {
      clock: systemClock,
      what: flags.for,
      timeoutMs,
      signal: context.signal,
      ...(unit && { intervalMs: 100, intervalMaxMs: 500 }),
    },
  );
  const status = await progress
    .during(`waiting for ${flags.for}`, waiting)
    .catch(async (error: unknown) => {
      context.signal.throwIfAborted();
      if (!(error instanceof Error) || error.name === 'AbortError') throw error;
      context.abandonStalledWaits?.();
      const unitPlacement = unit === undefined ? [] : await describeUnitPlacement(cluster, unit);
      const unitDetails = unit === undefined ? '' : `\n${await unit.probe.describe(unit.state)}`;
      const view = await loadStatusView(cluster);
      const isStopped = view.status.state === 'stopped';
      const advice = isStopped
        ? ''
        : suggestQuickFailover(timeoutMs, canUseQuickFailover(cluster.plan));
      const currentState = [...unitPlacement, describeState(view)].join('; ');
      throw new ClusterError(
        'E_TIMEOUT',
        `timed out after ${flags.timeout} waiting for "${flags.for}"; current state: ${currentState}${advice}${unitDetails}`,
        {
          cause: error,
          remedies: [
            isStopped ? `corral start ${cluster.name}` : `corral status${nameFlag(cluster.name)}`,
          ],
        },
      );
    });
  if (format === 'table') printOut(context, `${flags.for}\n`);
  else if (flags.for === 'ready') await printObject(context, format, status);
  else await printObject(context, format, await confirmHealth(cluster, status));
}

function parseCondition(condition: string, cluster: Cluster): Condition {
  if (/^key\/./.test(condition)) {
    return (status) => hasKey(cluster.plan, status, condition.slice('key'.length));
  }
  const builtin = Object.hasOwn(conditions, condition) ? conditions[condition] : undefined;
  if (builtin !== undefined) return builtin;
  throw new UsageError(
    `--for ${condition}: expected ready, leader, converged, key/PATH or unit/UNIT=STATE`,
  );
}

type UnitCondition = { readonly name: string; readonly state: string; readonly probe: UnitProbe };

/** Parses a condition such as `unit/web@1=running`. Throws UsageError for an unknown state. */
function parseUnitCondition(
  condition: string,
  cluster: Cluster,
  { environment }: Context,
): UnitCondition | undefined {
  const [, name, state = ''] = /^unit\/([^=]+)=(.*)$/.exec(condition) ?? [];
  if (name === undefined) return undefined;
  const unit = withUnitType(name);
  if (unitStates.includes(state))
    return { name: unit, state, probe: new UnitProbe(cluster, unit, environment) };
  throw new UsageError(
    `--for ${condition}: the unit state must be one of: ${unitStates.join(', ')}`,
  );
}

/**
 * Whether the unit is in the requested state. Uses fleet's registry if the unit is registered there, and
 * queries the nodes otherwise.
 */
async function isUnitInState(
  cluster: Cluster,
  { name, state, probe }: UnitCondition,
): Promise<boolean> {
  try {
    const unit = await cluster.fleet().unit(name);
    if (unit !== undefined) return isInState(unit, state);
  } catch {
    // fleet's registry cannot be read, so the unit may or may not belong to fleet. Query the nodes only if a
    // cloud-config lists the unit, which shows that fleet does not manage it.
    if (probe.configuredNodes.length === 0) return false;
  }
  return probe.isInState(state);
}

/** Describes where fleet has scheduled the unit. Returns an empty list if fleet is not involved. */
async function describeUnitPlacement(
  cluster: Cluster,
  { name, probe }: UnitCondition,
): Promise<readonly string[]> {
  const isConfigured = probe.configuredNodes.length > 0;
  try {
    const fleet = await cluster.fleet().status();
    const isFleetUnit = fleet.units.some((unit) => unit.name === name);
    const mayBeFleetUnit = fleet.nodes.length > 0 && !isConfigured;
    return isFleetUnit || mayBeFleetUnit ? [describeUnitLocation(fleet, name)] : [];
  } catch (error) {
    return isConfigured ? [] : [`cannot determine where ${name} runs: ${errorMessage(error)}`];
  }
}

/**
 * Summarizes the cluster's state for the timeout error. For example: "degraded, leader n1, applied n1:41
 * n3:41, n2 killed 12 s ago by fault #2".
 */
function describeState(view: StatusView): string {
  const { status } = view;
  const applied = status.nodes.flatMap(({ name, raft }) =>
    raft === null ? [] : [`${name}:${raft.applied}`],
  );
  const workers = status.nodes.filter((node) => !isCentral(node) && node.state !== 'running');
  const missing = explainMissing(view).missing.filter(({ node }) =>
    status.nodes.every(({ name, unreachable }) => name !== node || unreachable === undefined),
  );
  return [
    status.state,
    ...describeWriteProblems(status),
    ...describeProblems(status),
    describeLeader(status),
    ...(applied.length === 0 ? [] : [`applied ${applied.join(' ')}`]),
    ...missing.map(({ node, why: reason }) => `${node} ${reason}`),
    ...workers.map(({ name, state }) => `${name} ${state}`),
  ].join(', ');
}

function describeLeader(status: ClusterStatus): string {
  const isConnected = hasConnectedLeader(status);
  if (status.leader === null) return isConnected ? 'the leader is not a node' : 'no leader';
  return `leader ${status.leader}${isConnected ? '' : ' without a confirmed majority'}`;
}

function appliedIndexes({ nodes }: ClusterStatus): readonly number[] {
  return nodes.flatMap((node) => (node.raft === null ? [] : [node.raft.applied]));
}
