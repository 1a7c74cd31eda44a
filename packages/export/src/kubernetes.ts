// A cluster as objects of Kubernetes: a StatefulSet of members, the services that lead to them, and the
// budget that keeps their quorum.
import { shellWord } from '@corral/kit';
import { copyKeysUsage, omitData } from './etcd-keys.js';
import type { ExportedCluster, ExportedNode, Omission, Writer } from './exported-cluster.js';
import { heading } from './heading.js';
import { dataToMount, initialDataFolder } from './initial-data.js';
import {
  clientPort,
  clientUrl,
  hostHere,
  membersOf,
  peerPort,
  proxiesOf,
  storeEnvironment,
  volumeFolder,
} from './store-settings.js';
import { tlsFolder, tlsNames } from './tls-names.js';
import { scalar } from './yaml-text.js';

export const kubernetes: Writer = (cluster) => {
  const members = membersOf(cluster);
  const [first] = members;
  if (first === undefined) throw new Error(`"${cluster.name}" has no members`);
  const omissions = [
    ...cluster.omissions,
    ...cluster.machineParts,
    ...omitNames(members, objectName(cluster.name)),
    ...omitProxies(cluster),
    ...omitDifferences(members),
    ...omitData(cluster),
  ];
  const parts = [
    heading(cluster, 'Kubernetes 1.21 or later', usage(cluster, first), omissions) +
      services(cluster, first),
    ...(members.length > 2 ? [budget(cluster.name)] : []),
    statefulSet(cluster, first, members.length),
  ];
  return { files: [{ name: 'kubernetes.yaml', text: parts.join('---\n') }], omissions };
};

/**
 * The name of all that is made: a service begins with a letter and has no underscore. The service "kubernetes" leads to
 * Kubernetes itself.
 */
function objectName(cluster: string): string {
  const name = cluster.replaceAll('_', '-').replace(/-+$/, '');
  return /^[a-z]/.test(name) && name !== 'kubernetes' ? name : `etcd-${name}`;
}

/** Volumes outlive the StatefulSet, and the next one of its name would take them by the name of the claim. */
const claimOf = ({ token }: ExportedCluster): string => objectName(token);

function omitNames(members: readonly ExportedNode[], name: string): readonly Omission[] {
  const names = members.map((member) => member.name);
  const podNames = names.map((_, i) => `${name}-${i}`);
  return [
    {
      what: `the names ${names.join(' ')}`,
      why: 'members are called as their pods',
      instead: podNames.join(' '),
    },
  ];
}

function omitProxies(cluster: ExportedCluster): readonly Omission[] {
  const proxies = proxiesOf(cluster).map(({ name }) => name);
  if (proxies.length === 0) return [];
  return [
    {
      what: `the proxies on ${proxies.join(' ')}`,
      why: 'a service passes connections on to the members',
      instead: `the service ${objectName(cluster.name)}`,
    },
  ];
}

/** All pods of a StatefulSet are alike. */
function omitDifferences(members: readonly ExportedNode[]): readonly Omission[] {
  const [first, ...others] = members;
  const variables = new Set(members.flatMap(({ settings }) => Object.keys(settings)));
  return [...variables].flatMap((variable) => {
    const value = first?.settings[variable];
    const differing = others.filter(({ settings }) => settings[variable] !== value);
    if (differing.length === 0) return [];
    return [
      {
        what: `${variable} of ${differing.map(({ name }) => name).join(' ')}`,
        why: 'all pods have the same settings',
        instead: `that of ${first?.name ?? ''}: ${value ?? 'not set'}`,
      },
    ];
  });
}

function usage(cluster: ExportedCluster, member: ExportedNode): readonly string[] {
  const name = objectName(cluster.name);
  return [
    'It fits the schema of the API. It was not run on a cluster of Kubernetes.',
    'CHANGE marks what depends on your machines.',
    ...(cluster.store.kind === 'corral'
      ? [
          '',
          'Make the image by "corral image build etcd2", push it to your registry, and write its name there into',
          'this file.',
        ]
      : []),
    ...secretUsage(cluster, name),
    '',
    'kubectl apply -f kubernetes.yaml',
    ...dataUsage(cluster, name),
    `kubectl rollout status statefulset/${name}`,
    '',
    `Programs in the same namespace reach it at ${clientUrl(member, name)}.`,
    ...(dataToMount(cluster) === undefined
      ? []
      : [
          '',
          'When all members run, take the initContainers, ETCD_INITIAL_DATA and its mount out of this file: a member',
          'that is added later has nothing to wait for.',
        ]),
    ...copyKeys(cluster, member),
  ];
}

/** Pods wait for them in their volumes. */
function dataUsage(cluster: ExportedCluster, name: string): readonly string[] {
  const folder = dataToMount(cluster);
  if (folder === undefined) return [];
  const pods = membersOf(cluster).map((_, i) => `${name}-${i}`);
  return [
    '',
    `Members begin with the data in ${folder}, and wait until each of them has a copy. When`,
    `"kubectl get pods -l app=${name}" says Init:0/1 for all of them, run:`,
    `for pod in ${pods.join(' ')}; do`,
    `  kubectl cp ${shellWord(folder)} $pod:${volumeFolder}/copy -c initial-data &&`,
    `  kubectl exec $pod -c initial-data -- mv ${volumeFolder}/copy ${volumeFolder}/initial-data`,
    'done',
    '',
  ];
}

const hostOfPod = (name: string, number: number): string => `${name}-${number}.${name}-peers`;

/** Pods do not start without their certificates. */
function secretUsage(cluster: ExportedCluster, name: string): readonly string[] {
  const given = [...tlsNames(cluster)].map(
    ([path, file]) => `  --from-file=${shellWord(`${file}=${path}`)}`,
  );
  if (given.length === 0) return [];
  const pods = membersOf(cluster).map((_, i) => hostOfPod(name, i));
  return [
    '',
    // Node takes no wildcard with a single label behind it, and etcd looks for the address of whoever calls.
    'The certificates have to name all of these, and members that are added later:',
    [name, ...pods, 'localhost'].join(' '),
    `kubectl create secret generic ${name}-tls \\`,
    ...given.join(' \\\n').split('\n'),
  ];
}

/** Members of a real etcd would have to restore a snapshot before their first start, and only then. */
function copyKeys(cluster: ExportedCluster, member: ExportedNode): readonly string[] {
  const port = 12_379;
  const usage = copyKeysUsage(
    cluster,
    clientUrl({ ...member, clientPorts: [port] }, hostHere(member)),
  );
  if (usage.length === 0) return [];
  const forward = `kubectl port-forward service/${objectName(cluster.name)} ${port}:${clientPort(member)}`;
  return [
    '',
    'Members begin empty. To give them keys, let this run in another terminal:',
    forward,
    ...usage,
  ];
}

function waitForData(cluster: ExportedCluster): string {
  if (dataToMount(cluster) === undefined) return '';
  return `      initContainers:
        - name: initial-data
          # CHANGE: an image with sh and tar that the machines can fetch.
          image: busybox:1.36
          command: ["sh", "-c", "until [ -e ${volumeFolder}/initial-data ]; do sleep 1; done"]
          volumeMounts:
            - name: ${claimOf(cluster)}
              mountPath: ${volumeFolder}
`;
}

function services(cluster: ExportedCluster, member: ExportedNode): string {
  const own = objectName(cluster.name);
  return `# For clients: leads to the members that are ready.
apiVersion: v1
kind: Service
metadata:
  name: ${own}
  labels:
    app: ${own}
spec:
  selector:
    app: ${own}
  ports:
    - name: client
      port: ${clientPort(member)}
---
# Gives each member a name that stays, also before it is ready: members find each other by it.
apiVersion: v1
kind: Service
metadata:
  name: ${own}-peers
  labels:
    app: ${own}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: ${own}
  ports:
    - name: peer
      port: ${peerPort(member)}
`;
}

function budget(cluster: string): string {
  const name = objectName(cluster);
  return `# Machines that are emptied take one member at a time, so a majority stays.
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

function statefulSet(cluster: ExportedCluster, member: ExportedNode, count: number): string {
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
  # All start at once: a member is ready only when a majority is there.
  podManagementPolicy: Parallel
  # A new image or setting goes to one member after the other, when the one before is ready.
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
      # Kubernetes would otherwise set variables that etcd takes for its own.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 30
${placement(name)}${waitForData(cluster)}      containers:
${container(cluster, member, count)}${tlsNames(cluster).size === 0 ? '' : certificates(name)}${volumeClaim(cluster)}`;
}

/** Members lie on machines of their own, and in zones of their own where there are enough. */
function placement(name: string): string {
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

function container(cluster: ExportedCluster, member: ExportedNode, count: number): string {
  const isOwn = cluster.store.kind === 'corral';
  return `        - name: etcd
          # CHANGE: an image that the machines can fetch${isOwn ? `; push this one to your registry` : ''}.
          image: ${scalar(cluster.store.image)}
          ports:
            - containerPort: ${clientPort(member)}
            - containerPort: ${peerPort(member)}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
${environment(cluster, member, count)}          # Ready while it has a leader. A restart does not bring a quorum back, so it is started again only when
          # it takes no connection.
          readinessProbe:
${readinessProbe(member)}            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            tcpSocket:
              port: ${clientPort(member)}
            initialDelaySeconds: 30
            failureThreshold: 6
          # CHANGE: ${isOwn ? 'the store keeps all keys in memory' : 'etcd maps its database into memory'}.
          resources:
            requests:
              cpu: 250m
              memory: 512Mi
            limits:
              memory: 2Gi
          volumeMounts:
            - name: ${claimOf(cluster)}
              mountPath: ${volumeFolder}
${dataToMount(cluster) === undefined ? '' : dataMount(cluster)}`;
}

function volumeClaim(cluster: ExportedCluster): string {
  return `  volumeClaimTemplates:
    - metadata:
        name: ${claimOf(cluster)}
      spec:
        accessModes:
          - ReadWriteOnce
        # CHANGE: storageClassName, if the usual one is slow: each write waits for the disk.
        resources:
          requests:
            storage: 10Gi
`;
}

const dataMount = (cluster: ExportedCluster): string => `            - name: ${claimOf(cluster)}
              mountPath: ${initialDataFolder}
              subPath: initial-data
              readOnly: true
`;

function environment(cluster: ExportedCluster, member: ExportedNode, count: number): string {
  const name = objectName(cluster.name);
  // Kubernetes reads $(NAME) in a value, and $$ as one $.
  const literal = (text: string): string => text.replaceAll('$', '$$$$');
  const settings = Object.fromEntries(
    Object.entries(member.settings).map(([variable, value]) => [variable, literal(value)]),
  );
  const pods = Array.from({ length: count }, (_, i) => ({ ...member, name: `${name}-${i}` }));
  const told = storeEnvironment(
    { ...cluster, nodes: pods },
    { ...member, name: '$(POD_NAME)', settings },
    (pod) => `${pod.name}.${name}-peers`,
  );
  return Object.entries(told)
    .map(([variable, value]) => {
      return `            - name: ${variable}\n              value: ${scalar(value)}\n`;
    })
    .join('');
}

/** The mount of the container, and the volume of the pod behind it. */
function certificates(name: string): string {
  return `            - name: tls
              mountPath: ${tlsFolder}
              readOnly: true
      volumes:
        - name: tls
          secret:
            secretName: ${name}-tls
            defaultMode: 256 # 0400
`;
}

function readinessProbe(member: ExportedNode): string {
  const port = clientPort(member);
  // A probe has no certificate to show.
  if (member.clientTls?.checksClients === true) {
    return `            tcpSocket:\n              port: ${port}\n`;
  }
  const scheme = member.clientTls === undefined ? '' : '              scheme: HTTPS\n';
  return `            httpGet:\n              path: /health\n              port: ${port}\n${scheme}`;
}
