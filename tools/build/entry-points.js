// Writes the entry points that Corral starts by path. An installation can be rebuilt while a daemon or a
// `corral try` of an earlier version is running, and those processes load these files later. The paths therefore
// stay as they were released, even where the source file has another name.
import { dirname, join, relative } from 'node:path';
import { bundleModule, writeAtomically } from './bundle-module.js';

const packagesDir = join(import.meta.dirname, '../../packages');

/** Maps a released path to the module that it loads, both relative to packages/. */
const forwardedEntries = {
  'harness/cluster/dist/keeper/launch-keeper-main.cjs':
    'harness/cluster/dist/daemon/launch-main.cjs',
  'harness/cluster/dist/keeper/keeper-main.js': 'harness/cluster/dist/daemon/main.js',
  'try/kubernetes/dist/envtest/stand-in-main.js': 'try/kubernetes/dist/envtest/shim-main.js',
};

export async function writeEntryPoints() {
  for (const [entry, module] of Object.entries(forwardedEntries)) {
    const specifier = `./${relative(dirname(entry), module)}`;
    const code = entry.endsWith('.cjs') ? `require('${specifier}');\n` : `import '${specifier}';\n`;
    writeAtomically(join(packagesDir, entry), code);
  }
  const workerDir = join(packagesDir, 'harness/cluster/dist/nodes/doors');
  await writeClientProxyWorker(join(workerDir, 'doors.worker.js'));
  await writeFaultProxyForOldWorkers(workerDir);
  await writeMachineFaults(
    join(packagesDir, 'harness/cluster/dist/nodes/machine/machine-faults.cjs'),
  );
}

/**
 * Bundles the module that a node's programs preload. The daemon copies it to each node.
 *
 * @param {string} file
 */
export async function writeMachineFaults(file) {
  await bundleModule(join(packagesDir, 'harness/cluster/dist/nodes/machine/preload/main.js'), file);
}

/**
 * Bundles the client proxy worker into one file. The worker imports the fault proxy lazily, at the
 * first request fault. Without bundling, a rebuild before that import would mix the modules of two
 * builds.
 *
 * @param {string} file
 */
export async function writeClientProxyWorker(file) {
  const worker = join(
    packagesDir,
    'harness/cluster/dist/nodes/client-proxy/client-proxies.worker.js',
  );
  await bundleModule(worker, file);
}

/**
 * Writes a self-contained copy of `@corral/fault-proxy` that only modules in `workerDir` resolve. It
 * serves workers of releases up to f94488f1, which are not bundled and import the package at the
 * first request fault. By then Node has cached their old `@corral/kit`, which lacks the exports
 * that the current package needs.
 *
 * @param {string} workerDir
 */
async function writeFaultProxyForOldWorkers(workerDir) {
  const packageDir = join(workerDir, 'node_modules/@corral/fault-proxy');
  await bundleModule(
    join(packagesDir, 'harness/fault-proxy/dist/index.js'),
    join(packageDir, 'index.js'),
  );
  writeAtomically(
    join(packageDir, 'package.json'),
    '{ "type": "module", "exports": "./index.js" }\n',
  );
}
