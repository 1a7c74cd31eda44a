// Bundles the files that a daemon loads by path while it runs, possibly after a rebuild. If one of
// them moves, increase the revision in packages/harness/cluster/src/daemon/rpc/revision.ts.
import { join } from 'node:path';
import { bundleModule } from './bundle-module.js';

const packagesDir = join(import.meta.dirname, '../../packages');

export async function writeEntryPoints() {
  const nodesDir = join(packagesDir, 'harness/cluster/dist/nodes');
  await writeClientProxyWorker(join(nodesDir, 'client-proxy/worker-bundle.js'));
  await writeMachineFaults(join(nodesDir, 'machine/machine-faults.cjs'));
  await writeDelayProgram(join(nodesDir, 'docker/links/delay-program.cjs'));
}

/**
 * Bundles the program that delays packets. The daemon copies it to a container node that needs it.
 *
 * @param {string} file
 */
export async function writeDelayProgram(file) {
  const main = join(packagesDir, 'harness/cluster/dist/nodes/docker/links/delay-program/main.js');
  await bundleModule(main, file);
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
