// Removes a directory tree, even if programs have made parts of it read-only, as module caches do.
import { chmodSync, existsSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError, systemErrorCode } from '@corral/kit';
import { findMount, readMountTable } from './mounts.js';

/** Throws as `checkRemovable` does. */
export function removeTree(path: string, mountInfo = readMountTable()): void {
  checkRemovable(path, mountInfo);
  const remove = (): void => rmSync(path, { recursive: true, force: true, maxRetries: 5 });
  try {
    remove();
  } catch (error) {
    if (systemErrorCode(error) !== 'EACCES') throw error;
    makeDirsWritable(path);
    remove();
  }
}

/**
 * Throws ClusterError if anything is mounted at or below `path`. When a command runs on a node, the
 * user's own files are mounted under the node's directory, and removing it would delete them.
 */
export function checkRemovable(path: string, mountInfo = readMountTable()): void {
  const mount = existsSync(path) ? findMount(realpathSync(path), mountInfo) : undefined;
  if (mount === undefined) return;
  throw new ClusterError('E_FAILED', `${path} cannot be removed: ${mount} is mounted there`, {
    remedies: ['run the command on the host, not on the node'],
  });
}

function makeDirsWritable(dir: string): void {
  chmodSync(dir, 0o700);
  for (const entry of readdirSync(dir, { withFileTypes: true })) {
    if (entry.isDirectory()) makeDirsWritable(join(dir, entry.name));
  }
}
