// Exports a cluster as Kubernetes objects: a StatefulSet of members, the Services that route to
// them, and a PodDisruptionBudget that protects their quorum.
import { shellQuote } from '@corral/kit';
import { copyKeysUsage, dataOmissions } from './key-import.js';
import type {
  ExportedCluster,
  ExportedNode,
  Omission,
  TlsFiles,
  Writer,
} from './exported-cluster.js';
import { formatHeader } from './header.js';
import { dataDirToMount, initialDataDir } from './initial-data.js';
import {
  clientPort,
  clientUrl,
  loopbackHost,
  membersOf,
  peerPort,
  proxiesOf,
  storeEnvironment,
  volumeDir,
} from './store-settings.js';
import { tlsDir, tlsFileNames } from './tls-files.js';
import { commented, formatYaml, inline } from './yaml-format.js';
import type { Mapping } from './yaml-format.js';

export const kubernetesWriter: Writer = (cluster) => {
  const members = membersOf(cluster);
  const [first] = members;
  if (first === undefined) throw new Error(`"${cluster.name}" has no members`);
  const omissions = [
    ...cluster.omissions,
    ...cluster.machineParts,
    ...memberNameOmissions(members, objectName(cluster.name)),
    ...proxyOmissions(cluster),
    ...differingSettingOmissions(members),
    ...dataOmissions(cluster),
  ];
  const objects = [
    ...services(cluster, first),
    ...(members.length > 2 ? [disruptionBudget(cluster)] : []),
    statefulSet(cluster, first),
  ];
  const text =
    formatHeader(cluster, 'Kubernetes 1.21 or later', usageLines(cluster, first), omissions) +
    objects.map((object) => formatYaml(object)).join('---\n');
  return { files: [{ name: 'kubernetes.yaml', text }], omissions };
};

/**
 * Converts a cluster name into a valid name for Kubernetes objects. A Service name must start with a letter
 * and contain no underscore, and "kubernetes" is taken by the API server's Service.
 */
function objectName(clusterName: string): string {
  const name = clusterName.replaceAll('_', '-').replace(/-+$/, '');
  return /^[a-z]/.test(name) && name !== 'kubernetes' ? name : `etcd-${name}`;
}

/**
 * Returns the name of the members' volume claim, which is made from the cluster's unique token. Volumes
 * outlive their StatefulSet, so with a fixed name, a later cluster of the same name would reuse the old data.
 */
const claimName = ({ token }: ExportedCluster): string => objectName(token);

function memberNameOmissions(members: readonly ExportedNode[], name: string): readonly Omission[] {
  const names = members.map((member) => member.name);
  const podNames = names.map((_, i) => `${name}-${i}`);
  return [
    {
      what: `the names ${names.join(' ')}`,
      why: 'members are named after their pods',
      instead: podNames.join(' '),
    },
  ];
}

function proxyOmissions(cluster: ExportedCluster): readonly Omission[] {
  const proxies = proxiesOf(cluster).map(({ name }) => name);
  if (proxies.length === 0) return [];
  return [
    {
      what: `the proxies on ${proxies.join(' ')}`,
      why: 'a Service forwards connections to the members',
      instead: `use the Service ${objectName(cluster.name)}`,
    },
  ];
}

/**
 * Reports the settings in which a member differs from the first member. They cannot be exported, because all
 * pods of a StatefulSet have the same settings.
 */
function differingSettingOmissions(members: readonly ExportedNode[]): readonly Omission[] {
  const [first, ...others] = members;
  const variables = new Set(members.flatMap((member) => Object.keys(listPodSettings(member))));
  return [...variables].flatMap((variable) => {
    const value = first && listPodSettings(first)[variable];
    const differing = others.filter((member) => listPodSettings(member)[variable] !== value);
    if (differing.length === 0) return [];
    return [
      {
        what: `${variable} of ${differing.map(({ name }) => name).join(' ')}`,
        why: 'all pods have the same settings',
        instead: `they use the value of ${first?.name ?? ''}: ${value ?? 'not set'}`,
      },
    ];
  });
}

/** Returns the settings of `member` that apply to a pod, keyed by the names that messages use for them. */
function listPodSettings(member: ExportedNode): Readonly<Record<string, string>> {
  const describeTls = (tls: TlsFiles | undefined): string => {
    if (tls === undefined) return 'off';
    const files = [tls.certificate, tls.key, tls.trustedCa].filter((path) => path !== undefined);
    return `${files.join(' ') || 'on'}${tls.checksClients ? ', requires certificates' : ''}`;
  };
  return {
    ...member.settings,
    'the client port': String(clientPort(member)),
    'the peer port': String(peerPort(member)),
    'the client TLS': describeTls(member.clientTls),
    'the peer TLS': describeTls(member.peerTls),
  };
}

function usageLines(cluster: ExportedCluster, member: ExportedNode): readonly string[] {
  const name = objectName(cluster.name);
  return [
    'This file is valid against the API schema, but has not been tested on a Kubernetes cluster.',
    'CHANGE marks the values to adapt to your machines.',
    ...(cluster.store.kind === 'corral'
      ? [
          '',
          'Build the image with "corral image build etcd2", push it to your registry, and put its name in that registry into',
          'this file.',
        ]
      : []),
    ...secretUsage(cluster, name),
    '',
    'kubectl apply -f kubernetes.yaml',
    ...dataUsage(cluster, name),
    `kubectl rollout status statefulset/${name}`,
    '',
    `Applications in the same namespace can connect to ${clientUrl(member, name)}.`,
    ...(dataDirToMount(cluster) === undefined
      ? []
      : [
          '',
          'Once all members are running, remove the initContainers, ETCD_INITIAL_DATA and its mount from this file.',
          'Otherwise a member that is added later waits for data that it does not need.',
        ]),
    ...portForwardUsage(cluster, member),
  ];
}

function dataUsage(cluster: ExportedCluster, name: string): readonly string[] {
  const dir = dataDirToMount(cluster);
  if (dir === undefined) return [];
  const pods = membersOf(cluster).map((_, i) => `${name}-${i}`);
  return [
    '',
    `The members start with the data in ${dir}, and each waits until it has a copy. When`,
    `"kubectl get pods -l app=${name}" shows Init:0/1 for all of them, run:`,
    `for pod in ${pods.join(' ')}; do`,
    `  kubectl cp ${shellQuote(dir)} $pod:${volumeDir}/copy -c initial-data &&`,
    `  kubectl exec $pod -c initial-data -- mv ${volumeDir}/copy ${volumeDir}/initial-data`,
    'done',
    '',
  ];
}

const podHostName = (name: string, ordinal: number): string => `${name}-${ordinal}.${name}-peers`;

function secretUsage(cluster: ExportedCluster, name: string): readonly string[] {
  const fromFileFlags = [...tlsFileNames(cluster)].map(
    ([path, file]) => `  --from-file=${shellQuote(`${file}=${path}`)}`,
  );
  if (fromFileFlags.length === 0) return [];
  const pods = membersOf(cluster).map((_, i) => podHostName(name, i));
  return [
    '',
    // List every host name instead of a wildcard. Node.js rejects a wildcard with only one label
    // after it (`*.NAME-peers`), and etcd resolves the names in a peer's certificate to verify its
    // address.
    'The certificates must be valid for all of these names, and for members that are added later:',
    [name, ...pods, 'localhost'].join(' '),
    `kubectl create secret generic ${name}-tls \\`,
    ...fromFileFlags.join(' \\\n').split('\n'),
  ];
}

/**
 * Returns the instructions for copying keys into a running real etcd through `kubectl port-forward`. A
 * snapshot restore is not offered, because it would have to run before a pod's first start but not before
 * later starts.
 */
function portForwardUsage(cluster: ExportedCluster, member: ExportedNode): readonly string[] {
  const port = 12_379;
  const copyUsage = copyKeysUsage(
    cluster,
    clientUrl({ ...member, clientPorts: [port] }, loopbackHost(member)),
  );
  if (copyUsage.length === 0) return [];
  const portForwardCommand = `kubectl port-forward service/${objectName(cluster.name)} ${port}:${clientPort(member)}`;
  return [
    '',
    'The members start empty. To copy keys to them, keep this running in another terminal:',
    portForwardCommand,
    ...copyUsage,
  ];
}

function services(cluster: ExportedCluster, member: ExportedNode): readonly Mapping[] {
  const name = objectName(cluster.name);
  const labels = { app: name };
  const service = (serviceName: string, purpose: string, spec: Mapping): Mapping => ({
    apiVersion: commented(purpose, 'v1'),
    kind: 'Service',
    metadata: { name: serviceName, labels },
    spec: { selector: labels, ...spec },
  });
  const peersPurpose =
    'Gives each member a stable DNS name, even before it is ready. Members use it to find each other.';
  return [
    service(name, 'For clients: routes to the members that are ready.', {
      ports: [{ name: 'client', port: clientPort(member) }],
    }),
    service(`${name}-peers`, peersPurpose, {
      clusterIP: 'None',
      publishNotReadyAddresses: true,
      ports: [{ name: 'peer', port: peerPort(member) }],
    }),
  ];
}

function disruptionBudget(cluster: ExportedCluster): Mapping {
  const name = objectName(cluster.name);
  const purpose = 'Draining machines evicts only one member at a time, which preserves quorum.';
  return {
    apiVersion: commented(purpose, 'policy/v1'),
    kind: 'PodDisruptionBudget',
    metadata: { name },
    spec: { maxUnavailable: 1, selector: { matchLabels: { app: name } } },
  };
}

function statefulSet(cluster: ExportedCluster, member: ExportedNode): Mapping {
  const name = objectName(cluster.name);
  return {
    apiVersion: commented(
      'To add a member, run `etcdctl member add` first. Then add its URL to ETCD_INITIAL_CLUSTER, set\n' +
        'ETCD_INITIAL_CLUSTER_STATE to existing, and raise the number of replicas by one.',
      'apps/v1',
    ),
    kind: 'StatefulSet',
    metadata: { name },
    spec: {
      serviceName: `${name}-peers`,
      replicas: membersOf(cluster).length,
      podManagementPolicy: commented(
        'Start all pods at once: a member only becomes ready when a majority is running.',
        'Parallel',
      ),
      updateStrategy: commented(
        'A new image or setting is rolled out to one member at a time, once the previous one is ready.',
        { type: 'RollingUpdate' },
      ),
      selector: { matchLabels: { app: name } },
      template: { metadata: { labels: { app: name } }, spec: podSpec(cluster, member) },
      volumeClaimTemplates: [volumeClaim(cluster)],
    },
  };
}

function podSpec(cluster: ExportedCluster, member: ExportedNode): Mapping {
  const name = objectName(cluster.name);
  const secret = { secretName: `${name}-tls`, defaultMode: commented('0400 in octal.', 0o400) };
  return {
    enableServiceLinks: commented(
      'Kubernetes would otherwise set variables that etcd mistakes for its own settings.',
      false,
    ),
    terminationGracePeriodSeconds: 30,
    ...placement(name),
    initContainers: dataDirToMount(cluster) === undefined ? undefined : [initContainer(cluster)],
    containers: [container(cluster, member)],
    volumes: tlsFileNames(cluster).size === 0 ? undefined : [{ name: 'tls', secret }],
  };
}

/** Puts each member on its own machine, and in its own zone if there are enough zones. */
function placement(name: string): Mapping {
  const labelSelector = { matchLabels: { app: name } };
  return {
    affinity: {
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: commented(
          'CHANGE to preferredDuring... if there are fewer machines than members.',
          [{ topologyKey: 'kubernetes.io/hostname', labelSelector }],
        ),
      },
    },
    topologySpreadConstraints: [
      {
        topologyKey: 'topology.kubernetes.io/zone',
        maxSkew: 1,
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector,
      },
    ],
  };
}

function initContainer(cluster: ExportedCluster): Mapping {
  return {
    name: 'initial-data',
    image: commented(
      'CHANGE: an image with sh and tar that the machines can pull.',
      'busybox:1.36',
    ),
    command: inline(['sh', '-c', `until [ -e ${volumeDir}/initial-data ]; do sleep 1; done`]),
    volumeMounts: [{ name: claimName(cluster), mountPath: volumeDir }],
  };
}

function container(cluster: ExportedCluster, member: ExportedNode): Mapping {
  const isCorralStore = cluster.store.kind === 'corral';
  const port = clientPort(member);
  return {
    name: 'etcd',
    image: commented(
      `CHANGE: an image that the machines can pull${isCorralStore ? `; push this one to your registry` : ''}.`,
      cluster.store.image,
    ),
    ports: [{ containerPort: port }, { containerPort: peerPort(member) }],
    env: [
      { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
      ...Object.entries(environment(cluster, member)).map(([name, value]) => ({ name, value })),
    ],
    readinessProbe: commented(
      'A member is ready while it can serve a linearizable read. A restart does not restore quorum, so a\n' +
        'member is only restarted when it stops accepting connections.',
      { httpGet: readinessRequest(member), periodSeconds: 5, timeoutSeconds: 3 },
    ),
    livenessProbe: { tcpSocket: { port }, initialDelaySeconds: 30, failureThreshold: 6 },
    resources: commented(
      `CHANGE: ${isCorralStore ? 'the store keeps all keys in memory' : 'etcd maps its database into memory'}.`,
      { requests: { cpu: '250m', memory: '512Mi' }, limits: { memory: '2Gi' } },
    ),
    volumeMounts: volumeMounts(cluster),
  };
}

function volumeMounts(cluster: ExportedCluster): readonly Mapping[] {
  const name = claimName(cluster);
  const dataMount = { name, mountPath: initialDataDir, subPath: 'initial-data', readOnly: true };
  const tlsMount = { name: 'tls', mountPath: tlsDir, readOnly: true };
  return [
    { name, mountPath: volumeDir },
    ...(dataDirToMount(cluster) === undefined ? [] : [dataMount]),
    ...(tlsFileNames(cluster).size === 0 ? [] : [tlsMount]),
  ];
}

function volumeClaim(cluster: ExportedCluster): Mapping {
  const resources = commented(
    'CHANGE: set storageClassName if the default class is slow, because each write waits for the disk.',
    { requests: { storage: '10Gi' } },
  );
  return {
    metadata: { name: claimName(cluster) },
    spec: { accessModes: ['ReadWriteOnce'], resources },
  };
}

function environment(cluster: ExportedCluster, member: ExportedNode): Mapping {
  const name = objectName(cluster.name);
  // Escape each $ as $$, because Kubernetes would otherwise expand $(NAME) in a value.
  const escapeDollars = (text: string): string => text.replaceAll('$', '$$$$');
  const settings = Object.fromEntries(
    Object.entries(member.settings).map(([variable, value]) => [variable, escapeDollars(value)]),
  );
  const pods = membersOf(cluster).map((_, i) => ({ ...member, name: `${name}-${i}` }));
  const variables = storeEnvironment(
    { ...cluster, nodes: pods },
    { ...member, name: '$(POD_NAME)', settings },
    (pod) => `${pod.name}.${name}-peers`,
  );
  const port = findProbePort(member);
  const probeListener = port && { ETCD_LISTEN_METRICS_URLS: `http://0.0.0.0:${port}` };
  return { ...variables, ...probeListener };
}

/**
 * Returns a separate port for the readiness probe if the member requires client certificates, because a
 * Kubernetes probe cannot present one. Otherwise returns undefined.
 */
function findProbePort(member: ExportedNode): number | undefined {
  if (member.clientTls?.checksClients !== true) return undefined;
  const usedPorts = [clientPort(member), peerPort(member)];
  return [2381, 2382, 2383].find((port) => !usedPorts.includes(port));
}

/**
 * Returns the readiness probe's request. It is for /health, because etcd has /readyz only since 3.4.29 and 3.5.11,
 * and Corral's store has it only with the v3 API.
 */
function readinessRequest(member: ExportedNode): Mapping {
  const path = commented(
    'Without the exclusion, clients could not reach any member to end a NOSPACE alarm.',
    '/health?exclude=NOSPACE',
  );
  const probePort = findProbePort(member);
  if (probePort === undefined)
    return { path, port: clientPort(member), scheme: member.clientTls && 'HTTPS' };
  const reason = 'This port needs no certificate. It serves only health checks and metrics.';
  return { path, port: commented(reason, probePort) };
}
