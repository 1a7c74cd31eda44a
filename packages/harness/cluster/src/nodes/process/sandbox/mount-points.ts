// Helpers that create mount points and describe bind mounts.
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { pathExists, resolveInRoot } from '@corral/units';
import type { Mount } from '../../../model/state/mounts.js';

/** The directory inside a node that holds Corral's own files. Units cannot change them. */
export const runtimeDir = '/run/corral';

/** Creates a directory in the node's `root`, and returns its host path. Symlinks are resolved within `root`. */
export function ensureDirInRoot(root: string, path: string): string {
  const hostPath = resolveInRoot(root, path);
  mkdirSync(hostPath, { recursive: true });
  return hostPath;
}

export function touch(path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  if (!pathExists(path)) writeFileSync(path, '');
}

export function ensureSymlink(target: string, path: string): void {
  if (!pathExists(path)) symlinkSync(target, path);
}

/** Describes a read-only bind mount. With `recursive`, it includes the mounts under `from`. */
export function bindReadOnly(from: string, to: string, recursive = false): Mount {
  return { kind: 'bind', from, to, readOnly: true, deep: recursive };
}

/** Describes a writable bind mount, which includes the mounts under `from`. */
export function bindReadWrite(from: string, to: string): Mount {
  return { kind: 'bind', from, to, readOnly: false, deep: true };
}
