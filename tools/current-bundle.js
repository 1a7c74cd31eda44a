// Checks whether a bundle in dist/ must be rebuilt.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readBundle } from '@corral/kit/bundled';

/**
 * Returns true if the bundle is not older than its inputs or the bundler scripts, its code cache
 * matches this Node binary, and the launcher that is built with it exists.
 *
 * @param {URL} bundleDir
 * @param {string} launcher
 * @param {readonly string[]} bundlerFiles
 */
export function isCurrent(bundleDir, launcher, bundlerFiles) {
  if (statSync(launcher, { throwIfNoEntry: false }) === undefined) return false;
  if (readBundle(bundleDir)?.script.cachedDataRejected !== false) return false;
  const bundleMtimeMs = statSync(fileURLToPath(new URL('main.cjs', bundleDir))).mtimeMs;
  return bundlerFiles.every((file) => statSync(file).mtimeMs <= bundleMtimeMs);
}

/**
 * Lists the files whose modification time changes when one of Corral's `modules` is rebuilt. These
 * are each package's .tsbuildinfo, which tsc writes with the package, and the validator's page,
 * which tsc does not write.
 *
 * @param {readonly string[]} modules
 */
export function listStampFiles(modules) {
  const distDirs = new Set(
    modules.flatMap((module) => /^.*?\/packages\/[^/]+\/dist\//.exec(module) ?? []),
  );
  const pages = modules.filter((module) => module.endsWith('/validator/dist/built-page.js'));
  return [...[...distDirs].map((path) => join(path, '.tsbuildinfo')), ...pages];
}
