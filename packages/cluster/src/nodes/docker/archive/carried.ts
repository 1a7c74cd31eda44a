// Works out which files to migrate when a node switches to another image. These are all the files
// that the node changed, except for those that the image provides, in-memory file systems, and
// mounts. Does no I/O.
import { posix } from 'node:path';

/** A changed path in a container's file system. (Engine API, /containers/{id}/changes) */
export type Change = { readonly Path: string; readonly Kind: number };

const deleted = 2;

const notCarried = ['/usr', '/run', '/tmp', '/proc', '/sys', '/dev', '/etc/resolv.conf'];

/** In a stopped container, Docker mounts its own files over these paths, which hides the node's versions. */
export const covered = ['/etc/hosts', '/etc/hostname'];

/**
 * A file that lists the paths that the node has deleted, each terminated by NUL. It is needed
 * because the node may switch back to an earlier image.
 */
export const deletedList = '/etc/corral/deleted';

/** Maps the path of each archive to request from Docker to the paths to take from that archive. */
export type Archives = ReadonlyMap<string, ReadonlySet<string>>;

type Carried = {
  readonly deleted: readonly string[];
  /**
   * The archives to extract into each directory. Each directory takes one Docker call, because
   * these calls are slow. Subdirectories come first, so that a directory's timestamps do not change
   * after it has been restored.
   */
  readonly folders: readonly (readonly [string, Archives])[];
  /** The entries of `shadowedPaths` that the node changed. */
  readonly covered: ReadonlySet<string>;
};

export function carriedOf(changes: readonly Change[], mounts: readonly string[]): Carried {
  const left = [...notCarried, ...mounts];
  const own = changes.filter(
    ({ Path: path }) => path !== deletedList && !left.some((one) => isIn(path, one)),
  );
  const kept = own.filter(({ Kind }) => Kind !== deleted).map(({ Path }) => Path);
  const folders = new Map<string, Map<string, Set<string>>>();
  for (const path of kept.filter((one) => !covered.includes(one))) {
    const archive = archiveOf(path, mounts);
    const folder = posix.dirname(archive);
    const archives = folders.get(folder) ?? new Map<string, Set<string>>();
    folders.set(folder, archives.set(archive, (archives.get(archive) ?? new Set()).add(path)));
  }
  return {
    deleted: own.filter(({ Kind }) => Kind === deleted).map(({ Path }) => Path),
    folders: [...folders].sort(([a], [b]) => (a < b ? 1 : -1)),
    covered: new Set(kept.filter((one) => covered.includes(one))),
  };
}

/**
 * Returns the highest ancestor of `path` below `/` that contains no mount, or else `path` itself.
 * Large archives are preferred because links are preserved within an archive.
 */
function archiveOf(path: string, mounts: readonly string[]): string {
  const parent = posix.dirname(path);
  if (parent === '/') return path;
  const above = archiveOf(parent, mounts);
  return mounts.some((mount) => isIn(mount, above)) ? path : above;
}

function isIn(path: string, folder: string): boolean {
  return path === folder || path.startsWith(`${folder}/`);
}
