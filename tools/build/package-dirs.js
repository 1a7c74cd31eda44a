// Lists the packages of this clone from its lock file, for scripts that must work without a build.
// Other code uses `findPackages` from kit.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';

export const root = join(import.meta.dirname, '../..');

/** Returns directories relative to `root`, such as `packages/etcd/raft`. */
export function listPackageDirs() {
  const { packages } = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8'));
  return Object.keys(packages).filter(
    (path) => path.startsWith('packages/') && !path.includes('/node_modules/'),
  );
}
