// Text that files for Docker Compose and for Docker Swarm have in common: they share a format. Pure.
import type { ExportedCluster, ExportedNode } from './exported-cluster.js';
import { membersOf, proxiesOf, storeCommand, storeEnvironment } from './store-settings.js';
import type { Environment } from './store-settings.js';
import { tlsNames } from './tls-names.js';
import { scalar } from './yaml-text.js';

/** Services find each other by their names, in which Swarm wants no dot. */
export const serviceName = ({ name }: ExportedNode): string => name.replaceAll('.', '-');

/** As Docker reads it: it puts variables into the place of `$NAME`. */
export function value(text: string): string {
  return scalar(text.replaceAll('$', '$$$$'));
}

export function list(words: readonly string[]): string {
  return `[${words.map((word) => JSON.stringify(word.replaceAll('$', '$$$$'))).join(', ')}]`;
}

export const logging = `  logging:
    driver: json-file
    options: { max-size: 10m, max-file: "3" }
`;

/** The key of a service and of its volume: a node may be called "on" or "1e3". */
export const serviceKey = (node: ExportedNode): string => scalar(serviceName(node));

/** The volume of a member on its machine. */
export const volumeName = ({ token }: ExportedCluster, { name }: ExportedNode): string =>
  `${token}-${name}`;

/** The volumes of the members. */
export function volumes(cluster: ExportedCluster): string {
  return membersOf(cluster)
    .map((node) => `  ${serviceKey(node)}:\n    name: ${value(volumeName(cluster, node))}\n`)
    .join('');
}

/** `clientHostNames`: what clients call the machines. */
export function tlsUsage(cluster: ExportedCluster, also: string): readonly string[] {
  const files = [...tlsNames(cluster).values()];
  if (files.length === 0) return [];
  const names = cluster.nodes.map((node) => serviceName(node)).join(' ');
  return [
    '',
    `CHANGE: put ${files.join(' ')} in a directory named tls next to this file.`,
    `The certificates must be valid for ${names} and ${also}.`,
  ];
}

/** Settings that all members share, and all proxies: `x-member`, `x-proxy`. Empty where each has one node. */
export function sharedBlocks(cluster: ExportedCluster): string {
  return [membersOf(cluster), proxiesOf(cluster)]
    .map((nodes) => {
      const shared = sharedSettings(nodes, cluster);
      const role = nodes[0]?.role ?? '';
      return Object.keys(shared).length === 0
        ? ''
        : `x-${role}: &${role}\n${settings(shared, '  ')}\n`;
    })
    .join('');
}

/** `command` and `environment` of a service; `extraSettings` are settings that no other node has. */
export function storeLines(
  cluster: ExportedCluster,
  node: ExportedNode,
  more: Environment = {},
): string {
  const alike = node.role === 'member' ? membersOf(cluster) : proxiesOf(cluster);
  const shared = sharedSettings(alike, cluster);
  const all = { ...storeEnvironment(cluster, node, serviceName), ...more };
  const own = Object.fromEntries(Object.entries(all).filter(([name]) => !(name in shared)));
  const merged = Object.keys(shared).length === 0 ? '' : `      <<: *${node.role}\n`;
  const command = storeCommand(cluster, node, serviceName);
  return [
    command === undefined ? '' : `    entrypoint: ${list(command)}\n`,
    Object.keys(all).length === 0 ? '' : `    environment:\n${merged}${settings(own, '      ')}`,
  ].join('');
}

function sharedSettings(nodes: readonly ExportedNode[], cluster: ExportedCluster): Environment {
  const [first, ...others] = nodes.map((node) => storeEnvironment(cluster, node, serviceName));
  if (first === undefined || others.length === 0) return {};
  const isShared = ([name, text]: [string, string]): boolean =>
    others.every((other) => other[name] === text);
  return Object.fromEntries(Object.entries(first).filter(isShared));
}

function settings(environment: Environment, indent: string): string {
  return Object.entries(environment)
    .map(([name, text]) => `${indent}${name}: ${value(text)}\n`)
    .join('');
}
