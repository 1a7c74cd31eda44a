// Tests quorum behavior under partitions, the loss of a majority, a paused leader and the loss of
// two of five members.
import { findWriteGaps } from '@corral/checker';
import type { ClusterStatus } from '@corral/cluster';
import { describe, expect, it } from 'vitest';
import { World, centralNames } from '../../support/world.js';

function commitOf(status: ClusterStatus, name: string): number {
  return status.nodes.find((node) => node.name === name)?.raft?.commit ?? Infinity;
}

describe('quorum', () => {
  it('lets a partitioned follower catch up after the partition heals', async () => {
    await using world = await World.share({ workers: 0 });
    const [leader = '', first = '', second = ''] = centralNames(await world.cluster.status());
    const load = await world.load([leader, first]);

    await world.cluster.partition([second], [leader, first]);
    await load.progress(40, 10_000);
    const behind = commitOf(await world.cluster.status(), second);
    const ahead = commitOf(await world.cluster.status(), leader);
    await world.cluster.heal();
    await load.halt();
    const client = await world.client([leader]);
    await client.keys.set('/healed', 'yes');

    await world.everywhere('/healed', 'yes');
    expect(ahead - behind).toBeGreaterThan(20);
    await world.expectNothingLost(load);
  });

  it('rejects writes with a clear error but serves local reads without a quorum', async () => {
    await using world = await World.share({ workers: 0 });
    const [leader = '', first = '', second = ''] = centralNames(await world.cluster.status());
    const before = await world.client();
    await before.keys.set('/kept', 'value');
    await world.everywhere('/kept', 'value');
    const load = await world.load([leader, first, second]);
    await load.progress(20, 10_000);

    await world.cluster.kill(leader);
    await world.cluster.kill(first);
    const alone = await world.client([second], 9_000);
    const refused = await alone.keys.set('/refused', 'x').catch((error: unknown) => error as Error);
    const local = await alone.keys.get('/kept');
    const { state } = await world.cluster.status();
    await world.cluster.heal();
    await world.healthy();
    const after = await world.client();
    await after.keys.set('/back', 'yes');
    await load.progress(20, 15_000);
    await load.halt();

    expect(refused).toBeInstanceOf(Error);
    expect((refused as Error).message).toMatch(/no leader|timed out/);
    expect(local.node.value).toBe('value');
    expect(state).toBe('no-quorum');
    await world.expectNothingLost(load);
  });

  it('acknowledges no write during a no-leader fault, although all members run', async () => {
    await using world = await World.share({ workers: 0 });
    const { cluster } = world;
    const load = await world.load();
    await load.progress(20, 10_000);

    await cluster.loseLeader();
    const { nodes } = await world.until(
      (status) => (status.leader === null ? status : undefined),
      'the cluster to have no leader',
    );
    const before = load.counts.acknowledged;
    const client = await world.client(undefined, 1_000);
    const refused = await client.keys.set('/refused', 'x').catch((error: unknown) => error);
    const during = load.counts.acknowledged - before;
    await cluster.heal();
    await world.healthy();
    await load.progress(20, 15_000);

    // Check all gaps, not only the longest. A busy host or a second election after the heal may
    // cause a longer one.
    const gaps = findWriteGaps(await load.stop(20_000));
    expect(nodes.map(({ state }) => state)).toEqual(nodes.map(() => 'running'));
    expect(refused).toBeInstanceOf(Error);
    expect(during, 'acknowledged without a leader').toBe(0);
    expect(gaps.map(({ fault }) => fault?.text)).toContain('no leader');
    await world.expectNothingLost(load);
  });

  it('keeps serving clients of the followers while the leader is paused', async () => {
    await using world = await World.share({ workers: 0 });
    const [leader = '', ...followers] = centralNames(await world.cluster.status());
    const load = await world.load(followers);
    await load.progress(30, 10_000);

    await world.cluster.pause('leader');
    await load.progress(30, 8_000);
    await world.cluster.heal({ node: leader });
    await world.healthy();
    await load.halt();

    const check = await world.expectNothingLost(load);
    expect(check.unknown).toBe(0);
  });

  it('keeps serving requests after two of five members are killed', async () => {
    await using world = await World.share({ central: 5, workers: 0 });
    const [leader = '', first = '', ...others] = centralNames(await world.cluster.status());
    const load = await world.load(others);
    await load.progress(30, 10_000);

    await world.cluster.kill(leader);
    await world.cluster.kill(first);
    await load.progress(30, 10_000);
    await load.halt();

    await world.expectNothingLost(load);
  });
});
