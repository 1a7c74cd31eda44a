// Removes a folder whose programs may have taken away the right to do so, as caches of modules do.
import { chmodSync, existsSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError, systemErrorCode } from '@corral/kit';
import { findMount, readMountTable } from './mounts.js';

/** Nothing is there afterwards, whatever was before. Throws as `checkRemovable`. */
export function removeTree(path: string, table = readMountTable()): void {
  checkRemovable(path, table);
  const remove = (): void => rmSync(path, { recursive: true, force: true, maxRetries: 5 });
  try {
    remove();
  } catch (error) {
    if (systemErrorCode(error) !== 'EACCES') throw error;
    openFolders(path);
    remove();
  }
}

/**
 * Throws ClusterError where something is mounted: a person's program on a node sees the person's own files
 * below the node's folder, and loses them with it, whoever removes that.
 */
export function checkRemovable(path: string, table = readMountTable()): void {
  const mount = existsSync(path) ? findMount(realpathSync(path), table) : undefined;
  if (mount === undefined) return;
  throw new ClusterError('E_FAILED', `${path} cannot be removed: ${mount} is mounted there`, {
    remedies: ['run the command on the host, not on the node'],
  });
}

function openFolders(folder: string): void {
  chmodSync(folder, 0o700);
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (entry.isDirectory()) openFolders(join(folder, entry.name));
  }
}
