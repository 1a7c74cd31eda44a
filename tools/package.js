// Builds dist/, which together with docker/ makes up the `corral` npm package. Corral's code and
// its libraries are bundled into a few files, so that the package has no dependencies. npm runs
// this script before it packs, including for an install from a git URL.
//
//   node tools/package.js
import { execFile } from 'node:child_process';
import {
  chmodSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { rolldown } from 'rolldown';
import { programNamesIn } from '../packages/kit/dist/bundle/own-programs.js';
import { bcryptInside, engineClientInside, smallEngineClient } from './bundle-plugins.js';
import { collectTypes } from './package-types.js';

const top = join(import.meta.dirname, '..');
const out = join(top, 'dist');
const compiled = (path) => join(top, 'packages', path);
const programs = programNamesIn('everywhere', 'installation');
/** These programs are commands only on nodes, because the host has its own commands with the same names. */
const programsOnNodes = programNamesIn('process nodes');
const programsInImages = programNamesIn('component image');
/** The entry points that users import. They must match `exports` in package.json. */
const library = {
  index: 'cluster/dist/index.js',
  vitest: 'cluster/dist/vitest.js',
  check: 'cluster/dist/client/check/index.js',
};
/**
 * The entry points that Corral loads by path. The keys are file names in dist/ that a running
 * daemon of an earlier version may still use, so do not rename them.
 */
const own = {
  cli: 'cli/dist/main.js',
  keeper: 'cluster/dist/keeper/keeper-main.js',
  page: 'dashboard/dist/main.js',
  container: 'dashboard/dist/container-main.js',
  doors: 'cluster/dist/nodes/doors/doors.worker.js',
  'stand-in': 'kubernetes/dist/envtest/stand-in-main.js',
  'needed-node': 'kit/dist/machine/needed-node.js',
};
/** Users of corral/vitest install vitest themselves. */
const external = ['vitest'];

rmSync(out, { recursive: true, force: true });
const words = [join(import.meta.dirname, 'bundle.js'), '--out', join(out, 'programs')];
mkdirSync(join(out, 'programs'), { recursive: true });
const allPrograms = [...programs, ...programsOnNodes, ...programsInImages];
// Bundle the library and the programs in parallel, because each job spends some of its time waiting.
const [modules, { stderr }] = await Promise.all([
  bundleLibrary(),
  promisify(execFile)(process.execPath, [...words, ...allPrograms]),
]);
process.stderr.write(stderr);
writeLicences(modules);
writeCommands();
collectTypes(Object.values(library), { packages: compiled(''), out: join(out, 'types') });

/** Bundles the library and the internal entry points. Returns the IDs of the bundled modules. */
async function bundleLibrary() {
  const inputs = Object.entries({ ...library, ...own });
  const input = Object.fromEntries(inputs.map(([name, path]) => [name, compiled(path)]));
  const bundle = await rolldown({
    input,
    external,
    platform: 'node',
    plugins: [bcryptInside, engineClientInside, smallEngineClient],
  });
  // Write all files to one directory, because `findInstallation` looks for the other files there.
  const { output } = await bundle.write({
    dir: out,
    format: 'esm',
    chunkFileNames: '[name]-[hash].js',
  });
  await bundle.close();
  return output.flatMap((chunk) => ('moduleIds' in chunk ? chunk.moduleIds : []));
}

function writeCommands() {
  const [withoutNode] = /^command -v node .*\n/m.exec(
    readFileSync(compiled('cli/bin/corral'), 'utf8'),
  );
  const bin = join(out, 'bin');
  mkdirSync(bin);
  copyFileSync(compiled('cli/bin/corral'), join(bin, 'corral'));
  writeFileSync(join(bin, 'corral.js'), startOf('../cli.js', 5));
  for (const name of programs) {
    // Node starts a CommonJS file faster than an ES module.
    const compiled = `../programs/${name}/start.cjs`;
    const isCompiled = existsSync(join(bin, compiled));
    if (!isCompiled) writeFileSync(join(bin, `${name}.js`), startOf(`../programs/${name}.mjs`));
    const file = `$(dirname "$(readlink -f "$0")")/${isCompiled ? compiled : `${name}.js`}`;
    // Under `corral try`, tests that start etcd must get the shim, even if this script comes first
    // on their PATH.
    const toShim =
      name === 'etcd' ? '[ -z "$CORRAL_ETCD_SHIM" ] || exec "$CORRAL_ETCD_SHIM" "$@"\n' : '';
    writeFileSync(join(bin, name), `#!/bin/sh\n${toShim}${withoutNode}exec node "${file}" "$@"\n`);
  }
  for (const name of ['corral', ...programs]) chmodSync(join(bin, name), 0o755);
}

/** Returns a launcher that checks the Node version before it imports `module`, which an old Node may not parse. */
function startOf(module, exitCode = '') {
  return `import { requireNode } from '../needed-node.js';
requireNode(${exitCode});
await import('${module}');
`;
}

/** Writes the licenses of the bundled third-party libraries to one file. */
function writeLicences(modules) {
  const folders = new Set(
    modules.flatMap((id) => /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(id) ?? []),
  );
  const texts = [...folders].sort().map((folder) => {
    const { name, version, license } = JSON.parse(
      readFileSync(join(folder, 'package.json'), 'utf8'),
    );
    const file = readdirSync(folder).find((one) => /^(licen[cs]e|copying)/i.test(one));
    const text =
      file === undefined ? `Licence: ${license}` : readFileSync(join(folder, file), 'utf8');
    return `${name} ${version}\n\n${text.trim()}\n`;
  });
  writeFileSync(join(out, 'LICENCES-OF-LIBRARIES.txt'), texts.join(`\n${'-'.repeat(72)}\n\n`));
}
