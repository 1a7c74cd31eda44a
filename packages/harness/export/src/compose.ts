// Exports a cluster for Docker Compose. All nodes run on one machine, and each member has a volume
// with a fixed name. The file has no `version` key, because docker-compose 1.27 and later do not
// need it and newer releases warn about it.
import { isDeepStrictEqual } from 'node:util';
import { bindMount, dataMounts, dataUsage } from './compose-data.js';
import {
  formatComposeFile,
  logging,
  roleSections,
  serviceName,
  servicesAndVolumes,
  storeConfig,
  tlsUsage,
} from './compose-yaml.js';
import { importV2KeysUsage } from './key-import.js';
import type { ExportedCluster, ExportedNode, Writer } from './exported-cluster.js';
import { healthCheckCommand } from './health-check.js';
import { formatHeader, imageHint } from './header.js';
import { dataDirToMount } from './initial-data.js';
import { clientPort, clientUrl, loopbackHost, membersOf } from './store-settings.js';
import type { Environment } from './store-settings.js';
import { tlsDir, tlsFileNames } from './tls-files.js';
import { commented, inline, section } from './yaml-format.js';
import type { Mapping } from './yaml-format.js';

export const composeWriter: Writer = (cluster) => {
  const omissions = [...cluster.omissions, ...cluster.machineParts];
  const header = formatHeader(cluster, 'Docker Compose', usageLines(cluster), omissions);
  const body = formatComposeFile({
    'x-store': section(serviceDefaults(cluster), 'store'),
    ...roleSections(cluster),
    ...servicesAndVolumes(cluster, (node) => service(cluster, node)),
  });
  return { files: [{ name: 'compose.yaml', text: `${header}\n${body}` }], omissions };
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

function serviceDefaults(cluster: ExportedCluster): Mapping {
  return {
    image: commented(imageHint(cluster), cluster.store.image),
    restart: 'unless-stopped',
    stop_grace_period: '30s',
    mem_limit: commented('CHANGE: the memory limit of each node.', '2g'),
    logging,
    healthcheck: healthCheck(healthCheckCommand(cluster, 'quorum')),
  };
}

function healthCheck(command: readonly string[]): Mapping {
  return { test: inline(command), interval: '15s', timeout: '10s', retries: 3 };
}

function service(cluster: ExportedCluster, node: ExportedNode): Mapping {
  const command = healthCheckCommand(cluster, 'quorum', node);
  const isDefaultCommand = isDeepStrictEqual(command, healthCheckCommand(cluster, 'quorum'));
  const mounts = [
    ...dataMounts(node, dataDirToMount(cluster)),
    ...(tlsFileNames(cluster).size > 0 ? [bindMount('./tls', tlsDir)] : []),
  ];
  return {
    healthcheck: isDefaultCommand ? undefined : healthCheck(command),
    ...storeConfig(
      cluster,
      node,
      node.role === 'member' ? advertisedUrlSettings(cluster, node) : {},
    ),
    volumes: mounts.length === 0 ? undefined : mounts,
    ports: [`127.0.0.1:${hostPort(cluster, node)}:${clientPort(node)}`],
  };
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
