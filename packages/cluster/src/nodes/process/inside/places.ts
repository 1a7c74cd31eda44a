// Folders, files and links that mounts are laid on.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { pathExists, resolveInRoot } from '@corral/units';
import type { Mount } from '../../../model/home/mounts.js';

/** Where the runtime's own things lie inside of a node; units cannot change them. */
export const ownPlace = '/run/corral';

/** A folder of a node, wherever its units' links lead. */
export function makeFolder(root: string, path: string): string {
  const place = resolveInRoot(root, path);
  mkdirSync(place, { recursive: true });
  return place;
}

export function touch(path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  if (!pathExists(path)) writeFileSync(path, '');
}

export function link(target: string, path: string): void {
  if (!pathExists(path)) symlinkSync(target, path);
}

/** The same files to read at another place; `deep` with what is mounted below them. */
export function show(from: string, to: string, deep = false): Mount {
  return { kind: 'bind', from, to, readOnly: true, deep };
}

/** The same files at another place, with all that is mounted below them. */
export function share(from: string, to: string): Mount {
  return { kind: 'bind', from, to, readOnly: false, deep: true };
}
