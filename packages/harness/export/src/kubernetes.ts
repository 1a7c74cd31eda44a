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
import { formatScalar } from './yaml-format.js';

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
  const documents = [
    formatHeader(cluster, 'Kubernetes 1.21 or later', usageLines(cluster, first), omissions) +
      formatServices(cluster, first),
    ...(members.length > 2 ? [formatDisruptionBudget(cluster.name)] : []),
    formatStatefulSet(cluster, first, members.length),
  ];
  return { files: [{ name: 'kubernetes.yaml', text: documents.join('---\n') }], omissions };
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

function formatInitContainer(cluster: ExportedCluster): string {
  if (dataDirToMount(cluster) === undefined) return '';
  return `      initContainers:
        - name: initial-data
          # CHANGE: an image with sh and tar that the machines can pull.
          image: busybox:1.36
          command: ["sh", "-c", "until [ -e ${volumeDir}/initial-data ]; do sleep 1; done"]
          volumeMounts:
            - name: ${claimName(cluster)}
              mountPath: ${volumeDir}
`;
}

function formatServices(cluster: ExportedCluster, member: ExportedNode): string {
  const name = objectName(cluster.name);
  return `# For clients: routes to the members that are ready.
apiVersion: v1
kind: Service
metadata:
  name: ${name}
  labels:
    app: ${name}
spec:
  selector:
    app: ${name}
  ports:
    - name: client
      port: ${clientPort(member)}
---
# Gives each member a stable DNS name, even before it is ready. Members use it to find each other.
apiVersion: v1
kind: Service
metadata:
  name: ${name}-peers
  labels:
    app: ${name}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: ${name}
  ports:
    - name: peer
      port: ${peerPort(member)}
`;
}

function formatDisruptionBudget(clusterName: string): string {
  const name = objectName(clusterName);
  return `# Draining machines evicts only one member at a time, which preserves quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: ${name}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: ${name}
`;
}

function formatStatefulSet(cluster: ExportedCluster, member: ExportedNode, count: number): string {
  const name = objectName(cluster.name);
  return `# To add a member, run \`etcdctl member add\` first. Then add its URL to ETCD_INITIAL_CLUSTER, set
# ETCD_INITIAL_CLUSTER_STATE to existing, and raise the number of replicas by one.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: ${name}
spec:
  serviceName: ${name}-peers
  replicas: ${count}
  # Start all pods at once: a member only becomes ready when a majority is running.
  podManagementPolicy: Parallel
  # A new image or setting is rolled out to one member at a time, once the previous one is ready.
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app: ${name}
  template:
    metadata:
      labels:
        app: ${name}
    spec:
      # Kubernetes would otherwise set variables that etcd mistakes for its own settings.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
${formatPlacement(name)}${formatInitContainer(cluster)}      containers:
${formatContainer(cluster, member, count)}${tlsFileNames(cluster).size === 0 ? '' : formatTlsVolume(name)}${formatVolumeClaim(cluster)}`;
}

/** Puts each member on its own machine, and in its own zone if there are enough zones. */
function formatPlacement(name: string): string {
  return `      affinity:
        podAntiAffinity:
          # CHANGE to preferredDuring... if there are fewer machines than members.
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app: ${name}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: ${name}
`;
}

function formatContainer(cluster: ExportedCluster, member: ExportedNode, count: number): string {
  const isCorralStore = cluster.store.kind === 'corral';
  return `        - name: etcd
          # CHANGE: an image that the machines can pull${isCorralStore ? `; push this one to your registry` : ''}.
          image: ${formatScalar(cluster.store.image)}
          ports:
            - containerPort: ${clientPort(member)}
            - containerPort: ${peerPort(member)}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
${formatEnvironment(cluster, member, count)}          # A member is ready while it can serve a linearizable read. A restart does not restore quorum, so a
          # member is only restarted when it stops accepting connections.
          readinessProbe:
${formatReadinessProbe(member)}            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            tcpSocket:
              port: ${clientPort(member)}
            initialDelaySeconds: 30
            failureThreshold: 6
          # CHANGE: ${isCorralStore ? 'the store keeps all keys in memory' : 'etcd maps its database into memory'}.
          resources:
            requests:
              cpu: 250m
              memory: 512Mi
            limits:
              memory: 2Gi
          volumeMounts:
            - name: ${claimName(cluster)}
              mountPath: ${volumeDir}
${dataDirToMount(cluster) === undefined ? '' : formatDataMount(cluster)}`;
}

function formatVolumeClaim(cluster: ExportedCluster): string {
  return `  volumeClaimTemplates:
    - metadata:
        name: ${claimName(cluster)}
      spec:
        accessModes:
          - ReadWriteOnce
        # CHANGE: set storageClassName if the default class is slow, because each write waits for the disk.
        resources:
          requests:
            storage: 10Gi
`;
}

const formatDataMount = (
  cluster: ExportedCluster,
): string => `            - name: ${claimName(cluster)}
              mountPath: ${initialDataDir}
              subPath: initial-data
              readOnly: true
`;

function formatEnvironment(cluster: ExportedCluster, member: ExportedNode, count: number): string {
  const name = objectName(cluster.name);
  // Escape each $ as $$, because Kubernetes would otherwise expand $(NAME) in a value.
  const escapeDollars = (text: string): string => text.replaceAll('$', '$$$$');
  const settings = Object.fromEntries(
    Object.entries(member.settings).map(([variable, value]) => [variable, escapeDollars(value)]),
  );
  const pods = Array.from({ length: count }, (_, i) => ({ ...member, name: `${name}-${i}` }));
  const variables = storeEnvironment(
    { ...cluster, nodes: pods },
    { ...member, name: '$(POD_NAME)', settings },
    (pod) => `${pod.name}.${name}-peers`,
  );
  const port = findProbePort(member);
  const probeListener = port && { ETCD_LISTEN_METRICS_URLS: `http://0.0.0.0:${port}` };
  return Object.entries({ ...variables, ...probeListener })
    .map(([variable, value]) => {
      return `            - name: ${variable}\n              value: ${formatScalar(value)}\n`;
    })
    .join('');
}

/** Returns the container's TLS volume mount, followed by the pod volume that backs it. */
function formatTlsVolume(name: string): string {
  return `            - name: tls
              mountPath: ${tlsDir}
              readOnly: true
      volumes:
        - name: tls
          secret:
            secretName: ${name}-tls
            defaultMode: 256 # 0400
`;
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
 * Formats the readiness probe. It requests /health, because etcd has /readyz only since 3.4.29 and 3.5.11,
 * and Corral's store has it only with the v3 API.
 */
function formatReadinessProbe(member: ExportedNode): string {
  const probePort = findProbePort(member);
  const lines = [
    'httpGet:',
    '  # Without the exclusion, clients could not reach any member to end a NOSPACE alarm.',
    '  path: /health?exclude=NOSPACE',
    ...(probePort === undefined
      ? []
      : ['  # This port needs no certificate. It serves only health checks and metrics.']),
    `  port: ${probePort ?? clientPort(member)}`,
    ...(member.clientTls !== undefined && probePort === undefined ? ['  scheme: HTTPS'] : []),
  ];
  return lines.map((line) => `            ${line}\n`).join('');
}
