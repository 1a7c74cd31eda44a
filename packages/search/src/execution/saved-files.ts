// Saves files and puts them back. Where a change may be the user's own, it keeps the displaced version and says so.
import { randomUUID } from 'node:crypto';
import {
  copyFileSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  utimesSync,
} from 'node:fs';
import type { Stats } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { isSameFile } from './file-stats.js';
import { listOwnOutputs } from './own-outputs.js';

export type FileState = Stats | 'missing';

export type FilesToSave = {
  /** The paths that the command itself names. Any change to them is presumed to come from the search. */
  readonly certain: readonly string[];
  /** The paths that the command may not write at all, such as those of a Makefile's other targets. */
  readonly guessed: readonly string[];
  /** The notice shows paths relative to this directory. */
  readonly cwd: string;
};

/** Restores the changed files that `isSelected` accepts. Returns a notice if the user must know about them. */
export type Restore = (
  isSelected?: (path: string, current: FileState) => boolean,
) => string | undefined;

type Backup = { readonly path: string; readonly copy: string; readonly before: FileState };

/** Displaced versions go into a new directory next to `scratchDir`, because they must outlive the search. */
export function saveFiles({ certain, guessed, cwd }: FilesToSave, scratchDir: string): Restore {
  const backups = [...new Set([...certain, ...guessed])].flatMap((path) => {
    const copy = join(scratchDir, `report-${randomUUID()}`);
    const before = inspect(path);
    if (typeof before === 'object') copyFileSync(path, copy);
    return before === undefined ? [] : { path, copy, before };
  });
  return (isSelected = () => true) => {
    const ownOutputs = backups.length === 0 ? [] : listOwnOutputs();
    const names = { restored: [] as string[], removed: [] as string[] };
    let displacedDir: string | undefined;
    for (const backup of backups) {
      const { path, before } = backup;
      const after = inspect(path);
      if (after === undefined || !isSelected(path, after) || !hasChanged(backup, after)) continue;
      if (after !== 'missing' && ownOutputs.some((output) => isSameFile(output, after))) continue;
      if (!certain.includes(path)) {
        const name = path.startsWith(join(cwd, '/')) ? relative(cwd, path) : path;
        names[before === 'missing' ? 'removed' : 'restored'].push(name);
        if (after !== 'missing' && after.size > 0) {
          displacedDir ??= mkdtempSync(join(dirname(scratchDir), 'corral-displaced-'));
          copyInPlace(path, join(displacedDir, name), after);
        }
      }
      if (before === 'missing') rmSync(path, { force: true });
      else copyInPlace(backup.copy, path, before);
    }
    return formatNotice(names, displacedDir);
  };
}

function hasChanged({ path, copy, before }: Backup, after: FileState): boolean {
  if (before === 'missing' || after === 'missing') return before !== after;
  if (after.size !== before.size) return true;
  return after.ctimeMs !== before.ctimeMs && !readFileSync(path).equals(readFileSync(copy));
}

/** Unlike `cpSync`, this keeps the inode of the target, which another process may have open. */
function copyInPlace(source: string, target: string, { atime, mtime }: Stats): void {
  mkdirSync(dirname(target), { recursive: true });
  copyFileSync(source, target);
  utimesSync(target, atime, mtime);
}

function formatNotice(
  names: Readonly<Record<string, readonly string[]>>,
  displacedDir: string | undefined,
): string | undefined {
  const lines = Object.entries(names).flatMap(([action, list]) =>
    list.length === 0 ? [] : `  ${action}: ${list.toSorted().join(', ')}\n`,
  );
  if (lines.length === 0) return undefined;
  if (displacedDir !== undefined) lines.push(`  displaced versions: ${displacedDir}\n`);
  return `Corral has undone changes to reports or snapshots, because the search may have caused them\n${lines.join('')}`;
}

/** Returns undefined for anything but a regular file, such as /dev/stdout, which is left alone. */
function inspect(path: string): FileState | undefined {
  try {
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return 'missing';
    return stats.isFile() ? stats : undefined;
  } catch {
    return undefined;
  }
}
