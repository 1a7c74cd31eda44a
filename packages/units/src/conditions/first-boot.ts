// Detects a node's first boot from its root directory, and sets the same flag file as systemd so
// that programs can check it.
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { pathExists, resolveInRoot } from '../files/root-paths.js';

const firstBootFlagPath = '/run/systemd/first-boot';
const bootedMarkerPath = '/var/lib/systemd/booted';
const etcdDataDir = '/var/lib/etcd2';

/** Call this once per boot. An interrupted first boot still counts as the first. */
export function recordBoot(root: string): void {
  const flagFile = resolveInRoot(root, firstBootFlagPath);
  const markerFile = resolveInRoot(root, bootedMarkerPath);
  // Roots created by older versions have no marker, but they do have etcd data.
  const isFirst = !pathExists(markerFile) && !hasContent(resolveInRoot(root, etcdDataDir));
  if (!pathExists(markerFile)) touch(markerFile);
  if (isFirst) touch(flagFile);
  else rmSync(flagFile, { force: true });
}

export function isFirstBoot(root: string): boolean {
  return pathExists(resolveInRoot(root, firstBootFlagPath));
}

function touch(path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, '');
}

function hasContent(dir: string): boolean {
  return pathExists(dir) && readdirSync(dir).length > 0;
}
