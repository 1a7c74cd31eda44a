// Loads a program from its bundle and the bundle's V8 code cache. tools/build/programs.js generates both.
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { Script } from 'node:vm';
import { encodeCodeCache, openLocalCache, readCodeCache } from './code-cache.js';

export { encodeCodeCache };

type LoadedBundle = {
  readonly source: Buffer;
  readonly script: Script;
  /** If the bundle has several entry modules, runs the one named `entry`, and returns a promise of its exports. */
  readonly run: (entry?: string) => unknown;
};

type ModuleMeta = { readonly url: string; readonly dirname: string };
type BundleMain = (
  require: NodeJS.Require,
  importBundled: (url: string) => Promise<unknown>,
  metaOfBundled: (module: string) => ModuleMeta,
  bundleEntry: { readonly name: string | undefined; exports?: unknown },
) => void;

/**
 * Loads and compiles the bundle in `dir`. Returns undefined if it is missing. With
 * `usesLocalCache`, the program writes a code cache of its own if the built one does not fit this
 * Node. `nodeOptions` is the value of NODE_OPTIONS.
 */
export function readBundle(
  dir: URL,
  { usesLocalCache = false, nodeOptions = '' } = {},
): LoadedBundle | undefined {
  const file = new URL('main.cjs', dir);
  let source: Buffer;
  try {
    source = readFileSync(file);
  } catch {
    return undefined;
  }
  const builtCache = readCodeCache(new URL('main.compiled', dir), source);
  // A cache needs the fingerprint of Node's binary, whose path Node may not know on Linux without /proc.
  const localCache =
    usesLocalCache && builtCache === undefined && existsSync(process.execPath)
      ? openLocalCache(file, source, nodeOptions)
      : undefined;
  // Decoding as Latin-1 is safe, because bundles contain only ASCII.
  const script = new Script(source.toString('latin1'), {
    filename: fileURLToPath(file),
    cachedData: builtCache?.code ?? localCache?.code,
  });
  localCache?.saveAtExit(script);
  const program = script.runInThisContext() as BundleMain;
  return {
    source,
    script,
    run(name) {
      const entry = { name, exports: undefined };
      program(createRequire(file), importModule, resolveModuleMeta, entry);
      return entry.exports;
    },
  };

  /**
   * Returns the `import.meta` that a module had before bundling. Some modules use it to find their
   * own location.
   */
  function resolveModuleMeta(module: string): ModuleMeta {
    const url = new URL(module, dir);
    return { url: url.href, dirname: fileURLToPath(new URL('.', url)) };
  }
}

/** The function is in strict mode because the code came from ES modules. */
export function wrapBundleCode(code: string): string {
  return `(function (require, importBundled, metaOfBundled, bundleEntry) {'use strict';${code}\n})`;
}

/**
 * Runs `import()` on behalf of the bundle. Code that V8 restores from its code cache cannot call
 * `import()` itself.
 */
function importModule(url: string): Promise<unknown> {
  return import(url);
}
