// The input of ../failed-workloads.gate.test.ts. Most of these tests fail on purpose.
import { setTimeout } from 'node:timers/promises';
import type { Cluster } from '@corral/cluster';
import { expect, failoverTest, sharedTest, test } from '@corral/cluster/vitest';

const spec = { central: 1 };

/** Starts a workload whose service accepts every write, and never responds to a read. */
async function startService(cluster: Cluster) {
  const load = cluster.workload({
    add: () => setTimeout(5),
    read: () => Promise.reject(new Error('stream not found')),
  });
  await load.start();
  return load;
}

sharedTest.override('spec', spec);

sharedTest('leaves a workload running', async ({ cluster }) => {
  expect((await startService(cluster)).isHalted).toBe(false);
});

sharedTest.extend('load', ({ cluster }) => startService(cluster))(
  'sharedTest',
  async ({ cluster, load }) => {
    await cluster.pause('n1');
    await load.stop(10);
  },
);

test.extend('spec', spec).concurrent('test', async ({ cluster }) => {
  const load = cluster.workload();
  await load.start();
  await cluster.kill('n1');
  await load.progress(1e9, 10);
});

failoverTest.extend('spec', spec).concurrent('failoverTest', async ({ monitor, startWorkload }) => {
  await startWorkload();
  await startService(monitor.cluster);
  expect('unrelated').toBe('expected');
});
