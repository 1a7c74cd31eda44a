// Translates a node's paths for programs that run on the host. Such programs resolve an absolute
// symlink against the host's root instead of the node's.
import { lstatSync, readdirSync, readlinkSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { pathExists, resolveInRoot } from '@corral/units';

/**
 * Returns the host path with which a program in `cwd` opens the node's `path`. A relative path that
 * already resolves to that file is returned unchanged.
 */
export function pathHere(root: string, folder: string, path: string): string {
  const inside = path.startsWith('/') ? path : `/${relative(root, folder)}/${path}`;
  const place = resolveInRoot(root, inside);
  return resolve(folder, path) === place ? path : place;
}

/** Whether the host resolves the symlink to a different file than the node would. */
export function leadsOut(root: string, link: string): boolean {
  const target = resolveInRoot(root, `/${relative(root, link)}`);
  return resolveInRoot('/', link) !== resolveInRoot('/', target);
}

/**
 * Returns the first symlink at or under `hostPath` that the host resolves differently than the
 * node, with its target.
 */
export function findWayOut(
  root: string,
  place: string,
  seen = new Set<string>(),
): { readonly link: string; readonly to: string } | undefined {
  if (seen.has(place) || !pathExists(place)) return undefined;
  seen.add(place);
  const stats = lstatSync(place);
  if (stats.isSymbolicLink()) {
    const link = `/${relative(root, place)}`;
    if (leadsOut(root, place)) return { link, to: readlinkSync(place) };
    return findWayOut(root, resolveInRoot(root, link), seen);
  }
  if (!stats.isDirectory()) return undefined;
  for (const name of readdirSync(place)) {
    const found = findWayOut(root, join(place, name), seen);
    if (found !== undefined) return found;
  }
  return undefined;
}
