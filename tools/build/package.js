// Builds dist/, which holds the code of the `corral` npm package. Corral's code and its libraries
// are bundled into a few files, so that the package has no dependencies. npm runs it through
// build.sh before it packs, including for an install from a git URL.
//
//   node tools/build/package.js
import assert from 'node:assert/strict';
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
import { programNamesIn } from '../../packages/kit/dist/programs/builtin-programs.js';
import {
  inlineBcrypt,
  inlineDockerClient,
  inlineRunnerPlugins,
  stubUnusedDockerModules,
} from './bundle-plugins.js';
import { writeClientProxyWorker, writeDelayProgram, writeMachineFaults } from './entry-points.js';
import { collectTypes } from './package-types.js';

const root = join(import.meta.dirname, '../..');
const outDir = join(root, 'dist');
/** @param {string} path */
const packagePath = (path) => join(root, 'packages', path);
const programs = programNamesIn('everywhere', 'installation');
/** Only on the PATH of cluster nodes, because they would shadow the host's commands of the same name. */
const nodeOnlyPrograms = programNamesIn('process nodes');
const imageOnlyPrograms = programNamesIn('component image');
/** The entry points that users import. They must match `exports` in package.json. */
const libraryEntries = {
  index: 'harness/cluster/dist/index.js',
  vitest: 'harness/cluster/dist/vitest.js',
  check: 'harness/cluster/dist/client/check/index.js',
};
/**
 * The entry points that Corral loads by path. The keys are the file names in dist/ that `findInstallation` expects.
 */
const internalEntries = {
  cli: 'cli/dist/main.js',
  keeper: 'harness/cluster/dist/daemon/main.js',
  page: 'web/dashboard/dist/main.js',
  container: 'web/dashboard/dist/container-main.js',
  'stand-in': 'try/kubernetes/dist/envtest/shim-main.js',
  'needed-node': 'kit/dist/machine/needed-node.js',
};
/** Users of corral/vitest install vitest themselves. */
const external = ['vitest'];

rmSync(outDir, { recursive: true, force: true });
const bundleArgs = [join(import.meta.dirname, 'bundle.js'), '--out', join(outDir, 'programs')];
mkdirSync(join(outDir, 'programs'), { recursive: true });
const allPrograms = [...programs, ...nodeOnlyPrograms, ...imageOnlyPrograms];
// Bundle the library and the programs in parallel, because each job spends some of its time waiting.
const [modules, { stderr }] = await Promise.all([
  bundleLibrary(),
  promisify(execFile)(process.execPath, [...bundleArgs, ...allPrograms]),
  writeClientProxyWorker(join(outDir, 'doors.js')),
  writeMachineFaults(join(outDir, 'machine-faults.cjs')),
  writeDelayProgram(join(outDir, 'delay-program.cjs')),
]);
process.stderr.write(stderr);
writeLicenses(modules);
writeCommands();
copyFileSync(packagePath('cli/dist/commit.txt'), join(outDir, 'commit.txt'));
collectTypes(Object.values(libraryEntries), {
  packages: packagePath(''),
  out: join(outDir, 'types'),
});

/** Returns the IDs of the bundled modules. */
async function bundleLibrary() {
  const inputs = Object.entries({ ...libraryEntries, ...internalEntries });
  const input = Object.fromEntries(inputs.map(([name, path]) => [name, packagePath(path)]));
  const bundle = await rolldown({
    input,
    external,
    platform: 'node',
    plugins: [inlineBcrypt, inlineDockerClient, inlineRunnerPlugins, stubUnusedDockerModules],
  });
  // Write all files to one directory, because `findInstallation` looks for the other files there.
  const { output } = await bundle.write({
    dir: outDir,
    format: 'esm',
    chunkFileNames: '[name]-[hash].js',
  });
  await bundle.close();
  return output.flatMap((chunk) => ('moduleIds' in chunk ? chunk.moduleIds : []));
}

function writeCommands() {
  const script = readFileSync(packagePath('cli/bin/corral'), 'utf8');
  const [nodeCheckLine] =
    /^command -v node .*\n/m.exec(script) ??
    assert.fail('the corral script does not check for Node');
  const bin = join(outDir, 'bin');
  mkdirSync(bin);
  copyFileSync(packagePath('cli/bin/corral'), join(bin, 'corral'));
  writeFileSync(join(bin, 'corral.js'), renderLauncher('../cli.js', 5));
  for (const name of programs) {
    // Node starts a CommonJS file faster than an ES module.
    const cjsLauncher = `../programs/${name}/start.cjs`;
    const hasCodeCache = existsSync(join(bin, cjsLauncher));
    if (!hasCodeCache)
      writeFileSync(join(bin, `${name}.js`), renderLauncher(`../programs/${name}.mjs`));
    const file = `\${corral_script%/*}/${hasCodeCache ? cjsLauncher : `${name}.js`}`;
    // `corral try` sets CORRAL_ETCD_SHIM to intercept tests that start etcd. Forward to the shim,
    // in case this script comes before it on the tests' PATH.
    const shimRedirect =
      name === 'etcd' ? '[ -z "$CORRAL_ETCD_SHIM" ] || exec "$CORRAL_ETCD_SHIM" "$@"\n' : '';
    writeFileSync(
      join(bin, name),
      `#!/bin/sh\n${shimRedirect}${nodeCheckLine}corral_script=$(readlink -f "$0")\nexec node "${file}" "$@"\n`,
    );
  }
  for (const name of ['corral', ...programs]) chmodSync(join(bin, name), 0o755);
}

/**
 * Returns the source of a launcher that checks the Node version and then imports `module`. The
 * check comes first, because an old Node may fail to parse `module`.
 *
 * @param {string} module @param {number | ''} exitCode
 */
function renderLauncher(module, exitCode = '') {
  return `import { requireNode } from '../needed-node.js';
requireNode(${exitCode});
await import('${module}');
`;
}

/**
 * Writes the licenses of the bundled third-party libraries to one file.
 *
 * @param {readonly string[]} modules
 */
function writeLicenses(modules) {
  const libraryDirs = new Set(
    modules.flatMap((id) => /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(id) ?? []),
  );
  const texts = [...libraryDirs].sort().map((dir) => {
    const { name, version, license } = JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8'));
    const file = readdirSync(dir).find((entry) => /^(licen[cs]e|copying)/i.test(entry));
    const text = file === undefined ? `Licence: ${license}` : readFileSync(join(dir, file), 'utf8');
    return `${name} ${version}\n\n${text.trim()}\n`;
  });
  writeFileSync(join(outDir, 'LICENCES-OF-LIBRARIES.txt'), texts.join(`\n${'-'.repeat(72)}\n\n`));
}
