// Collects the type declarations for the published package. Copies every declaration file that the
// entry points import, directly or indirectly, to dist/types/PACKAGE. Replaces `@corral/*` imports with
// relative paths, because users do not have those packages.
import { readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { kit, root } from './kit.js';
import { libraryEntries } from './package.js';

/** Imports that resolve in the user's project and stay unchanged. Node's types come from @types/node. */
const externalPattern = /^(node:|vitest$)/;

/** @type {import('./outputs.js').Output} */
export const typesOutput = {
  needs: ['compiled'],
  build() {
    const packages = kit.findPackages(root);
    const inputs = new Set(
      Object.values(libraryEntries).map((path) =>
        path.replace('/src/', '/dist/').replace(/ts$/, 'd.ts'),
      ),
    );
    /** @type {Record<string, string>} */
    const files = {};
    // A Set iterator also visits the entries that are added during the loop.
    for (const file of inputs) {
      const text = readFileSync(join(root, file), 'utf8').replace(
        /(\bfrom |\bimport\(|^import )(['"])([^'"]+)\2/gm,
        (match, prefix, quote, specifier) => {
          if (externalPattern.test(specifier)) return match;
          const importedFile = resolveDeclaration(specifier, file, packages);
          inputs.add(importedFile);
          const path = relative(dirname(toOutputPath(file)), toOutputPath(importedFile)).replace(
            /\.d\.ts$/,
            '.js',
          );
          return `${prefix}${quote}${path.startsWith('.') ? path : `./${path}`}${quote}`;
        },
      );
      files[toOutputPath(file)] = text.replace(/^\/\/# sourceMappingURL=.*$/m, '');
    }
    return { inputs, files };
  },
};

/** @param {string} file */
function toOutputPath(file) {
  return file.replace(/^packages\/(?:[^/]+\/)??([^/]+)\/dist\//, 'dist/types/$1/');
}

/** @param {string} specifier @param {string} importer @param {ReadonlyMap<string, string>} packages */
function resolveDeclaration(specifier, importer, packages) {
  if (specifier.startsWith('.'))
    return join(dirname(importer), specifier.replace(/\.js$/, '.d.ts'));
  const [, packageName = '', subpath = ''] = /^@corral\/([^/]+)(\/.+)?$/.exec(specifier) ?? [];
  const packageDir = packages.get(packageName);
  if (packageDir === undefined)
    throw new Error(
      `${importer}: imports types from ${specifier}, which users of the package do not have`,
    );
  const { exports } = JSON.parse(readFileSync(join(root, packageDir, 'package.json'), 'utf8'));
  return join(packageDir, exports[`.${subpath}`].types);
}
