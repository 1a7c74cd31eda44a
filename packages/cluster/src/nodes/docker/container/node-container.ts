// The container of a node, as the engine is asked for it: systemd as its first process, without
// --privileged. Pure.
import type Docker from 'dockerode';
import { hardwareAddress } from '../../../model/plan/addresses.js';
import type { NodePlan } from '../../../model/plan/cluster-plan.js';
import { initialDataInside } from '../../../model/plan/initial-data.js';
import { etcdInside } from '../../../model/store-settings/etcd-plan.js';
import { endLimitMs } from '../../../model/runtime/end-node.js';
import type { NodeState } from '../../../model/runtime/runtime.js';
import { readOnly } from './mounted.js';
import type { MountedFolders } from './mounted.js';
import { engineName, givenImageLabel, nodeLabels } from '../engine/labels.js';
import type { ClusterKey } from '../engine/labels.js';

export type NodeContainer = {
  readonly key: ClusterKey;
  readonly node: NodePlan;
  readonly image: string;
  /** The image was chosen for this node. */
  readonly isGiven?: boolean;
  readonly name: string;
  /** For an engine inside. */
  readonly volume: string;
  readonly folders: MountedFolders;
  /** The machine's etcd, where that is the node's store. */
  readonly etcd?: string | undefined;
  /** The data with which it begins, where there are any. */
  readonly data?: string | undefined;
};

/** systemd's own signal for an orderly halt. (systemd(1), SIGRTMIN+3) */
export const stopSignal = 'SIGRTMIN+3';

/** docker/node ends with it where units were killed at a halt, and has their names there. (tell-killed) */
export const killedUnitsCode = 144;
export const killedUnitsFile = '/etc/corral/killed-units';

/** Runs a program so that it does not keep systemd from its cgroups: docker/node has it. */
export const leaf = '/usr/lib/corral/leaf';

/**
 * An engine inside needs calls that the default profile refuses. Swap would go past the node: its
 * capabilities allow it, and it counts for the whole machine. Programs of an architecture that is not
 * named are killed. (docker run --security-opt; seccomp_arch_add(3))
 */
export const systemCalls = {
  defaultAction: 'SCMP_ACT_ALLOW',
  archMap: [
    { architecture: 'SCMP_ARCH_X86_64', subArchitectures: ['SCMP_ARCH_X86', 'SCMP_ARCH_X32'] },
    { architecture: 'SCMP_ARCH_AARCH64', subArchitectures: ['SCMP_ARCH_ARM'] },
    { architecture: 'SCMP_ARCH_S390X', subArchitectures: ['SCMP_ARCH_S390'] },
  ],
  syscalls: [{ names: ['swapon', 'swapoff'], action: 'SCMP_ACT_ERRNO' }],
};

export function nodeContainer(wanted: NodeContainer): Docker.ContainerCreateOptions {
  const { key, node, image, isGiven = false, name } = wanted;
  const ports = Object.entries(node.published ?? {});
  // The types do not know the name space of cgroups.
  const cgroups: Docker.HostConfig & { readonly CgroupnsMode: string } = {
    CgroupnsMode: 'private',
  };
  return {
    name,
    Image: image,
    Hostname: node.hostname,
    Labels: { ...nodeLabels(key, node), ...(isGiven && { [givenImageLabel]: image }) },
    StopSignal: stopSignal,
    // For an engine that is stopped itself, and for `docker stop`: units have limits of their own.
    StopTimeout: endLimitMs / 1000,
    Env: ['container=docker', `container_uuid=${uuidOf(node.machineId)}`],
    ExposedPorts: Object.fromEntries(ports.map(([port]) => [`${port}/tcp`, {}])),
    HostConfig: {
      NetworkMode: engineName(key, undefined),
      CapAdd: ['SYS_ADMIN', 'NET_ADMIN'],
      SecurityOpt: [`seccomp=${JSON.stringify(systemCalls)}`, 'apparmor=unconfined'],
      ...cgroups,
      Init: false,
      RestartPolicy: { Name: 'on-failure' },
      // An engine adds noexec where it is not told otherwise; on CoreOS programs run from both.
      Tmpfs: {
        '/run': 'rw,exec,nosuid,nodev,mode=755,size=64m',
        '/run/lock': 'rw,nosuid,nodev,noexec,size=5m',
        '/tmp': 'rw,exec,nosuid,nodev,mode=1777',
      },
      Mounts: mountsOf(wanted),
      PortBindings: Object.fromEntries(
        ports.map(([port, published]) => [
          `${port}/tcp`,
          [{ HostIp: '127.0.0.1', HostPort: String(published) }],
        ]),
      ),
    },
    NetworkingConfig: {
      EndpointsConfig: {
        [engineName(key, undefined)]: {
          IPAMConfig: { IPv4Address: node.address },
          // Faults on links go by it.
          MacAddress: hardwareAddress(node.address),
          Aliases: [node.name, node.hostname],
        },
      },
    },
  };
}

function mountsOf(wanted: NodeContainer): Docker.MountConfig {
  const { key, node, volume, folders, etcd, data } = wanted;
  return [
    ...folders.mounts,
    ...(etcd === undefined ? [] : [readOnly(etcd, etcdInside.docker)]),
    ...(data === undefined ? [] : [readOnly(data, initialDataInside)]),
    {
      Type: 'volume',
      Source: volume,
      Target: '/var/lib/docker',
      VolumeOptions: {
        NoCopy: true,
        Labels: nodeLabels(key, node),
        DriverConfig: { Name: 'local', Options: {} },
      },
    },
  ];
}

/** 32 digits in the form that systemd reads a machine id from. (machine-id(5)) */
function uuidOf(machineId: string): string {
  return machineId.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
}

/** SIGKILL leaves 137, whoever sent it. */
export function nodeStateOf(state: Docker.ContainerInspectInfo['State']): NodeState {
  if (state.Paused) return 'paused';
  if (state.Running && !state.Restarting) return 'running';
  return state.ExitCode === 137 ? 'killed' : 'stopped';
}

/** Its policy would start it again, and the engine has not. One that was turned off from inside has ended with 0. */
export function isLeftDown({
  State: state,
  HostConfig: host,
}: Docker.ContainerInspectInfo): boolean {
  const isWanted = host.RestartPolicy?.Name === 'on-failure';
  return isWanted && state.Status === 'exited' && state.ExitCode !== 0;
}
