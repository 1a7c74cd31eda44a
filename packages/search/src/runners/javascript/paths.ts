// Formats paths for test IDs and reports. Runners report real paths, whereas the path of the user's
// directory may contain a symlink.
import { realpathSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';

export function toRelativePath(file: string, cwd: string): string {
  return relative(resolveSymlinks(cwd), resolveSymlinks(resolve(cwd, file)));
}

/** Returns a relative path for a file below `cwd`, and an absolute path for any other. */
export function toDisplayPath(file: string, cwd: string): string {
  const path = toRelativePath(file, cwd);
  return path.startsWith('../') ? resolve(cwd, file) : path;
}

/** Returns `dir` and all its parent directories, innermost first. */
export function listAncestors(dir: string): readonly string[] {
  const parent = dirname(dir);
  return parent === dir ? [dir] : [dir, ...listAncestors(parent)];
}

function resolveSymlinks(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}
