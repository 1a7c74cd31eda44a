// Runs a check on a Corral cluster. A cluster that cannot be checked is rejected, with the
// explanation that `corral status` would give.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  addReport,
  checkLinkFaultKinds,
  commonCheckKeys,
  createEtcdTarget,
  planReplay,
  planSeededFaults,
  requireMatchingLayout,
  runWorkloads,
  toEtcdLayout,
  validateCheckOptions,
} from '@corral/check/check';
import type { CheckFaultKind, CheckOptions, ReportedRun } from '@corral/check/check';
import { parseFault, withArgumentCheck } from '@corral/check';
import {
  allCheckFaultKinds,
  isLinkKind,
  isNodeKind,
  linkFaults,
  needsMachineControl,
  nodeFaults,
} from '@corral/check/faults';
import { ClusterError, systemClock } from '@corral/kit';
import type { Redactor, Remedy } from '@corral/kit';
import type { Cluster } from '../cluster.js';
import { createClusterRedactor } from '../cluster-secrets.js';
import { findCrashes, readMemberLogs } from '../member-logs.js';
import { listUnreachedMembers } from './store-disks.js';
import { formatDiskRemedy, storeDiskRule } from '../../model/reach/disk-remedy.js';
import { requireApi } from '../../model/store-adapters/require-api.js';
import { describeWriteProblems } from '../../model/status/disks.js';
import { describeProblems } from '../../model/status/problems.js';
import { listSlowNodes } from '../../model/status/verdict.js';
import { votersOf } from '../../model/status/status.js';
import {
  addNodesCommand,
  recoveryRemedies,
  explainAbsent,
  nameFlag,
} from '../../model/status/missing-nodes.js';
import type { ClusterStatus } from '../../model/status/status.js';
import type { Environment } from '../../model/runtime/provider.js';
import { storeUnit } from '../../model/store-settings/store-unit.js';

/**
 * Runs a workload on the cluster while injecting faults, and checks the recorded history. Throws ClusterError
 * if the cluster cannot be checked. Problems that occur later are reported in the result. `onStart` is called
 * once the preflight has passed.
 */
export const runCheck = withArgumentCheck(
  'runCheck',
  [true, { ...commonCheckKeys, faults: true, api: true, loseQuorum: true }, true],
  checkCluster,
);

async function checkCluster(
  cluster: Cluster,
  options: CheckOptions,
  onStart?: () => void,
): Promise<ReportedRun> {
  const { status, central, faultyNodesMax: victimsMax } = await preflight(cluster, options);
  const layout = toEtcdLayout(status);
  const { schedule } = options;
  if (schedule !== undefined) requireMatchingLayout(schedule, layout);
  onStart?.();
  const run = await runWorkloads(cluster, options, (context) => ({
    target: createEtcdTarget(cluster, layout, context),
    plan:
      schedule === undefined
        ? planSeededFaults(options, { central, victimsMax })
        : planReplay(schedule),
  }));
  return addReport(run);
}

/**
 * The duration of the fault in `checkFaultSupported`. It matters only if this process dies before
 * healing that fault.
 */
const probeFaultMs = 10_000;

/**
 * Throws ClusterError if the check cannot work. Returns the cluster's status, how many central nodes
 * vote, and how many of them may be faulty at the same time.
 */
export async function preflight(
  cluster: Cluster,
  options: Omit<CheckOptions, 'workload'>,
): Promise<{
  readonly status: ClusterStatus;
  readonly central: number;
  readonly faultyNodesMax: number;
}> {
  validateCheckOptions(options);
  const status = await waitForResponsiveMembers(cluster);
  await checkHealth(cluster, status);
  const voters = votersOf(status.nodes);
  const url = voters[0]?.clientUrls[0];
  if (options.api !== undefined && url !== undefined) {
    await requireApi(cluster.plan, url, options.api);
  }
  const central = voters.length;
  const names = status.nodes.filter(({ removed }) => !removed).map(({ name }) => name);
  const node = voters.map(({ name }) => name).join(',');
  const rounds = options.schedule?.rounds;
  const faults =
    rounds === undefined
      ? options.faults
      : allCheckFaultKinds.filter((kind) =>
          rounds.some((round) => round.faults.some((fault) => fault.kind === kind)),
        );
  for (const kind of faults) {
    if (isNodeKind(kind) && needsMachineControl(kind))
      await cluster.checkFault(parseFault({ kind, node, ...nodeFaults[kind].chooseValues?.(0) }));
    else await checkFaultSupported(cluster, kind, names);
  }
  requireStoreDisks(cluster, status, faults);
  checkSize({ ...options, faults }, { central, tolerates: status.tolerates, name: cluster.name });
  const faultyNodesMax = options.loseQuorum === true ? central : Math.max(1, status.tolerates);
  const riskyIndex = (rounds ?? []).findIndex(
    (round) => new Set(round.faults.flatMap(({ nodes }) => nodes)).size > faultyNodesMax,
  );
  if (riskyIndex >= 0 && options.loseQuorum !== true) {
    throw new ClusterError(
      'E_NO_QUORUM',
      `round ${riskyIndex + 1} of the schedule hits more members than "${cluster.name}" can lose`,
      { remedies: ['check that it recovers from a loss of quorum: --lose-quorum'] },
    );
  }
  return { status, central, faultyNodesMax };
}

function requireStoreDisks(
  { plan }: Cluster,
  { nodes }: ClusterStatus,
  faults: readonly CheckFaultKind[],
): void {
  const fault = faults.find((kind) => kind === 'disk' || kind === 'power-loss');
  if (fault === undefined) return;
  const names = listUnreachedMembers(plan, votersOf(nodes));
  if (names.length === 0) return;
  throw new ClusterError(
    'E_FAULT_UNAVAILABLE',
    `fault ${fault} would miss the real etcd on ${names.join(', ')}, whose data is on no disk`,
    {
      details: { fault },
      remedies: [formatDiskRemedy(storeDiskRule, plan.runtime)],
    },
  );
}

/** Waits until no member is slow to respond, and returns the cluster's full status. A timeout is ignored. */
async function waitForResponsiveMembers(cluster: Cluster): Promise<ClusterStatus> {
  const statusIfAllRespond = (status: ClusterStatus): ClusterStatus | undefined =>
    listSlowNodes(status).length > 0 ? undefined : status;
  await cluster.waitFor.until('all members to respond', statusIfAllRespond).catch(() => undefined);
  return cluster.status();
}

/** Rejects options that would not work on a new cluster with `central` central nodes. Throws ClusterError. */
export function checkBeforeBoot(options: Omit<CheckOptions, 'workload'>, central: number): void {
  validateCheckOptions(options);
  checkSize(options, { central, tolerates: Math.floor((central - 1) / 2), name: undefined });
}

/**
 * Throws ClusterError if the cluster has too few central nodes for the requested faults. `size.name` is
 * undefined if the cluster does not exist yet.
 */
function checkSize(
  { faults, loseQuorum }: Pick<CheckOptions, 'faults' | 'loseQuorum'>,
  size: { readonly central: number; readonly tolerates: number; readonly name: string | undefined },
): void {
  const { central, tolerates, name } = size;
  const subject = name === undefined ? 'the new cluster would have' : `"${name}" has`;
  const sizeText = `${subject} ${central} central node${central === 1 ? '' : 's'}`;
  const growRemedies: readonly Remedy[] =
    name === undefined
      ? ['use three central nodes: --central 3']
      : [
          addNodesCommand('central', 3 - central, name),
          'run the check on a temporary three-node cluster: --fresh',
        ];
  if (loseQuorum !== true && tolerates === 0 && faults.some(makesNodeUnavailable)) {
    throw new ClusterError(
      'E_NO_QUORUM',
      `${sizeText} and cannot tolerate losing one: every fault would stop all writes`,
      {
        remedies: [...growRemedies, 'check that it recovers from a loss of quorum: --lose-quorum'],
      },
    );
  }
  const linkKind = faults.find((kind) => checkLinkFaultKinds.includes(kind));
  if (central > 1 || linkKind === undefined) return;
  throw new ClusterError(
    'E_CONFIG',
    `${sizeText}, but ${linkKind} needs at least two, because it breaks the links between them`,
    { remedies: growRemedies.slice(0, 1) },
  );
}

function makesNodeUnavailable(kind: CheckFaultKind): boolean {
  if (isNodeKind(kind)) return nodeFaults[kind].keepsServing !== true;
  return !isLinkKind(kind) || linkFaults[kind].blocks === true;
}

async function checkHealth(cluster: Cluster, status: ClusterStatus): Promise<void> {
  if (status.state === 'healthy') return;
  const flag = nameFlag(cluster.name);
  if (status.state === 'stopped') {
    throw new ClusterError('E_FAILED', `cannot check "${cluster.name}": it is stopped`, {
      remedies: [`corral start ${cluster.name}`],
    });
  }
  const faults = await cluster.faults();
  const missing = explainAbsent({ status, faults, wallTime: systemClock.wallTime() });
  const problems = [...describeWriteProblems(status), ...describeProblems(status)];
  const isReachable = (name: string): boolean =>
    status.nodes.find((node) => node.name === name)?.unreachable === undefined;
  const reasons = [
    ...problems,
    ...missing.flatMap(({ node, why: reason }) => (isReachable(node) ? `${node} ${reason}` : [])),
  ];
  throw new ClusterError(
    status.state === 'no-quorum' ? 'E_NO_QUORUM' : 'E_FAILED',
    `cannot start the check: "${cluster.name}" is ${status.state}` +
      (reasons.length === 0 ? `: active faults: ${faults.length}` : `: ${reasons.join(', ')}`),
    {
      remedies:
        missing.length === 0
          ? [problems.length === 0 ? `corral fault heal --all${flag}` : `corral status${flag}`]
          : recoveryRemedies(missing, cluster.name),
    },
  );
}

/**
 * Throws if the runtime does not support the link fault `kind`. For some link faults, the only way to find
 * out is to try, so this function injects a harmless version of the fault and heals it.
 */
async function checkFaultSupported(
  cluster: Cluster,
  kind: CheckFaultKind,
  names: readonly string[],
): Promise<void> {
  const [from = '', to = 'client'] = names;
  const links = [{ from, to }];
  const values = isLinkKind(kind) ? linkFaults[kind].probeValues : undefined;
  if (values === undefined) return;
  const record = await cluster.inject(parseFault({ kind, links, ...values }), {
    forMs: probeFaultMs,
    onReach: () => undefined,
  });
  if (record !== undefined) await cluster.heal({ id: record.id });
}

/** Describes each exit of a member or proxy that nobody requested. `since` is an ISO 8601 time. */
export async function describeCrashes(
  cluster: Cluster,
  environment: Environment,
  since: string,
): Promise<readonly string[]> {
  const crashes = findCrashes(await readMemberLogs(cluster, environment, since));
  return crashes.map(
    ({ node, exit, cause }) =>
      `etcd on ${node} crashed (${exit})${cause === undefined ? '' : `: ${cause}`}; see logs/${node}.log`,
  );
}

const logLinesMax = 10_000;

/** Writes the end of each node's etcd log to `logs/NODE.log` under `dir`, with its secrets masked. */
export function writeLogs(dir: string, cluster: Cluster, environment: Environment): Promise<void> {
  return writeUnitLogs(dir, cluster, environment, () => [storeUnit]);
}

/** Like `writeLogs`, for any units. A node with several units gets a `logs/NODE.UNIT.log` for each. */
export async function writeUnitLogs(
  dir: string,
  cluster: Cluster,
  environment: Environment,
  listUnits: (node: string) => readonly string[],
  redactor: Redactor = createClusterRedactor(cluster.plan, environment),
): Promise<void> {
  mkdirSync(join(dir, 'logs'), { recursive: true });
  for (const node of (await cluster.status({ units: false })).nodes) {
    const units = listUnits(node.name);
    for (const unit of units) {
      const lines = await cluster.access(node, environment).lastLines(unit, logLinesMax);
      const name = units.length === 1 ? node.name : `${node.name}.${unit}`;
      const notice = lines.length < logLinesMax ? [] : ['[earlier lines were omitted]'];
      const text = redactor.redact([...notice, ...lines, ''].join('\n'));
      writeFileSync(join(dir, 'logs', `${name}.log`), text);
    }
  }
}
