// Detects whether a node is booting for the first time. If so, creates the same flag file as
// systemd, which programs can check.
import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { pathExists, resolveInRoot } from '../files/root-paths.js';

const firstBootFlagPath = '/run/systemd/first-boot';
const bootedMarkerPath = '/var/lib/systemd/booted';
const etcdDataDir = '/var/lib/etcd2';

/**
 * Sets the first-boot flag on a node's first boot, and clears it on later ones. Call it once per
 * boot. The first boot counts even if it is interrupted.
 */
export function recordBoot(root: string): void {
  const flagFile = resolveInRoot(root, firstBootFlagPath);
  const markerFile = resolveInRoot(root, bootedMarkerPath);
  // A root directory from an older version has no marker file, so etcd data also indicates an
  // earlier boot.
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
