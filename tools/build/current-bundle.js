// Checks whether a bundle in dist/ must be rebuilt.
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { readBundle } from '@corral/kit/bundled';

/**
 * Returns true if the bundle needs no rebuild:
 * - It is not older than its inputs or the bundler scripts.
 * - Its code cache matches this Node binary.
 * - Its launcher exists.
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
 * Lists the files whose mtime shows that one of `modules` was rebuilt. For each Corral package this
 * is the .tsbuildinfo that tsc writes. The validator's page is listed separately, because tsc does
 * not build it.
 *
 * @param {readonly string[]} modules
 */
export function listStampFiles(modules) {
  const distDirs = new Set(
    modules.flatMap((module) => /^.*?\/packages\/(?:[^/]+\/)?[^/]+\/dist\//.exec(module) ?? []),
  );
  const pages = modules.filter((module) => module.endsWith('/validator/dist/built-page.js'));
  return [...[...distDirs].map((path) => join(path, '.tsbuildinfo')), ...pages];
}
