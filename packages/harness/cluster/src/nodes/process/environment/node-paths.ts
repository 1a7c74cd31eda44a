// Translates a node's paths for programs that run on the host. Such programs resolve an absolute
// symlink against the host's root instead of the node's.
import { lstatSync, readdirSync, readlinkSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { pathExists, resolveInRoot } from '@corral/units';
import { escapesRoot } from '../../access/host-files.js';

/**
 * Translates the node's `path` for a program that runs on the host in `cwd`. A relative path is
 * returned unchanged if it already resolves to the right file.
 */
export function toHostPath(root: string, cwd: string, path: string): string {
  const nodePath = path.startsWith('/') ? path : `/${relative(root, cwd)}/${path}`;
  const hostPath = resolveInRoot(root, nodePath);
  return resolve(cwd, path) === hostPath ? path : hostPath;
}

/**
 * Finds the first symlink at or under `hostPath` that resolves to a different file on the host than
 * on the node. Returns the symlink and its target.
 */
export function findEscapingLink(
  root: string,
  hostPath: string,
  visited = new Set<string>(),
): { readonly link: string; readonly to: string } | undefined {
  if (visited.has(hostPath) || !pathExists(hostPath)) return undefined;
  visited.add(hostPath);
  const stats = lstatSync(hostPath);
  if (stats.isSymbolicLink()) {
    const link = `/${relative(root, hostPath)}`;
    if (escapesRoot(root, hostPath)) return { link, to: readlinkSync(hostPath) };
    return findEscapingLink(root, resolveInRoot(root, link), visited);
  }
  if (!stats.isDirectory()) return undefined;
  for (const name of readdirSync(hostPath)) {
    const escape = findEscapingLink(root, join(hostPath, name), visited);
    if (escape !== undefined) return escape;
  }
  return undefined;
}
