// `failoverTest`: vitest's `test` with a pooled cluster whose invariants are checked after the test.
import { errorMessage } from '@corral/kit';
import { apiNames } from '@corral/check';
import type { ApiName, WorkloadOptions } from '@corral/check';
import {
  appendToError,
  openTestResults,
  test as base,
  toHeadline,
  trackWorkloads,
} from '@corral/check/vitest';
import type { TestWorkloads } from '@corral/check/vitest';
import type { TestContext } from 'vitest';
import type { StoreKind, ReplaceableName } from '../model/plan/cluster-plan.js';
import type { Environment } from '../model/runtime/provider.js';
import { listServedApis } from '../model/store-settings/v3-setting.js';
import { ClusterMonitor } from './cluster-monitor.js';
import { ClusterPool } from './cluster-pool.js';
import { readChoice } from './read-choice.js';
import { bootTestCluster, defaultSpec, resolvePrograms } from './test-cluster.js';
import { createEvidenceSaver } from './test-failure.js';
import { locateClusterFile } from './vitest-defaults.js';

const noExtras: Readonly<Partial<Record<ReplaceableName, string>>> = {};

export function createFailoverTest(testEnvironment: Environment) {
  // Keep the pools outside the fixture, so that all variants from `test.extend` share their clusters. vitest
  // sets up file-scoped fixtures again for each variant.
  const pools = new WeakMap<Environment, ClusterPool>();
  return base
    .extend('spec', defaultSpec)
    /** The APIs that the test can use. CORRAL_API and the cluster narrow them down. */
    .extend('apis', apiNames)
    /** The feature that the test needs of a component, although the original program lacks it. */
    .extend('extras', noExtras)
    .extend('environment', { scope: 'file' }, testEnvironment)
    .extend('pool', { scope: 'file' }, ({ environment }, { onCleanup }) => {
      const pool = pools.getOrInsertComputed(
        environment,
        () => new ClusterPool((spec) => bootTestCluster(spec, environment)),
      );
      onCleanup(() => pool.close());
      return pool;
    })
    .extend(
      'monitor',
      async (
        {
          environment,
          pool,
          spec: testSpec,
          apis: testApis,
          extras,
          seed,
          task,
          skip,
          onTestFinished,
        },
        { onCleanup },
      ) => {
        const store = readChoice<StoreKind>(environment, 'CORRAL_STORE', ['corral', 'etcd']);
        const api = readChoice(environment, 'CORRAL_API', apiNames);
        const ownSpec = locateClusterFile(testSpec);
        const programs = await resolvePrograms(ownSpec, environment);
        const { store: ownStore = store, replace = {}, workers } = programs;
        const spec = { ...ownSpec, ...(ownStore && { store: ownStore }) };
        skip(store !== undefined && ownStore !== store, `this test needs the store "${ownStore}"`);
        // etcd's own proxy cannot forward gRPC, so a replacement gets only v2 unless CORRAL_API says otherwise.
        const isV2Only = 'proxy' in replace && workers !== 0 && api === undefined;
        const neededExtras = {
          ...(isV2Only && !testApis.includes('v2') && { proxy: 'the v3 API' }),
          ...(ownStore === 'corral' && {
            'kv-raft': 'simulated faults, or behavior that etcd lacks',
          }),
          ...extras,
        };
        for (const [name, feature] of Object.entries(neededExtras))
          skip(name in replace, `an extra of Corral's ${name}: ${feature}`);
        skip(
          isV2Only && ownStore === 'etcd',
          'this store is tested with v3, which your proxy only gets with CORRAL_API=v3',
        );
        const isSelected = (name: ApiName): boolean =>
          (api ?? (isV2Only ? 'v2' : name)) === name && (ownStore !== 'etcd' || name === 'v3');
        skip(!testApis.some(isSelected), `this test needs the ${testApis.join(' or ')} API`);
        const cluster = await pool.acquire(spec);
        const apis = listServedApis(cluster.plan).filter(
          (name) => testApis.includes(name) && isSelected(name),
        );
        if (apis.length === 0) {
          pool.release(spec, cluster);
          skip(`the cluster of this test does not serve the ${api ?? testApis.join(' or ')} API`);
        }
        const monitor = new ClusterMonitor(cluster, { apis, seed, environment });
        const saveEvidenceIfFailed = createEvidenceSaver(cluster, task, environment);
        const workloads = trackWorkloads(task);
        let failure: Error | undefined;
        // Throw the failure here and not in `onCleanup`, where vitest would report it twice.
        onTestFinished(() => {
          if (failure !== undefined) throw failure;
        });
        onCleanup(async () => {
          const verdict = await checkInvariants(monitor, task, workloads).catch(
            (error: unknown) =>
              new Error(`cannot check the invariants: ${errorMessage(error)}`, { cause: error }),
          );
          if (verdict instanceof Error) failure = verdict;
          const isKept = await saveEvidenceIfFailed(failure);
          if (isKept) return;
          if (verdict === true && monitor.isReusable) pool.release(spec, cluster);
          else await cluster.down();
        });
        return monitor;
      },
    )
    .extend('cluster', ({ monitor }) => monitor.cluster)
    .extend('client', ({ monitor }) => monitor.client)
    .extend(
      'startWorkload',
      ({ monitor }) =>
        (options?: WorkloadOptions) =>
          monitor.startWorkload(options),
    );
}

/**
 * Checks the invariants after a test, and returns whether the test passed. If an assertion of the test failed,
 * the evidence is added to that error. If only an invariant was violated, returns the error to report.
 */
async function checkInvariants(
  monitor: ClusterMonitor,
  task: TestContext['task'],
  workloads: TestWorkloads,
): Promise<boolean | Error> {
  const { result } = task;
  const [testError] = workloads.errors;
  if (result !== undefined && testError?.code === 'E_FAULT_UNAVAILABLE') {
    // Mark the test as skipped. It has proven nothing, but only because this host cannot inject its fault.
    Object.assign(result, {
      state: 'skip',
      pending: true,
      note: testError.message,
      errors: undefined,
    });
    process.stderr.write(`skipped "${task.name}": ${testError.message}\n`);
    await monitor.finish(false);
    return false;
  }
  const isSkipped = result?.state === 'skip';
  const violations = await monitor.finish(testError === undefined && !isSkipped);
  if (testError === undefined && violations.length === 0) return !isSkipped;
  const { dir, reproduceCommand } = openTestResults(task);
  const headline = toHeadline(testError?.message ?? violations.join('\n'));
  const links = await monitor.saveResults(dir, reproduceCommand, headline).then(
    (lines) => {
      workloads.forget(monitor.workloads);
      return lines;
    },
    (error: unknown) => [`cannot save the results: ${errorMessage(error)}`],
  );
  const lastRequests = testError === undefined ? [] : monitor.describeLastRequests();
  const details = [...violations, ...lastRequests, ...links].join('\n  ');
  if (testError === undefined) return new Error(`an invariant was violated: ${details}`);
  appendToError(testError, `\n  ${details}`);
  return false;
}
