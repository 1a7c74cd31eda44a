// Prints the result of `corral up`: what changed, the cluster's health, and how to use it.
import { ClusterError, escapeControls } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import {
  describeData,
  describeTolerance,
  describeWriteProblems,
  enableV3Command,
  findProxyVariable,
  hasConnectedLeader,
  listSlowNodes,
  membersOf,
  nameFlag,
  noProxyChanges,
  reportDisks,
  servesV3,
  summarizeProblems,
  urlsForClients,
} from '@corral/cluster';
import { summarizeServices, summarizeUnconfirmed } from '@corral/cluster/status';
import type { Cluster, ClusterStatus, UpChanges } from '@corral/cluster';
import type { Context } from '../../context/context.js';
import { printOut } from '../../context/context.js';
import { isComposeCluster } from '../../render/compose.js';
import { pluralize } from '../../render/table.js';
import { formatServiceProblems, formatUnitProblems } from '../../render/unit-problems.js';
import type { CommonOptions } from '../../options/output-format.js';
import { describeExistingState } from '../reset.js';
import { isSingleDockerNode } from '../etcdctl/etcdctl.js';
import { formatNodeRules } from './node-rules.js';

type UpResult = {
  readonly cluster: Cluster;
  readonly status: ClusterStatus;
  readonly changes: UpChanges;
  readonly seconds: number;
  /** The reason why the host does not allow Linux namespaces. Set only if a warning has already printed it. */
  readonly denialReason: string | undefined;
};

export function summarizeChanges({ was, steps }: UpChanges): {
  readonly action: 'boot' | 'start' | 'reconfigure' | 'leave';
  readonly texts: readonly string[];
} {
  const texts = steps.flatMap(({ changes }) => changes);
  const actions = {
    absent: 'boot',
    stopped: 'start',
    running: texts.length === 0 ? 'leave' : 'reconfigure',
  } as const;
  return { action: actions[was], texts };
}

export function formatChanges(texts: readonly string[]): string {
  return texts.map((text) => `  change ${escapeControls(text)}\n`).join('');
}

export async function printResult(
  { cluster, status, changes, seconds, denialReason }: UpResult,
  flags: CommonOptions,
  context: Context,
): Promise<void> {
  const { action, texts } = summarizeChanges(changes);
  const headline = {
    // Say "Ready" only if a quorum is confirmed. The quorum is unknown if members cannot be queried.
    boot: hasConnectedLeader(status) ? 'Ready in' : 'Booted in',
    start: 'Started in',
    reconfigure: 'Reconfigured in',
    leave: 'Unchanged,',
  }[action];
  printOut(
    context,
    `${headline} ${seconds.toFixed(1)} s. ${describeHealth(status)}\n${formatChanges(texts)}`,
  );
  for (const { remedy } of reportDisks(status.nodes)) printOut(context, `  fix    ${remedy}\n`);
  if ((action === 'start' || action === 'leave') && !isComposeCluster(status))
    printOut(context, await describeExistingState(cluster, status));
  if (flags.quiet !== true) {
    // If a warning has already printed `denialReason`, do not repeat it. Omit the notes of the status, and
    // remove the reason from the line of each skipped unit.
    const problems =
      denialReason === undefined
        ? formatUnitProblems(status)
        : formatUnitProblems({ nodes: status.nodes }).map((line) =>
            line.replace(`: ${denialReason}`, ''),
          );
    printOut(
      context,
      [...formatServiceProblems(status), ...problems, formatHints(cluster, status, context)].join(
        '\n',
      ),
    );
  }
  if (flags.verbose === true) printOut(context, formatDetails(cluster, status, context));
}

function describeHealth(status: ClusterStatus): string {
  if (isComposeCluster(status)) return `${summarizeServices(status).text}.`;
  const unreachable = status.nodes.flatMap(({ name, unreachable: reason }) =>
    reason === undefined ? [] : `Corral cannot reach ${name}`,
  );
  const problems = [...describeWriteProblems(status), ...summarizeProblems(status), ...unreachable];
  if (problems.length > 0) return `State: ${status.state}; ${problems.join('; ')}.`;
  const slow = listSlowNodes(status);
  if (slow.length > 0) return `State: ${status.state}; slow to respond: ${slow.join(' ')}.`;
  const failureSuffix = formatFailureCount(status);
  const details = [`${describeTolerance(status)}${failureSuffix}`, ...summarizeUnconfirmed(status)];
  return status.state === 'healthy'
    ? `Healthy: ${details.join('; ')}.`
    : `State: ${status.state}${failureSuffix}.`;
}

function listCloudConfigFailures({ nodes }: ClusterStatus): readonly string[] {
  return nodes
    .filter(({ state, removed }) => state === 'running' && removed !== true)
    .flatMap(({ name, units, warnings = [] }) =>
      [
        ...units.flatMap((unit) =>
          unit.state === 'failed' ? `${unit.name}: ${unit.reason ?? 'failed'}` : [],
        ),
        ...warnings,
      ].map((text) => `${name}  ${text}`),
    );
}

export function requireNoCloudConfigFailures(status: ClusterStatus): void {
  const failed = listCloudConfigFailures(status);
  if (failed.length === 0) return;
  const lines = failed.map((part) => `\n  ${part}`).join('');
  const message = `"${status.name}" is running, but ${pluralize(failed.length, 'part')} of the cloud-configs failed:${lines}`;
  throw new ClusterError('E_CLOUD_CONFIG', message, {
    remedies: [`corral status${nameFlag(status.name)}`],
  });
}

function formatFailureCount(status: ClusterStatus): string {
  const failed = listCloudConfigFailures(status);
  return failed.length === 0
    ? ''
    : `, but ${pluralize(failed.length, 'part')} of its cloud-configs failed`;
}

function formatHints(cluster: Cluster, status: ClusterStatus, { environment }: Context): string {
  const nameOption = nameFlag(status.name);
  const dashboardLine = cluster.pageUrl === undefined ? '' : `  ui     ${cluster.pageUrl}\n`;
  const { publishedPorts = [], nodes } = cluster.plan;
  const serviceNode = nodes.find(({ compose }) => compose?.isJob === false)?.name;
  if (serviceNode !== undefined)
    return `${formatNodeRules({ publishedPorts })}${dashboardLine}  next   corral logs ${serviceNode}${nameOption}     corral fault kill ${serviceNode}${nameOption}     corral status${nameOption}\n`;
  const urls = membersOf(status.nodes)
    .map((node) => urlsForClients(node)[0] ?? '')
    .join(',');
  const exampleCommand: Remedy = isSingleDockerNode(cluster)
    ? `eval "$(corral env${nameOption})" && docker ps`
    : `corral fault kill leader${nameOption}`;
  const { etcd, replace = {} } = cluster.plan;
  const hasV3 = servesV3(cluster.plan);
  const needsNoProxy = noProxyChanges(environment, cluster.plan).length > 0;
  const writeArgs = hasV3 ? 'put hello world' : 'set /hello world';
  return (
    `  store  ${urls}\n` +
    formatNodeRules(cluster.plan) +
    (etcd === undefined || 'kv-raft' in replace ? '' : `  etcd   ${etcd.version}, ${etcd.file}\n`) +
    Object.entries(replace)
      .map(([name, path]) => `  own    ${name}: ${path}\n`)
      .join('') +
    (status.data === undefined ? '' : `  data   ${describeData(status.data)}\n`) +
    (hasV3 ? '' : `  api    v2 only; to add the v3 API: ${enableV3Command(status.name)}\n`) +
    dashboardLine +
    `  next   corral etcdctl${nameOption} ${writeArgs}     ${exampleCommand}     corral status${nameOption}\n` +
    `  env    eval "$(corral env${nameOption})"  # configures etcdctl and your own clients\n` +
    (needsNoProxy
      ? `  proxy  ${findProxyVariable(environment) ?? ''} is set, and no_proxy does not list the nodes; corral env adds them\n`
      : '')
  );
}

export function formatDetails(cluster: Cluster, status: ClusterStatus, context: Context): string {
  const nodes = status.nodes.map((node) => {
    const { logPlace: logLocation } = cluster.access(node, context.environment);
    return `  ${node.name}  ${node.address}  pid ${node.pid ?? '-'}  ${logLocation}\n`;
  });
  return `  state  ${cluster.folder}\n${nodes.join('')}`;
}
