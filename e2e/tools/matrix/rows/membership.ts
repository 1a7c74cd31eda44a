// Scenarios with membership changes during faults, rolling restarts and rolling upgrades.
import { errorMessage, systemClock } from '@corral/kit';
import { hasErrorCode } from '@corral/cluster/errors';
import { TreeCopy } from '../../../support/tree-copy.js';
import { Turns } from '../means/turns.js';
import { failures, longestGapMs } from './latency.js';
import type { Row } from './row.js';

export const membership: readonly Row[] = [
  {
    id: 'E22',
    fault:
      'members are replaced while others are killed, paused and cut off; the leader is removed',
    promise: 'each change is done; writes go on',
    async run(stage) {
      const load = await stage.load();
      const from = systemClock.now();
      const { cluster, world } = stage;
      const [, dead = ''] = await stage.names();
      await stage.kill(dead);
      // Remove the killed member first, because etcd refuses to add a fourth member while only two
      // are running.
      await cluster.removeNode(dead);
      await cluster.addNode('central');
      await world.healthy();
      const { name: leader } = await world.leader();
      await cluster.removeNode(leader);
      await cluster.addNode('central');
      await cluster.addNode('central');
      await cluster.addNode('central');
      const [, paused = '', cut = '', extra = '', another = ''] = await stage.names();
      await stage.pause(paused);
      await cluster.removeNode(extra);
      await cluster.heal();
      await cluster.isolate(cut);
      await cluster.removeNode(another);
      await cluster.heal();
      await world.healthy();
      stage.saw('changes', 8);
      stage.saw('no write for', longestGapMs(load.history, { from }), 'ms', { most: 4_000 });
    },
  },
  {
    id: 'E22b',
    needsCorral: true,
    fault: 'members are added that never come, one after another',
    promise: 'refused before it costs the quorum; once they are removed all is as before',
    async run(stage) {
      const load = await stage.load();
      const client = await stage.world.client();
      const added: string[] = [];
      let refusal = 'none was refused';
      // Retry on "unhealthy cluster". The cluster rejects changes until its members have been
      // connected for five seconds.
      while (added.length < 5 && /^none|unhealthy cluster/.test(refusal)) {
        // Nothing listens on this port, so the member never starts.
        await client.members.add([`http://127.0.0.1:${added.length + 1}`]).then(
          ({ id }) => added.push(id),
          (error: unknown) => (refusal = errorMessage(error)),
        );
        await systemClock.sleep(200);
      }
      stage.broke(`${added.length} members that never come`);
      stage.holds('refused in clear words', /not enough started members/.test(refusal), refusal);
      await stage.progress(load, 20);
      for (const id of added) await client.members.remove(id);
    },
  },
  {
    id: 'E22c',
    needsCorral: true,
    fault: 'a member is moved to an address where it is not, and back',
    promise: 'the others go on; it catches up without a restart',
    async run(stage) {
      const [leader = '', follower = '', other = ''] = await stage.names();
      const load = await stage.load({ through: [leader, other] });
      const client = await stage.world.client([leader]);
      const { memberId } = await stage.cluster.resolve(follower);
      const id = memberId ?? '';
      const urls = (await client.members.list()).find((member) => member.id === id)?.peerUrls ?? [];
      await client.members.update(id, ['http://127.0.0.1:1']);
      stage.broke('wrong peer address');
      await stage.progress(load, 300);
      await client.members.update(id, urls);
      stage.saw('healthy after', await stage.time(() => stage.world.healthy()), 'ms');
    },
  },
  {
    id: 'E23',
    fault: 'every node restarted, one after another',
    promise: 'no request of a client that knows them all fails; one election each at most',
    async run(stage) {
      const names = await stage.names();
      // Use a long timeout. On a busy host a response may be slow, which must not count as a failure.
      const load = await stage.load({ timeoutMs: 30_000 });
      const from = systemClock.now();
      for (const name of names) {
        await stage.cluster.act(name, 'restart');
        await stage.world.healthy();
        await stage.progress(load, 30);
      }
      const failed = failures(load.history, { from });
      stage.saw('failed', failed.length, '', { most: 0 });
      stage.lasts('changes of leader', stage.leaders.changesSince(from), names.length);
      stage.saw('no write for', longestGapMs(load.history, { from }), 'ms');
    },
  },
  {
    id: 'E23c',
    needsCorral: true,
    fault: 'every node boots from another system, and then from one whose store does not start',
    promise: 'one node is away at a time; the bad system is on no node',
    cluster: { central: 5 },
    async run(stage) {
      const { cluster } = stage;
      const load = await stage.load({ timeoutMs: 30_000 });
      using tree = new TreeCopy();
      await using turns = await Turns.watch(stage);
      const from = systemClock.now();
      const { version, nodes } = await cluster.upgrade({ from: tree.folder });
      await stage.progress(load, 30);
      stage.broke(`reboot of ${nodes.length} nodes`);
      stage.saw('nodes away at once', turns.awayMost, '', { most: 1 });
      stage.saw('turns with the reboot lock', turns.holders.length, '', { least: 5, most: 5 });
      stage.saw('no write for', longestGapMs(load.history, { from }), 'ms', { most: 2_000 });

      tree.edit(
        'packages/kv-raft/src/config/version.ts',
        `export const serverVersion = '2.3.8';`,
        `export const serverVersion: string = JSON.parse('broken on purpose');`,
      );
      const failure: unknown = await cluster
        .upgrade({ from: tree.folder })
        .catch((e: unknown) => e);
      stage.holds(
        'a bad system is refused',
        hasErrorCode(failure, 'E_UPGRADE_WORSE'),
        errorMessage(failure),
      );
      const { nodes: after } = await cluster.upgradePlan({});
      const others = after.filter(({ was }) => was !== version).map(({ node }) => node);
      stage.holds('all nodes have the system before', others.length === 0, others.join(' '));
    },
  },
  {
    id: 'E23b',
    fault: 'the same with two versions of the store side by side',
    promise: 'as E23',
    missing: () => 'there is one version of the store so far',
    run: () => Promise.resolve(),
  },
];
