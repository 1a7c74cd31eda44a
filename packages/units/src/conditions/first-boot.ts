// Detects a node's first boot from its root directory, and sets the same flag file as systemd so
// that programs can check it.
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { isThere, resolveBelow } from '../files/rooted.js';

const flag = '/run/systemd/first-boot';
const mark = '/var/lib/systemd/booted';
const storeData = '/var/lib/etcd2';

/** Call this once per boot. An interrupted first boot still counts as the first. */
export function noteBoot(root: string): void {
  const place = resolveBelow(root, flag);
  const marked = resolveBelow(root, mark);
  // Roots created by older versions have no marker, but they do have etcd data.
  const isFirst = !isThere(marked) && !hasContent(resolveBelow(root, storeData));
  if (!isThere(marked)) touch(marked);
  if (isFirst) touch(place);
  else rmSync(place, { force: true });
}

export function isFirstBoot(root: string): boolean {
  return isThere(resolveBelow(root, flag));
}

function touch(path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, '');
}

function hasContent(folder: string): boolean {
  return isThere(folder) && readdirSync(folder).length > 0;
}
