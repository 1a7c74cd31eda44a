// Checks whether dist/ is up to date. It is the only large part of the build that is not incremental.
import { existsSync, lstatSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';

const inputs = ['packages', 'tools/build', 'node_modules/.package-lock.json', 'tsconfig.base.json'];

/** @param {string} root */
export function isPackageCurrent(root) {
  // The build creates dist/ first, and writes the types last.
  if (!existsSync(join(root, 'dist/types'))) return false;
  const { birthtimeMs } = lstatSync(join(root, 'dist'));
  return !inputs.some((path) => hasChangedSince(join(root, path), birthtimeMs));
}

/** @param {string} path @param {number} timeMs @returns {boolean} */
function hasChangedSince(path, timeMs) {
  const name = basename(path);
  if (name === 'test' || name === 'node_modules') return false;
  // A package's dist/ also holds bundles, which are written later than the output of tsc.
  if (name === 'dist') return hasChangedSince(join(path, '.tsbuildinfo'), timeMs);
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats === undefined || stats.ctimeMs >= timeMs) return true;
  return (
    stats.isDirectory() &&
    readdirSync(path).some((entry) => hasChangedSince(join(path, entry), timeMs))
  );
}
