// For tests with vitest: a cluster of its own for each test that asks for one, and what its clients were
// told as something to expect of. (packages/trials/src/check/vitest.ts)
import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { currentUserId } from '@corral/kit';
import { test as base } from '@corral/trials/vitest';
import { endAbandoned } from './client/leftovers.js';
import { Cluster } from './client/cluster.js';
import { architectures } from './model/plan/presets.js';
import type { ClusterSpec } from './model/plan/cluster-plan.js';

/**
 * Three central nodes, or as many as the preset has, no workers, as processes, or as CORRAL_RUNTIME says.
 */
export type TestSpec = Partial<Omit<ClusterSpec, 'name'>>;

const usual: TestSpec = {};
/** Each test boots a cluster, and a warning about its settings is printed once. */
const warned = new Set<string>();
/** Where clusters of tests live, of all test runs of this user. */
export const testHome = join(tmpdir(), `corral-tests-${currentUserId()}`);

/**
 * vitest's own, with `cluster`, made when a test asks for it and gone afterwards. `spec` says what it
 * is: `test.override('spec', { central: 5 })`. `seed` is for workloads, and repeats with CORRAL_SEED.
 */
export const test = base
  .extend('spec', usual)
  .extend('cluster', async ({ spec }, { onCleanup }) => boot(spec, onCleanup));

/**
 * The same with one cluster for all tests of a file, each of which gets it as it was after its boot. They must
 * run one after another.
 */
export const sharedTest = base
  .extend('spec', { scope: 'file' }, usual)
  .extend('booted', { scope: 'file' }, async ({ spec }, { onCleanup }) => boot(spec, onCleanup))
  .extend('cluster', async ({ booted }) => {
    await booted.reset();
    return booted;
  });

async function boot(
  spec: TestSpec,
  onCleanup: (end: () => Promise<void>) => void,
): Promise<Cluster> {
  const { central, runtime } = architectures[spec.preset ?? 'plain'];
  const usualRuntime = process.env['CORRAL_RUNTIME'] === 'docker' ? 'docker' : 'process';
  await endAbandoned(testHome);
  const cluster = await Cluster.up({
    home: testHome,
    environment: process.env,
    onProgress(progress) {
      if (progress.kind !== 'warning' || warned.has(progress.text)) return;
      warned.add(progress.text);
      process.stderr.write(`corral: warning: ${progress.text}\n`);
    },
    spec: {
      runtime: runtime ?? usualRuntime,
      central,
      workers: 0,
      cloudConfigs: {},
      ignoreUnknown: false,
      ...spec,
      name: `test-${randomBytes(4).toString('hex')}`,
    },
  });
  onCleanup(() => cluster.down());
  return cluster;
}

export { expect } from '@corral/trials/vitest';
