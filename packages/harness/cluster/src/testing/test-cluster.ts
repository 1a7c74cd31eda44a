// Boots the cluster of a test, with the runtime that the environment selects.
import { randomBytes } from 'node:crypto';
import { unusedArgumentError } from '@corral/check';
import { appendToError } from '@corral/check/vitest';
import { ClusterError } from '@corral/kit';
import { Cluster } from '../client/cluster.js';
import { removeAbandonedClusters } from '../client/garbage-collection.js';
import type { Environment } from '../model/runtime/provider.js';
import { explainSource, resolvePartialSpec, selectRuntime } from '../client/resolve-spec.js';
import type { PartialSpec } from '../model/planner/up-options.js';
import { announceImageBuild } from './image-build-notice.js';
import { keepCluster, shouldKeepOnFailure } from './kept-clusters.js';
import { testHome } from './test-home.js';
import { updatePrograms } from './update-programs.js';

/**
 * Options for a test's cluster. The default is three central nodes (or as many as the preset has)
 * and no workers. On Linux, nodes run as processes, unless the preset or CORRAL_RUNTIME selects
 * Docker. On macOS, they run as containers.
 */
export type TestSpec = Omit<PartialSpec, 'name' | 'clusterFile'>;

export const defaultSpec: TestSpec = {};

/** Every test boots a cluster with the same warnings, so each warning is printed only once. */
const printedWarnings = new Set<string>();

export async function bootTestCluster(
  testSpec: TestSpec,
  environment: Environment,
): Promise<Cluster> {
  if ('name' in testSpec)
    throw unusedArgumentError(
      'the cluster fixture',
      'the option "spec.name": it chooses a random name',
    );
  const keepOnFailure = shouldKeepOnFailure(environment);
  const name = `test-${randomBytes(4).toString('hex')}`;
  const resolved = await resolvePartialSpec('fixture', { ...testSpec, name }, environment);
  await updatePrograms();
  await removeAbandonedClusters(testHome);
  return Cluster.up({
    home: testHome,
    environment,
    isTemporary: true,
    keepOnFailure,
    onProgress(progress) {
      announceImageBuild(progress);
      if (progress.kind !== 'warning' || printedWarnings.has(progress.text)) return;
      printedWarnings.add(progress.text);
      process.stderr.write(`corral: warning: ${progress.text}\n`);
    },
    spec: resolved.spec,
  }).catch((error: unknown) => {
    const explained = explainSource(error, resolved);
    // vitest prints only the message, and the cluster's logs are gone by then.
    if (explained instanceof ClusterError && Array.isArray(explained.details['log']))
      appendToError(explained, ['', explained.details['log']].flat().join('\n  | '));
    if (keepOnFailure && explained instanceof Error)
      appendToError(explained, keepCluster(testHome, name));
    throw explained;
  });
}

/**
 * Returns the store, the replacements and the workers that `spec`, its cluster file and CORRAL_REPLACE select. Failover
 * tests need them to decide whether they must be skipped.
 */
export async function resolvePrograms(
  spec: TestSpec,
  environment: Environment,
): Promise<Pick<TestSpec, 'store' | 'replace' | 'workers'>> {
  // Leave out the test's own store, because a conflict with it is a reason to skip, and not an error.
  const { store: ownStore, ...rest } = spec;
  const { store, replace, workers } = (await resolvePartialSpec('fixture', rest, environment)).spec;
  return { store: ownStore ?? store, replace, workers };
}

/**
 * Returns a `spec` fixture for a test that must act between a fault and the leader's step-down. A fault
 * takes seconds to reach containers on a busy machine, so they get a longer election timeout.
 */
export function withTimeToStepDown(
  spec: TestSpec = {},
): (context: { readonly environment: Environment }) => TestSpec {
  return ({ environment }) =>
    selectRuntime({ caller: 'fixture', request: spec, environment })?.runtime === 'docker'
      ? { ...spec, set: { 'election-timeout': 5_000, ...spec.set } }
      : spec;
}
