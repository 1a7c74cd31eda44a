// Removes a directory tree, even if programs have made parts of it read-only, as module caches do.
// Never follows a symlink or enters a mount, because those lead to files that are not Corral's.
import { chmodSync, lstatSync, readdirSync, rmSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { ClusterError } from '../errors/cluster-error.js';
import { systemErrorCode } from '../errors/errors.js';
import { canonicalPath } from '../system/canonical-path.js';
import { parseMountTable, readMountTable } from './mount-table.js';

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
  return parseMountTable(mountInfo)
    .map((entry) => entry.path)
    .filter((mountPoint) => `${mountPoint}/`.startsWith(prefix));
}

function makeDirsWritable(dir: string): void {
  chmodSync(dir, 0o700);
  for (const entry of readdirSync(dir, { withFileTypes: true })) {
    if (entry.isDirectory()) makeDirsWritable(join(dir, entry.name));
  }
}
