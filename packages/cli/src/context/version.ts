// Reads Corral's version from package.json, and the commit that the build recorded.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ClusterError } from '@corral/kit';

/** The root of the installed package. For the unbundled modules of a clone, this is `packages/cli`. */
export const packageDir = findPackageDir(import.meta.dirname);

/**
 * Returns the nearest directory at or above `start` that has a package.json. A fixed relative path would not
 * work, because the bundle is at a different depth than this file. Throws ClusterError E_INSTALLATION.
 */
export function findPackageDir(start: string): string {
  for (let dir = start; ; dir = dirname(dir)) {
    if (existsSync(join(dir, 'package.json'))) return dir;
    if (dir === dirname(dir)) break;
  }
  throw new ClusterError(
    'E_INSTALLATION',
    `this installation of Corral is incomplete: there is no package.json in or above ${start}`,
    {
      remedies: [
        'install Corral again, or copy the whole package instead of only its dist directory',
      ],
    },
  );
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
