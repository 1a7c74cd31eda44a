// Bundles Corral's programs. Without arguments, bundles the programs that a clone starts most
// often. One file with a V8 code cache loads faster than a hundred modules (see bench/startup.js).
// The inputs are the output of tsc and the installed npm packages, and a bundle is used only while
// it is not older than its inputs. Part of `npm run build`.
//
//   node tools/bundle.js --out DIR NAME...
//
// This form writes each named program to DIR/NAME.mjs, which needs only Node. For a program that
// nodes start at every boot, DIR/NAME/ holds the bundle and its code cache.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, parse, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { rolldown } from 'rolldown';
import { wrapBundleCode } from '../packages/kit/dist/bundle/bundled.js';
import { builtinPrograms } from '../packages/kit/dist/bundle/own-programs.js';
import {
  bcryptInside,
  engineClientInside,
  placesKept,
  requiringLate,
  schemalessServer,
  smallEngineClient,
} from './bundle-plugins.js';
import { isCurrent, touchedFor } from './current-bundle.js';

const packagesFolder = join(import.meta.dirname, '../packages');
const programs = Object.fromEntries(
  builtinPrograms.map((own) => [own.name, `${own.package}/dist/${own.main}.js`]),
);
const compiled = builtinPrograms.flatMap(({ name, isCompiled }) => (isCompiled ? [name] : []));
const tools = ['bundle.js', 'bundle-plugins.js', 'compile-program.js', 'current-bundle.js'].map(
  (name) => join(import.meta.dirname, name),
);
/**
 * Programs that load their modules lazily. They usually exit before they need a socket, a child
 * process or the YAML library, which are slow to load.
 */
const endsSoon = new Set(['coreos-cloudinit']);

const { values, positionals } = parseArgs({
  options: { out: { type: 'string' } },
  allowPositionals: true,
});
if (values.out === undefined) {
  await bundleOwn('etcd2', 'kv-raft', 'main.js');
  await bundleOwn('etcd', 'kv-raft', 'etcd-main.js', 'etcd/bundle');
  await bundleOwn('corral', 'cli', 'main.js');
  await bundleOwn('coreos-cloudinit', 'cloudinit', 'main.js');
  await bundleOwn('keeper', 'cluster', 'keeper/keeper-main.js');
} else for (const name of positionals) await bundleProgram(name, values.out);

async function bundleProgram(name, out) {
  const entry = programs[name];
  if (entry === undefined) {
    throw new Error(`unknown program ${name}. Choose one of: ${Object.keys(programs).join(', ')}`);
  }
  const file = join(out, `${name}.mjs`);
  if (!compiled.includes(name)) return bundleModule(join(packagesFolder, entry), file);
  // List no inputs for the staleness check, because the source modules are not shipped with this
  // bundle.
  await bundleCompiled(name, join(out, name), join(packagesFolder, entry), () => []);
  await bundleModule('starter', file, { plugins: [starterOf(`${name}/`)] });
  await bundleModule('starter', join(out, name, 'start.cjs'), { plugins: [starterOf('./')] });
}

/** Returns a plugin that provides a virtual entry module, which runs the bundle in the relative `bundleDir`. */
function starterOf(folder) {
  const [reader, needed] = ['bundle/bundled.js', 'machine/needed-node.js'].map((file) =>
    JSON.stringify(join(packagesFolder, 'kit/dist', file)),
  );
  const text = `import { readBundle } from ${reader};
    import { requireNode } from ${needed};
    requireNode();
    readBundle(new URL('${folder}', import.meta.url)).run();`;
  return {
    name: 'starter',
    resolveId: (id) => (id === 'starter' ? '\0starter' : null),
    load: (id) => (id === '\0starter' ? text : null),
  };
}

/** Bundles `input` into one `file`: as CommonJS if the name ends in .cjs, otherwise as an ES module. */
async function bundleModule(input, file, { external, plugins = [] } = {}) {
  const options = {
    input,
    external,
    platform: 'node',
    plugins: [bcryptInside, schemalessServer, ...plugins],
  };
  const bundle = await rolldown(options);
  // Write to a temporary file and rename it, so that a process that starts meanwhile never reads a
  // partial file.
  const staged = `${file}.${process.pid}`;
  const format = file.endsWith('.cjs') ? 'cjs' : 'esm';
  await bundle.write({ file: staged, format, codeSplitting: false });
  await bundle.close();
  renameSync(staged, file);
}

/** Bundles a program into a subdirectory of its package's dist/, where the program's launcher looks for it. */
async function bundleOwn(name, home, main, place = 'bundle') {
  const dist = join(packagesFolder, home, 'dist');
  const folder = join(dist, place);
  const { dir, base } = parse(join(dist, main));
  const launcher = join(dir, `launch-${base}`);
  const launcherBundle = launcher.replace(/js$/, 'cjs');
  if (isCurrent(pathToFileURL(`${folder}/`), launcherBundle, tools)) return;
  const staged = `${folder}.${process.pid}`;
  await bundleCompiled(name, staged, join(dist, main), (modules) => {
    const installed = join(packagesFolder, '../node_modules/.package-lock.json');
    return [...touchedFor(modules), installed].map((path) => relative(folder, path)).sort();
  });
  // Node starts a CommonJS file faster than an ES module.
  await bundleModule(launcher, launcherBundle, { external: `./${base}` });
  // Move the bundle into place last, because `isCurrent` then treats the launcher as up to date too.
  rmSync(folder, { recursive: true, force: true });
  renameSync(staged, folder);
}

/**
 * Writes a bundle and its code cache to `bundleDir`, in the layout that kit/src/bundle/bundled.ts
 * reads. `listInputs` returns the files that make the bundle stale when they are newer than it.
 */
async function bundleCompiled(name, folder, input, inputsOf) {
  const file = join(folder, 'main.cjs');
  const begin = new Date();
  const plugins = [
    bcryptInside,
    engineClientInside,
    smallEngineClient,
    schemalessServer,
    placesKept(folder),
  ];
  const bundle = await rolldown({ input, platform: 'node', plugins });
  const { output } = await bundle.write({
    file,
    format: 'cjs',
    codeSplitting: false,
    // Compile `import()` to `require()`, which the loader passes in.
    dynamicImportInCjs: false,
    // Strip comments, because the whole file is read at every start.
    comments: { annotation: false, jsdoc: false },
  });
  await bundle.close();
  // Escape non-ASCII characters, because an ASCII file is faster to decode.
  const escaped = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const code = readFileSync(file, 'utf8').replace(/[^\0-\x7f]/g, escaped);
  writeFileSync(file, wrapBundleCode(endsSoon.has(name) ? requiringLate(code) : code));
  // Backdate the bundle to the start of bundling. A source that was compiled meanwhile may be
  // missing from the bundle, so it must count as newer.
  utimesSync(file, begin, begin);
  const modules = output.flatMap((chunk) => ('moduleIds' in chunk ? chunk.moduleIds : []));
  writeFileSync(join(folder, 'inputs.json'), `${JSON.stringify(inputsOf(modules))}\n`);
  compile(name, folder);
}

/**
 * Creates the bundle's V8 code cache. A failure is only logged, because the bundle still works but
 * starts slower.
 */
function compile(name, folder) {
  const tool = join(import.meta.dirname, 'compile-program.js');
  let data;
  try {
    data = mkdtempSync(join(tmpdir(), 'corral-compile-'));
    // Use an empty environment, so that the developer's settings do not affect the program.
    const options = { env: {}, stdio: 'pipe', timeout: 20_000, killSignal: 'SIGKILL' };
    execFileSync(process.execPath, [tool, name, folder, data], options);
  } catch (error) {
    console.error(
      `${name} failed in the warm-up run that creates its V8 code cache: ${error.message}`,
    );
  } finally {
    if (data !== undefined) rmSync(data, { recursive: true, force: true });
  }
}
