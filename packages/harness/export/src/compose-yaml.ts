// YAML fragments shared by the Docker Compose and Docker Swarm writers, whose files have the same
// format.
import type { ExportedCluster, ExportedNode } from './exported-cluster.js';
import { membersOf, proxiesOf, storeCommand, storeEnvironment } from './store-settings.js';
import type { Environment } from './store-settings.js';
import { tlsFileNames } from './tls-files.js';
import { formatScalar } from './yaml-format.js';

/**
 * Returns the name of a node's service, which is also its host name on the network. Dots are replaced,
 * because Swarm does not allow them.
 */
export const serviceName = ({ name }: ExportedNode): string => name.replaceAll('.', '-');

/** Formats `text` as a YAML scalar for a Compose file. Escapes `$`, because Docker would substitute `$NAME`. */
export function formatValue(text: string): string {
  return formatScalar(text.replaceAll('$', '$$$$'));
}

export function formatList(items: readonly string[]): string {
  return `[${items.map((item) => JSON.stringify(item.replaceAll('$', '$$$$'))).join(', ')}]`;
}

export const loggingBlock = `  logging:
    driver: json-file
    options: { max-size: 10m, max-file: "3" }
`;

/**
 * Formats a node's service name as a YAML key. The key may need quotes, because a node can be named "on" or
 * "1e3".
 */
export const serviceKey = (node: ExportedNode): string => formatScalar(serviceName(node));

export const volumeName = ({ token }: ExportedCluster, { name }: ExportedNode): string =>
  `${token}-${name}`;

export function formatVolumes(cluster: ExportedCluster): string {
  return membersOf(cluster)
    .map((node) => `  ${serviceKey(node)}:\n    name: ${formatValue(volumeName(cluster, node))}\n`)
    .join('');
}

/**
 * Returns the header lines that tell the user which TLS files to provide. `clientHostNames` describes the
 * host names that clients use, such as "localhost".
 */
export function tlsUsage(cluster: ExportedCluster, clientHostNames: string): readonly string[] {
  const files = [...tlsFileNames(cluster).values()];
  if (files.length === 0) return [];
  const names = cluster.nodes.map((node) => serviceName(node)).join(' ');
  return [
    '',
    `CHANGE: put ${files.join(' ')} in a directory named tls next to this file.`,
    `The certificates must be valid for ${names} and ${clientHostNames}.`,
  ];
}

/**
 * Returns the `x-member` and `x-proxy` blocks, which hold the settings that all nodes of a role
 * share. A role with a single node has no block.
 */
export function formatSharedSettings(cluster: ExportedCluster): string {
  return [membersOf(cluster), proxiesOf(cluster)]
    .map((nodes) => {
      const shared = sharedSettings(nodes, cluster);
      const role = nodes[0]?.role ?? '';
      return Object.keys(shared).length === 0
        ? ''
        : `x-${role}: &${role}\n${formatSettings(shared, '  ')}\n`;
    })
    .join('');
}

/** Returns the `entrypoint` and `environment` keys of a service. `extraSettings` apply to this node only. */
export function formatStoreConfig(
  cluster: ExportedCluster,
  node: ExportedNode,
  extraSettings: Environment = {},
): string {
  const roleNodes = node.role === 'member' ? membersOf(cluster) : proxiesOf(cluster);
  const shared = sharedSettings(roleNodes, cluster);
  const allSettings = { ...storeEnvironment(cluster, node, serviceName), ...extraSettings };
  const nodeSettings = Object.fromEntries(
    Object.entries(allSettings).filter(([name]) => !(name in shared)),
  );
  const mergeKey = Object.keys(shared).length === 0 ? '' : `      <<: *${node.role}\n`;
  const command = storeCommand(cluster, node, serviceName);
  return [
    command === undefined ? '' : `    entrypoint: ${formatList(command)}\n`,
    Object.keys(allSettings).length === 0
      ? ''
      : `    environment:\n${mergeKey}${formatSettings(nodeSettings, '      ')}`,
  ].join('');
}

function sharedSettings(nodes: readonly ExportedNode[], cluster: ExportedCluster): Environment {
  const [first, ...others] = nodes.map((node) => storeEnvironment(cluster, node, serviceName));
  if (first === undefined || others.length === 0) return {};
  const isShared = ([name, text]: [string, string]): boolean =>
    others.every((other) => other[name] === text);
  return Object.fromEntries(Object.entries(first).filter(isShared));
}

function formatSettings(environment: Environment, indent: string): string {
  return Object.entries(environment)
    .map(([name, text]) => `${indent}${name}: ${formatValue(text)}\n`)
    .join('');
}
