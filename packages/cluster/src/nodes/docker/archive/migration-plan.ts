// Works out which files to migrate when a node switches to another image. These are all the files
// that the node changed, except for those that the image provides, in-memory file systems, and
// mounts. Does no I/O.
import { posix } from 'node:path';

/** A changed path in a container's file system. (Engine API, /containers/{id}/changes) */
export type FileChange = { readonly Path: string; readonly Kind: number };

const deletedKind = 2;

const excludedPaths = ['/usr', '/run', '/tmp', '/proc', '/sys', '/dev', '/etc/resolv.conf'];

/** In a stopped container, Docker mounts its own files over these paths, which hides the node's versions. */
export const shadowedPaths = ['/etc/hosts', '/etc/hostname'];

/**
 * A file that lists the paths that the node has deleted, each terminated by NUL. It is needed
 * because the node may switch back to an earlier image.
 */
export const deletedListPath = '/etc/corral/deleted';

/** Maps the path of each archive to request from Docker to the paths to take from that archive. */
export type ArchiveSelection = ReadonlyMap<string, ReadonlySet<string>>;

type MigrationPlan = {
  readonly deleted: readonly string[];
  /**
   * The archives to extract into each directory. Each directory takes one Docker call, because
   * these calls are slow. Subdirectories come first, so that a directory's timestamps do not change
   * after it has been restored.
   */
  readonly directories: readonly (readonly [string, ArchiveSelection])[];
  /** The entries of `shadowedPaths` that the node changed. */
  readonly shadowed: ReadonlySet<string>;
};

export function planMigration(
  changes: readonly FileChange[],
  mounts: readonly string[],
): MigrationPlan {
  const skippedPaths = [...excludedPaths, ...mounts];
  const relevantChanges = changes.filter(
    ({ Path: path }) =>
      path !== deletedListPath && !skippedPaths.some((skipped) => isWithin(path, skipped)),
  );
  const changedPaths = relevantChanges
    .filter(({ Kind }) => Kind !== deletedKind)
    .map(({ Path }) => Path);
  const archivesByDir = new Map<string, Map<string, Set<string>>>();
  for (const path of changedPaths.filter((changed) => !shadowedPaths.includes(changed))) {
    const archive = findArchiveRoot(path, mounts);
    const dir = posix.dirname(archive);
    const archives = archivesByDir.get(dir) ?? new Map<string, Set<string>>();
    archivesByDir.set(dir, archives.set(archive, (archives.get(archive) ?? new Set()).add(path)));
  }
  return {
    deleted: relevantChanges.filter(({ Kind }) => Kind === deletedKind).map(({ Path }) => Path),
    directories: [...archivesByDir].sort(([a], [b]) => (a < b ? 1 : -1)),
    shadowed: new Set(changedPaths.filter((changed) => shadowedPaths.includes(changed))),
  };
}

/**
 * Returns the highest ancestor of `path` below `/` that contains no mount, or else `path` itself.
 * Large archives are preferred because links are preserved within an archive.
 */
function findArchiveRoot(path: string, mounts: readonly string[]): string {
  const parent = posix.dirname(path);
  if (parent === '/') return path;
  const parentRoot = findArchiveRoot(parent, mounts);
  return mounts.some((mount) => isWithin(mount, parentRoot)) ? path : parentRoot;
}

function isWithin(path: string, dir: string): boolean {
  return path === dir || path.startsWith(`${dir}/`);
}
