// Removes a directory tree, even if programs have made parts of it read-only, as module caches do.
// Never follows a symlink or enters a mount, because those lead to files that are not Corral's.
import { chmodSync, existsSync, lstatSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { ClusterError } from '../errors/cluster-error.js';
import { systemErrorCode } from '../errors/errors.js';
import { canonicalPath } from '../system/canonical-path.js';

/** The caller needs proof that Corral created `path`. Throws as `checkRemovable` does. */
export function removeTree(path: string, mountInfo = readMountTable()): void {
  checkRemovable(path, mountInfo);
  const remove = (): void => rmSync(path, { recursive: true, force: true, maxRetries: 5 });
  try {
    remove();
  } catch (error) {
    if (systemErrorCode(error) !== 'EACCES' || !lstatSync(path).isDirectory()) throw error;
    makeDirsWritable(path);
    remove();
  }
}

/**
 * Throws ClusterError if anything is mounted at or below `path`. When a command runs on a node, the
 * user's own files are mounted under the node's directory, and removing it would delete them.
 */
export function checkRemovable(path: string, mountInfo = readMountTable()): void {
  const mount = listMountsWithin(path, mountInfo)[0];
  if (mount === undefined) return;
  throw new ClusterError('E_FAILED', `${path} cannot be removed: ${mount} is mounted there`, {
    remedies: ['run the command on the host, not on the node'],
  });
}

/** Lists the mount points at or below `path`, newest first. A symlink has none. */
export function listMountsWithin(path: string, mountInfo = readMountTable()): readonly string[] {
  const absolute = resolve(path);
  const prefix = `${join(canonicalPath(dirname(absolute)), basename(absolute))}/`;
  return mountInfo
    .split('\n')
    .map((line) =>
      // The table writes spaces and backslashes as octal escapes. See mountinfo in proc(5).
      (line.split(' ')[4] ?? '').replace(/\\([0-7]{3})/g, (_, octal: string) =>
        String.fromCharCode(parseInt(octal, 8)),
      ),
    )
    .filter((mountPoint) => `${mountPoint}/`.startsWith(prefix))
    .reverse();
}

/** Returns the content of /proc/self/mountinfo, or an empty text on a system without it. */
export function readMountTable(): string {
  const file = '/proc/self/mountinfo';
  return existsSync(file) ? readFileSync(file, 'utf8') : '';
}

function makeDirsWritable(dir: string): void {
  chmodSync(dir, 0o700);
  for (const entry of readdirSync(dir, { withFileTypes: true })) {
    if (entry.isDirectory()) makeDirsWritable(join(dir, entry.name));
  }
}
