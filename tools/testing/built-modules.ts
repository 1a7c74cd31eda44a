// Makes tests import the packages' compiled modules in place of their sources. Node loads these
// directly, whereas vite transforms each source file and turns every use of an import into a getter call.
import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { Plugin } from 'vite';

const root = join(import.meta.dirname, '../..');
const sourceDirPattern = /^(packages\/(?:[^/]+\/){1,2})src\//;

export const builtModulePattern = /\/packages\/(?:[^/]+\/){1,2}dist\//;

/** Redirects relative imports. Package names resolve to dist/ through their `exports`. */
export const builtModulesPlugin: Plugin = {
  name: 'built-modules',
  enforce: 'pre',
  resolveId(specifier, importer) {
    if (importer === undefined || !specifier.startsWith('.')) return undefined;
    const path = relative(root, join(dirname(importer), specifier));
    if (!sourceDirPattern.test(path)) return undefined;
    // Let vite report a missing source. A cached import of it fails too, because the build removes its output.
    const hasSource = ['ts', 'tsx'].some((end) => existsSync(join(root, path.replace(/js$/, end))));
    return hasSource ? join(root, path.replace(sourceDirPattern, '$1dist/')) : undefined;
  },
};
