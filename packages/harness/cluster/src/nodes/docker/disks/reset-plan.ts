// Decides what a reset may delete on a node's disks. Files are identified by their device and their
// path within its file system, because links and mounts give a file many names. Does no I/O.
import { posix } from 'node:path';
import { ClusterError } from '@corral/kit';
import { isWithin } from '../../../model/mounts/path-overlap.js';
import type { PreservedDir } from '../../../model/runtime/application.js';

/** A directory entry on the node. `mount` is the ID of the mount that contains the entry. */
type Entry = { readonly mount: string; readonly path: string };

/**
 * The result of resolving a path. `steps` lists each directory entry on the way, including symbolic links. If
 * the path does not exist, the list ends at the last entry that does.
 */
export type Trace = { readonly steps: readonly Entry[]; readonly exists: boolean };

/** A mount on the node. The fields are those of mountinfo in proc(5). */
export type Mount = {
  readonly id: string;
  readonly parent: string;
  readonly device: string;
  readonly root: string;
  readonly path: string;
  /** The files that the mount depends on: the file behind a loop device, the layers of an overlay, or a socket. */
  readonly backing: readonly Trace[];
};

type Disk = { readonly path: string; readonly device: string; readonly trace: Trace };

export type DiskUsage = {
  readonly disks: readonly Disk[];
  readonly mounts: readonly Mount[];
  /** The data roots of Docker and containerd, and their entries other than `volumes`. */
  readonly dockerDirs: readonly Trace[];
  /** The `volumes` directory of each data root, and the `_data` directory of each volume. */
  readonly volumeDirs: readonly Trace[];
  /** The files in which Docker describes its volumes. */
  readonly volumeMetadata: readonly Trace[];
  readonly storeDirs: readonly Trace[];
  /** The devices of the data files that etcd has open. */
  readonly storeDevices: readonly string[];
};

/**
 * What a reset must preserve on the disk that is mounted at `path`. All listed files have absolute paths
 * within `path`.
 */
export type DiskResetPlan = {
  readonly path: string;
  readonly spared: readonly PreservedDir[];
  /** These files stay as they are. They are not reported, because they hold none of the user's data. */
  readonly untouched: readonly string[];
  /** These entries are emptied in place, so that the mounts and the paths that use them stay valid. */
  readonly kept: readonly string[];
};

/** The directory within a disk's file system that is mounted at the disk's path on the node. */
const contentsDir = '/data';

/**
 * Returns a reset plan for each disk. The data in `alreadySpared` is preserved even if `usage` no longer
 * refers to it. Throws ClusterError E_FAILED if emptying a disk would break something that uses the disk.
 */
export function planDiskResets(
  node: string,
  usage: DiskUsage,
  alreadySpared: readonly PreservedDir[] = [],
): readonly DiskResetPlan[] {
  return usage.disks.map((disk) => {
    const { path } = disk;
    const view = new DiskView(disk, usage.mounts);
    const spared = dropNested([
      ...alreadySpared.filter((data) => data.disk === path),
      ...findSpared(usage, disk, view).map((data) => ({ node, disk: path, ...data })),
    ]);
    const isEmptied = (file: string): boolean => !spared.some((data) => isWithin(file, data.path));
    if (!isEmptied(path)) return { path, spared, untouched: [], kept: [] };

    const problem = `cannot empty the disk ${path} of ${node}`;
    if (!view.locateTargets([disk.trace]).includes(path))
      throw new ClusterError(
        'E_FAILED',
        `${problem}: it is unmounted, or another mount covers it`,
        {
          remedies: [
            `remove any other mount at ${path}, and restart ${node} to mount the disk again`,
          ],
        },
      );
    for (const mount of usage.mounts) {
      const file = view.locateTargets(mount.backing).find(isEmptied);
      if (file !== undefined)
        throw new ClusterError('E_FAILED', `${problem}: the mount at ${mount.path} needs ${file}`, {
          remedies: [`remove the mount at ${mount.path} on ${node}, and retry`],
        });
    }

    const kept = [
      ...usage.mounts.flatMap((mount) => view.locate({ mount: mount.id, path: mount.path })),
      ...usage.mounts.flatMap((mount) => view.locate({ mount: mount.parent, path: mount.path })),
      ...[...usage.dockerDirs, ...usage.volumeDirs, ...usage.storeDirs].flatMap(({ steps }) =>
        steps.flatMap((step) => view.locate(step)),
      ),
    ];
    return {
      path,
      spared,
      untouched: view.locateTargets(usage.volumeMetadata).filter(isEmptied),
      kept: [...new Set(kept)].filter((file) => file !== path && isEmptied(file)),
    };
  });
}

/**
 * Finds the data of etcd and Docker on `disk`, which a reset must not delete. If etcd uses the disk, the
 * whole disk is spared, even before etcd has created its directory. For Docker, only its directories are
 * spared.
 */
function findSpared(
  { storeDirs, storeDevices, dockerDirs, volumeDirs }: DiskUsage,
  disk: Disk,
  view: DiskView,
): readonly Pick<PreservedDir, 'owner' | 'path'>[] {
  const containsDisk = (dirs: readonly Trace[]): boolean =>
    listTargets(dirs).some(({ path }) => isWithin(disk.path, path));
  const holdsStore =
    storeDevices.includes(disk.device) ||
    containsDisk(storeDirs) ||
    storeDirs.flatMap(({ steps }) => steps.slice(-1)).some((step) => view.locate(step).length > 0);
  if (holdsStore) return [{ owner: 'etcd', path: disk.path }];
  // Spare the whole disk if it is inside Docker's data root. The exception is a disk for Docker volumes,
  // because volumes hold the application's data.
  const paths =
    containsDisk(dockerDirs) && !containsDisk(volumeDirs)
      ? [disk.path]
      : view.locateTargets(dockerDirs);
  return paths.map((path) => ({ owner: 'docker', path }));
}

function dropNested(spared: readonly PreservedDir[]): readonly PreservedDir[] {
  const unique = [...new Map(spared.map((data) => [data.path, data])).values()];
  return unique.filter(
    (data) => !unique.some((other) => other !== data && isWithin(data.path, other.path)),
  );
}

function listTargets(traces: readonly Trace[]): readonly Entry[] {
  return traces.filter(({ exists }) => exists).flatMap(({ steps }) => steps.slice(-1));
}

/** Translates any name of a file on a disk into its path below the disk's own mount point. */
class DiskView {
  readonly #path: string;
  readonly #mounts: readonly Mount[];

  constructor(disk: Disk, mounts: readonly Mount[]) {
    this.#path = disk.path;
    this.#mounts = mounts.filter(
      ({ device, root }) => device === disk.device && !root.endsWith('//deleted'),
    );
  }

  /**
   * Returns the entry's path below the disk's mount point, as a list of one. The list is empty if the entry
   * is not on the disk.
   */
  locate(entry: Entry): readonly string[] {
    return this.#mounts
      .filter(({ id }) => id === entry.mount)
      .map(({ root, path }) => posix.join(root, posix.relative(path, entry.path)))
      .filter((file) => isWithin(file, contentsDir))
      .map((file) => this.#path + file.slice(contentsDir.length));
  }

  locateTargets(traces: readonly Trace[]): readonly string[] {
    return listTargets(traces).flatMap((entry) => this.locate(entry));
  }
}
