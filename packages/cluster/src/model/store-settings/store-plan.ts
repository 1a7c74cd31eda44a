// Decides how a cluster's members find each other, and which settings each needs in addition to its
// cloud-config. These fill gaps, and replace references to things that do not exist. The file is
// never modified: the settings go into etcd's environment, and the user gets a warning each time.
// Pure.
import { placeOf } from '../plan/cloud-config.js';
import { foreignService } from '../plan/discovery-url.js';
import { planEtcd } from './etcd-plan.js';
import {
  leadsTo,
  membersOf,
  resolved,
  strangersIn,
  withHost,
  mapUrls,
  checkStoreUrls,
} from './store-urls.js';
import type { NodePlan, PlanWarning, Meeting } from '../plan/cluster-plan.js';
import { storeSettings } from './store-settings.js';
import type { StoreSettings, Variables } from './store-settings.js';

const discovery = 'ETCD_DISCOVERY';
const members = 'ETCD_INITIAL_CLUSTER';
const advertised = ['ETCD_ADVERTISE_CLIENT_URLS', 'ETCD_INITIAL_ADVERTISE_PEER_URLS'] as const;
const urlVariables = [
  members,
  ...advertised,
  'ETCD_LISTEN_CLIENT_URLS',
  'ETCD_LISTEN_PEER_URLS',
] as const;

/**
 * Decides once, from the central nodes' cloud-configs, how the members find each other.
 * `localDiscoveryUrl` is a URL of the cluster's own discovery service.
 */
export function planMeeting(
  central: readonly NodePlan[],
  ownUrl: string,
): { readonly meeting: Meeting; readonly warnings: readonly PlanWarning[] } {
  const own = { by: 'discovery', url: ownUrl } as const;
  const [first] = central;
  const settings = first === undefined ? nothing : storeSettings(first);
  const { from, variables } = settings;
  // A central node without etcd, or in proxy mode, is rejected later, before the boot.
  if (first === undefined || from === undefined || isOn(variables)) {
    return { meeting: own, warnings: [] };
  }
  if (has(variables, 'ETCD_DISCOVERY_SRV')) return { meeting: { by: 'file' }, warnings: [] };
  const url = variables.get(discovery) ?? '';
  const list = resolved(variables.get(members) ?? '', central);
  if (isUsable(settings)) {
    return { meeting: { by: 'discovery', url }, warnings: warnOfService(first, url) };
  }
  if (url === '' && list !== '' && namesAll(central)) {
    return { meeting: { by: 'members', list }, warnings: [] };
  }
  if (url === '' && namesItselfAlone(first)) return { meeting: { by: 'file' }, warnings: [] };
  const why = whyNoWay(first, { url, list, nodes: central });
  const instead = "the nodes use this cluster's own discovery token instead";
  return { meeting: own, warnings: [{ text: `${why}: ${instead}` }] };
}

const nothing: StoreSettings = { from: undefined, variables: new Map() };

/** Returns the settings that a node's etcd needs, in addition to its cloud-config, to join the cluster. */
export function planStore(
  node: NodePlan,
  meeting: Meeting,
  central: readonly NodePlan[],
): {
  readonly store: Readonly<Record<string, string>>;
  readonly warnings: readonly PlanWarning[];
} {
  if (meeting.by === 'names') return { store: planEtcd(node, central), warnings: [] };
  const { from, variables } = storeSettings(node);
  if (from === undefined) return { store: {}, warnings: [] };
  checkStoreUrls(node, variables);
  const warnings: PlanWarning[] = [];
  const wanted = new Map(variables);
  for (const name of urlVariables) {
    const value = wanted.get(name);
    if (value !== undefined) wanted.set(name, resolved(value, [...central, node]));
  }
  const joining = { node, meeting, central, wanted, warnings };
  if (node.role === 'worker') joinAsWorker(joining);
  else joinAsMember(joining);
  fillUrls(joining);
  if (!isOn(wanted)) keepAtHome(joining);
  const names = new Set([...variables.keys(), ...wanted.keys()]);
  const changed = [...names].filter((name) => variables.get(name) !== wanted.get(name));
  return {
    store: Object.fromEntries(changed.map((name) => [name, wanted.get(name) ?? ''])),
    warnings,
  };
}

type Joining = {
  readonly node: NodePlan;
  readonly meeting: Exclude<Meeting, { by: 'names' }>;
  readonly central: readonly NodePlan[];
  /** The complete settings for the node's etcd. The join functions modify them in place. */
  readonly wanted: Map<string, string>;
  readonly warnings: PlanWarning[];
};

function joinAsMember({ node, meeting, central, wanted, warnings }: Joining): void {
  if (meeting.by !== 'discovery') return;
  wanted.delete(members);
  wanted.set(discovery, meeting.url);
  const name = memberNameOf(node);
  if (!central.some((one) => one.name !== node.name && memberNameOf(one) === name)) return;
  wanted.set('ETCD_NAME', node.name);
  const text = `every member would be named ${name}: each uses the name of its node instead`;
  warnings.push({ text: `${placeOf(node, 'ETCD_NAME')} ${text}` });
}

/** A worker always connects to the central nodes, even if its own file refers to another cluster. */
function joinAsWorker({ node, meeting, central, wanted, warnings }: Joining): void {
  if (meeting.by === 'file') return;
  const list = wanted.get(members) ?? '';
  const url = wanted.get(discovery) ?? '';
  const urls = membersOf(list).map((one) => one.url);
  const follows = isOn(wanted) && list !== '' && strangersIn(urls, central, node).length === 0;
  if (url === '' ? follows : meeting.by === 'discovery' && url === meeting.url && list === '') {
    return;
  }
  wanted.delete(members);
  wanted.delete(discovery);
  if (meeting.by === 'discovery') wanted.set(discovery, meeting.url);
  else {
    wanted.set(members, mapUrls(meeting.list, central[0]?.address ?? ''));
    if (!isOn(wanted)) wanted.set('ETCD_PROXY', 'on');
  }
  // Do not warn about the built-in file. Its token may simply have been replaced by the central
  // nodes' file.
  if (isBuiltIn(node)) return;
  const isToken = isUsable(storeSettings(node));
  // Do not warn either if the central nodes use a generated token, which the user could not have known.
  if (isToken && central.every(isBuiltIn)) return;
  const why = isToken
    ? `${placeOf(node, discovery)} has a different discovery token than the central nodes`
    : whyNoWay(node, { url, list, nodes: central });
  warnings.push({ text: `${why}: the node connects to this cluster's central nodes instead` });
}

/** Only nodes with a built-in cloud-config get ETCD_NAME in their environment. */
function isBuiltIn({ environment }: NodePlan): boolean {
  return environment['ETCD_NAME'] !== undefined;
}

/** Fills in missing URLs, because etcd's defaults are the loopback address of whichever machine it runs on. */
function fillUrls({ node, meeting, wanted }: Joining): void {
  const fill = (name: string, value: string): void => {
    if (!has(wanted, name)) wanted.set(name, value);
  };
  const told = (name: string): string => mapUrls(wanted.get(name) ?? '', node.address);
  fill('ETCD_LISTEN_CLIENT_URLS', 'http://0.0.0.0:2379,http://0.0.0.0:4001');
  if (isOn(wanted)) return;
  fill('ETCD_LISTEN_PEER_URLS', 'http://0.0.0.0:2380,http://0.0.0.0:7001');
  const listed = membersOf(wanted.get(members) ?? '').map(({ url }) => url);
  const own = listed.filter((url) => leadsTo(node, url, node)).join(',');
  fill('ETCD_INITIAL_ADVERTISE_PEER_URLS', own === '' ? told('ETCD_LISTEN_PEER_URLS') : own);
  // With discovery, etcd2 determines its advertised client URL itself.
  if (meeting.by !== 'discovery')
    fill('ETCD_ADVERTISE_CLIENT_URLS', told('ETCD_LISTEN_CLIENT_URLS'));
}

/** Replaces advertised addresses that do not lead to the member itself. */
function keepAtHome({ node, wanted, warnings }: Joining): void {
  for (const name of advertised) {
    const urls = (wanted.get(name) ?? '').split(',').filter((url) => url.trim() !== '');
    const strange = strangersIn(urls, [node], node);
    if (strange.length === 0) continue;
    const mended = urls.map((url) =>
      leadsTo(node, url, node) ? url : withHost(url, node.address),
    );
    wanted.set(name, [...new Set(mended)].join(','));
    const text = `${strange.join(', ')} is not the node's address: the node advertises its own address instead`;
    warnings.push({ text: `${placeOf(node, name)} ${text}` });
  }
}

/**
 * Explains why a cloud-config does not let its node find the others, with the location and the
 * value in the file.
 */
function whyNoWay(
  node: NodePlan,
  told: { readonly url: string; readonly list: string; readonly nodes: readonly NodePlan[] },
): string {
  const { url, list, nodes } = told;
  if (url !== '') return `${placeOf(node, discovery)} ${storeSettings(node).flaw ?? url}`;
  const place = placeOf(node, list === '' ? discovery : members);
  if (list === '') return `${place} neither discovery nor initial-cluster is set for etcd2`;
  const strangers = strangersIn(
    membersOf(list).map((one) => one.url),
    nodes,
    node,
  );
  return strangers.length === 0
    ? `${place} initial-cluster does not list all ${nodes.length} central nodes`
    : `${place} initial-cluster lists hosts that are not nodes of this cluster (${strangers.join(', ')})`;
}

function warnOfService(node: NodePlan, url: string): readonly PlanWarning[] {
  const host = foreignService(url);
  if (host === undefined) return [];
  const text = `uses the external discovery service ${host}; remove the line`;
  return [
    { text: `${placeOf(node, discovery)} ${text} to use the cluster's own discovery service` },
  ];
}

/** Whether every node's `initial-cluster` lists exactly the central nodes, each under its member name. */
function namesAll(central: readonly NodePlan[]): boolean {
  return central.every((reader) => {
    const list = storeSettings(reader).variables.get(members) ?? '';
    const listed = membersOf(resolved(list, central));
    const isListed = (one: NodePlan): boolean =>
      listed.some(({ name, url }) => name === memberNameOf(one) && leadsTo(one, url, reader));
    const urls = listed.map(({ url }) => url);
    return central.every(isListed) && strangersIn(urls, central, reader).length === 0;
  });
}

/** Whether the node's `initial-cluster` makes it a single-member cluster. */
export function namesItselfAlone(node: NodePlan): boolean {
  const { variables } = storeSettings(node);
  const listed = membersOf(resolved(variables.get(members) ?? '', [node]));
  const isAlone = listed.every(({ url }) => leadsTo(node, url, node));
  return (variables.get(discovery) ?? '') === '' && listed.length > 0 && isAlone;
}

function memberNameOf(node: NodePlan): string {
  return node.environment['ETCD_NAME'] ?? storeSettings(node).variables.get('ETCD_NAME') ?? '';
}

/** Whether a discovery URL is set, and is not an unfilled placeholder. */
function isUsable({ variables, flaw }: StoreSettings): boolean {
  return has(variables, discovery) && flaw === undefined;
}

function isOn(variables: Variables): boolean {
  return has(variables, 'ETCD_PROXY') && variables.get('ETCD_PROXY') !== 'off';
}

function has(variables: Variables, name: string): boolean {
  return (variables.get(name) ?? '') !== '';
}
