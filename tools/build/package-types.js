// Collects the type declarations for the published package. Copies every declaration file that the
// entry points import, directly or indirectly. Replaces `@corral/*` imports with relative paths,
// because users do not have those packages.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { findPackageDir } from '../../packages/kit/dist/programs/workspace-packages.js';

/** Imports that resolve in the user's project and stay unchanged. Node's types come from @types/node. */
const externalPattern = /^(node:|vitest$)/;

/**
 * Copies the declaration files of `entries`, and all those that they import, from `packages` to
 * `out/PACKAGE/FILE.d.ts`.
 *
 * @param {readonly string[]} entries @param {{ packages: string, out: string }} dirs
 */
export function collectTypes(entries, { packages, out }) {
  const pending = entries.map((path) => join(packages, path.replace(/\.js$/, '.d.ts')));
  const visited = new Set();
  for (let file = pending.pop(); file !== undefined; file = pending.pop()) {
    if (visited.has(file)) continue;
    visited.add(file);
    const text = readFileSync(file, 'utf8').replace(
      /(\bfrom |\bimport\(|^import )(['"])([^'"]+)\2/gm,
      (match, prefix, quote, specifier) => {
        if (externalPattern.test(specifier)) return match;
        const importedFile = resolveDeclaration(specifier, file, packages);
        pending.push(importedFile);
        const path = relative(dirname(toOutputPath(file)), toOutputPath(importedFile)).replace(
          /\.d\.ts$/,
          '.js',
        );
        return `${prefix}${quote}${path.startsWith('.') ? path : `./${path}`}${quote}`;
      },
    );
    mkdirSync(dirname(toOutputPath(file)), { recursive: true });
    writeFileSync(toOutputPath(file), text.replace(/^\/\/# sourceMappingURL=.*$/m, ''));
  }

  /** @param {string} file */
  function toOutputPath(file) {
    return join(out, relative(packages, file).replace(/^(?:[^/]+\/)??([^/]+)\/dist\//, '$1/'));
  }
}

/** @param {string} specifier @param {string} importer @param {string} packages */
function resolveDeclaration(specifier, importer, packages) {
  if (specifier.startsWith('.'))
    return join(dirname(importer), specifier.replace(/\.js$/, '.d.ts'));
  const [, packageName, subpath = ''] = /^@corral\/([^/]+)(\/.+)?$/.exec(specifier) ?? [];
  if (packageName === undefined)
    throw new Error(
      `${importer}: imports types from ${specifier}, which users of the package do not have`,
    );
  const root = dirname(packages);
  const packageDir = join(root, findPackageDir(root, packageName));
  const { exports } = JSON.parse(readFileSync(join(packageDir, 'package.json'), 'utf8'));
  return join(packageDir, exports[`.${subpath}`].types);
}
