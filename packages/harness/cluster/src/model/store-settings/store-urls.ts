// Works with the URLs in etcd settings: where a member listens, which nodes they refer to, and
// whether they are valid. Does no I/O.
import { ClusterError } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { locateSetting } from '../plan/cloud-config.js';
import type { NodePlan, NodeUrls } from '../plan/cluster-plan.js';
import { storeVariables } from './store-settings.js';
import type { Variables } from './store-settings.js';

/**
 * The URL variables to validate, each mapped to whether it is a listen URL. Advertised URLs are
 * checked less strictly, because `planStore` corrects them.
 */
const urlVariables = {
  ETCD_LISTEN_CLIENT_URLS: true,
  ETCD_LISTEN_PEER_URLS: true,
  ETCD_ADVERTISE_CLIENT_URLS: false,
  ETCD_INITIAL_ADVERTISE_PEER_URLS: false,
} as const;
const addressVariablesHint =
  "$private_ipv4 and $public_ipv4 are the variables for the node's addresses";

/**
 * Throws ClusterError E_CLOUD_CONFIG, with the line number, if a listen or advertise URL is invalid. etcd2's
 * own error would name an environment variable instead of the cloud-config option.
 */
export function checkStoreUrls(node: NodePlan, settings: Variables): void {
  for (const [variable, isListenUrl] of Object.entries(urlVariables)) {
    for (const url of (settings.get(variable) ?? '').split(',').map((part) => part.trim())) {
      const problem = url === '' ? undefined : findUrlProblem(url, isListenUrl);
      if (problem === undefined) continue;
      const option = variable.replace('ETCD_', '').toLowerCase().replaceAll('_', '-');
      const message = `${locateSetting(node, variable)}  ${option}: ${url} ${problem.reason}`;
      throw new ClusterError('E_CLOUD_CONFIG', message, { remedies: [problem.remedy] });
    }
  }
}

type UrlProblem = { readonly reason: string; readonly remedy: Remedy };

function findUrlProblem(url: string, isListenUrl: boolean): UrlProblem | undefined {
  const [, scheme, address = url, path = ''] = /^(\w+):\/\/([^/]*)(.*)$/s.exec(url) ?? [];
  if (scheme === undefined) return { reason: 'has no scheme', remedy: `use http://${url}` };
  if (scheme !== 'http' && scheme !== 'https') {
    return {
      reason: `begins with ${scheme}://`,
      remedy: 'etcd2 supports only http:// and https://',
    };
  }
  if (path !== '') return { reason: 'has a path', remedy: `use ${scheme}://${address}` };
  if (!isListenUrl) return undefined;
  const variable = /\$\w+/.exec(address)?.[0];
  if (variable !== undefined)
    return { reason: `contains the unknown variable ${variable}`, remedy: addressVariablesHint };
  if (!/:\d+$/.test(address))
    return { reason: 'has no port', remedy: `use ${url}:2379, or :2380 for peers` };
  return URL.canParse(url)
    ? undefined
    : { reason: 'is not a valid URL', remedy: `use ${scheme}://HOST:PORT` };
}

/** Replaces wildcard and loopback hosts with the node's own address. */
export function mapLocalHosts(value: string, address: string): string {
  return value.replace(
    /(\/\/)(0\.0\.0\.0|127\.0\.0\.1|localhost|\[::\])(?=[:/,]|$)/g,
    `$1${address}`,
  );
}

/**
 * Returns a node's planned client and peer URLs, as reached from the host. Both lists are empty if the
 * node does not run etcd. See `currentUrls` for those of a node that has run.
 */
export function nodeUrls(node: NodePlan): NodeUrls {
  const settings = storeVariables(node);
  if (settings === undefined) return { client: [], peer: [] };
  const { client, peer } = listenUrls(settings, node.address);
  return { client, peer: isProxy(node) ? [] : peer };
}

/**
 * Returns the URLs on which an etcd with these settings listens. Callers use the first client URL, so URLs
 * without TLS come first.
 */
export function listenUrls(settings: Variables, address: string): NodeUrls {
  const readUrls = (name: string, defaultPorts: readonly number[]): readonly string[] => {
    const urls =
      settings.get(name)?.split(',') ?? defaultPorts.map((port) => `http://${address}:${port}`);
    return [...new Set(urls.map((url) => mapLocalHosts(url.trim(), address)))].filter(Boolean);
  };
  const isSecure = (url: string): boolean => url.startsWith('https:');
  return {
    client: readUrls('ETCD_LISTEN_CLIENT_URLS', [2379, 4001]).toSorted(
      (a, b) => Number(isSecure(a)) - Number(isSecure(b)),
    ),
    peer: readUrls('ETCD_LISTEN_PEER_URLS', [2380, 7001]),
  };
}

/** Whether the node's etcd is configured with `proxy: on` or `readonly`, so that it never becomes a member. */
export function isProxy(node: NodePlan): boolean {
  return (storeVariables(node)?.get('ETCD_PROXY') ?? 'off') !== 'off';
}

export function clientPorts(node: NodePlan): readonly number[] {
  return [...new Set(nodeUrls(node).client.map((url) => Number(new URL(url).port)))];
}

export function listPorts(urls: NodeUrls): readonly number[] {
  return [...new Set([...urls.client, ...urls.peer].map((url) => Number(new URL(url).port)))];
}

const hostPattern = /\/\/(\[[^\]]*\]|[^:/,\s]*)/;

export function parseInitialCluster(
  list: string,
): readonly { readonly name: string; readonly url: string }[] {
  return list.split(',').flatMap((part) => {
    const equals = part.indexOf('=');
    if (equals < 0) return [];
    return [{ name: part.slice(0, equals).trim(), url: part.slice(equals + 1).trim() }];
  });
}

/** Replaces the nodes' names and hostnames in URLs with their addresses. */
export function resolveNodeNames(text: string, nodes: readonly NodePlan[]): string {
  return text.replace(/\/\/([\w.-]+)/g, (match, name: string) => {
    const node = nodes.find((candidate) => candidate.name === name || candidate.hostname === name);
    return node === undefined ? match : `//${node.address}`;
  });
}

/**
 * Whether the host in `url` is the address of `node`. A loopback host refers to `configOwner`, the node whose
 * settings contain the URL.
 */
export function pointsToNode(node: NodePlan, url: string, configOwner: NodePlan): boolean {
  return parseHost(mapLocalHosts(url, configOwner.address)) === node.address;
}

/** Returns the hosts in `urls` that belong to none of `nodes`. Loopback hosts refer to `configOwner`. */
export function findForeignHosts(
  urls: readonly string[],
  nodes: readonly NodePlan[],
  configOwner: NodePlan,
): readonly string[] {
  const foreignUrls = urls.filter(
    (url) => !nodes.some((node) => pointsToNode(node, url, configOwner)),
  );
  return [...new Set(foreignUrls.map(parseHost))];
}

export function withHost(url: string, address: string): string {
  return url.trim().replace(hostPattern, `//${address}`);
}

function parseHost(url: string): string {
  return hostPattern.exec(url)?.[1] ?? url;
}
