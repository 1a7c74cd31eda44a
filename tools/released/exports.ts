// Lists the names that each package entry point exports, and whether each name is a value or a type.
import { join } from 'node:path';
import { API, SymbolFlags } from 'typescript/sync';
import { listInstalledPackages } from './packages.js';
import { createChecker } from './type-checker.js';

export type ExportKind = 'value' | 'type';
export type Exports = Readonly<Record<string, Readonly<Record<string, ExportKind>>>>;

const isInternal = (path: string): boolean => /^\.\/internal(\/|$)/.test(path);

/**
 * Lists the exports of the sources in `root` by public entry point, such as "@corral/kit/testing".
 * A renamed package appears under both of its names.
 */
export function listExports(root: string): Exports {
  const entries = new Map(
    listInstalledPackages(root).flatMap(({ importName, dir, manifest }) =>
      Object.entries(manifest.exports ?? {}).flatMap(([path, target]): [string, string][] => {
        const source = typeof target === 'string' ? undefined : target['@corral/source'];
        return source === undefined || isInternal(path)
          ? []
          : [[join(importName, path), join(dir, source)]];
      }),
    ),
  );
  using compiler = new API({ cwd: root });
  const checker = createChecker(compiler, [...new Set(entries.values())], {
    types: [],
    noLib: true,
  });
  const exportsByEntry = [...entries]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([entry, file]) => {
      const module = checker.getSymbolOfSourceFile(file);
      const symbols = module === undefined ? [] : checker.getExportsOfModule(module);
      const kinds = symbols.map((symbol): [string, ExportKind] => {
        // A name that is exported with `export type` does not count as a value.
        const isValue = (checker.getSymbolFlags(symbol, true) & SymbolFlags.Value) !== 0;
        return [symbol.name, isValue ? 'value' : 'type'];
      });
      return [entry, Object.fromEntries(kinds.sort(([a], [b]) => (a < b ? -1 : 1)))] as const;
    });
  return Object.fromEntries(exportsByEntry);
}
