// Bundles programs into files that need only Node. One file with a V8 code cache loads faster than a
// hundred modules (see bench/startup.js), and can be replaced in one step under a running cluster.
import { readFileSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { bundle, kit, root } from './kit.js';
import { makeRequiresLazy, replaceBuiltinImports } from './lazy-requires.js';
import { warmUp } from './warm-up.js';

/** @import { Output } from './outputs.js' */

/**
 * The programs that have a code cache, each with its entry modules by the names of their launchers. The
 * dashboard shares the bundle of the CLI, which contains most of its code.
 *
 * @type {Record<string, Record<string, string>>}
 */
const entriesByProgram = {
  corral: {
    start: 'packages/cli/src/main.ts',
    page: 'packages/web/dashboard/src/main.ts',
    container: 'packages/web/dashboard/src/container-main.ts',
  },
  daemon: { start: 'packages/harness/cluster/src/daemon/main.ts' },
  ...Object.fromEntries(
    kit.builtinPrograms
      .filter((program) => 'isCompiled' in program)
      .map(({ name, package: dir, main }) => [name, { start: `packages/${dir}/src/${main}.ts` }]),
  ),
  'discovery-service': {
    start: 'packages/discovery-service/src/main.ts',
    // bundled/discovery-loader.ts loads this entry, which has no launcher.
    library: 'packages/discovery-service/src/index.ts',
  },
};
const harnessPrograms = ['corral', 'daemon'];
/**
 * These load all of Node's modules at startup. fleetd changes V8's flags before it has used them, and V8 would
 * then reject their code caches.
 */
const eagerPrograms = ['fleetd'];
/** Scripts call these in loops, so they need a code cache with every Node. */
const locallyCachedPrograms = ['corral', 'etcdctl'];

/**
 * Bundles `entry` into `file`: as CommonJS if the name ends in .cjs, otherwise as an ES module.
 *
 * @param {string} entry @param {string} file @returns {Output}
 */
export function singleFile(entry, file) {
  return {
    async build({ queue }) {
      const format = file.endsWith('.cjs') ? 'cjs' : 'esm';
      const { chunks, inputs } = await queue(() =>
        bundle({ entry: { main: entry }, output: { format, codeSplitting: false } }),
      );
      const { code } = chunks[0];
      const source = format === 'cjs' ? makeRequiresLazy(code) : replaceBuiltinImports(code);
      return { inputs, files: { [file]: addHash(source) } };
    },
  };
}

/**
 * Bundles a program into dist/programs/NAME/, in the layout that kit/src/programs/bundled.ts reads.
 *
 * @param {string} name @returns {Output}
 */
export function cachedProgram(name) {
  return {
    key: kit.nodeFingerprint,
    async build({ queue, update }) {
      const { chunks, inputs } = await queue(() => bundleForCodeCache(name));
      // Escape non-ASCII characters, because an ASCII file is faster to decode.
      const code = chunks[0].code.replace(
        /[^\0-\x7f]/g,
        (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
      );
      const source = addHash(
        kit.wrapBundleCode(eagerPrograms.includes(name) ? code : makeRequiresLazy(code)),
      );
      // The warm-up imports compiled modules. It runs outside dist/, so that a crashing program replaces nothing.
      await update('compiled');
      const stagingDir = join(root, kit.recordsDir, 'programs', name);
      kit.replaceFile(join(stagingDir, 'main.cjs'), source);
      await queue(() => warmUp(name, stagingDir));
      const cache = readFileSync(join(stagingDir, 'main.compiled'));
      rmSync(stagingDir, { recursive: true });
      const dir = `dist/programs/${name}`;
      return { inputs, files: { [`${dir}/main.cjs`]: source, [`${dir}/main.compiled`]: cache } };
    },
  };
}

/** @param {string} name */
function bundleForCodeCache(name) {
  const entries = Object.entries(entriesByProgram[name] ?? {}).map(
    ([launcher, path]) => /** @type {const} */ ([launcher, JSON.stringify(join(root, path))]),
  );
  const entry = entries.map(([launcher, path]) =>
    entries.length === 1
      ? `import ${path};`
      : `if (bundleEntry.name === '${launcher}') bundleEntry.exports = import(${path});`,
  );
  // The harness looks for its other files in the directory of its own module.
  const ownPath = harnessPrograms.includes(name) ? `../../${name}.js` : `../${name}.mjs`;
  return bundle({
    entry: entry.join('\n'),
    // A command runs few of the CLI's modules, and the code cache loads faster without the others.
    input: { optimization: { pifeForModuleWrappers: name !== 'corral' } },
    plugins: [loadDiscoveryFromItsBundle, rewriteModuleSyntax(ownPath)],
    // Compile `import()` to `require()`, because the bundle's loader provides `require`.
    output: { format: 'cjs', codeSplitting: false, dynamicImportInCjs: false },
  });
}

/** The files that Node runs to start the programs with a code cache. @type {Output} */
export const launchersOutput = {
  async build() {
    const entry = { main: 'tools/build/bundled/launcher.ts' };
    const [cjs, esm] = await Promise.all([
      bundle({ entry, output: { format: 'cjs' } }),
      bundle({ entry, output: { format: 'esm' } }),
    ]);
    /** @type {Record<string, string>} */
    const files = {};
    for (const [name, entries] of Object.entries(entriesByProgram)) {
      const dir = `dist/programs/${name}`;
      for (const [launcher, path] of Object.entries(entries)) {
        if (launcher === 'library') continue;
        const settings = {
          entry: launcher,
          usesLocalCache: locallyCachedPrograms.includes(name) && launcher === 'start',
          exitCode: name === 'corral' ? 5 : 1,
          module: relative(dir, path.replace('/src/', '/dist/').replace(/ts$/, 'js')),
        };
        const render = (/** @type {typeof cjs} */ { chunks }, /** @type {string} */ bundleDir) =>
          chunks[0].code.replace('LAUNCHER', JSON.stringify({ dir: bundleDir, ...settings }));
        // Node starts a CommonJS file faster than an ES module.
        files[`${dir}/${launcher}.cjs`] = render(cjs, './');
        if (!harnessPrograms.includes(name)) files[`${dir}.mjs`] = render(esm, `${name}/`);
      }
    }
    return { inputs: cjs.inputs, files };
  },
};

/** @type {import('rolldown').Plugin} */
const loadDiscoveryFromItsBundle = {
  name: 'load-discovery-from-its-bundle',
  resolveId: {
    order: 'pre',
    filter: { id: /^@corral\/discovery-service$/ },
    handler: () => join(import.meta.dirname, 'bundled/discovery-loader.ts'),
  },
};

/** The first line identifies the code, for its code cache and for a running daemon. */
function addHash(/** @type {string} */ code) {
  return `// ${kit.hashContent(code)}\n${code.replace(/^#!.*/, '')}`;
}

/**
 * Rewrites `import.meta` and computed `import()` calls, which do not work in code from a V8 code cache. They
 * become calls to functions that kit/src/programs/bundled.ts provides. Every module sees `ownPath` as its
 * path, relative to the bundle's directory.
 *
 * @param {string} ownPath @returns {import('rolldown').Plugin}
 */
function rewriteModuleSyntax(ownPath) {
  return {
    name: 'rewrite-module-syntax',
    transform: {
      filter: { code: /\bimport(\.meta\b|\((?!['"]))/ },
      handler(code, id) {
        const program = this.parse(code, { lang: id.endsWith('.ts') ? 'ts' : 'js' });
        return kit.editCode(code, program, (node) => {
          const { start, end } = node;
          if (kit.isImportMeta(node)) return { start, end, text: `metaOfBundled('${ownPath}')` };
          // An `import()` with a literal path needs no rewrite, because its module is part of the bundle.
          if (node.type !== 'ImportExpression' || node.source.type === 'Literal') return undefined;
          return { start, end: start + 'import'.length, text: 'importBundled' };
        });
      },
    },
  };
}
