// Bundles TypeScript sources of a working tree, and reports which files the bundle depends on. The installed
// programs and those of `corral dev` are both bundled here. Types are not checked.
import { isAbsolute, join, relative } from 'node:path';
import type * as Rolldown from 'rolldown';
import { errorMessage } from '../errors/errors.js';
import { readLimitedSync } from '../files/read-limited.js';
import { findPackages } from '../programs/workspace-packages.js';
import { embedLibraryFiles } from './library-files.js';
import { replaceModules } from './replaced-modules.js';

export type BundleRequest = {
  /** The source text of the entry module, or else the entry files by the names of their chunks. */
  readonly entry: string | Readonly<Record<string, string>>;
  readonly input?: Pick<
    Rolldown.InputOptions,
    'external' | 'optimization' | 'platform' | 'treeshake'
  >;
  readonly plugins?: readonly Rolldown.Plugin[];
  readonly output: Rolldown.OutputOptions;
};

export type Bundle = {
  readonly chunks: readonly [Rolldown.OutputChunk, ...Rolldown.OutputChunk[]];
  /** The paths for the bundle's record, relative to the working tree. */
  readonly inputs: readonly string[];
};

const entryId = '\0corral:entry';
const extensions = ['.ts', '.tsx', '.js'];
const manifestBytesMax = 1024 * 1024;

/** Rejects with an error whose `errors` are the bundler's logs. */
export async function bundleSources(
  rolldown: typeof Rolldown.rolldown,
  tree: string,
  { entry, input, plugins = [], output }: BundleRequest,
): Promise<Bundle> {
  const readPaths = new Set<string>();
  const unresolved: Rolldown.RolldownLog[] = [];
  await using build = await rolldown({
    cwd: tree,
    input: typeof entry === 'string' ? entryId : entry,
    platform: 'node',
    tsconfig: false,
    // The target is older than that of the tsconfig files, because some bundles run in browsers or in older node images.
    transform: {
      target: 'es2023',
      typescript: { onlyRemoveTypeImports: true },
      jsx: { runtime: 'automatic', importSource: 'preact' },
    },
    resolve: { extensionAlias: { '.js': extensions } },
    plugins: [
      resolveSources(tree, typeof entry === 'string' ? entry : ''),
      replaceModules(readPaths),
      input?.platform !== 'browser' && embedLibraryFiles(readPaths),
      ...plugins,
    ],
    onLog(_level, log) {
      if (log.code === 'UNRESOLVED_IMPORT') unresolved.push(log);
    },
    ...input,
  });
  const { output: files } = await build.generate(output);
  // An unresolved import would stay in the bundle, and fail only when it runs.
  if (unresolved.length > 0) {
    const message = unresolved.map((log) => log.message).join('\n');
    throw Object.assign(new Error(message), { errors: unresolved });
  }
  const [first, ...others] = files;
  const paths = [...(await build.watchFiles), ...readPaths].filter((path) => isAbsolute(path));
  return {
    chunks: [first, ...others.filter((file) => file.type === 'chunk')],
    inputs: [...new Set(paths.flatMap((path) => listDecidingPaths(tree, path)))],
  };
}

/** Lists `path`, and the files that could make an import resolve to another file. */
function listDecidingPaths(tree: string, absolutePath: string): readonly string[] {
  const path = relative(tree, absolutePath) + (absolutePath.endsWith('/') ? '/' : '');
  const [libraryDir] = /^(.*\/)?node_modules\/(@[^/]+\/)?[^/]+\//.exec(path) ?? [];
  if (libraryDir !== undefined) return [path, `${libraryDir}package.json`];
  if (!path.includes('/src/')) return [path];
  const index = extensions.findIndex((extension) => path.endsWith(extension));
  const stem = path.replace(/\.\w+$/, '');
  return [path, ...extensions.slice(0, Math.max(index, 0)).map((extension) => stem + extension)];
}

/** Provides the entry module, and resolves `@corral/...` to the sources in `tree`, wherever npm's links lead. */
function resolveSources(tree: string, entryText: string): Rolldown.Plugin {
  const packages = findPackages(tree);
  const exportsByManifest = new Map<string, Exports>();
  return {
    name: 'corral-sources',
    resolveId: {
      filter: { id: /^@corral\/|corral:entry$/ },
      handler(id) {
        if (id === entryId) return id;
        const [, name = '', subpath = ''] = /^@corral\/([^/]+)(\/.+)?$/.exec(id) ?? [];
        const dir = packages.get(name);
        if (dir === undefined) return null;
        const exports = exportsByManifest.getOrInsertComputed(
          join(tree, dir, 'package.json'),
          readExports,
        );
        const source = exports[`.${subpath}`]?.['@corral/source'];
        return source === undefined ? null : join(tree, dir, source);
      },
    },
    load: { filter: { id: /corral:entry$/ }, handler: () => entryText },
  };
}

type Exports = Readonly<Record<string, { readonly '@corral/source'?: string }>>;

function readExports(file: string): Exports {
  try {
    const text = readLimitedSync(file, manifestBytesMax).toString('utf8');
    return (JSON.parse(text) as { readonly exports?: Exports }).exports ?? {};
  } catch (error) {
    throw new Error(`cannot read ${file}: ${errorMessage(error)}`, { cause: error });
  }
}
