// Names the volumes that hold a node's data, and decides whether they are enough to give the node a new container
// after its own was removed, as `docker system prune` does with a stopped one.
import { isDeepStrictEqual } from 'node:util';
import type Docker from 'dockerode';
import type { Engine } from '@corral/images/engine';
import type { ClusterPlan, NodePlan } from '../../../model/plan/cluster-plan.js';
import { listSharedDisks } from '../../../model/plan/compose-data.js';
import {
  composeDiskPath,
  composeSharedDir,
  listSharedVolumes,
} from '../../../model/plan/compose-plan.js';
import { selectRules } from '../../../model/plan/node-rules.js';
import { isCentral } from '../../../model/status/status.js';
import { currentDataDirs } from '../../../model/store-settings/observed-store.js';
import { isStoreOnDisk } from '../../../model/store-settings/store-disk.js';
import { diskFilesDir } from '../engine/disk-tool.js';
import { listVolumes } from '../engine/cluster-resources.js';
import { clusterFilter, resourceName } from '../engine/labels.js';
import type { ClusterKey, Labels } from '../engine/labels.js';
import { discoveryDataDir } from '../../../model/store-settings/discovery-command.js';

export type NodeVolume = {
  readonly name: string;
  /** The mount point in the node's container. */
  readonly path: string;
  /** A shared volume belongs to the cluster, so it outlasts the removal of a node. */
  readonly isShared?: true;
};

type NodeRef = { readonly key: ClusterKey; readonly plan: ClusterPlan; readonly node: NodePlan };

/**
 * The volume is not limited to etcd's directory, because operators rename that directory, and because the undo log
 * of a power loss needs hard links into it.
 */
const stateDir = '/var/lib';
/** Has a volume for each shared disk of the node, with that disk's backing file. */
const sharedFilesDir = '/usr/lib/corral/shared-files';

export function listNodeVolumes({ key, plan, node }: NodeRef): readonly NodeVolume[] {
  const toVolume = (suffix: string, path: string): NodeVolume => ({
    name: resourceName(key, `${node.name}-${suffix}`),
    path,
  });
  const hasDisks = listDiskPaths(plan, node).length > 0;
  const sharedDir = listSharedDisks(plan, node).length > 0 ? sharedFilesDir : composeSharedDir;
  return [
    ...(plan.hasStateVolumes === true ? [toVolume('state', stateDir)] : []),
    toVolume('docker', '/var/lib/docker'),
    ...(hasDisks ? [toVolume('disks', diskFilesDir)] : []),
    // A rootless engine has no disks, and a sidecar must still reach the copies of bind mounts.
    ...(!hasDisks && node.compose !== undefined && (plan.compose?.layout ?? 0) >= 3
      ? [toVolume('volumes', composeDiskPath)]
      : []),
    ...listSharedVolumes(node.compose).map((name): NodeVolume => ({
      name: resourceName(key, `${name}-shared`),
      path: `${sharedDir}/${name}`,
      isShared: true,
    })),
  ];
}

/** Returns the lists from which `disks` in docker/node reads the node's disks, by their file names. */
export function renderDiskLists(
  plan: ClusterPlan,
  node: NodePlan,
): Readonly<Record<string, string>> {
  const lists = {
    disks: selectRules(plan.disk, node),
    'shared-disks': listSharedDisks(plan, node),
  };
  return Object.fromEntries(
    Object.entries(lists)
      .filter(([, disks]) => disks.length > 0)
      .map(([name, disks]) => [
        name,
        disks.map(({ bytes, path }) => `${bytes} ${path}\n`).join(''),
      ]),
  );
}

/** Returns the volume for the tokens of the discovery service, if the cluster has one. */
export function listDiscoveryVolumes(key: ClusterKey, plan: ClusterPlan): readonly NodeVolume[] {
  const volume = { name: resourceName(key, 'discovery-tokens'), path: discoveryDataDir };
  return plan.hasStateVolumes === true ? [volume] : [];
}

/** Only a state volume starts with the image's files. */
export function toVolumeMount({ name, path }: NodeVolume, labels: Labels): Docker.MountSettings {
  return {
    Type: 'volume',
    Source: name,
    Target: path,
    VolumeOptions: {
      NoCopy: path !== stateDir,
      Labels: labels,
      DriverConfig: { Name: 'local', Options: {} },
    },
  };
}

/**
 * Whether a new cluster can have state volumes. It cannot if a member keeps its data in the container's own layer,
 * because the undo log must then be in that layer too.
 */
export function canHaveStateVolumes(plan: ClusterPlan): boolean {
  return plan.nodes
    .filter(isCentral)
    .every((node) => isStoreInVolumes({ ...plan, hasStateVolumes: true }, node));
}

/**
 * Returns why a new container would lack some of the node's data, or undefined if the volumes have all of it. Docker
 * would silently create a missing volume, and a Raft member that has lost its log could vote twice.
 */
export async function findDataLoss(engine: Engine, ref: NodeRef): Promise<string | undefined> {
  const { key, plan, node } = ref;
  const existing = (await listVolumes(engine, clusterFilter(key))).map(({ Name }) => Name);
  const missing = listNodeVolumes(ref).find(({ name }) => !existing.includes(name));
  if (missing !== undefined) return `its volume ${missing.name} was removed too`;
  // The only member of a Compose cluster holds none of the project's data.
  if (!isCentral(node) || plan.compose !== undefined || isStoreInVolumes(plan, node))
    return undefined;
  return "etcd's data directory was not in a volume";
}

function isStoreInVolumes(plan: ClusterPlan, node: NodePlan): boolean {
  const paths = [
    ...(plan.hasStateVolumes === true ? [stateDir] : []),
    ...listDiskPaths(plan, node),
  ];
  // A new container lacks the settings that were changed on the node, so its etcd would not find data that has moved.
  const { observedSettings: _changes, ...planned } = node;
  return (
    isStoreOnDisk(node, paths) && isDeepStrictEqual(currentDataDirs(node), currentDataDirs(planned))
  );
}

function listDiskPaths(plan: ClusterPlan, node: NodePlan): readonly string[] {
  return selectRules(plan.disk, node).map(({ path }) => path);
}
