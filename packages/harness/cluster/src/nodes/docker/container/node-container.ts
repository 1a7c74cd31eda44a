// Builds the Docker options for a node's container, which runs systemd as its first process without
// `--privileged`. Does no I/O.
import type Docker from 'dockerode';
import { macAddress } from '../../../model/plan/addresses.js';
import type { MountRule, NodePlan } from '../../../model/plan/cluster-plan.js';
import { toEntryPort } from '../../../model/plan/control-ports.js';
import { publicHost } from '../../../model/plan/discovery-url.js';
import { initialDataContainerPath } from '../../../model/plan/initial-data.js';
import { etcdPathOnNode } from '../../../model/store-settings/etcd-plan.js';
import { shutdownTimeoutMs } from '../../../model/runtime/stop-node.js';
import type { NodeState } from '../../../model/runtime/runtime.js';
import { readOnlyMount } from './mounted-dirs.js';
import type { MountedDirs } from './mounted-dirs.js';
import { toVolumeMount } from './node-volumes.js';
import type { NodeVolume } from './node-volumes.js';
import { layerStoreMount } from '../engine/layer-volume.js';
import {
  clusterLabels,
  leaseHolderLabel,
  resourceName,
  pinnedImageLabel,
  nodeLabels,
} from '../engine/labels.js';
import type { ClusterKey } from '../engine/labels.js';
import { limitedLogConfig } from '../engine/log-config.js';
import { diskFilesDir, loopDeviceRules } from '../engine/disk-tool.js';

export type NodeContainerSpec = {
  readonly key: ClusterKey;
  readonly node: NodePlan;
  readonly image: string;
  /** Whether `image` was chosen explicitly for this node. */
  readonly isImagePinned?: boolean;
  readonly name: string;
  readonly volumes: readonly NodeVolume[];
  /** The cluster's identity in the layer store, which the node mounts only if this is set. */
  readonly leaseHolder?: string | undefined;
  readonly mountedDirs: MountedDirs;
  readonly discoveryAddress: string;
  /** The host path of the etcd binary, if the node runs real etcd. */
  readonly etcd?: string | undefined;
  /** The host path of etcd's initial data, if the cluster has some. */
  readonly data?: string | undefined;
  /** The rules of `--mount` that apply to this node. */
  readonly hostMounts?: readonly MountRule[];
};

/** The signal that makes systemd halt gracefully. (systemd(1), SIGRTMIN+3) */
export const stopSignal = 'SIGRTMIN+3';

/**
 * The container exits with this code if systemd had to kill units during shutdown.
 * `killedUnitsFile` then lists them. (`tell-killed` in docker/node)
 */
export const killedUnitsCode = 144;
export const killedUnitsFile = '/etc/corral/killed-units';

/**
 * A wrapper from docker/node that runs a command in a leaf cgroup. A process in the container's
 * root cgroup would prevent systemd from enabling cgroup controllers.
 */
export const leafCgroupWrapper = '/usr/lib/corral/leaf';

/**
 * The Linux capabilities that are added to a node's container. Without SYS_PTRACE, root cannot enter a
 * container that runs as another user, as `docker exec` and the `reset` fault must do. Databases commonly
 * request IPC_LOCK and SYS_NICE. Never add SYS_TIME or SYS_MODULE, which act on the host.
 *
 * Docker grants the last three by default, but Podman does not. sshd needs AUDIT_WRITE to open a terminal,
 * ping needs NET_RAW, and Docker inside the node needs all three for its containers.
 */
export const nodeCapabilities = [
  'SYS_ADMIN',
  'NET_ADMIN',
  'SYS_PTRACE',
  'IPC_LOCK',
  'SYS_NICE',
  'AUDIT_WRITE',
  'MKNOD',
  'NET_RAW',
] as const;

/**
 * The seccomp profile of a node. It allows all system calls by default, because Docker inside the
 * node needs some that Docker's default profile denies. Only swapon and swapoff are denied: the
 * node's capabilities would permit them, and swap affects the whole host. Programs for an
 * architecture that is not listed are killed. (docker run --security-opt; seccomp_arch_add(3))
 */
export const seccompProfile = {
  defaultAction: 'SCMP_ACT_ALLOW',
  archMap: [
    { architecture: 'SCMP_ARCH_X86_64', subArchitectures: ['SCMP_ARCH_X86', 'SCMP_ARCH_X32'] },
    { architecture: 'SCMP_ARCH_AARCH64', subArchitectures: ['SCMP_ARCH_ARM'] },
    { architecture: 'SCMP_ARCH_S390X', subArchitectures: ['SCMP_ARCH_S390'] },
  ],
  syscalls: [{ names: ['swapon', 'swapoff'], action: 'SCMP_ACT_ERRNO' }],
};

export function nodeContainerOptions(spec: NodeContainerSpec): Docker.ContainerCreateOptions {
  const { key, node, image, isImagePinned = false, name, leaseHolder } = spec;
  const ports = Object.entries(node.published ?? {}).map(
    ([port, hostPort]) => [toEntryPort(node, Number(port)), hostPort] as const,
  );
  const lockedBytes = node.compose?.lockedBytesMax;
  const hasDisks = spec.volumes.some(({ path }) => path === diskFilesDir);
  // dockerode's types lack `CgroupnsMode`.
  const cgroupConfig: Docker.HostConfig & { readonly CgroupnsMode: string } = {
    CgroupnsMode: 'private',
  };
  return {
    name,
    Image: image,
    Hostname: node.hostname,
    Labels: {
      ...nodeLabels(key, node),
      ...(isImagePinned && { [pinnedImageLabel]: image }),
      ...(leaseHolder !== undefined && { [leaseHolderLabel]: leaseHolder }),
    },
    StopSignal: stopSignal,
    // This timeout only applies to `docker stop` and to a shutdown of the Docker daemon. The node's
    // units have their own stop timeouts.
    StopTimeout: shutdownTimeoutMs / 1000,
    Env: ['container=docker', `container_uuid=${toUuid(node.machineId)}`],
    ExposedPorts: Object.fromEntries(ports.map(([port]) => [`${port}/tcp`, {}])),
    HostConfig: {
      NetworkMode: resourceName(key, undefined),
      // Pin the public discovery host name to the cluster's discovery container. While that container is
      // down, Docker's DNS would otherwise resolve the name to the real public service.
      ExtraHosts: [`${publicHost}:${spec.discoveryAddress}`],
      CapAdd: [...nodeCapabilities],
      SecurityOpt: [
        `seccomp=${JSON.stringify(seccompProfile)}`,
        'apparmor=unconfined',
        'label=disable',
      ],
      ...cgroupConfig,
      ...(hasDisks && { DeviceCgroupRules: loopDeviceRules }),
      ...(lockedBytes !== undefined && {
        Ulimits: [{ Name: 'memlock', Soft: lockedBytes, Hard: lockedBytes }],
      }),
      Init: false,
      RestartPolicy: { Name: 'on-failure' },
      LogConfig: limitedLogConfig,
      // Docker mounts tmpfs with noexec by default, but CoreOS allows running programs from /run
      // and /tmp.
      Tmpfs: {
        '/run': 'rw,exec,nosuid,nodev,mode=755,size=64m',
        '/run/lock': 'rw,nosuid,nodev,noexec,size=5m',
        '/tmp': 'rw,exec,nosuid,nodev,mode=1777',
      },
      Mounts: nodeMounts(spec),
      PortBindings: Object.fromEntries(
        ports.map(([port, published]) => [
          `${port}/tcp`,
          [{ HostIp: '127.0.0.1', HostPort: String(published) }],
        ]),
      ),
    },
    NetworkingConfig: {
      EndpointsConfig: { [resourceName(key, undefined)]: toEndpointConfig(node) },
    },
  };
}

export function toEndpointConfig(node: NodePlan): Docker.EndpointSettings {
  return {
    IPAMConfig: { IPv4Address: node.address },
    // Request a fixed MAC address, so that the peers' link rules still match after a restart.
    MacAddress: macAddress(node.address),
    Aliases: [node.name, node.hostname, ...(node.compose?.aliases ?? [])],
  };
}

function nodeMounts(spec: NodeContainerSpec): Docker.MountConfig {
  const { key, node, volumes, mountedDirs, etcd, data, hostMounts = [] } = spec;
  return [
    ...mountedDirs.mounts,
    ...hostMounts.map(toBindMount),
    ...(etcd === undefined ? [] : [readOnlyMount(etcd, etcdPathOnNode.docker)]),
    ...(data === undefined ? [] : [readOnlyMount(data, initialDataContainerPath)]),
    ...volumes.map((volume) =>
      toVolumeMount(volume, volume.isShared ? clusterLabels(key) : nodeLabels(key, node)),
    ),
    ...(spec.leaseHolder === undefined ? [] : [layerStoreMount('read-only')]),
  ];
}

function toBindMount({ source, path, isWritable }: MountRule): Docker.MountSettings {
  return { Type: 'bind', Source: source, Target: path, ReadOnly: !isWritable };
}

/** Formats a machine ID as a UUID, which is how systemd expects it in `container_uuid`. See machine-id(5). */
function toUuid(machineId: string): string {
  return machineId.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
}

/** Maps Docker's container state to a node state. Exit code 137 means SIGKILL from any source. */
export function toNodeState(state: Docker.ContainerInspectInfo['State']): NodeState {
  if (state.Paused) return 'paused';
  if (state.Running && !state.Restarting) return 'running';
  return state.ExitCode === 137 ? 'killed' : 'stopped';
}

/**
 * Whether the container is down although its restart policy should have restarted it. A node that
 * powered itself off exits with 0, and does not count.
 */
export function hasMissedRestart({
  State: state,
  HostConfig: hostConfig,
}: Docker.ContainerInspectInfo): boolean {
  const shouldRestart = hostConfig.RestartPolicy?.Name === 'on-failure';
  return shouldRestart && state.Status === 'exited' && state.ExitCode !== 0;
}
