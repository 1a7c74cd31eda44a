// Keeps Corral's programs on a node from connecting to an etcd outside their cluster. A cloud-config
// written for production can name the real etcd in many places, including scripts that compute the
// address at boot. Each program therefore checks its final endpoints, against a description of the
// cluster that the runtime passes to all units. Without that description, nothing is changed.
import { isIPv4 } from 'node:net';
import { createDialMap, dialVariable, parseNodeAddress, resolveLocalHost } from './dial.js';
import type { DialMap } from './dial.js';
import { unbracketHost } from './hosts.js';

const localEtcdVariable = 'CORRAL_LOCAL_ETCD';

/** The option of `corral up` that turns the redirection off. */
export const keepOutsideEtcdOption = '--outside-etcd keep';

export type LocalEtcd = {
  /** The client URLs that replace an outside address. */
  readonly endpoints: readonly string[];
  /**
   * The cluster's own addresses, each as HOST, HOST:PORT or an IPv4 prefix such as `127.5.`.
   * `localhost` stands for all names of the loopback and wildcard addresses.
   */
  readonly hosts: readonly string[];
  /**
   * The address of each node name in `hosts`, for process nodes. Their programs may use the host's
   * resolver, to which a name from a production cloud-config means the real server.
   */
  readonly addresses?: ReadonlyMap<string, string>;
};

export type Redirection = {
  readonly endpoints: readonly string[];
  /** Also maps localhost to the node's address, because a process node shares localhost with its host. */
  readonly dialMap: DialMap;
  /** Whether the endpoints were redirected to plain HTTP. The outside etcd's certificates need not exist then. */
  readonly ignoresTlsFiles: boolean;
};

type Environment = Readonly<Record<string, string | undefined>>;

export function toLocalEtcdVariables(local: LocalEtcd): Record<string, string> {
  const pairs = [...(local.addresses ?? [])].map((pair) => pair.join('='));
  const lists = [local.endpoints, local.hosts, ...(pairs.length > 0 ? [pairs] : [])];
  return { [localEtcdVariable]: lists.map((list) => list.join()).join(';') };
}

export function readLocalEtcd(environment: Environment): LocalEtcd | undefined {
  const [endpoints, hosts, pairs = ''] = environment[localEtcdVariable]?.split(';') ?? [];
  if (endpoints === undefined || hosts === undefined) return undefined;
  const addresses = new Map(
    [...pairs.matchAll(/([^,=]+)=([^,]+)/g)].map(([, name = '', address = '']) => [name, address]),
  );
  return { endpoints: endpoints.split(','), hosts: hosts.split(','), addresses };
}

/** Like `createDialMap`, but also resolves the names of the cluster's process nodes. */
export function createNodeDialMap(environment: Environment): DialMap {
  const dialMap = createDialMap(environment[dialVariable]);
  const addresses = readLocalEtcd(environment)?.addresses;
  return (host) => dialMap(addresses?.get(host) ?? host);
}

/** Replaces each of `urls` that is outside the node's cluster, and reports that to `warn`. */
export function redirectEndpoints(
  urls: readonly string[],
  environment: Environment,
  warn: (text: string) => void,
): Redirection {
  const local = readLocalEtcd(environment);
  const dialMap = createNodeDialMap(environment);
  if (local === undefined) return { endpoints: urls, dialMap, ignoresTlsFiles: false };
  const nodeAddress = parseNodeAddress(environment[dialVariable]);
  const outside = findOutsideAddresses(urls, local);
  const endpoints = outside.length === 0 ? urls : replaceOutsideUrls(urls, local);
  if (outside.length > 0) {
    warn(
      `the etcd at ${outside.join(', ')} is outside this cluster: using ${endpoints.join(', ')} ` +
        `instead. To keep the address, boot the cluster with ${keepOutsideEtcdOption}`,
    );
  }
  return {
    endpoints,
    dialMap: (host) => dialMap(resolveLocalHost(host, nodeAddress)),
    ignoresTlsFiles: outside.length > 0 && endpoints.every((url) => url.startsWith('http:')),
  };
}

export function replaceOutsideUrls(urls: readonly string[], local: LocalEtcd): readonly string[] {
  return [...new Set(urls.flatMap((url) => (isOutside(url, local) ? local.endpoints : [url])))];
}

/** Returns HOST:PORT for each outside URL. Unlike the URL, that never contains a password. */
export function findOutsideAddresses(urls: readonly string[], local: LocalEtcd): readonly string[] {
  return [...new Set(urls.filter((url) => isOutside(url, local)).map((url) => new URL(url).host))];
}

/** Returns the entry of `LocalEtcd.hosts` that matches only the host and port of `url`. */
export function toHostEntry(url: string): string {
  const { hostname, port } = new URL(url);
  return `${normalizeHost(hostname)}:${port}`;
}

/** Host names are not resolved: a name is the cluster's own only if it is listed. */
function isOutside(url: string, { hosts }: LocalEtcd): boolean {
  // Do not count an invalid URL as outside. The program cannot connect to it, and reports that error itself.
  if (!URL.canParse(url) || url.startsWith('unix')) return false;
  const host = normalizeHost(new URL(url).hostname);
  if (host === '' || hosts.includes(host) || hosts.includes(toHostEntry(url))) return false;
  return !(isIPv4(host) && hosts.some((entry) => entry.endsWith('.') && host.startsWith(entry)));
}

function normalizeHost(hostname: string): string {
  return resolveLocalHost(unbracketHost(hostname), 'localhost');
}
