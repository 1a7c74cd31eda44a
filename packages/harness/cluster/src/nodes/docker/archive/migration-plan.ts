// Selects the files to migrate when a node switches to another image. Everything that the node
// changed is migrated, except for directories that belong to the image, in-memory file systems and
// mounts. Does no I/O.
import { posix } from 'node:path';
import { isWithin } from '../../../model/mounts/path-overlap.js';

/** A changed path in a container's file system. (Engine API, /containers/{id}/changes) */
export type FileChange = { readonly Path: string; readonly Kind: number };

export const deletedKind = 2;

const excludedPaths = ['/usr', '/run', '/tmp', '/proc', '/sys', '/dev', '/etc/resolv.conf'];

/** When a container is stopped, Docker mounts its own files over these paths, hiding the node's copies. */
export const shadowedPaths = ['/etc/hosts', '/etc/hostname'];

/**
 * A file that lists every path that the node has deleted, each terminated by NUL. A later image may
 * contain those paths again, for example after a rollback.
 */
export const deletedListPath = '/etc/corral/deleted';

/**
 * The files to copy, grouped by archive. Each key is a path to download from Docker as a tar
 * archive, and its value is the paths to extract from it.
 */
export type ArchiveSelection = ReadonlyMap<string, ReadonlySet<string>>;

type MigrationPlan = {
  readonly deleted: readonly string[];
  /**
   * The archives to extract, grouped by target directory so that each directory needs only one slow
   * Docker call. Subdirectories come before their parents, so that restoring them does not change a
   * parent's restored timestamps.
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
    archivesByDir.getOrInsert(dir, new Map()).getOrInsert(archive, new Set()).add(path);
  }
  return {
    deleted: relevantChanges.filter(({ Kind }) => Kind === deletedKind).map(({ Path }) => Path),
    directories: [...archivesByDir].sort(([a], [b]) => (a < b ? 1 : -1)),
    shadowed: new Set(changedPaths.filter((changed) => shadowedPaths.includes(changed))),
  };
}

/**
 * Chooses the directory to download in order to get `path`: its highest ancestor below `/` that
 * contains no mount, or else `path` itself. Large archives are preferred, because links are only
 * preserved within one archive.
 */
function findArchiveRoot(path: string, mounts: readonly string[]): string {
  const parent = posix.dirname(path);
  if (parent === '/') return path;
  const parentRoot = findArchiveRoot(parent, mounts);
  return mounts.some((mount) => isWithin(mount, parentRoot)) ? path : parentRoot;
}
