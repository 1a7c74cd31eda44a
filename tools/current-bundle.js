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
export function isCurrent(folder, launcher, tools) {
  if (statSync(launcher, { throwIfNoEntry: false }) === undefined) return false;
  if (readBundle(folder)?.script.cachedDataRejected !== false) return false;
  const made = statSync(fileURLToPath(new URL('main.cjs', folder))).mtimeMs;
  return tools.every((tool) => statSync(tool).mtimeMs <= made);
}

/**
 * Lists the files whose modification time changes when one of Corral's `modules` is rebuilt. These
 * are each package's .tsbuildinfo, which tsc writes with the package, and the validator's page,
 * which tsc does not write.
 *
 * @param {readonly string[]} modules
 */
export function touchedFor(modules) {
  const packages = new Set(
    modules.flatMap((module) => /^.*?\/packages\/[^/]+\/dist\//.exec(module) ?? []),
  );
  const pages = modules.filter((module) => module.endsWith('/validator/dist/built-page.js'));
  return [...[...packages].map((path) => join(path, '.tsbuildinfo')), ...pages];
}
