// Reads Corral's version from package.json, and the commit that the build recorded.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The root of the installed package. For the unbundled modules of a clone, this is `packages/cli`. */
export const packageDir = findPackageDir(import.meta.dirname);

/**
 * Returns the nearest directory at or above `dir` that has a package.json. A fixed relative path would not
 * work, because the bundle is at a different depth than this file.
 */
function findPackageDir(dir: string): string {
  return existsSync(join(dir, 'package.json')) ? dir : findPackageDir(dirname(dir));
}

export function version(): string {
  const path = join(packageDir, 'package.json');
  return (JSON.parse(readFileSync(path, 'utf8')) as { readonly version: string }).version;
}

/** Returns the commit that the build recorded, or undefined if it is unknown. */
export function readCommit(): string | undefined {
  const path = join(packageDir, 'dist/commit.txt');
  const commit = existsSync(path) ? readFileSync(path, 'utf8') : '';
  return commit === '' ? undefined : commit;
}
