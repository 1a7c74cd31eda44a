// The parts that the Docker Compose and Docker Swarm writers share, because their files have the
// same format.
import { Alias } from 'yaml';
import type { ExportedCluster, ExportedNode } from './exported-cluster.js';
import { membersOf, proxiesOf, storeCommand, storeEnvironment } from './store-settings.js';
import type { Environment } from './store-settings.js';
import { tlsFileNames } from './tls-files.js';
import { formatYaml, inline, section } from './yaml-format.js';
import type { Mapping } from './yaml-format.js';

/**
 * Returns the name of a node's service, which is also its host name on the network. Dots are replaced,
 * because Swarm does not allow them.
 */
export const serviceName = ({ name }: ExportedNode): string => name.replaceAll('.', '-');

/** Formats a Compose file. Escapes `$` in values, because Docker would substitute `$NAME`. */
export function formatComposeFile(contents: Mapping): string {
  return formatYaml(contents, (text) => text.replaceAll('$', '$$$$'));
}

/** Returns the merge key that includes the entries of the section with this anchor. */
export const merge = (anchor: string): Mapping => ({ '<<': new Alias(anchor) });

export const logging = { driver: 'json-file', options: { 'max-size': '10m', 'max-file': '3' } };

export const volumeName = ({ token }: ExportedCluster, { name }: ExportedNode): string =>
  `${token}-${name}`;

/** Returns the `services` and `volumes` sections. `describeNode` returns the keys that are specific to a service. */
export function servicesAndVolumes(
  cluster: ExportedCluster,
  describeNode: (node: ExportedNode) => Mapping,
): Mapping {
  const services = cluster.nodes.map((node, i) => {
    const service = { ...merge('store'), hostname: node.name, ...describeNode(node) };
    return [serviceName(node), i === 0 ? service : section(service)] as const;
  });
  const volumes = membersOf(cluster).map(
    (node) => [serviceName(node), { name: volumeName(cluster, node) }] as const,
  );
  return { services: section(new Map(services)), volumes: section(new Map(volumes)) };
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
export function roleSections(cluster: ExportedCluster): Mapping {
  const sectionOf = (role: string, nodes: readonly ExportedNode[]): Mapping => {
    const shared = sharedSettings(nodes, cluster);
    return isEmpty(shared) ? {} : { [`x-${role}`]: section(shared, role) };
  };
  return { ...sectionOf('member', membersOf(cluster)), ...sectionOf('proxy', proxiesOf(cluster)) };
}

/** Returns the `entrypoint` and `environment` keys of a service. `extraSettings` apply to this node only. */
export function storeConfig(
  cluster: ExportedCluster,
  node: ExportedNode,
  extraSettings: Environment = {},
): Mapping {
  const roleNodes = node.role === 'member' ? membersOf(cluster) : proxiesOf(cluster);
  const shared = sharedSettings(roleNodes, cluster);
  const allSettings = { ...storeEnvironment(cluster, node, serviceName), ...extraSettings };
  const nodeSettings = Object.fromEntries(
    Object.entries(allSettings).filter(([name]) => !(name in shared)),
  );
  const environment = { ...(isEmpty(shared) ? {} : merge(node.role)), ...nodeSettings };
  const command = storeCommand(cluster, node, serviceName);
  return {
    entrypoint: command && inline(command),
    environment: isEmpty(environment) ? undefined : environment,
  };
}

function sharedSettings(nodes: readonly ExportedNode[], cluster: ExportedCluster): Environment {
  const [first, ...others] = nodes.map((node) => storeEnvironment(cluster, node, serviceName));
  if (first === undefined || others.length === 0) return {};
  const isShared = ([name, text]: [string, string]): boolean =>
    others.every((other) => other[name] === text);
  return Object.fromEntries(Object.entries(first).filter(isShared));
}

const isEmpty = (mapping: Mapping): boolean => Object.keys(mapping).length === 0;
