// Exports a cluster for Docker Compose. All nodes run on one machine, and each member has a volume
// with a fixed name. The file has no `version` key, because docker-compose 1.27 and later do not
// need it and newer releases warn about it.
import { formatBindMount, formatDataMount, dataUsage } from './compose-data.js';
import {
  formatList,
  loggingBlock,
  serviceKey,
  serviceName,
  formatSharedSettings,
  formatStoreConfig,
  tlsUsage,
  formatValue,
  formatVolumes,
} from './compose-yaml.js';
import { importV2KeysUsage } from './key-import.js';
import type { ExportedCluster, ExportedNode, Writer } from './exported-cluster.js';
import { healthCheckCommand } from './health-check.js';
import { formatHeader, imageHint } from './header.js';
import { dataDirToMount } from './initial-data.js';
import { clientPort, clientUrl, loopbackHost, membersOf, volumeDir } from './store-settings.js';
import type { Environment } from './store-settings.js';
import { tlsDir, tlsFileNames } from './tls-files.js';

export const composeWriter: Writer = (cluster) => {
  const omissions = [...cluster.omissions, ...cluster.machineParts];
  const text = [
    formatHeader(cluster, 'Docker Compose', usageLines(cluster), omissions),
    `${formatServiceDefaults(cluster)}\n${formatSharedSettings(cluster)}services:`,
    cluster.nodes.map((node) => formatService(cluster, node)).join('\n'),
    `volumes:\n${formatVolumes(cluster)}`,
  ].join('\n');
  return { files: [{ name: 'compose.yaml', text }], omissions };
};

function usageLines(cluster: ExportedCluster): readonly string[] {
  const command = `docker-compose -p ${cluster.name}`;
  const [first] = membersOf(cluster);
  return [
    'All nodes run on one machine. CHANGE marks the values to adapt to it.',
    ...tlsUsage(cluster, 'localhost'),
    ...dataUsage(cluster, command),
    '',
    `${command} up -d    starts the cluster; in newer releases the command is "docker compose"`,
    `${command} ps       shows whether the nodes are healthy`,
    `${command} down     stops the cluster; the volumes keep the data, unless you add -v`,
    '',
    `After editing this file, update one member at a time: ${command} up -d ${first === undefined ? '' : serviceName(first)}`,
    ...(first === undefined
      ? []
      : importV2KeysUsage(cluster, clientUrl(first, loopbackHost(first)))),
  ];
}

function formatServiceDefaults(cluster: ExportedCluster): string {
  return `x-store: &store
  # ${imageHint(cluster)}
  image: ${formatValue(cluster.store.image)}
  restart: unless-stopped
  stop_grace_period: 30s
  # CHANGE: the memory limit of each node.
  mem_limit: 2g
${loggingBlock}${formatHealthCheck(cluster)}`;
}

function formatHealthCheck(cluster: ExportedCluster, node?: ExportedNode): string {
  return `  healthcheck:
    test: ${formatList(healthCheckCommand(cluster, 'quorum', node))}
    interval: 15s
    timeout: 10s
    retries: 3
`;
}

function formatService(cluster: ExportedCluster, node: ExportedNode): string {
  const healthCheck = formatHealthCheck(cluster, node);
  const mounts = [
    node.role === 'member' ? `      - ${formatValue(`${serviceName(node)}:${volumeDir}`)}\n` : '',
    tlsFileNames(cluster).size > 0 ? formatBindMount('./tls', tlsDir) : '',
    formatDataMount(node, dataDirToMount(cluster)),
  ];
  return [
    `  ${serviceKey(node)}:\n    <<: *store\n    hostname: ${formatValue(node.name)}\n`,
    healthCheck === formatHealthCheck(cluster) ? '' : healthCheck.replace(/^ /gm, '   '),
    formatStoreConfig(
      cluster,
      node,
      node.role === 'member' ? advertisedUrlSettings(cluster, node) : {},
    ),
    mounts.join('') === '' ? '' : `    volumes:\n${mounts.join('')}`,
    `    ports:\n      - "127.0.0.1:${hostPort(cluster, node)}:${clientPort(node)}"\n`,
  ].join('');
}

/**
 * A member advertises one client URL for other containers and one for the host, so that clients in
 * either place can use the member list.
 */
function advertisedUrlSettings(cluster: ExportedCluster, node: ExportedNode): Environment {
  const publishedNode = { ...node, clientPorts: [hostPort(cluster, node)] };
  const urls = [clientUrl(node, serviceName(node)), clientUrl(publishedNode, loopbackHost(node))];
  return { ETCD_ADVERTISE_CLIENT_URLS: urls.join(',') };
}

/**
 * Returns the host port on which a node's client port is published. Each node needs its own port, because all
 * of them share one machine.
 */
function hostPort({ nodes }: ExportedCluster, node: ExportedNode): number {
  return 2379 + 10 * nodes.indexOf(node);
}
