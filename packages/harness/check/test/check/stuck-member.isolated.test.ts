// Tests that a watcher is not blamed for the changes that a stuck member kept from it.
import { once } from 'node:events';
import { checkWatch } from '@corral/history-checker';
import { ClusterError, seededPrng } from '@corral/kit';
import { expect, it } from 'vitest';
import { runClients } from '../../src/check/run.js';
import type { StoreApi } from '../../src/store/store-api.js';
import { WatcherGroup } from '../../src/workload/watchers.js';
import { installFakeClock } from '../support/fake-clock.js';
import { createFakeEtcdCluster } from '../support/fake-etcd-cluster.js';
import { createFakeTarget } from '../support/fake-target.js';

const silentStore = {
  async *watch(_: unknown, { signal }: { readonly signal: AbortSignal }) {
    await once(signal, 'abort');
    yield* [];
  },
};

it.for([
  ['is not required to finish if the cluster has not recovered', false, 'complete'],
  ['has missed a change if the cluster has recovered', true, 'violation'],
] as const)('a stalled watcher %s', async ([, hasRecovered, kind]) => {
  const { settle } = installFakeClock();
  const api = {
    connect: () => ({ etcd3: silentStore, close: () => undefined }),
  } as unknown as StoreApi;
  const watchers = new WatcherGroup(0, 5, {
    api,
    directory: '/d',
    endpoints: () => ['a'],
    prng: seededPrng(1),
  });
  const cluster = createFakeEtcdCluster();
  const workload = Object.assign(cluster.workload({}), {
    stop: (withinMs: number, signal: AbortSignal) => watchers.finish(5, withinMs, signal),
  });
  const converged = () => Promise.reject(new ClusterError('E_TIMEOUT', 'n1 is stuck'));

  await settle(
    runClients(
      hasRecovered ? cluster : { ...cluster, waitFor: { converged } },
      { seed: 1, clients: 1, timeMs: 0 },
      () => ({ target: createFakeTarget(), plan: { first: [] } }),
      { workloads: [workload], apis: ['v3'] },
    ),
  );

  expect(checkWatch(watchers.records, [{ index: 5, key: '/d/k', value: 'v' }]).kind).toBe(kind);
});
