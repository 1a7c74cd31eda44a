// Bundles Corral's programs, because one file with a V8 code cache loads faster than a hundred
// modules (see bench/startup.js). The inputs are the output of tsc and the installed npm packages.
// A bundle that is older than its inputs is not used.
//
//   node tools/build/bundle.js
//
// Bundles the most frequently started programs inside the clone. Part of `npm run build`.
//
//   node tools/build/bundle.js --out DIR NAME...
//
// Writes each named program to DIR/NAME.mjs, which needs only Node.js. For a program that is marked
// `isCompiled`, DIR/NAME/ holds the bundle and its code cache.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, parse, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { rolldown } from 'rolldown';
import { wrapBundleCode } from '../../packages/kit/dist/programs/bundled.js';
import { builtinPrograms } from '../../packages/kit/dist/programs/builtin-programs.js';
import { bundleModule } from './bundle-module.js';
import {
  inlineBcrypt,
  inlineDockerClient,
  preserveModulePaths,
  makeRequiresLazy,
  stubSchemaCompilers,
  stubUnusedDockerModules,
} from './bundle-plugins.js';
import { isCurrent, listStampFiles } from './current-bundle.js';
import { writeEntryPoints } from './entry-points.js';

/** @import { Plugin } from 'rolldown' */

const packagesDir = join(import.meta.dirname, '../../packages');
const entryByProgram = Object.fromEntries(
  builtinPrograms.map((program) => [program.name, `${program.package}/dist/${program.main}.js`]),
);
/** @type {readonly string[]} */
const programsWithCodeCache = builtinPrograms.flatMap((program) =>
  'isCompiled' in program ? [program.name] : [],
);
const bundlerFiles = [
  'bundle.js',
  'bundle-module.js',
  'bundle-plugins.js',
  'compile-program.js',
  'current-bundle.js',
].map((name) => join(import.meta.dirname, name));
/**
 * These programs load their modules lazily, because they usually exit before they need TLS, child
 * processes or the YAML library.
 */
const shortLivedPrograms = new Set(['coreos-cloudinit', 'etcdctl']);

const { values, positionals } = parseArgs({
  options: { out: { type: 'string' } },
  allowPositionals: true,
});
if (values.out === undefined) {
  await bundleIntoDist('etcd2', 'kv-raft', 'main.js');
  await bundleIntoDist('etcd', 'kv-raft', 'etcd-main.js', 'etcd/bundle');
  await bundleIntoDist('corral', 'cli', 'main.js');
  await bundleIntoDist('coreos-cloudinit', 'cloudinit', 'main.js');
  await bundleIntoDist('etcdctl', 'etcd/etcd-client', 'etcdctl/main.js');
  await bundleIntoDist('daemon', 'harness/cluster', 'daemon/main.js');
  await bundleIntoDist('fleetd', 'coreos/fleet', 'fleetd/main.js');
  // These need no bundle, but share a directory of CommonJS bin scripts with a program that does.
  for (const dir of ['etcd/etcd-client/dist/etcdutl', 'coreos/fleet/dist/fleetctl']) {
    const launcher = join(packagesDir, dir, 'launch-main');
    await bundleModule(`${launcher}.js`, `${launcher}.cjs`, { external: './main.js' });
  }
  await writeEntryPoints();
} else for (const name of positionals) await bundleProgram(name, values.out);

/** @param {string} name @param {string} outDir */
async function bundleProgram(name, outDir) {
  const entry = entryByProgram[name];
  if (entry === undefined) {
    throw new Error(
      `unknown program ${name}. Choose one of: ${Object.keys(entryByProgram).join(', ')}`,
    );
  }
  const file = join(outDir, `${name}.mjs`);
  if (!programsWithCodeCache.includes(name)) return bundleModule(join(packagesDir, entry), file);
  // The source modules are not shipped with this bundle. So it has no staleness check, and its
  // modules see the launcher as their own path, as in a single-file bundle.
  await bundleWithCodeCache(name, join(outDir, name), join(packagesDir, entry), {
    listInputs: () => [],
    locateModule: () => `../${name}.mjs`,
  });
  // Scripts call etcdctl in loops, so it needs a code cache with every Node.
  const options = { usesLocalCache: name === 'etcdctl' };
  await bundleModule('launcher', file, { plugins: [launcherPlugin(`${name}/`, options)] });
  await bundleModule('launcher', join(outDir, name, 'start.cjs'), {
    plugins: [launcherPlugin('./', options)],
  });
}

/**
 * Returns a plugin that provides the virtual entry module "launcher". That module runs the bundle
 * in `bundleDir`, which is relative to the launcher.
 *
 * @param {string} bundleDir
 * @param {{ usesLocalCache: boolean }} options
 * @returns {Plugin}
 */
function launcherPlugin(bundleDir, { usesLocalCache }) {
  const [loaderPath, versionCheckPath] = ['programs/bundled.js', 'machine/needed-node.js'].map(
    (file) => JSON.stringify(join(packagesDir, 'kit/dist', file)),
  );
  const text = `import { readBundle } from ${loaderPath};
    import { requireNode } from ${versionCheckPath};
    requireNode();
    const options = { usesLocalCache: ${usesLocalCache}, nodeOptions: process.env.NODE_OPTIONS };
    readBundle(new URL('${bundleDir}', import.meta.url), options).run();`;
  return {
    name: 'launcher',
    resolveId: (id) => (id === 'launcher' ? '\0launcher' : null),
    load: (id) => (id === '\0launcher' ? text : null),
  };
}

/**
 * Bundles a program into a subdirectory of its package's dist/, where the program's launcher looks
 * for it.
 *
 * @param {string} name @param {string} packageDir @param {string} main
 */
async function bundleIntoDist(name, packageDir, main, subdir = 'bundle') {
  const dist = join(packagesDir, packageDir, 'dist');
  const bundleDir = join(dist, subdir);
  const { dir, base } = parse(join(dist, main));
  const launcher = join(dir, `launch-${base}`);
  const launcherBundle = launcher.replace(/js$/, 'cjs');
  if (isCurrent(pathToFileURL(`${bundleDir}/`), launcherBundle, bundlerFiles)) return;
  const npmLockfile = join(packagesDir, '../node_modules/.package-lock.json');
  const tempPath = `${bundleDir}.${process.pid}`;
  await bundleWithCodeCache(name, tempPath, join(dist, main), {
    listInputs: (modules) =>
      [...listStampFiles(modules), npmLockfile].map((path) => relative(bundleDir, path)).sort(),
    locateModule: (id) => relative(tempPath, id),
  });
  // Node starts a CommonJS file faster than an ES module.
  await bundleModule(launcher, launcherBundle, { external: `./${base}` });
  // Move the bundle into place last. Once it is there, `isCurrent` assumes that the launcher is up
  // to date too.
  rmSync(bundleDir, { recursive: true, force: true });
  renameSync(tempPath, bundleDir);
}

/**
 * Writes a bundle and its code cache to `bundleDir`, in the layout that kit/src/programs/bundled.ts
 * reads. `listInputs` returns the files to check for staleness: if one is newer than the bundle,
 * the bundle is not used.
 *
 * @param {string} name
 * @param {string} bundleDir
 * @param {string} input
 * @param {{ listInputs: (modules: string[]) => string[], locateModule: (id: string) => string }} options
 */
async function bundleWithCodeCache(name, bundleDir, input, { listInputs, locateModule }) {
  const file = join(bundleDir, 'main.cjs');
  const startTime = new Date();
  const plugins = [
    inlineBcrypt,
    inlineDockerClient,
    stubUnusedDockerModules,
    stubSchemaCompilers,
    preserveModulePaths(locateModule),
  ];
  const bundle = await rolldown({ input, platform: 'node', plugins });
  const { output } = await bundle.write({
    file,
    format: 'cjs',
    codeSplitting: false,
    // Compile `import()` to `require()`, because the bundle loader provides `require`.
    dynamicImportInCjs: false,
    // Strip comments, because the whole file is read at every start.
    comments: { annotation: false, jsdoc: false },
  });
  await bundle.close();
  // Escape non-ASCII characters, because an ASCII file is faster to decode.
  /** @param {string} unit */
  const escapeCodeUnit = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const code = readFileSync(file, 'utf8').replace(/[^\0-\x7f]/g, escapeCodeUnit);
  writeFileSync(file, wrapBundleCode(shortLivedPrograms.has(name) ? makeRequiresLazy(code) : code));
  // Set the bundle's mtime to the time when bundling started. If tsc rewrote a module meanwhile,
  // the bundle may lack that change and must count as stale.
  utimesSync(file, startTime, startTime);
  const modules = output.flatMap((chunk) => ('moduleIds' in chunk ? chunk.moduleIds : []));
  writeFileSync(join(bundleDir, 'inputs.json'), `${JSON.stringify(listInputs(modules))}\n`);
  createCodeCache(name, bundleDir);
}

/**
 * Creates the bundle's V8 code cache. A failure is only logged, because the bundle still works but
 * starts slower.
 *
 * @param {string} name @param {string} bundleDir
 */
function createCodeCache(name, bundleDir) {
  const tool = join(import.meta.dirname, 'compile-program.js');
  let dataDir;
  try {
    dataDir = mkdtempSync(join(tmpdir(), 'corral-compile-'));
    // Use an empty environment, so that the developer's settings do not affect the program.
    execFileSync(process.execPath, [tool, name, bundleDir, dataDir], {
      env: {},
      stdio: 'pipe',
      timeout: 20_000,
      killSignal: 'SIGKILL',
    });
  } catch (error) {
    const { message } = /** @type {Error} */ (error);
    console.error(`${name} failed in the warm-up run that creates its V8 code cache: ${message}`);
  } finally {
    if (dataDir !== undefined) rmSync(dataDir, { recursive: true, force: true });
  }
}
