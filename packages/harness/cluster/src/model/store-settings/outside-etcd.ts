// Decides which etcd addresses are a cluster's own, and warns about the others. The programs on a
// node do the redirection themselves: see kit's local-etcd.ts. Does no I/O.
import {
  ClusterError,
  findOutsideAddresses,
  keepOutsideEtcdOption,
  toHostEntry,
  toLocalEtcdVariables,
} from '@corral/kit';
import type { LocalEtcd, Remedy } from '@corral/kit';
import { isCentral } from '@corral/check/cluster-view';
import { clusterNetwork, linkHostname } from '../plan/addresses.js';
import { publicPortUrl } from '../plan/client-proxy-addresses.js';
import { locateSetting } from '../plan/cloud-config.js';
import type { ClusterPlan, NodePlan, OutsideEtcd } from '../plan/cluster-plan.js';
import { findExternalHost, publicHost } from '../plan/discovery-url.js';
import { findEndpointSettings } from './endpoint-settings.js';
import { storeVariables } from './store-settings.js';
import { clientPorts, isProxy, nodeUrls, parseInitialCluster } from './store-urls.js';

/** Limits the warnings, because finding each one's line number scans the entire file. */
const warningsMax = 100;

/**
 * Describes the cluster's own etcd, to which the node's programs redirect the addresses of any outside etcd.
 * Returns undefined if the cluster keeps outside addresses.
 */
export function findLocalEtcd(plan: ClusterPlan, node: NodePlan): LocalEtcd | undefined {
  return plan.outsideEtcd === 'redirect' ? describeLocalEtcd(plan, node) : undefined;
}

/**
 * Returns the variables that make Corral's programs use the cluster's etcd in place of an outside one. Only
 * units get these variables, so a command that the user types is not redirected.
 */
export function redirectVariables(plan: ClusterPlan, node: NodePlan): Record<string, string> {
  const local = findLocalEtcd(plan, node);
  return local === undefined ? {} : toLocalEtcdVariables(local);
}

/** Returns a warning for each setting that names an outside etcd, unless the user chose to keep them. */
export function outsideEtcdWarnings(plan: ClusterPlan, node: NodePlan): readonly string[] {
  if (plan.outsideEtcd === 'keep') return [];
  const local = describeLocalEtcd(plan, node);
  const settings = findEndpointSettings(node)
    .map((setting) => ({ ...setting, addresses: findOutsideAddresses(setting.urls, local) }))
    .filter(({ addresses }) => addresses.length > 0);
  const warnings = settings.slice(0, warningsMax).map((setting) => {
    const { program, name, addresses } = setting;
    const outcome =
      plan.outsideEtcd === 'redirect'
        ? `in units, Corral's ${program} uses this cluster instead. To keep the address, use ${keepOutsideEtcdOption}`
        : `${program} is not redirected, because an older version of Corral created the cluster. ` +
          `To keep it: ${outsideEtcdCommand(plan, 'keep')}. To redirect it: ${outsideEtcdCommand(plan, 'redirect') ?? 'recreate the cluster'}`;
    return `${setting.locate(addresses[0] ?? '')} ${name} names an etcd outside this cluster (${addresses.join(', ')}): ${outcome}`;
  });
  const omittedCount = settings.length - warningsMax;
  if (omittedCount <= 0) return warnings;
  const { file } = node.cloudConfig;
  return [...warnings, `${file}: ${omittedCount} more settings name an etcd outside this cluster`];
}

/** Returns a warning for each outside address that is in use although the user did not choose to keep it. */
export function keptAddressWarnings(plan: ClusterPlan): readonly string[] {
  if (plan.outsideEtcd === 'keep') return [];
  const warnings = plan.nodes.flatMap((node) => [
    ...(plan.outsideEtcd === undefined ? outsideEtcdWarnings(plan, node) : []),
    ...keptBootstrapWarnings(plan, node),
  ]);
  return [...new Set(warnings)];
}

/** Throws ClusterError E_CONFIG if nodes would connect to an outside etcd that the user did not choose to keep. */
export function rejectKeptAddresses(plan: ClusterPlan): void {
  const problems = keptAddressWarnings(plan);
  if (problems.length > 0) throw new ClusterError('E_CONFIG', problems.join('\n'));
}

/**
 * Returns the command that changes the `--outside-etcd` mode of an existing cluster, or undefined if the
 * cluster must be recreated. Containers keep the programs of their image, which may be too old to redirect.
 */
export function outsideEtcdCommand(
  { name, runtime }: ClusterPlan,
  mode: OutsideEtcd,
): Remedy | undefined {
  if (runtime === 'docker' && mode === 'redirect') return undefined;
  return `corral stop ${name} && corral up ${name} --outside-etcd ${mode}`;
}

/**
 * Warns if the node's etcd finds its peers through an address outside the cluster. etcd stores the peers that
 * it has found, so only a new cluster can bootstrap differently.
 */
function keptBootstrapWarnings(plan: ClusterPlan, node: NodePlan): readonly string[] {
  // Skip the check unless the cluster uses an external discovery service, or leaves the bootstrap to the
  // cloud-config. In all other cases, the planner has already replaced any outside addresses, unless
  // the node is from the first release, which has no `store` overrides.
  const { meeting } = plan;
  const isExternal = meeting.by === 'discovery' && findExternalHost(meeting.url) !== undefined;
  if (!isExternal && meeting.by !== 'file' && node.store !== undefined) return [];
  const read = (name: string): string => storeVariables(node)?.get(name) ?? '';
  const peerUrls = isProxy(node) ? listPeerUrls(read('ETCD_INITIAL_CLUSTER')) : [];
  const addresses = {
    ETCD_DISCOVERY: findExternalHost(read('ETCD_DISCOVERY')) ?? '',
    ETCD_DISCOVERY_SRV: read('ETCD_DISCOVERY_SRV'),
    ETCD_INITIAL_CLUSTER: findOutsideAddresses(peerUrls, describeLocalEtcd(plan, node)).join(', '),
  };
  return Object.entries(addresses)
    .filter(([, address]) => address !== '')
    .map(
      ([name, address]) =>
        `${locateSetting(node, name)} etcd2 finds its peers through ${address}, which is outside ` +
        `this cluster. To change that, recreate the cluster. To keep it: ${outsideEtcdCommand(plan, 'keep')}`,
    );
}

function describeLocalEtcd(plan: ClusterPlan, node: NodePlan): LocalEtcd {
  const { runtime, number, nodes, meeting, discoveryPort } = plan;
  const firstUrl = (other: NodePlan): readonly string[] => nodeUrls(other).client.slice(0, 1);
  const ownUrls = firstUrl(node);
  // On a process node, count only these localhost ports and the cluster's own 127.x range as local. Any other
  // loopback address or port belongs to the host or to another cluster.
  const ports = [2379, 4001, discoveryPort, ...clientPorts(node)];
  const networks =
    runtime === 'docker'
      ? [`${clusterNetwork(plan).prefix}.`, '127.', 'localhost']
      : [`127.${number}.`, ...ports.map((port) => `localhost:${port}`)];
  const plannedUrls = [
    ...(meeting.by === 'discovery' ? [meeting.url] : []),
    ...nodes.flatMap(({ openDoor }) => (openDoor === undefined ? [] : [publicPortUrl(openDoor)])),
    // Count the node's initial peers as local too. For an added member, they are the members at the time it was
    // added, which may include some that are not nodes.
    ...listPeerUrls(node.environment['ETCD_INITIAL_CLUSTER'] ?? ''),
  ];
  const addresses = new Map(
    [...nodes, node].flatMap(({ name, hostname, address }) =>
      [name, hostname, linkHostname(name)].map((text) => [text.toLowerCase(), address] as const),
    ),
  );
  const hosts = [
    ...networks,
    ...addresses.keys(),
    publicHost,
    ...plannedUrls.filter((url) => URL.canParse(url)).map(toHostEntry),
  ];
  return {
    endpoints: ownUrls.length > 0 ? ownUrls : nodes.filter(isCentral).flatMap(firstUrl),
    hosts: [...new Set(hosts)],
    ...(runtime === 'process' && { addresses }),
  };
}

function listPeerUrls(initialCluster: string): readonly string[] {
  return parseInitialCluster(initialCluster).map(({ url }) => url);
}
