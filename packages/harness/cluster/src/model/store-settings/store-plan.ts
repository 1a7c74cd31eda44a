// Decides how a cluster's members find each other, and which settings each needs in addition to its
// cloud-config. These settings supply missing values and replace unusable ones, such as an unfilled
// discovery token. They go into etcd's environment, so the file is never modified. Mistakes in the
// user's file produce warnings. Does no I/O.
import { keepOutsideEtcdOption } from '@corral/kit';
import { locateSetting } from '../plan/cloud-config.js';
import { findExternalHost } from '../plan/discovery-url.js';
import { planEtcd } from './etcd-plan.js';
import {
  pointsToNode,
  parseInitialCluster,
  resolveNodeNames,
  findForeignHosts,
  withHost,
  mapLocalHosts,
  nodeUrls,
  checkStoreUrls,
} from './store-urls.js';
import type { NodePlan, OutsideEtcd, PlanWarning, Bootstrap } from '../plan/cluster-plan.js';
import { storeSettings } from './store-settings.js';
import type { StoreSettings, Variables } from './store-settings.js';

const discoveryVariable = 'ETCD_DISCOVERY';
const srvVariable = 'ETCD_DISCOVERY_SRV';
const initialClusterVariable = 'ETCD_INITIAL_CLUSTER';
const advertiseVariables = [
  'ETCD_ADVERTISE_CLIENT_URLS',
  'ETCD_INITIAL_ADVERTISE_PEER_URLS',
] as const;
const urlVariables = [
  initialClusterVariable,
  ...advertiseVariables,
  'ETCD_LISTEN_CLIENT_URLS',
  'ETCD_LISTEN_PEER_URLS',
] as const;

type BootstrapPlan = { readonly bootstrap: Bootstrap; readonly warnings: readonly PlanWarning[] };

/**
 * Decides how the initial members find each other, based on the cloud-config of the first central node.
 * `localDiscoveryUrl` is a URL of the cluster's own discovery service.
 */
export function planBootstrap(
  central: readonly NodePlan[],
  localDiscoveryUrl: string,
  outsideEtcd: OutsideEtcd,
): BootstrapPlan {
  const { bootstrap, warnings } = chooseBootstrap(central, localDiscoveryUrl, outsideEtcd);
  const [first, ...others] = central;
  if (first === undefined || bootstrap.by !== 'discovery') return { bootstrap, warnings };
  const overridden = others
    .filter((node) => node.cloudConfig.text !== first.cloudConfig.text && !usesBuiltInConfig(node))
    .flatMap((node) => {
      const settings = storeSettings(node);
      const url = settings.variables.get(discoveryVariable) ?? '';
      const list = resolveNodeNames(settings.variables.get(initialClusterVariable) ?? '', central);
      if (url === bootstrap.url) return [];
      const reason = hasUsableDiscovery(settings)
        ? `${locateSetting(node, discoveryVariable)} has a different discovery token than ${first.name}`
        : explainUnusableBootstrap(node, { url, list, nodes: central });
      const text = `${describeOutsideDiscovery(node) ?? reason}: the node uses the discovery token of ${first.name} instead`;
      return [{ text }];
    });
  return { bootstrap, warnings: [...warnings, ...overridden] };
}

function chooseBootstrap(
  central: readonly NodePlan[],
  localDiscoveryUrl: string,
  outsideEtcd: OutsideEtcd,
): BootstrapPlan {
  const localDiscovery = { by: 'discovery', url: localDiscoveryUrl } as const;
  const [first] = central;
  const settings = first === undefined ? emptySettings : storeSettings(first);
  const { enabledBy, variables } = settings;
  // Fall back to local discovery if the first central node runs no etcd, or runs it as a proxy. Such a node is
  // invalid, and `checkCentralNodes` reports it later.
  if (first === undefined || enabledBy === undefined || isProxyMode(variables)) {
    return { bootstrap: localDiscovery, warnings: [] };
  }
  const fallbackText = "the nodes use this cluster's own discovery token instead";
  const outside = outsideEtcd === 'redirect' ? describeOutsideDiscovery(first) : undefined;
  if (outside !== undefined) {
    const text = `${outside}: ${fallbackText}. To keep the address, use ${keepOutsideEtcdOption}`;
    return { bootstrap: localDiscovery, warnings: [{ text }] };
  }
  if (isSet(variables, srvVariable)) return { bootstrap: { by: 'file' }, warnings: [] };
  const url = variables.get(discoveryVariable) ?? '';
  const list = resolveNodeNames(variables.get(initialClusterVariable) ?? '', central);
  if (hasUsableDiscovery(settings)) {
    return { bootstrap: { by: 'discovery', url }, warnings: [] };
  }
  if (url === '' && list !== '' && central.every((node) => listsAllMembers(node, central))) {
    return { bootstrap: { by: 'members', list }, warnings: [] };
  }
  if (url === '' && listsOnlyItself(first)) return { bootstrap: { by: 'file' }, warnings: [] };
  const reason = explainUnusableBootstrap(first, { url, list, nodes: central });
  return { bootstrap: localDiscovery, warnings: [{ text: `${reason}: ${fallbackText}` }] };
}

const emptySettings: StoreSettings = { enabledBy: undefined, variables: new Map() };

/** Returns the settings that a node's etcd needs, in addition to its cloud-config, to join the cluster. */
export function planStore(
  node: NodePlan,
  bootstrap: Bootstrap,
  central: readonly NodePlan[],
  outsideEtcd: OutsideEtcd,
): {
  readonly store: Readonly<Record<string, string>>;
  readonly warnings: readonly PlanWarning[];
} {
  if (bootstrap.by === 'names') return { store: planEtcd(node, central), warnings: [] };
  const { enabledBy, variables } = storeSettings(node);
  if (enabledBy === undefined) return { store: {}, warnings: [] };
  checkStoreUrls(node, variables);
  const warnings: PlanWarning[] = [];
  const settings = new Map(variables);
  for (const name of urlVariables) {
    const value = settings.get(name);
    if (value !== undefined) settings.set(name, resolveNodeNames(value, [...central, node]));
  }
  const context = { node, bootstrap, central, settings, warnings };
  if (node.role === 'worker') joinAsWorker(context, outsideEtcd);
  else joinAsMember(context);
  fillUrls(context);
  if (node.ownCloudConfig !== undefined) fixListenUrls(context);
  if (!isProxyMode(settings)) fixAdvertisedUrls(context);
  const names = new Set([...variables.keys(), ...settings.keys()]);
  const changed = [...names].filter((name) => variables.get(name) !== settings.get(name));
  return {
    store: Object.fromEntries(changed.map((name) => [name, settings.get(name) ?? ''])),
    warnings,
  };
}

type JoinContext = {
  readonly node: NodePlan;
  readonly bootstrap: Exclude<Bootstrap, { by: 'names' }>;
  readonly central: readonly NodePlan[];
  /** The complete settings for the node's etcd. The join functions modify them in place. */
  readonly settings: Map<string, string>;
  readonly warnings: PlanWarning[];
};

function joinAsMember({ node, bootstrap, central, settings, warnings }: JoinContext): void {
  if (bootstrap.by !== 'discovery') return;
  settings.delete(initialClusterVariable);
  settings.delete(srvVariable);
  settings.set(discoveryVariable, bootstrap.url);
  const name = getMemberName(node);
  if (!central.some((member) => member.name !== node.name && getMemberName(member) === name))
    return;
  settings.set('ETCD_NAME', node.name);
  const text = `every member would be named ${name}: each uses the name of its node instead`;
  warnings.push({ text: `${locateSetting(node, 'ETCD_NAME')} ${text}` });
}

/** Points a worker at the central nodes, even if its own file refers to another cluster. */
function joinAsWorker(context: JoinContext, outsideEtcd: OutsideEtcd): void {
  const { node, central, settings, warnings } = context;
  const bootstrap = chooseWorkerBootstrap(context, outsideEtcd);
  if (bootstrap.by === 'file') return;
  const list = settings.get(initialClusterVariable) ?? '';
  const url = settings.get(discoveryVariable) ?? '';
  const urls = parseInitialCluster(list).map((member) => member.url);
  const proxiesCentralNodes =
    isProxyMode(settings) && list !== '' && findForeignHosts(urls, central, node).length === 0;
  if (
    url === ''
      ? proxiesCentralNodes
      : bootstrap.by === 'discovery' && url === bootstrap.url && list === ''
  ) {
    return;
  }
  settings.delete(initialClusterVariable);
  settings.delete(discoveryVariable);
  settings.delete(srvVariable);
  if (bootstrap.by === 'discovery') settings.set(discoveryVariable, bootstrap.url);
  else {
    settings.set(initialClusterVariable, mapLocalHosts(bootstrap.list, central[0]?.address ?? ''));
    if (!isProxyMode(settings)) settings.set('ETCD_PROXY', 'on');
  }
  // Do not warn about a built-in file. The user did not write it, and its token differs only
  // because the central nodes' file sets another.
  if (usesBuiltInConfig(node)) return;
  const outside = describeOutsideDiscovery(node);
  const hasValidToken = hasUsableDiscovery(storeSettings(node));
  // Do not warn if the central nodes use the built-in file. Their token is generated, so the user
  // could not have put it in this file.
  if (outside === undefined && hasValidToken && central.every(usesBuiltInConfig)) return;
  const reason = hasValidToken
    ? `${locateSetting(node, discoveryVariable)} has a different discovery token than the central nodes`
    : explainUnusableBootstrap(node, { url, list, nodes: central });
  warnings.push({
    text: `${outside ?? reason}: the node connects to this cluster's central nodes instead`,
  });
}

/**
 * Decides how a worker finds the members, which is normally as the central nodes do. But if the bootstrap is
 * left to the cloud-configs and the worker's file points at another cluster, the worker becomes a proxy of the
 * first central node, unless outside addresses are kept.
 */
function chooseWorkerBootstrap(
  { node, bootstrap, central, settings }: JoinContext,
  outsideEtcd: OutsideEtcd,
): JoinContext['bootstrap'] {
  const [first] = central;
  if (bootstrap.by !== 'file' || outsideEtcd === 'keep' || first === undefined) return bootstrap;
  const urls = parseInitialCluster(settings.get(initialClusterVariable) ?? '').map(
    ({ url }) => url,
  );
  const pointsOutsideCluster =
    findForeignHosts(urls, [...central, node], node).length > 0 ||
    describeOutsideDiscovery(node) !== undefined;
  const list = nodeUrls(first)
    .peer.map((url) => `${first.name}=${url}`)
    .join();
  return pointsOutsideCluster ? { by: 'members', list } : bootstrap;
}

/** Whether the node has a built-in cloud-config. The planner sets ETCD_NAME for such nodes. */
function usesBuiltInConfig({ environment }: NodePlan): boolean {
  return environment['ETCD_NAME'] !== undefined;
}

/**
 * Fills in the listen and advertise URLs that the cloud-config omits. etcd would default to the loopback
 * address, which other nodes cannot reach.
 */
function fillUrls({ node, bootstrap, settings }: JoinContext): void {
  const fill = (name: string, value: string): void => {
    if (!isSet(settings, name)) settings.set(name, value);
  };
  const mappedUrls = (name: string): string =>
    mapLocalHosts(settings.get(name) ?? '', node.address);
  fill('ETCD_LISTEN_CLIENT_URLS', 'http://0.0.0.0:2379,http://0.0.0.0:4001');
  if (isProxyMode(settings)) return;
  fill('ETCD_LISTEN_PEER_URLS', 'http://0.0.0.0:2380,http://0.0.0.0:7001');
  const listedUrls = parseInitialCluster(settings.get(initialClusterVariable) ?? '').map(
    ({ url }) => url,
  );
  const ownUrls = listedUrls.filter((url) => pointsToNode(node, url, node)).join(',');
  fill(
    'ETCD_INITIAL_ADVERTISE_PEER_URLS',
    ownUrls === '' ? mappedUrls('ETCD_LISTEN_PEER_URLS') : ownUrls,
  );
  // Do not fill in the advertised client URL with discovery, because etcd2 then determines it itself.
  if (bootstrap.by !== 'discovery')
    fill('ETCD_ADVERTISE_CLIENT_URLS', mappedUrls('ETCD_LISTEN_CLIENT_URLS'));
}

/**
 * Replaces another machine's address in the listen URLs with the node's address. A cloud-config that was
 * written for one real machine often listens on that machine's address, which is recognized because the file
 * also advertises it.
 */
function fixListenUrls({ node, settings, warnings }: JoinContext): void {
  const readUrls = (name: string): readonly string[] =>
    (settings.get(name) ?? '').split(',').filter((url) => url.trim() !== '');
  const machineHosts = findForeignHosts(advertiseVariables.flatMap(readUrls), [node], node);
  const isMachineUrl = (url: string): boolean =>
    findForeignHosts([url], [node], node).some((host) => machineHosts.includes(host));
  for (const name of ['ETCD_LISTEN_CLIENT_URLS', 'ETCD_LISTEN_PEER_URLS']) {
    const urls = readUrls(name);
    if (!urls.some(isMachineUrl)) continue;
    const fixedUrls = urls.map((url) => (isMachineUrl(url) ? withHost(url, node.address) : url));
    settings.set(name, [...new Set(fixedUrls)].join(','));
    const hosts = findForeignHosts(urls.filter(isMachineUrl), [node], node);
    const text = `${hosts.join(', ')} is not the node's address: the node listens on its own address instead`;
    warnings.push({ text: `${locateSetting(node, name)} ${text}` });
  }
}

/** Replaces advertised addresses that do not lead to the member itself. */
function fixAdvertisedUrls({ node, settings, warnings }: JoinContext): void {
  for (const name of advertiseVariables) {
    const urls = (settings.get(name) ?? '').split(',').filter((url) => url.trim() !== '');
    const foreignHosts = findForeignHosts(urls, [node], node);
    if (foreignHosts.length === 0) continue;
    const fixedUrls = urls.map((url) =>
      pointsToNode(node, url, node) ? url : withHost(url, node.address),
    );
    settings.set(name, [...new Set(fixedUrls)].join(','));
    const text = `${foreignHosts.join(', ')} is not the node's address: the node advertises its own address instead`;
    warnings.push({ text: `${locateSetting(node, name)} ${text}` });
  }
}

function explainUnusableBootstrap(
  node: NodePlan,
  config: { readonly url: string; readonly list: string; readonly nodes: readonly NodePlan[] },
): string {
  const { url, list, nodes } = config;
  if (url !== '')
    return `${locateSetting(node, discoveryVariable)} ${storeSettings(node).discoveryProblem ?? url}`;
  const location = locateSetting(node, list === '' ? discoveryVariable : initialClusterVariable);
  if (list === '') return `${location} neither discovery nor initial-cluster is set for etcd2`;
  const nodeWithOtherList = nodes.find((member) => !listsAllMembers(member, nodes));
  if (node.role === 'central' && nodeWithOtherList !== undefined && listsAllMembers(node, nodes))
    return `${location} lists all central nodes in initial-cluster, but ${nodeWithOtherList.cloudConfig.file} does not`;
  const foreignHosts = findForeignHosts(
    parseInitialCluster(list).map((member) => member.url),
    nodes,
    node,
  );
  return foreignHosts.length === 0
    ? `${location} initial-cluster does not list all ${nodes.length} central nodes`
    : `${location} initial-cluster lists hosts that are not nodes of this cluster (${foreignHosts.join(', ')})`;
}

/**
 * Returns a warning if the node's cloud-config uses a discovery service or DNS domain outside the cluster.
 * Such a service lists the members of a real cluster, which the node would join.
 */
function describeOutsideDiscovery(node: NodePlan): string | undefined {
  const settings = storeSettings(node);
  const domain = settings.variables.get(srvVariable) ?? '';
  if (domain !== '')
    return `${locateSetting(node, srvVariable)} discovery-srv names a domain outside this cluster (${domain})`;
  const host = findExternalHost(settings.variables.get(discoveryVariable) ?? '');
  if (host === undefined) return undefined;
  return `${locateSetting(node, discoveryVariable)} discovery names a service outside this cluster (${host})`;
}

/**
 * Whether the node `configOwner` bootstraps from an `initial-cluster` that lists exactly the central nodes,
 * each under its member name.
 */
function listsAllMembers(configOwner: NodePlan, central: readonly NodePlan[]): boolean {
  const { variables } = storeSettings(configOwner);
  const list = variables.get(initialClusterVariable) ?? '';
  const listedMembers = parseInitialCluster(resolveNodeNames(list, central));
  const isListed = (member: NodePlan): boolean =>
    listedMembers.some(
      ({ name, url }) => name === getMemberName(member) && pointsToNode(member, url, configOwner),
    );
  const urls = listedMembers.map(({ url }) => url);
  return (
    !isSet(variables, discoveryVariable) &&
    !isSet(variables, srvVariable) &&
    central.every(isListed) &&
    findForeignHosts(urls, central, configOwner).length === 0
  );
}

/** Whether the node's `initial-cluster` makes it a single-member cluster. */
export function listsOnlyItself(node: NodePlan): boolean {
  const { variables } = storeSettings(node);
  const listedMembers = parseInitialCluster(
    resolveNodeNames(variables.get(initialClusterVariable) ?? '', [node]),
  );
  const isAlone = listedMembers.every(({ url }) => pointsToNode(node, url, node));
  return (variables.get(discoveryVariable) ?? '') === '' && listedMembers.length > 0 && isAlone;
}

function getMemberName(node: NodePlan): string {
  return node.environment['ETCD_NAME'] ?? storeSettings(node).variables.get('ETCD_NAME') ?? '';
}

function hasUsableDiscovery({ variables, discoveryProblem }: StoreSettings): boolean {
  return isSet(variables, discoveryVariable) && discoveryProblem === undefined;
}

function isProxyMode(variables: Variables): boolean {
  return isSet(variables, 'ETCD_PROXY') && variables.get('ETCD_PROXY') !== 'off';
}

function isSet(variables: Variables, name: string): boolean {
  return (variables.get(name) ?? '') !== '';
}
