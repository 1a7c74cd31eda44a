// Loads a program from its bundle and the bundle's V8 code cache. tools/bundle.js generates both.
import { readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import { Script } from 'node:vm';

export type LoadedBundle = {
  readonly source: Buffer;
  readonly script: Script;
  readonly run: () => void;
};

type ModuleMeta = { readonly url: string; readonly dirname: string };
type BundleMain = (
  require: NodeJS.Require,
  importBundled: (url: string) => Promise<unknown>,
  metaOfBundled: (module: string) => ModuleMeta,
) => void;

/**
 * Size of the code cache's header. It holds a checksum, and is padded so that the data after it is
 * aligned and V8 does not have to copy it.
 */
const cacheHeaderBytes = 8;

/**
 * Runs the program from its bundle. Returns false if the bundle is missing or stale, or if source
 * maps are enabled, because only the unbundled files map back to source lines.
 */
export function runBundle(dir: URL): boolean {
  const bundle = process.sourceMapsEnabled ? undefined : readBundle(dir);
  bundle?.run();
  return bundle !== undefined;
}

/** Loads and compiles the bundle in `dir`. Returns undefined if it is missing or older than one of its inputs. */
export function readBundle(dir: URL): LoadedBundle | undefined {
  const file = new URL('main.cjs', dir);
  let source: Buffer;
  try {
    const bundleMtimeMs = statSync(file).mtimeMs;
    const inputs = JSON.parse(readFileSync(new URL('inputs.json', dir), 'utf8')) as string[];
    if (inputs.some((input) => statSync(new URL(input, dir)).mtimeMs > bundleMtimeMs))
      return undefined;
    source = readFileSync(file);
  } catch {
    return undefined;
  }
  // Bundles contain only ASCII.
  const script = new Script(source.toString('latin1'), {
    filename: fileURLToPath(file),
    cachedData: readCodeCache(new URL('main.compiled', dir), source),
  });
  const program = script.runInThisContext() as BundleMain;
  return {
    source,
    script,
    run: () => program(createRequire(file), importModule, resolveModuleMeta),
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
  return `(function (require, importBundled, metaOfBundled) {'use strict';${code}\n})`;
}

/**
 * Runs `import()` on behalf of the bundle. Code that V8 restores from its code cache cannot call
 * `import()` itself.
 */
function importModule(url: string): Promise<unknown> {
  return import(url);
}

/** Builds the code cache file: a checksum header, followed by the `code` that V8 compiled from `source`. */
export function encodeCodeCache(source: Buffer, code: Buffer): Buffer {
  const header = Buffer.alloc(cacheHeaderBytes);
  header.writeUInt32BE(sampledChecksum(source, code));
  return Buffer.concat([header, code]);
}

/**
 * Reads the code cache. Returns undefined unless it is complete and was written by this exact Node
 * binary, because V8 crashes on invalid cached data.
 */
function readCodeCache(file: URL, source: Buffer): Buffer | undefined {
  try {
    const bytes = readFileSync(file);
    const code = bytes.subarray(cacheHeaderBytes);
    return bytes.readUInt32BE() === sampledChecksum(source, code) ? code : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Hashes the Node fingerprint and a sample of `source` and `code` that covers every disk block.
 * Sampling is enough because a crash loses whole blocks. A full checksum would load zlib and Node's
 * stream modules.
 */
function sampledChecksum(source: Buffer, code: Buffer): number {
  const factor = 0x01000193;
  let sum = 0;
  for (const byte of Buffer.from(nodeFingerprint())) sum = Math.imul(sum ^ byte, factor);
  for (const { buffer, byteOffset, length } of [source, code]) {
    sum = Math.imul(sum ^ length, factor);
    // This runs at every startup, so it reads 32-bit words straight from a typed array. That is
    // three times as fast as reading them with function calls.
    const words = new Int32Array(buffer, byteOffset, length >> 2);
    for (let i = 0; i < words.length; i += 63) sum = Math.imul(sum ^ (words[i] ?? 0), factor);
  }
  return sum >>> 0;
}

/**
 * Identifies the Node binary for the checksum. V8's own check is too lax: it accepts a code cache
 * from a similar Node release, and then crashes with SIGSEGV.
 */
function nodeFingerprint(): string {
  const { size, mtimeMs } = statSync(process.execPath);
  return `${process.version} ${process.arch} ${size} ${Math.floor(mtimeMs / 1000)}`;
}

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `wrapBundleCode`. */
  wrapBundleCode as asFunction,
  /** @deprecated Use `encodeCodeCache`. */
  encodeCodeCache as encodeCompiled,
  /** @deprecated Use `LoadedBundle`. */
  type LoadedBundle as Bundled,
};
