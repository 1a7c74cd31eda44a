// Boots the cluster of a test, with the runtime that the environment selects.
import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { currentUserId } from '@corral/kit';
import { Cluster } from '../client/cluster.js';
import { removeAbandonedClusters } from '../client/garbage-collection.js';
import { attributeToFile } from '../model/cluster-file/cluster-file.js';
import { fileToSpec } from '../model/cluster-file/file-spec.js';
import { readClusterFile } from '../model/cluster-file/read.js';
import type { ClusterSpec, RuntimeKind } from '../model/plan/cluster-plan.js';
import { inferNodeCounts } from '../model/plan/node-slots.js';
import { presetLayouts } from '../model/plan/presets.js';
import type { Environment } from '../model/runtime/provider.js';
import { defaultRuntime } from '../nodes/choose-runtime.js';

/**
 * Options for a test's cluster. The default is three central nodes (or as many as the preset has)
 * and no workers. On Linux, nodes run as processes, unless the preset or CORRAL_RUNTIME selects
 * Docker. On macOS, they run as containers.
 */
export type TestSpec = Partial<Omit<ClusterSpec, 'name' | 'clusterFile'>> & {
  /** The path of a cluster file, as for `corral up --config`. The other fields override it. */
  readonly config?: string;
};

export const defaultSpec: TestSpec = {};

/** The CORRAL_HOME of test clusters. All test runs of the current user share it. */
export const testHome = join(tmpdir(), `corral-tests-${currentUserId()}`);

/** Every test boots a cluster with the same warnings, so each warning is printed only once. */
const printedWarnings = new Set<string>();

export async function bootTestCluster(
  { config, ...spec }: TestSpec,
  environment: Environment,
): Promise<Cluster> {
  if (config === undefined) return bootFromSpec(spec, environment);
  const file = await readClusterFile(config);
  return bootFromSpec(fileToSpec(file, spec), environment).catch((error: unknown) => {
    throw attributeToFile(error, file);
  });
}

/** Returns `spec` with the store of its cluster file, which decides whether a failover test applies. */
export async function withFileStore(spec: TestSpec): Promise<TestSpec> {
  if (spec.config === undefined) return spec;
  const { store } = fileToSpec(await readClusterFile(spec.config), spec);
  return { ...spec, ...(store && { store }) };
}

async function bootFromSpec(spec: TestSpec, environment: Environment): Promise<Cluster> {
  const { central } = presetLayouts[spec.preset ?? 'plain'];
  await removeAbandonedClusters(testHome);
  return Cluster.up({
    home: testHome,
    environment,
    isTemporary: true,
    onProgress(progress) {
      if (progress.kind !== 'warning' || printedWarnings.has(progress.text)) return;
      printedWarnings.add(progress.text);
      process.stderr.write(`corral: warning: ${progress.text}\n`);
    },
    spec: {
      runtime: selectRuntime(spec, environment),
      ...inferNodeCounts({ central, workers: 0 }, spec.cloudConfigs ?? {}),
      cloudConfigs: {},
      ignoreUnknown: false,
      ...spec,
      name: `test-${randomBytes(4).toString('hex')}`,
    },
  });
}

/**
 * Returns a `spec` fixture for a test that must act between a fault and the leader's step-down. A fault
 * takes seconds to reach containers on a busy machine, so they get a longer election timeout.
 */
export function withTimeToStepDown(
  spec: TestSpec = {},
): (context: { readonly environment: Environment }) => TestSpec {
  return ({ environment }) =>
    selectRuntime(spec, environment) === 'docker'
      ? { ...spec, set: { 'election-timeout': 5_000, ...spec.set } }
      : spec;
}

function selectRuntime(spec: TestSpec, environment: Environment): RuntimeKind {
  const required = spec.runtime ?? presetLayouts[spec.preset ?? 'plain'].runtime;
  const usesDocker =
    environment['CORRAL_RUNTIME'] === 'docker' || (spec.loadImage ?? []).length > 0;
  return required ?? (usesDocker ? 'docker' : defaultRuntime());
}
