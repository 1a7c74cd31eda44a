// Exports a cluster for Docker Swarm. Each member is a separate service, which a node label pins to
// the machine that has its volume. Services find each other by name on an overlay network. Swarm
// resolves a container's name only once it is healthy, so the health check must not wait for a
// quorum.
import { shellQuote } from '@corral/kit';
import { dataMounts, memberRestoreCommand } from './compose-data.js';
import {
  formatComposeFile,
  logging,
  merge,
  roleSections,
  serviceName,
  servicesAndVolumes,
  storeConfig,
  tlsUsage,
  volumeName,
} from './compose-yaml.js';
import { importV2KeysUsage } from './key-import.js';
import type { ExportedCluster, ExportedNode, Writer } from './exported-cluster.js';
import { healthCheckCommand } from './health-check.js';
import { formatHeader, imageHint } from './header.js';
import {
  copyCommand,
  machineDataDir,
  dataDirToMount,
  initialDataDir,
  keepDirNotice,
} from './initial-data.js';
import { clientPort, clientUrl, membersOf, proxiesOf, volumeDir } from './store-settings.js';
import { tlsDir, tlsFileNames } from './tls-files.js';
import { commented, inline, section } from './yaml-format.js';
import type { Mapping } from './yaml-format.js';

export const swarmWriter: Writer = (cluster) => {
  const omissions = [...cluster.omissions, ...cluster.machineParts];
  const header = formatHeader(cluster, 'Docker Swarm', usageLines(cluster), omissions);
  const networkHint = `Other stacks can reach the members on this network: external: true, name: ${cluster.name}_store`;
  const secrets = [...tlsFileNames(cluster).values()].map(
    (name) => [secretName(name), { file: `./tls/${name}` }] as const,
  );
  const body = formatComposeFile({
    version: '3.8',
    'x-store': section(serviceDefaults(cluster), 'store'),
    'x-deploy': section(deployDefaults(), 'deploy'),
    ...roleSections(cluster),
    ...servicesAndVolumes(cluster, (node) => service(cluster, node)),
    networks: section(commented(networkHint, { store: { driver: 'overlay', attachable: true } })),
    secrets: secrets.length === 0 ? undefined : section(new Map(secrets)),
  });
  return { files: [{ name: 'stack.yaml', text: `${header}\n${body}` }], omissions };
};

/** The node label that pins members to machines. A label must start with a letter. */
const memberLabel = ({ token }: ExportedCluster): string => `etcd-${token}`;

/**
 * Returns the node label that assigns proxies to machines. A machine has one value per label, so
 * two proxies never share a machine. Swarm's spread preference cannot do this, because it only
 * spreads the tasks of one service, and each proxy is its own service.
 */
const proxyLabel = (cluster: ExportedCluster): string => `${memberLabel(cluster)}-proxy`;

function usageLines(cluster: ExportedCluster): readonly string[] {
  const { name } = cluster;
  const members = membersOf(cluster);
  const proxies = proxiesOf(cluster);
  const [first] = members;
  const memberServices = members.map(serviceName).join(' ');
  return [
    'CHANGE: run this once on a manager to assign each member to a machine. "docker node ls" lists the machines:',
    ...labelCommands(memberLabel(cluster), members),
    ...(proxies.length === 0
      ? []
      : [
          'Do the same for proxies. A machine can run one proxy, even next to a member. A proxy does not start if no machine',
          'has its label. If several machines have its label, it moves when its machine fails:',
          ...labelCommands(proxyLabel(cluster), proxies),
        ]),
    ...tlsUsage(cluster, 'the machines'),
    ...copyDataUsage(cluster),
    ...warningLines(cluster),
    '',
    `docker stack deploy -c stack.yaml ${name}    starts the cluster`,
    `docker stack ps ${name}                      shows where the nodes run`,
    `docker stack rm ${name}                      stops the cluster; the volumes on the machines keep the data`,
    '',
    'Roll out a new image or setting to one member at a time, so that the others keep quorum:',
    `  for node in ${memberServices}; do docker service update --image IMAGE ${name}_$node || break; done`,
    'Deploying an edited file restarts all changed members at once: change one, deploy, wait, then change the next.',
    ...(first === undefined ? [] : importV2KeysUsage(cluster, clientUrl(first, 'MACHINE-1'))),
  ];
}

function labelCommands(label: string, nodes: readonly ExportedNode[]): readonly string[] {
  return nodes.map(
    ({ name }, i) => `  docker node update --label-add ${label}=${name} MACHINE-${i + 1}`,
  );
}

function warningLines(cluster: ExportedCluster): readonly string[] {
  const { store } = cluster;
  const membersWithoutClientAuth = membersOf(cluster).filter(
    ({ clientTls }) => clientTls?.checksClients !== true,
  );
  return [
    ...[...new Set(membersWithoutClientAuth.map(clientPort))].flatMap((port) => [
      '',
      `Port ${port} is open to anyone who can reach the machines: Docker bypasses firewalls such as ufw.`,
    ]),
    ...(store.kind === 'corral'
      ? [
          '',
          'Swarm looks for the image on Docker Hub at every start, and would run an image of the same name from there.',
          'Push the image to your own registry and put that name here, or copy it to each machine and run its dockerd with',
          'the variable DOCKER_SERVICE_PREFER_OFFLINE_IMAGE=1.',
        ]
      : []),
  ];
}

function copyDataUsage(cluster: ExportedCluster): readonly string[] {
  const { store, data } = cluster;
  if (data === undefined || (store.kind === 'etcd' && data.hasSnapshot !== true)) return [];
  const machineDir = machineDataDir(cluster);
  const copyUsage = [
    '',
    'The members start with exported data. First copy it to each machine that runs a member:',
    `  ${copyCommand(cluster, data.folder)}`,
  ];
  if (store.kind === 'corral') return [...copyUsage, keepDirNotice];
  const restoreCommands = membersOf(cluster).map((node) => {
    const volume = `${volumeName(cluster, node)}:${volumeDir}`;
    const runCommand = `docker run --rm -v ${volume} -v ${machineDir}:${initialDataDir}:ro ${shellQuote(store.image)}`;
    return `  ${runCommand} ${memberRestoreCommand(cluster, node)}`;
  });
  return [
    ...copyUsage,
    "Then, on each member's machine, run the line with that member's name:",
    ...restoreCommands,
  ];
}

function serviceDefaults(cluster: ExportedCluster): Mapping {
  return {
    image: commented(imageHint(cluster), cluster.store.image),
    networks: inline(['store']),
    stop_grace_period: '30s',
    logging,
    healthcheck: healthCheck(cluster),
  };
}

function deployDefaults(): Mapping {
  return {
    endpoint_mode: commented('Service names resolve directly to the containers.', 'dnsrr'),
    restart_policy: inline({ condition: 'any', delay: '2s' }),
    update_config: commented(
      '"docker service update" returns once the member has been running for the monitor period.',
      inline({ parallelism: 1, order: 'stop-first', failure_action: 'pause', monitor: '30s' }),
    ),
    resources: { limits: commented('CHANGE: the memory limit of each node.', { memory: '2G' }) },
  };
}

/**
 * Returns the services' health check. It is disabled for a real etcd, to avoid a deadlock: etcd responds only
 * after it has found its peers, but Swarm resolves only the names of healthy containers.
 */
function healthCheck(cluster: ExportedCluster): unknown {
  if (cluster.store.kind === 'etcd') {
    const reason =
      'Swarm only resolves the names of healthy containers, and etcd must resolve its peers to become healthy.';
    return commented(reason, { disable: true });
  }
  const test = inline(healthCheckCommand(cluster, 'process'));
  return { test, interval: '10s', timeout: '10s', retries: 6 };
}

function service(cluster: ExportedCluster, node: ExportedNode): Mapping {
  const isMember = node.role === 'member';
  const label = isMember ? memberLabel(cluster) : proxyLabel(cluster);
  const port = clientPort(node);
  const dataDir = dataDirToMount(cluster) === undefined ? undefined : machineDataDir(cluster);
  const secrets = [...tlsFileNames(cluster).values()].map((name) =>
    inline({ source: secretName(name), target: `${tlsDir}/${name}` }),
  );
  return {
    ...storeConfig(cluster, node),
    secrets: secrets.length === 0 ? undefined : secrets,
    ...(isMember && {
      volumes: dataMounts(node, dataDir),
      // Publish the port in host mode, on the member's own machine, so that clients can address each
      // member separately.
      ports: [inline({ target: port, published: port, protocol: 'tcp', mode: 'host' })],
    }),
    deploy: {
      ...merge('deploy'),
      placement: { constraints: inline([`node.labels.${label} == ${node.name}`]) },
    },
  };
}

const secretName = (name: string): string => name.replace(/[^\w-]/g, '-');
