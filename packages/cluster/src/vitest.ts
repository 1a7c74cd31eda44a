// vitest fixtures that give each test its own cluster, and matchers that check the history of its
// clients. The matchers are defined in packages/trials/src/check/vitest.ts.
import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { currentUserId } from '@corral/kit';
import { test as base } from '@corral/trials/vitest';
import { removeAbandonedClusters } from './client/garbage-collection.js';
import { Cluster } from './client/cluster.js';
import { defaultRuntime } from './nodes/choose-runtime.js';
import { inferNodeCounts } from './model/plan/node-slots.js';
import { presetLayouts } from './model/plan/presets.js';
import type { ClusterSpec } from './model/plan/cluster-plan.js';

/**
 * Options for a test's cluster. The default is three central nodes (or as many as the preset has)
 * and no workers. On Linux, nodes run as processes, unless the preset or CORRAL_RUNTIME selects
 * Docker. On macOS, they run as containers.
 */
export type TestSpec = Partial<Omit<ClusterSpec, 'name'>>;

const defaultSpec: TestSpec = {};
/** Every test boots a cluster with the same warnings, so each warning is printed only once. */
const printedWarnings = new Set<string>();
/** The CORRAL_HOME of test clusters. All test runs of the current user share it. */
export const testHome = join(tmpdir(), `corral-tests-${currentUserId()}`);

/**
 * vitest's `test` with a `cluster` fixture, which is booted when a test uses it and removed
 * afterwards. Configure it through the `spec` fixture: `test.override('spec', { central: 5 })`. The
 * `seed` fixture seeds workloads; set CORRAL_SEED to repeat a run.
 */
export const test = base
  .extend('spec', defaultSpec)
  .extend('cluster', async ({ spec }, { onCleanup }) => bootTestCluster(spec, onCleanup));

/**
 * Like `test`, but all tests of a file share one cluster, which is reset before each test. The
 * tests must not run concurrently.
 */
export const sharedTest = base
  .extend('spec', { scope: 'file' }, defaultSpec)
  .extend('booted', { scope: 'file' }, async ({ spec }, { onCleanup }) =>
    bootTestCluster(spec, onCleanup),
  )
  .extend('cluster', async ({ booted }) => {
    await booted.reset();
    return booted;
  });

async function bootTestCluster(
  spec: TestSpec,
  onCleanup: (cleanup: () => Promise<void>) => void,
): Promise<Cluster> {
  const { central, runtime } = presetLayouts[spec.preset ?? 'plain'];
  const hostRuntime = process.env['CORRAL_RUNTIME'] === 'docker' ? 'docker' : defaultRuntime();
  await removeAbandonedClusters(testHome);
  const cluster = await Cluster.up({
    home: testHome,
    environment: process.env,
    isTemporary: true,
    onProgress(progress) {
      if (progress.kind !== 'warning' || printedWarnings.has(progress.text)) return;
      printedWarnings.add(progress.text);
      process.stderr.write(`corral: warning: ${progress.text}\n`);
    },
    spec: {
      runtime: runtime ?? hostRuntime,
      ...inferNodeCounts({ central, workers: 0 }, spec.cloudConfigs ?? {}),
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
