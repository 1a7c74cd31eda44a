// Tests that with quick failover, clients do not notice membership changes.
import { test } from 'corral/vitest';
import { describe, expect } from 'vitest';
import { expectNoDataLoss, startWorkload } from '../../support/helpers.js';

const it = test.extend('spec', { runtime: 'process', central: 1, failover: 'quick' });

describe('membership', () => {
  it('completes every client write while members are added, replaced and removed', async ({
    cluster,
  }) => {
    // Send only writes, because they wait for a leader. A read could time out, because it splits
    // its timeout among all endpoints, including those of removed members.
    const workload = await startWorkload(cluster, undefined, { mix: { set: 1 } });
    await workload.progress(30, 10_000);
    // Clients never forget an endpoint that they have learned, even after its member is removed.
    const grow = async (): Promise<void> => {
      await cluster.addNode('central');
      await workload.learn();
      await workload.progress(20, 10_000);
    };
    const shrink = async (name: string): Promise<void> => {
      await cluster.removeNode(name);
      await workload.progress(20, 10_000);
    };

    for (let size = 1; size < 3; size += 1) await grow();
    const namesAfterGrowth = (await cluster.status()).nodes.map(({ name }) => name);
    // Replace a follower and the leader. Then remove the current leader until one member is left.
    await shrink((await cluster.resolve('follower')).name);
    await grow();
    await shrink((await cluster.waitFor.leader()).name);
    await grow();
    for (let size = 3; size > 1; size -= 1) await shrink((await cluster.waitFor.leader()).name);
    await workload.halt();

    const { nodes, state } = await cluster.status();
    expect(namesAfterGrowth).toHaveLength(3);
    expect([nodes.length, state]).toEqual([1, 'healthy']);
    const counts = await expectNoDataLoss(workload);
    expect(counts.unknown + counts.notTaken, workload.failures.join('; ')).toBe(0);
  });
});
