// What a plan records about a Compose project, in addition to the nodes, units, images, disks and ports that
// client/compose/ has translated it into.

export type DependencyCondition = 'started' | 'healthy' | 'completed';

/**
 * Where a cluster has its data. A cluster keeps the layout of the release that created it.
 *
 * 1. Overlapping bind mounts are separate copies, and so is a volume that is only read or has two keys.
 * 2. The bind mounts of one container overlap. Shared volumes and the containers' own layers are on no disk.
 * 3. The bind mounts of all containers overlap, and follow edits on the host. Everything is on a disk.
 */
export type ComposeLayout = 1 | 2 | 3;

export const currentComposeLayout = 3;

/** The one container of a worker. */
export type ComposeContainer = {
  readonly service: string;
  readonly unit: string;
  /** The image's name in the Compose file. */
  readonly image: string;
  /** The service's `platform`, by the tag under which the node gets its image. */
  readonly imagePlatforms?: Readonly<Record<string, string>>;
  /** The names that resolve to the node, besides its own. */
  readonly aliases: readonly string[];
  /** The networks whose names are suffixes of the node's names, as in NAME.NETWORK. Older releases did not store them. */
  readonly networks?: readonly string[];
  /** Equal for the containers that have the same image and program. */
  readonly group: string;
  /** Whether another service waits for this one to complete. */
  readonly isJob: boolean;
  readonly dependsOn: readonly {
    readonly service: string;
    readonly condition: DependencyCondition;
    readonly isRequired: boolean;
  }[];
  /** Each path in the container that is on the node's disk, with its path on the node. */
  readonly diskPaths: Readonly<Record<string, string>>;
  /** Each path in the container at which a shared volume is mounted, with the volume's name. Absent if there is none. */
  readonly sharedVolumes?: Readonly<Record<string, string>>;
  /** The paths of `sharedVolumes` that the container can write to. Absent if there is none. */
  readonly sharedPaths?: readonly string[];
  /** Each path of `sharedVolumes` with its path on the node. Absent if there is none, and in older layouts. */
  readonly sharedDiskPaths?: Readonly<Record<string, string>>;
  /** The copies of bind mounts that follow edits on the host, as paths on the node. Absent if there is none. */
  readonly copies?: readonly { readonly source: string; readonly path: string }[];
  /** The limit of locked memory that the node needs, or -1 for none. A node cannot raise its own limit. */
  readonly lockedBytesMax?: number;
  /** Changes whenever the container has to be created again. */
  readonly version: string;
  /** The input of `compose` in docker/node. It contains the environment and secrets, so never print it. */
  readonly files: readonly {
    readonly path: string;
    readonly text: string;
    readonly mode: number;
  }[];
};

export type ComposePlan = {
  /** Absolute paths. The directory of the first file is the project's. */
  readonly files: readonly string[];
  /** See `ClusterSpec.composeRoot`. */
  readonly root?: string | undefined;
  readonly layout: ComposeLayout;
  /** The differences from Compose that are usually harmless. */
  readonly warnings: readonly string[];
};

export type ComposeProject = ComposePlan & {
  /** The workers, in the order of their positions. */
  readonly workers: readonly { readonly name: string; readonly container: ComposeContainer }[];
};

export const composeDiskPath = '/volumes';
/** The node writes this file when it has created its container, and filled the volumes. */
export const composeDiskMarker = `${composeDiskPath}/.filled`;
/** Holds the container's own layer, if that is on the disk. */
export const composeLayerDir = `${composeDiskPath}/.corral/layer`;
/** A node has one mount in this directory for each of its shared volumes. */
export const composeSharedDir = '/mnt/compose-shared';
export const composeScriptPath = '/usr/lib/corral/compose';
/** Creates the container. Its prefix keeps it out of the user's units. */
export const composeSetupUnit = 'corral-compose.service';
/** The name of the central node. A service may be called n1. */
export const composeCentralName = 'corral-etcd';

/** The disk is a sparse file, so its size costs nothing until the container writes. */
export function getDefaultComposeDisk(layout: ComposeLayout = currentComposeLayout): string {
  return `worker=${composeDiskPath}:${layout >= 3 ? 16 : 2}GiB`;
}

export function listSharedVolumes(container: ComposeContainer | undefined): readonly string[] {
  return [...new Set(Object.values(container?.sharedVolumes ?? {}))].sort();
}

/**
 * A service has its node's ports and may need port 22, so sshd uses one above Linux's ephemeral ports. The node of an
 * older release has already published port 22, and cannot publish another.
 */
export function getComposeSshPort(published: Readonly<Record<string, number>> | undefined): number {
  return published?.[22] === undefined ? 61_022 : 22;
}
