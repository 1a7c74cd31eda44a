// Paths of a node for programs that run on this machine. These follow links as the machine does, where an
// absolute one leads to the machine's own files.
import { lstatSync, readdirSync, readlinkSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { pathExists, resolveInRoot } from '@corral/units';

/**
 * The path that a program in `folder` has to be told to open what `path` is on the node. A relative path that
 * leads there by itself stays as it is.
 */
export function pathHere(root: string, folder: string, path: string): string {
  const inside = path.startsWith('/') ? path : `/${relative(root, folder)}/${path}`;
  const place = resolveInRoot(root, inside);
  return resolve(folder, path) === place ? path : place;
}

/** True for a link that this machine follows to another place than the node. */
export function leadsOut(root: string, link: string): boolean {
  const target = resolveInRoot(root, `/${relative(root, link)}`);
  return resolveInRoot('/', link) !== resolveInRoot('/', target);
}

/** The first link at or below `place` that leads elsewhere than on the node, and where; else undefined. */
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
