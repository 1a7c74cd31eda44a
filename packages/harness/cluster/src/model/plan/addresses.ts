// Computes node addresses. A cluster has a number C from 2 to 250, and each node a number D from 1
// to 240. Process nodes use 127.C.0.D. A Docker cluster has a /23 subnet and reserves
// its lower half for nodes, so that no other container can take a stopped node's address.
import type { ClusterPlan, NodePlan, RuntimeKind } from './cluster-plan.js';

/** An `ip-change` fault moves nodes to the octets below the workers'. A Compose project has one central node. */
const spareOctets = Array.from({ length: 90 }, (_, i) => 100 - i);

export function nodeAddress(
  runtime: RuntimeKind,
  cluster: number,
  node: number,
  subnet?: string,
): string {
  return runtime === 'docker'
    ? `${clusterNetwork({ number: cluster, subnet }).prefix}.${node}`
    : `127.${cluster}.0.${node}`;
}

/**
 * Lists the addresses to which an `ip-change` fault can move nodes. Those after the last one in use come first,
 * so that an address that a program has cached is given out again as late as possible.
 */
export function listSpareAddresses(plan: ClusterPlan): readonly string[] {
  const spare = spareOctets.map((octet) => `${clusterNetwork(plan).prefix}.${octet}`);
  const isFree = (address: string): boolean => plan.nodes.every((node) => node.address !== address);
  const next = spare.findLastIndex((address) => !isFree(address)) + 1;
  return [...spare.slice(next), ...spare.slice(0, next)].filter(isFree);
}

/** Whether an `ip-change` fault has moved the node. */
export function hasSpareAddress({ compose, address, number }: NodePlan): boolean {
  return compose !== undefined && !address.endsWith(`.${number}`);
}

export function listMovedNodes(before: ClusterPlan, after: ClusterPlan): readonly NodePlan[] {
  return after.nodes.filter(({ name, address }) =>
    before.nodes.some((node) => node.name === name && node.address !== address),
  );
}

/** Derives a MAC address from an IP address, as Docker did before version 28. */
export function macAddress(address: string): string {
  const bytes = address.split('.').map((part) => Number(part).toString(16).padStart(2, '0'));
  return ['02', '42', ...bytes].join(':');
}

/**
 * Returns the address of the relay through which node `from` connects to node `to`. The address
 * identifies both ends of the link.
 */
export function linkAddress(cluster: number, from: number, to: number): string {
  return `127.${cluster}.${from}.${to}`;
}

/** The name by which nodes reach the host, as in Docker Desktop. */
export const hostAlias = 'host.docker.internal';

/**
 * Returns the hostname for connecting to `node` through a relay. Each node resolves it to a
 * different `linkAddress`.
 */
export function linkHostname(node: string): string {
  return `${node}.corral`;
}

/**
 * Returns the host at which third-party programs must reach a node for link faults to affect them.
 * For a process node, that is its relay's hostname. For a container it is the node's own address,
 * because faults are applied in the network.
 */
export function linkHost({
  name,
  address,
}: {
  readonly name: string;
  readonly address: string;
}): string {
  return address.startsWith('127.') ? linkHostname(name) : address;
}

type ClusterNetwork = {
  /** The first three octets of the nodes' addresses. */
  readonly prefix: string;
  readonly subnet: string;
  /** The range from which Docker assigns addresses to containers that request none. */
  readonly engineRange: string;
  /** The blocks of `engineRange` below the gateway. Containers there count as `client` in link faults. */
  readonly clientBlocks: readonly string[];
  readonly gateway: string;
  readonly discovery: string;
};

export function clusterNetwork({
  number,
  subnet = defaultSubnet(number),
}: Pick<ClusterPlan, 'number' | 'subnet'>): ClusterNetwork {
  const [first, second, third] = subnet.split('.');
  const prefix = `${first}.${second}.${third}`;
  const upper = `${first}.${second}.${Number(third) + 1}`;
  return {
    prefix,
    subnet,
    engineRange: `${upper}.0/24`,
    clientBlocks: ['0/25', '128/26', '192/27', '224/28', '240/29', '248/30', '252/31'].map(
      (block) => `${upper}.${block}`,
    ),
    gateway: `${upper}.254`,
    discovery: `${prefix}.250`,
  };
}

/**
 * Returns the default subnet for a cluster number. It avoids 172.16/12 and 192.168/16, which Docker and home
 * networks commonly use. The formula must not change, because the plans of earlier releases store only the
 * cluster number.
 */
function defaultSubnet(cluster: number): string {
  return `10.${212 + (cluster >> 7)}.${(cluster & 127) * 2}.0/23`;
}
