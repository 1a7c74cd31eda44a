// Saves files before a search, and restores them afterward. The user may have edited a file in the meantime, so
// its current version is always copied before it is restored.
import { randomUUID } from 'node:crypto';
import { copyFileSync, lstatSync, mkdirSync, readFileSync, rmSync, utimesSync } from 'node:fs';
import type { Stats } from 'node:fs';
import { dirname, join } from 'node:path';
import { errorMessage, tryOrUndefined } from '@corral/kit';
import type { DisplacedFiles } from './displaced-files.js';
import { isSameFile, listCorralOutputFiles } from './file-stats.js';

type FileState = Stats | 'missing';

export type FileStorage = {
  /** The directory for the saved versions of the files. It is removed after the search. */
  readonly scratchDir: string;
  readonly displaced: DisplacedFiles;
};

/** Restores the changed files that `isSelected` accepts, and records each outcome in the `DisplacedFiles`. */
export type Restore = (isSelected?: (path: string, current: FileState) => boolean) => void;

type Backup = { readonly path: string; readonly copy: string; readonly before: FileState };

export function saveFiles(
  paths: readonly string[],
  { scratchDir, displaced }: FileStorage,
): Restore {
  const backups = [...new Set(paths)].sort().flatMap((path) => {
    const copy = join(scratchDir, `report-${randomUUID()}`);
    const before = readFileState(path);
    if (typeof before === 'object') copyFileSync(path, copy);
    return before === undefined ? [] : { path, copy, before };
  });
  return (isSelected = () => true) => {
    // Skip the files that receive Corral's own output. Restoring them would destroy the user's log of the
    // search.
    const ownOutputs = backups.length === 0 ? [] : listCorralOutputFiles();
    for (const backup of backups) {
      const after = readFileState(backup.path);
      if (after === undefined || !isSelected(backup.path, after)) continue;
      if (after !== 'missing' && ownOutputs.some((output) => isSameFile(output, after))) continue;
      restoreFile(backup, after, displaced);
    }
  };
}

function restoreFile(backup: Backup, after: FileState, displaced: DisplacedFiles): void {
  const { path, copy, before } = backup;
  const details: string[] = [];
  let step = 'cannot keep a copy';
  try {
    if (!hasChanged(backup, after)) return;
    if (after === 'missing') details.push('it was missing');
    else details.push(`displaced version: ${displaced.keep(path)}`);
    if (isModifiedSince(path, after)) throw new Error('the file is still being written');
    step = 'cannot write';
    if (before === 'missing') rmSync(path, { force: true });
    else copyInPlace(copy, path, before);
    displaced.record(before === 'missing' ? 'removed' : 'restored', path, details.join('; '));
  } catch (error) {
    // The restore has failed. Keep a copy of the saved version, which would otherwise be removed with the
    // scratch directory.
    const original =
      before === 'missing' ? undefined : tryOrUndefined(() => displaced.keep(path, copy));
    if (original !== undefined) details.push(`earlier version: ${original}`);
    displaced.record(
      'not restored',
      path,
      [`${step}: ${errorMessage(error)}`, ...details].join('; '),
    );
  }
}

function hasChanged({ path, copy, before }: Backup, after: FileState): boolean {
  if (before === 'missing' || after === 'missing') return before !== after;
  if (after.size !== before.size) return true;
  return after.ctimeMs !== before.ctimeMs && !readFileSync(path).equals(readFileSync(copy));
}

function isModifiedSince(path: string, earlier: FileState): boolean {
  const current = readFileState(path);
  if (typeof current !== 'object' || earlier === 'missing') return current !== earlier;
  return current.ctimeMs !== earlier.ctimeMs || current.size !== earlier.size;
}

/**
 * Overwrites `target` with the contents of `source`, and sets its timestamps. Unlike `cpSync`, this keeps the
 * inode of the target, which another process may have open.
 */
function copyInPlace(source: string, target: string, { atime, mtime }: Stats): void {
  mkdirSync(dirname(target), { recursive: true });
  copyFileSync(source, target);
  utimesSync(target, atime, mtime);
}

/**
 * Returns the stats of a regular file, or `missing` if the path does not exist. Returns undefined for anything
 * else, such as /dev/stdout, so that it is neither saved nor restored.
 */
function readFileState(path: string): FileState | undefined {
  try {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return 'missing';
    return stats.isFile() ? stats : undefined;
  } catch {
    return undefined;
  }
}
