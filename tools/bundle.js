// Bundles our programs. Without words, those that a clone starts most: one file instead of a hundred is
// read and linked sooner (node bench/startup.js), with what V8 makes of it. What is bundled is what tsc
// wrote and npm installed; a bundle is taken only while it is not older than that. Part of `npm run build`.
//
//   node tools/bundle.js --out DIR NAME...   each named program as DIR/NAME.mjs, which needs nothing but
//                                            Node; for those that a node starts at each boot DIR/NAME/
//                                            holds the program, and what V8 makes of it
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
/** Mostly done before they need a socket, a child process or the YAML library, which take time to load. */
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
  // Nothing that it is made of lies beside it there.
  await bundleCompiled(name, join(out, name), join(packagesFolder, entry), () => []);
  await bundleModule('starter', file, { plugins: [starterOf(`${name}/`)] });
  await bundleModule('starter', join(out, name, 'start.cjs'), { plugins: [starterOf('./')] });
}

/** A module that starts the program in a folder beside it. */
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

/** As CommonJS where the file ends in .cjs. */
async function bundleModule(input, file, { external, plugins = [] } = {}) {
  const options = {
    input,
    external,
    platform: 'node',
    plugins: [bcryptInside, schemalessServer, ...plugins],
  };
  const bundle = await rolldown(options);
  // Beside its place first, so that who starts the program meanwhile never sees half of it.
  const staged = `${file}.${process.pid}`;
  const format = file.endsWith('.cjs') ? 'cjs' : 'esm';
  await bundle.write({ file: staged, format, codeSplitting: false });
  await bundle.close();
  renameSync(staged, file);
}

/** The program of a package, into a folder of dist there, where its launcher looks for it. */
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
  // Node starts CommonJS sooner than a module.
  await bundleModule(launcher, launcherBundle, { external: `./${base}` });
  // Last, since this says that all is current.
  rmSync(folder, { recursive: true, force: true });
  renameSync(staged, folder);
}

/** Fills the folder as kit/src/bundle/bundled.ts reads it; `listInputs` says what may not be newer. */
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
    // require() is handed in.
    dynamicImportInCjs: false,
    // Each start reads it all.
    comments: { annotation: false, jsdoc: false },
  });
  await bundle.close();
  // What is ASCII is read sooner.
  const escaped = (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const code = readFileSync(file, 'utf8').replace(/[^\0-\x7f]/g, escaped);
  writeFileSync(file, wrapBundleCode(endsSoon.has(name) ? requiringLate(code) : code));
  // Sources that are compiled meanwhile may not be in it, and have to count as newer.
  utimesSync(file, begin, begin);
  const modules = output.flatMap((chunk) => ('moduleIds' in chunk ? chunk.moduleIds : []));
  writeFileSync(join(folder, 'inputs.json'), `${JSON.stringify(inputsOf(modules))}\n`);
  compile(name, folder);
}

/** Keeps what V8 makes of the bundle. Without it the bundle is as good, and starts later. */
function compile(name, folder) {
  const tool = join(import.meta.dirname, 'compile-program.js');
  let data;
  try {
    data = mkdtempSync(join(tmpdir(), 'corral-compile-'));
    // Settings of who builds are none of this program's.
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
