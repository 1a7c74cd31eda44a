// Scenarios with membership changes during faults, rolling restarts and rolling upgrades.
import { errorMessage, systemClock } from '@corral/kit';
import { hasErrorCode } from '@corral/cluster/errors';
import { TreeCopy } from '../../../support/tree-copy.js';
import { RebootMonitor } from '../faults/reboot-monitor.js';
import { failedOperations, longestGapMs } from './latency.js';
import type { Scenario } from './scenario.js';

export const membershipScenarios: readonly Scenario[] = [
  {
    id: 'E22',
    fault:
      'members are replaced while others are killed, paused and isolated; the leader is removed',
    guarantee: 'every change completes; writes continue',
    async run(context) {
      const workload = await context.startWorkload();
      const from = systemClock.now();
      const { cluster } = context;
      const [, killed = ''] = await context.memberNames();
      await context.kill(killed);
      // Remove the killed member first, because etcd rejects a fourth member while only two are
      // running.
      await cluster.removeNode(killed);
      await cluster.addNode('central');
      await context.waitForHealthy();
      const { name: leader } = await context.waitForLeader();
      await cluster.removeNode(leader);
      await cluster.addNode('central');
      await cluster.addNode('central');
      await cluster.addNode('central');
      const [, paused = '', isolated = '', firstRemoved = '', secondRemoved = ''] =
        await context.memberNames();
      await context.pause(paused);
      await cluster.removeNode(firstRemoved);
      await cluster.heal();
      await cluster.isolate(isolated);
      await cluster.removeNode(secondRemoved);
      await cluster.heal();
      await context.waitForHealthy();
      context.recordMetric('changes', 8);
      context.recordMetric('longest write gap', longestGapMs(workload.history, { from }), 'ms', {
        max: 4_000,
      });
    },
  },
  {
    id: 'E22b',
    needsCorral: true,
    fault: 'members that never start are added one after another',
    guarantee:
      'an addition that would break the quorum is rejected; removing the members restores the cluster',
    async run(context) {
      const workload = await context.startWorkload();
      const client = await context.createClient();
      const addedIds: string[] = [];
      let rejection = 'none was rejected';
      // Keep adding members until one is rejected. Retry on "unhealthy cluster", which the cluster
      // returns until its members have been connected for five seconds.
      while (addedIds.length < 5 && /^none|unhealthy cluster/.test(rejection)) {
        // Nothing listens on this port, so the member never starts.
        await client.members.add([`http://127.0.0.1:${addedIds.length + 1}`]).then(
          ({ id }) => addedIds.push(id),
          (error: unknown) => (rejection = errorMessage(error)),
        );
        await systemClock.sleep(200);
      }
      context.recordFault(`${addedIds.length} members that never start`);
      context.check(
        'rejected with a clear error',
        /not enough started members/.test(rejection),
        rejection,
      );
      await context.waitForWrites(workload, 20);
      for (const id of addedIds) await client.members.remove(id);
    },
  },
  {
    id: 'E22c',
    needsCorral: true,
    fault: 'the peer URL of a member is changed to a wrong address, and back',
    guarantee: 'the others continue; the member catches up without a restart',
    async run(context) {
      const [leader = '', follower = '', otherFollower = ''] = await context.memberNames();
      const workload = await context.startWorkload({ through: [leader, otherFollower] });
      const client = await context.createClient([leader]);
      const { memberId } = await context.cluster.resolve(follower);
      const id = memberId ?? '';
      const peerUrls =
        (await client.members.list()).find((member) => member.id === id)?.peerUrls ?? [];
      await client.members.update(id, ['http://127.0.0.1:1']);
      context.recordFault('wrong peer address');
      await context.waitForWrites(workload, 300);
      await client.members.update(id, peerUrls);
      context.recordMetric(
        'healthy after',
        await context.measureMs(() => context.waitForHealthy()),
        'ms',
      );
    },
  },
  {
    id: 'E23',
    fault: 'a rolling restart of all nodes',
    guarantee:
      'no request fails for a client that knows all members; at most one election per restart',
    async run(context) {
      const names = await context.memberNames();
      // Use a long timeout. On a busy host a response may be slow, which must not count as a failure.
      const workload = await context.startWorkload({ timeoutMs: 30_000 });
      const from = systemClock.now();
      for (const name of names) {
        await context.cluster.act(name, 'restart');
        await context.waitForHealthy();
        await context.waitForWrites(workload, 30);
      }
      const failed = failedOperations(workload.history, { from });
      context.recordMetric('failed', failed.length, '', { max: 0 });
      context.recordElections('leader changes', context.leaders.changesSince(from), names.length);
      context.recordMetric('longest write gap', longestGapMs(workload.history, { from }), 'ms');
    },
  },
  {
    id: 'E23c',
    needsCorral: true,
    fault: 'a rolling upgrade, then another to a system whose store does not start',
    guarantee: 'only one node is down at a time; no node keeps the broken system',
    cluster: { central: 5 },
    async run(context) {
      const { cluster } = context;
      const workload = await context.startWorkload({ timeoutMs: 30_000 });
      using tree = new TreeCopy();
      await using rebootMonitor = await RebootMonitor.start(context);
      const from = systemClock.now();
      const { version, nodes } = await cluster.upgrade({ from: tree.dir });
      await context.waitForWrites(workload, 30);
      context.recordFault(`reboot of ${nodes.length} nodes`);
      context.recordMetric('nodes down at once', rebootMonitor.downNodesMax, '', { max: 1 });
      context.recordMetric('reboot lock holders', rebootMonitor.holders.length, '', {
        min: 5,
        max: 5,
      });
      context.recordMetric('longest write gap', longestGapMs(workload.history, { from }), 'ms', {
        max: 2_000,
      });

      tree.edit(
        'packages/kv-raft/src/config/version.ts',
        `export const serverVersion = '2.3.8';`,
        `export const serverVersion: string = JSON.parse('broken on purpose');`,
      );
      const upgradeError: unknown = await cluster
        .upgrade({ from: tree.dir })
        .catch((error: unknown) => error);
      context.check(
        'the broken system is rejected',
        hasErrorCode(upgradeError, 'E_UPGRADE_WORSE'),
        errorMessage(upgradeError),
      );
      const { nodes: plannedNodes } = await cluster.upgradePlan({});
      const nodesOnOtherVersion = plannedNodes
        .filter(({ was: currentVersion }) => currentVersion !== version)
        .map(({ node }) => node);
      context.check(
        'all nodes run the previous system',
        nodesOnOtherVersion.length === 0,
        nodesOnOtherVersion.join(' '),
      );
    },
  },
  {
    id: 'E23b',
    fault: 'a rolling upgrade with two versions of the store side by side',
    guarantee: 'same as E23',
    skipReason: () => 'there is one version of the store so far',
    run: () => Promise.resolve(),
  },
];
