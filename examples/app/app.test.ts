// Boots the cluster of corral.yaml, and finds out which faults make the web service lose orders.
//
//     npx vitest run examples/app
import { spawnSync } from 'node:child_process';
import { expect, sharedTest as test } from 'corral/vitest';
import type { Cluster } from 'corral/vitest';
import { describe } from 'vitest';

const hasDocker = spawnSync('docker', ['version']).status === 0;

test.override('spec', {
  config: 'corral.yaml',
  // Use a free host port, because `corral up` may be using 8080.
  publish: ['w1=8000'],
  ...(hasDocker ? { runtime: 'docker', disk: ['w1=/var/lib/app:32M'] } : { runtime: 'process' }),
});

async function request(cluster: Cluster, method: string, path: string): Promise<string> {
  const { address } = cluster.published('w1', 8000);
  const response = await fetch(`http://${address}${path}`, { method });
  if (!response.ok) throw new Error(await response.text());
  return response.text();
}

async function startOrders(cluster: Cluster, fsync: 'on' | 'off') {
  const load = cluster.workload({
    add: (id) => request(cluster, 'POST', `/orders?id=${id}&fsync=${fsync}`),
    read: async () => (await request(cluster, 'GET', '/orders')).split('\n'),
    isReadRepeatable: true,
  });
  await load.start();
  return load;
}

describe('the web service', { timeout: 180_000 }, () => {
  test('loses no order or visit in a kill, even without fsync', async ({ cluster }) => {
    const load = await startOrders(cluster, 'off');
    expect(await request(cluster, 'GET', '/')).toContain('Visits: 1<');
    await cluster.kill('w1');
    await cluster.heal();
    expect(await load.stop()).toHaveLostNoAcknowledgedWrite();
    await cluster.waitFor.healthy();
    expect(await request(cluster, 'GET', '/')).toContain('Visits: 2<');
  });

  test('loses no order on a full disk or in a power loss', async ({ cluster, skip }) => {
    skip(!hasDocker, 'a disk needs Docker');
    const load = await startOrders(cluster, 'on');
    await cluster.fillDisk('w1');
    await expect.poll(() => load.failures.join(), { timeout: 60_000 }).toMatch('ENOSPC');
    await cluster.heal();
    await load.progress(50);
    await cluster.powerLoss('w1');
    await cluster.heal();
    expect(await load.stop()).toHaveLostNoAcknowledgedWrite();
  });

  test('loses orders in a power loss without fsync', async ({ cluster, skip }) => {
    skip(!hasDocker, 'a disk needs Docker');
    const load = await startOrders(cluster, 'off');
    await cluster.powerLoss('w1');
    await cluster.heal();
    expect(await load.stop()).not.toHaveLostNoAcknowledgedWrite();
  });
});
