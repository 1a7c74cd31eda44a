// Lays out dist/, which with docker/ is the package `corral`: everything of ours and the libraries that we
// use in a few files, so that an installation brings nothing else. npm runs it before it packs, also for an
// installation by git URL.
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
/** Only nodes have them as commands: a machine has its own. */
const programsOnNodes = programNamesIn('process nodes');
const programsInImages = programNamesIn('component image');
/** What other programs import; `exports` of package.json names the same. */
const library = {
  index: 'cluster/dist/index.js',
  vitest: 'cluster/dist/vitest.js',
  check: 'cluster/dist/client/check/index.js',
};
const own = {
  cli: 'cli/dist/main.js',
  keeper: 'cluster/dist/keeper/keeper-main.js',
  page: 'dashboard/dist/main.js',
  container: 'dashboard/dist/container-main.js',
  doors: 'cluster/dist/nodes/doors/doors.worker.js',
  'stand-in': 'kubernetes/dist/envtest/stand-in-main.js',
  'needed-node': 'kit/dist/machine/needed-node.js',
};
/** Users of corral/vitest have their own. */
const external = ['vitest'];

rmSync(out, { recursive: true, force: true });
const words = [join(import.meta.dirname, 'bundle.js'), '--out', join(out, 'programs')];
mkdirSync(join(out, 'programs'), { recursive: true });
const allPrograms = [...programs, ...programsOnNodes, ...programsInImages];
// Beside the library, since both wait now and then.
const [modules, { stderr }] = await Promise.all([
  bundleLibrary(),
  promisify(execFile)(process.execPath, [...words, ...allPrograms]),
]);
process.stderr.write(stderr);
writeLicences(modules);
writeCommands();
collectTypes(Object.values(library), { packages: compiled(''), out: join(out, 'types') });

/** Gives the modules that went in. */
async function bundleLibrary() {
  const inputs = Object.entries({ ...library, ...own });
  const input = Object.fromEntries(inputs.map(([name, path]) => [name, compiled(path)]));
  const bundle = await rolldown({
    input,
    external,
    platform: 'node',
    plugins: [bcryptInside, engineClientInside, smallEngineClient],
  });
  // All in one folder: there findInstallation() looks for the rest.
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
    // Node starts CommonJS sooner than a module.
    const compiled = `../programs/${name}/start.cjs`;
    const isCompiled = existsSync(join(bin, compiled));
    if (!isCompiled) writeFileSync(join(bin, `${name}.js`), startOf(`../programs/${name}.mjs`));
    const file = `$(dirname "$(readlink -f "$0")")/${isCompiled ? compiled : `${name}.js`}`;
    // Tests under `corral try` that start etcd get the shim, also where this one comes first on their PATH.
    const toShim =
      name === 'etcd' ? '[ -z "$CORRAL_ETCD_SHIM" ] || exec "$CORRAL_ETCD_SHIM" "$@"\n' : '';
    writeFileSync(join(bin, name), `#!/bin/sh\n${toShim}${withoutNode}exec node "${file}" "$@"\n`);
  }
  for (const name of ['corral', ...programs]) chmodSync(join(bin, name), 0o755);
}

/** An old Node reads no more than this, and says so. */
function startOf(module, exitCode = '') {
  return `import { requireNode } from '../needed-node.js';
requireNode(${exitCode});
await import('${module}');
`;
}

/** The libraries of others that are part of our files come with their licences. */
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
