// Implements `corral etcdctl` and `corral env`, which point etcd clients on the host at the cluster.
import {
  apiNames,
  capabilitiesOf,
  checkServesV3,
  explainMissing,
  listPublishedVariables,
  membersOf,
  nameFlag,
  noProxyChanges,
  noProxyWithoutNodes,
  nodeEngineVariable,
  outerDockerHost,
  outerEngineVariable,
  pointsToNodeEngine,
  publishedPortPrefix,
  requireApi,
  runOnHost,
  servesV3,
  urlsForClients,
} from '@corral/cluster';
import type { Cluster, NodeStatus } from '@corral/cluster';
import {
  etcdctlCommandVariable,
  unprotectedKeyWarnings,
} from '@corral/etcd-client/unprotected-keys';
import { selectApi, isOfflineCommand } from '@corral/etcd-client/select-api';
import { ClusterError, shellQuote, withMarkerVariables } from '@corral/kit';
import type { Context } from '../../context/context.js';
import { printErr } from '../../context/context.js';
import type { CommonOptions } from '../../options/output-format.js';
import { isNameSetByUser } from '../../options/env-name.js';
import { readChoice } from '../../options/options.js';
import { extractClusterName, openCluster } from '../../options/select-cluster.js';
import { formatContainerEnv } from './container-env.js';
import { suggestOtherApi } from './other-api.js';
import type { StatusView } from '../../render/status.js';
import { loadStatusView } from '../../status-view/report.js';

/**
 * Runs etcdctl and passes its output and exit code through. If it fails because the cluster has no
 * quorum, an explanation follows on stderr.
 */
export async function runEtcdctl(
  args: readonly string[],
  flags: CommonOptions,
  context: Context,
): Promise<number> {
  const apiVariable = context.environment['ETCDCTL_API'] || undefined;
  const api = selectApi(args, apiVariable);
  // If `ETCDCTL_API` is set, etcdctl rejects commands of the other API. Override the variable with
  // the API that this command needs.
  const baseEnvironment = {
    ...context.environment,
    ...(apiVariable === undefined ? {} : { ETCDCTL_API: api }),
  };
  if (isOfflineCommand(args, api)) {
    return runOnHost(['etcdctl', ...args], context.ends, baseEnvironment);
  }
  const cluster = await openCluster(undefined, flags, context, 'ambiguous');
  const view = await loadMemberView(cluster);
  requireRunning(view.status);
  // Check that the cluster serves v3 before running etcdctl, whose own error would not say how to enable
  // v3.
  if (api === '3') checkServesV3(cluster.plan);
  const environment = {
    ...baseEnvironment,
    [etcdctlCommandVariable]: etcdctlCommand(cluster),
    ...withMarkerVariables({
      ETCDCTL_ENDPOINTS: centralNodes(view).flatMap(firstClientUrl).join(','),
    }),
  };
  const warnings = apiVariable === undefined ? [] : await findAuthWarnings(cluster, args, api);
  context.signal.throwIfAborted();
  const code = await cluster.runHere(['etcdctl', ...args], context.ends, environment);
  if (code !== 0) await explainQuorumLoss(cluster, context);
  await suggestOtherApi(cluster, args, { api, code }, context);
  if (code === 0) for (const warning of warnings) printErr(context, `corral: ${warning}\n`);
  return code;
}

/**
 * Returns warnings about the keys that `auth enable` leaves unprotected. etcdctl does not print
 * them itself when `ETCDCTL_API` is set.
 */
async function findAuthWarnings(
  cluster: Cluster,
  args: readonly string[],
  api: '2' | '3',
): Promise<readonly string[]> {
  if (!args.some((arg, i) => arg === 'auth' && args[i + 1] === 'enable')) return [];
  const clientOptions = { timeoutMs: 2_000 };
  await using v2 = await cluster.client(clientOptions);
  await using v3 = servesV3(cluster.plan) ? await cluster.etcd3(clientOptions) : undefined;
  return await unprotectedKeyWarnings(`v${api}`, { v2, v3 }, etcdctlCommand(cluster));
}

function etcdctlCommand({ name }: Cluster): string {
  return `corral etcdctl${nameFlag(name)}`;
}

/** Choosing endpoints needs only the members' states. A full status would also query every worker. */
export async function loadMemberView(cluster: Cluster): Promise<StatusView> {
  return loadStatusView(cluster, await cluster.status({ units: false }));
}

/** Throws ClusterError E_FAILED if the cluster is stopped. */
export function requireRunning({ name, state }: StatusView['status']): void {
  if (state === 'stopped') throw stoppedError(name);
}

function stoppedError(cluster: string): ClusterError {
  return new ClusterError('E_FAILED', `"${cluster}" is stopped, so no member is reachable`, {
    remedies: [`corral start ${cluster}`],
  });
}

/**
 * Explains on stderr why the cluster has no quorum. Prints nothing if the cluster has a quorum, because the
 * client program reports other failures itself.
 */
export async function explainQuorumLoss(cluster: Cluster, context: Context): Promise<void> {
  const view = await loadStatusView(cluster).catch(() => undefined);
  if (view?.status.state !== 'no-quorum') return;
  const { missing } = explainMissing(view);
  const missingNodes = missing.map(
    ({ node, why: cause, remedy }) => `${node} ${cause} (fix: ${remedy})`,
  );
  const reason = missingNodes.length === 0 ? 'an election is in progress' : missingNodes.join(', ');
  printErr(context, `corral: "${cluster.name}" has no quorum: ${reason}\n`);
}

export type EnvFlags = CommonOptions & {
  readonly api?: string;
  readonly unset?: boolean;
  readonly container?: boolean;
};

const clientVariables = [
  'ETCDCTL_ENDPOINTS',
  'ETCDCTL_API',
  'CORRAL_NAME',
  'CORRAL_URL',
  'ETCD_ENDPOINTS',
  // Tests that were written for `corral try` read this variable.
  'CORRAL_DIRECT_ENDPOINTS',
  'CORRAL_ETCDCTL_ENDPOINTS',
  'CORRAL_ENV_NAME',
] as const;
/** Docker's default TCP port. */
const dockerPort = 2375;
const dockerVariables = ['DOCKER_HOST', nodeEngineVariable, outerEngineVariable] as const;

/**
 * Prints shell commands that point etcd clients at the cluster. If a node is named, its address is
 * listed first.
 * If that node runs a reachable Docker daemon, `DOCKER_HOST` is set to it. Corral itself keeps
 * using the daemon that hosts the nodes. `--unset` restores the previous `DOCKER_HOST`.
 */
export async function runEnv(
  arg: string | undefined,
  rawFlags: EnvFlags,
  context: Context,
): Promise<void> {
  try {
    await printEnv(arg, rawFlags, context);
  } catch (error) {
    // Print `false`, so that `eval "$(corral env)"` fails too. Otherwise a script would continue
    // against another cluster.
    if (!context.terminal.screen) context.streams.stdout('false\n');
    throw error;
  }
}

async function printEnv(
  arg: string | undefined,
  rawFlags: EnvFlags,
  context: Context,
): Promise<void> {
  const { rest, options: flags } = extractClusterName(
    arg === undefined ? [] : [arg],
    rawFlags,
    context,
  );
  if (flags.container === true && flags.unset === true) {
    throw new ClusterError(
      'E_CONFIG',
      '--container exports no variables, so --unset has none to remove',
      { remedies: ['use only one of --container and --unset'] },
    );
  }
  const { environment } = context;
  const outerHost = outerDockerHost(environment);
  const oldPortVariables = Object.keys(environment).filter(
    (name) => name.startsWith(publishedPortPrefix) && /^\w+$/.test(name),
  );
  if (flags.unset === true) {
    const noProxyExports = noProxyWithoutNodes(environment).map(([name, value]) =>
      formatExport(name, value),
    );
    context.streams.stdout(
      formatUnset([...clientVariables, ...oldPortVariables], environment) + noProxyExports.join(''),
    );
    return;
  }
  const requestedApi =
    flags.api === undefined ? undefined : readChoice('--api', flags.api, apiNames);
  const cluster = await openCluster(undefined, flags, context);
  const [target] = rest;
  const node =
    target === undefined ? await findSoleDockerNode(cluster) : await cluster.resolve(target);
  const members = centralNodes(await loadMemberView(cluster));
  const nodes = [...(node === undefined ? [] : [node]), ...members];
  const [url] = nodes.flatMap(firstClientUrl);
  if (url === undefined) throw stoppedError(cluster.name);
  // Only etcd 3.0 to 3.5 needs `ETCDCTL_API`. Corral's etcdctl infers the API from the command, and
  // etcd 3.6 has only one API.
  const needsApiVariable = /^3\.[0-5]\./.test(cluster.plan.etcd?.version ?? '');
  const api = requestedApi ?? (needsApiVariable ? 'v3' : undefined);
  const [directUrl = url] = nodes.flatMap(({ clientUrls }) => clientUrls);
  if (requestedApi !== undefined) await requireApi(cluster.plan, directUrl, requestedApi);
  if (flags.container === true) {
    context.streams.stdout(formatContainerEnv(cluster, nodes, api));
    return;
  }
  const endpoints = [...new Set(nodes.flatMap(firstClientUrl))];
  const urls = endpoints.join(',');
  const envName = isNameSetByUser(cluster.name, context) ? '' : cluster.name;
  const values = [urls, api?.slice(1), cluster.name, url, urls, urls, urls, envName];
  // Unset variables that have no value, because etcdctl 3.6 warns about `ETCDCTL_API` even if it is
  // empty.
  const lines = clientVariables.map((name, i) => {
    const value = values[i];
    return value === undefined ? `unset ${name}\n` : formatExport(name, value);
  });
  lines.push(
    ...oldPortVariables.map((name) => `unset ${name}\n`),
    ...listPublishedVariables(cluster.plan).map(([name, value]) => formatExport(name, value)),
  );
  const noProxyUpdates = noProxyChanges(environment, cluster.plan, endpoints);
  lines.push(...noProxyUpdates.map(([name, value]) => formatExport(name, value)));
  if (node !== undefined && capabilitiesOf(cluster.plan).canRunDocker) {
    const host = await findDockerHost(cluster, node, context);
    // Export `outerHost` even if it is empty, to overwrite a stale value.
    const dockerValues = [host, host, outerHost];
    if (host === undefined) lines.push(formatUnset([], environment));
    else lines.push(...dockerVariables.map((name, i) => formatExport(name, dockerValues[i] ?? '')));
  }
  context.streams.stdout(lines.join(''));
}

/**
 * If the cluster consists of one running node that publishes Docker's port, returns that node. `corral env`
 * can then set `DOCKER_HOST` although the user did not name a node.
 */
async function findSoleDockerNode(cluster: Cluster): Promise<NodeStatus | undefined> {
  if (!isSingleDockerNode(cluster)) return undefined;
  const { nodes } = await cluster.status({ units: false });
  return nodes.find(({ state }) => state === 'running');
}

export function isSingleDockerNode({ plan: { nodes } }: Cluster): boolean {
  return nodes.length === 1 && nodes[0]?.published?.[dockerPort] !== undefined;
}

/**
 * Returns the address of the node's Docker daemon, if it is reachable. If it is not, but the node's
 * cloud-config mentions Docker, warns that `docker` still uses the host's daemon.
 */
async function findDockerHost(
  cluster: Cluster,
  node: NodeStatus,
  context: Context,
): Promise<string | undefined> {
  try {
    return await cluster.access(node, context.environment).dockerHost();
  } catch (error) {
    if (!(error instanceof ClusterError) || error.code !== 'E_NODE_LACKS') throw error;
    const mentionsDocker = cluster.plan.nodes.some(
      ({ name, cloudConfig }) => name === node.name && /docker/.test(cloudConfig.text),
    );
    if (mentionsDocker)
      printErr(
        context,
        `corral: DOCKER_HOST still points to this machine's Docker daemon: ${error.message}\n`,
      );
    return undefined;
  }
}

/**
 * Returns shell commands that unset `variables`. If `DOCKER_HOST` points to a node's Docker daemon, the
 * commands also restore its previous value.
 */
function formatUnset(variables: readonly string[], environment: Context['environment']): string {
  const pointsIntoNode = pointsToNodeEngine(environment);
  const names = pointsIntoNode ? [...variables, ...dockerVariables] : variables;
  const outerHost = outerDockerHost(environment);
  const restoreLine =
    pointsIntoNode && outerHost !== '' ? formatExport('DOCKER_HOST', outerHost) : '';
  return names.length === 0 ? '' : `unset ${names.join(' ')}\n${restoreLine}`;
}

function formatExport(name: string, value: string): string {
  return `export ${name}=${value === '' ? '' : shellQuote(value)}\n`;
}

/** Returns one client URL per central node, with the reachable members first. */
export function centralUrls(view: StatusView): readonly string[] {
  return centralNodes(view).flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
}

function firstClientUrl(node: NodeStatus): readonly string[] {
  return urlsForClients(node).slice(0, 1);
}

function centralNodes(view: StatusView): readonly NodeStatus[] {
  const { reachable } = explainMissing(view);
  const central = membersOf(view.status.nodes);
  const rank = ({ name, raft, slowToAnswer, disk }: NodeStatus): number =>
    reachable.includes(name) && disk === undefined
      ? 0
      : raft === null && slowToAnswer !== true
        ? 2
        : 1;
  // Clients try the first endpoint first, so put the members that cannot take a write last.
  return [...central].sort((a, b) => rank(a) - rank(b));
}
