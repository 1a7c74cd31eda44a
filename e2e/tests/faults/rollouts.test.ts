// Restarts or upgrades all nodes, one at a time.
import { systemClock } from '@corral/kit';
import { expect } from 'corral/vitest';
import { findMemberPid } from '../../support/member-process.js';
import { TreeCopy } from '../../support/tree-copy.js';
import { failedOperations, longestGapMs } from './support/latency.js';
import {
  eventually,
  listMembers,
  longTimeout,
  shortTimeout,
  testWith,
  waitForWrites,
} from './support/matrix-test.js';
import { RebootMonitor } from './support/reboot-monitor.js';

testWith({ store: 'corral', failover: 'quick' })(
  'with quick failover, a rolling restart fails no request, and causes at most one election per restart',
  async ({ cluster, monitor, startLoad, limits }) => {
    const members = await listMembers(cluster);
    const workload = await startLoad(longTimeout);
    const from = systemClock.now();

    for (const node of members) {
      const pid = await findMemberPid(cluster, node);
      await cluster.act(node, 'restart');
      await cluster.waitFor.healthy(eventually);
      expect(await findMemberPid(cluster, node)).not.toBe(pid);
      await waitForWrites(workload, 30);
    }

    expect(failedOperations(workload.history, { from })).toEqual([]);
    limits.expectElections('leader changes', monitor.leaders.changesSince(from), members.length);
  },
);

testWith({ store: 'corral', central: 5 })(
  'an upgrade takes down one node at a time, and no node keeps a system whose store does not start',
  async ({ cluster, monitor, startLoad, connect, limits }) => {
    const workload = await startLoad(shortTimeout);
    using tree = new TreeCopy();
    await using reboots = RebootMonitor.start(cluster, await connect());
    const from = systemClock.now();

    const { version } = await cluster.upgrade({ from: tree.dir });
    await waitForWrites(workload, 30);

    expect(reboots.downNodesMax).toBeLessThanOrEqual(1);
    expect(reboots.holders).toHaveLength(5);
    limits.expectDuration('the longest write gap', longestGapMs(workload.history, { from }), 2_000);

    tree.edit(
      'packages/kv-raft/src/config/version.ts',
      `export const serverVersion = '2.3.8';`,
      `export const serverVersion: string = JSON.parse('broken on purpose');`,
    );
    monitor.allowCrash(...(await listMembers(cluster)));
    await expect(cluster.upgrade({ from: tree.dir })).rejects.toMatchObject({
      code: 'E_UPGRADE_WORSE',
    });
    const { nodes } = await cluster.upgradePlan();
    expect(nodes.filter(({ was }) => was !== version)).toEqual([]);
  },
);
