// Formats paths for test IDs and reports. Runners report real paths, whereas the path of the user's
// directory may contain a symlink.
import { relative, resolve } from 'node:path';
import { canonicalPath } from '@corral/kit';

export function toRelativePath(file: string, cwd: string): string {
  return relative(canonicalPath(cwd), canonicalPath(resolve(cwd, file)));
}

/** Returns a relative path for a file below `cwd`, and an absolute path for any other. */
export function toDisplayPath(file: string, cwd: string): string {
  const path = toRelativePath(file, cwd);
  return path.startsWith('../') ? resolve(cwd, file) : path;
}
