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
      'members are replaced while others are killed, paused and cut off; the leader is removed',
    guarantee: 'each change is done; writes go on',
    async run(context) {
      const workload = await context.startWorkload();
      const from = systemClock.now();
      const { cluster, fixture } = context;
      const [, killed = ''] = await context.memberNames();
      await context.kill(killed);
      // Remove the killed member first, because etcd refuses to add a fourth member while only two
      // are running.
      await cluster.removeNode(killed);
      await cluster.addNode('central');
      await fixture.waitForHealthy();
      const { name: leader } = await fixture.waitForLeader();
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
      await fixture.waitForHealthy();
      context.recordMetric('changes', 8);
      context.recordMetric('no write for', longestGapMs(workload.history, { from }), 'ms', {
        max: 4_000,
      });
    },
  },
  {
    id: 'E22b',
    needsCorral: true,
    fault: 'members are added that never come, one after another',
    guarantee: 'refused before it costs the quorum; once they are removed all is as before',
    async run(context) {
      const workload = await context.startWorkload();
      const client = await context.fixture.createClient();
      const addedIds: string[] = [];
      let rejection = 'none was refused';
      // Retry on "unhealthy cluster". The cluster rejects changes until its members have been
      // connected for five seconds.
      while (addedIds.length < 5 && /^none|unhealthy cluster/.test(rejection)) {
        // Nothing listens on this port, so the member never starts.
        await client.members.add([`http://127.0.0.1:${addedIds.length + 1}`]).then(
          ({ id }) => addedIds.push(id),
          (error: unknown) => (rejection = errorMessage(error)),
        );
        await systemClock.sleep(200);
      }
      context.recordFault(`${addedIds.length} members that never come`);
      context.check(
        'refused in clear words',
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
    fault: 'a member is moved to an address where it is not, and back',
    guarantee: 'the others go on; it catches up without a restart',
    async run(context) {
      const [leader = '', follower = '', otherFollower = ''] = await context.memberNames();
      const workload = await context.startWorkload({ through: [leader, otherFollower] });
      const client = await context.fixture.createClient([leader]);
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
        await context.measureMs(() => context.fixture.waitForHealthy()),
        'ms',
      );
    },
  },
  {
    id: 'E23',
    fault: 'every node restarted, one after another',
    guarantee: 'no request of a client that knows them all fails; one election each at most',
    async run(context) {
      const names = await context.memberNames();
      // Use a long timeout. On a busy host a response may be slow, which must not count as a failure.
      const workload = await context.startWorkload({ timeoutMs: 30_000 });
      const from = systemClock.now();
      for (const name of names) {
        await context.cluster.act(name, 'restart');
        await context.fixture.waitForHealthy();
        await context.waitForWrites(workload, 30);
      }
      const failed = failedOperations(workload.history, { from });
      context.recordMetric('failed', failed.length, '', { max: 0 });
      context.recordElections(
        'changes of leader',
        context.leaders.changesSince(from),
        names.length,
      );
      context.recordMetric('no write for', longestGapMs(workload.history, { from }), 'ms');
    },
  },
  {
    id: 'E23c',
    needsCorral: true,
    fault: 'every node boots from another system, and then from one whose store does not start',
    guarantee: 'one node is away at a time; the bad system is on no node',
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
      context.recordMetric('nodes away at once', rebootMonitor.downNodesMax, '', { max: 1 });
      context.recordMetric('turns with the reboot lock', rebootMonitor.holders.length, '', {
        min: 5,
        max: 5,
      });
      context.recordMetric('no write for', longestGapMs(workload.history, { from }), 'ms', {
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
        'a bad system is refused',
        hasErrorCode(upgradeError, 'E_UPGRADE_WORSE'),
        errorMessage(upgradeError),
      );
      const { nodes: plannedNodes } = await cluster.upgradePlan({});
      const nodesOnOtherVersion = plannedNodes
        .filter(({ was: currentVersion }) => currentVersion !== version)
        .map(({ node }) => node);
      context.check(
        'all nodes have the system before',
        nodesOnOtherVersion.length === 0,
        nodesOnOtherVersion.join(' '),
      );
    },
  },
  {
    id: 'E23b',
    fault: 'the same with two versions of the store side by side',
    guarantee: 'as E23',
    skipReason: () => 'there is one version of the store so far',
    run: () => Promise.resolve(),
  },
];
