// Makes the wall clock of one node or of all nodes jump.
import { systemClock } from '@corral/kit';
import { expect } from 'corral/vitest';
import { longestGapMs } from './support/latency.js';
import { corralTest, listMembers, waitForWrites } from './support/matrix-test.js';

const hourMs = 3_600_000;
const tenYearsInHours = 87_600;

corralTest(
  'clocks that jump by an hour or ten years cause no election, and members agree on what has expired',
  async ({ cluster, monitor, startLoad, connect, limits }) => {
    const members = await listMembers(cluster);
    const [leader, follower] = members;
    const workload = await startLoad({ clients: 6, through: members });
    const { keys } = await connect();
    await keys.set('/expiring', 'in an hour', { ttl: 3_600 });
    await keys.set('/clock', 'in twenty years', { ttl: 2 * tenYearsInHours * 3_600 });
    const term = monitor.leaders.highestTerm;
    const from = systemClock.now();
    // A member computes the remaining TTL with its own clock.
    const readOffsetHours = async (name: string): Promise<number> => {
      const { node } = await (await connect([name])).keys.get('/clock');
      return 2 * tenYearsInHours - Math.round(node.ttl! / 3_600);
    };

    for (const [nodes, hours] of [
      [[follower], 1],
      [[follower], -1],
      [[follower], tenYearsInHours],
      [[leader], -1],
      [[leader], 2],
      [[leader], -tenYearsInHours],
      [members, tenYearsInHours],
    ] as const) {
      await cluster.shiftClock(nodes, { offsetMs: hours * hourMs });
      for (const node of nodes) await expect.poll(() => readOffsetHours(node)).toBe(hours);
      await Promise.all([waitForWrites(workload, 20), systemClock.sleep(1_000)]);
      await cluster.heal();
    }
    await Promise.all([waitForWrites(workload, 20), systemClock.sleep(1_000)]);

    // As in etcd, the leader's clock decides when a key expires, so a jump ahead expires keys early.
    for (const node of members)
      await expect((await connect([node])).keys.get('/expiring')).rejects.toThrow('Key not found');
    limits.expectDuration('the longest write gap', longestGapMs(workload.history, { from }), 1_000);
    limits.expectElections('new terms', monitor.leaders.highestTerm - term);
  },
);
