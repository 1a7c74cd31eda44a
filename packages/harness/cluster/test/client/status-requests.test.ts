// Tests how many calls to the daemon a cluster's status takes.
import { expect, it, vi } from 'vitest';
import { DaemonClient } from '../../src/client/daemon-client.js';
import { createMemoryCluster } from '../support/memory-cluster.js';

async function createCountedCluster() {
  const { cluster } = await createMemoryCluster();
  const call = vi.spyOn(DaemonClient.prototype, 'callIfRunning');
  return { cluster, countCalls: () => call.mock.calls.length };
}

it('shares one call among the requests that are made together with the same options', async () => {
  const { cluster, countCalls } = await createCountedCluster();

  await Promise.all([
    cluster.resolve('n1', { units: false }),
    cluster.resolve('n2', { units: false }),
    cluster.resolve('n3', { units: true }),
  ]);

  expect(countCalls()).toBe(2);
});

it('does not join a call that has been sent, whose result could be older than the request', async () => {
  const { cluster, countCalls } = await createCountedCluster();
  const first = cluster.status();
  await Promise.resolve();
  expect(countCalls()).toBe(1);

  await Promise.all([first, cluster.status()]);

  expect(countCalls()).toBe(2);
});
