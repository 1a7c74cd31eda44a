// A v3 lease lasts at least for its TTL after each acknowledged renewal. Then it expires, and takes
// exactly its own keys with it.
import {
  RecordedWatch,
  TrackedLease,
  failoverTest,
  healBySnapshot,
  repeatSetUp,
  saveSnapshots,
} from 'corral/vitest';
import { describe } from 'vitest';
import { stableLeader } from '../../support/stable-leader.js';
import { expectRejection } from './support/assertions.js';

const set = { 'snapshot-count': 100 };
const test = failoverTest.extend('spec', { set }).extend('apis', ['v3']);
const stableLeaderTest = test.extend('spec', { set: { ...set, ...stableLeader } });
const corralTest = test.extend('spec', { set, store: 'corral' });
const quickTest = test.extend('spec', { set, store: 'corral', failover: 'quick' });

/** In seconds. Long enough that a busy machine does not miss the renewals. */
const ttl = 5;
/** A new leader adds an election timeout to the TTL, and checks for expired leases every 500 ms. */
const beyondTtlMs = ttl * 1_000 + 2_000;

describe.concurrent('a lease', () => {
  test('that is renewed via a follower outlives the leader, and then expires', async ({
    cluster,
    expect,
  }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    await using v3 = await cluster.etcd3({ node: followers[0] });
    const lease = await TrackedLease.grant(v3, 'renewed', ttl);
    const abandoned = await TrackedLease.grant(v3, 'abandoned', ttl);

    await cluster.kill(leader);
    await Promise.all([lease.keepAlive(v3, beyondTtlMs), abandoned.waitForExpiry(v3)]);

    expect(
      await v3.get('renewed'),
      `a lease that was renewed via ${followers[0]} lost its key when ${leader} died`,
    ).toMatchObject({ lease: lease.id });
    await lease.waitForExpiry(v3);
  });

  test('is not revoked by an old leader that missed its renewals', async ({ cluster, expect }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    await using v3 = await cluster.etcd3({ node: followers[0] });
    const lease = await TrackedLease.grant(v3, 'renewed', ttl);

    await cluster.pause(leader);
    await cluster.waitFor.leader({ not: leader });
    await lease.keepAlive(v3, lease.ttlMs);
    // The old leader wakes up with a lease that is overdue by its own clock.
    await Promise.all([cluster.heal(), lease.keepAlive(v3, 2_000)]);

    await cluster.waitFor.roles();
    expect(
      await v3.get('renewed'),
      `the old leader ${leader} revoked a lease that was renewed via ${followers[0]}`,
    ).toMatchObject({ lease: lease.id });
  });

  test('gets a full TTL after an outage in which nobody could renew it', async ({
    cluster,
    expect,
  }) => {
    await using v3 = await cluster.etcd3();
    const lease = await TrackedLease.grant(v3, 'held', ttl);

    await cluster.loseLeader();
    await expect
      .poll(() => lease.isOverdue, { message: 'the TTL did not pass during the outage' })
      .toBe(true);
    const healedAt = performance.now();
    await cluster.heal();

    await lease.waitForExpiry(v3);
    expect(
      performance.now() - healedAt,
      'the new leader did not give a lease its full TTL after the outage',
    ).toBeGreaterThanOrEqual(lease.ttlMs);
  });

  stableLeaderTest(
    'reaches a member by snapshot, with its TTL and its keys',
    async ({ cluster, client, expect }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      const [lagging] = followers;
      await using v3 = await cluster.etcd3({ node: leader });
      await using member = await cluster.etcd3({ node: lagging });
      const revoked = await TrackedLease.grant(v3, 'revoked', 600);
      expect(await member.get('revoked'), `${lagging} lacks a leased key`).toBeDefined();

      await cluster.isolate(lagging);
      await v3.call('leaseRevoke', { id: revoked.id });
      const { id } = await TrackedLease.grant(v3, 'held', 600);
      await healBySnapshot(cluster, lagging);
      await client.via(lagging).get('ready');

      const status = await member.call('leaseTimeToLive', { id, keys: true });
      expect(
        status,
        `${lagging} did not restore a lease's TTL and keys from the snapshot`,
      ).toMatchObject({ grantedTtl: 600, keys: ['held'] });
      expect(status.ttl, `${lagging} shortened a lease from the snapshot`).toBeGreaterThan(400);
      expect(
        (await member.call('leaseLeases', {})).leases,
        `${lagging} has other leases than the snapshot`,
      ).toEqual([{ id }]);
      await v3.call('leaseRevoke', { id });
      expect(
        await member.get('held'),
        `${lagging} keeps the key of a revoked lease`,
      ).toBeUndefined();
    },
  );
});

describe.concurrent("a lease in Corral's etcd", () => {
  // In etcd, a leader renews a lease in its own memory, until it notices that it has lost its quorum.
  corralTest(
    'cannot be renewed or queried at an isolated leader',
    async ({ cluster, client, expect }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      await using oldLeader = await cluster.etcd3({ node: leader, timeoutMs: 1_000 });
      await using v3 = await cluster.etcd3({ node: followers[0] });
      const lease = await TrackedLease.grant(v3, 'held', 600);
      await lease.keepAlive(oldLeader, 0);

      await cluster.isolate(leader);
      expect(await lease.tryRenew(oldLeader), `the isolated leader ${leader} renewed a lease`).toBe(
        false,
      );
      await cluster.waitFor.leader({ not: leader });
      await client.via(followers[0]).get('ready');
      await v3.call('leaseRevoke', { id: lease.id });
      await expectRejection(
        oldLeader.call('leaseTimeToLive', { id: lease.id }),
        /./,
        `the isolated leader ${leader} reported the TTL of a revoked lease`,
      );

      await cluster.heal();
      await client.via(leader).get('ready');
      await expectRejection(
        lease.keepAlive(oldLeader, 0),
        new RegExp(`the lease of held ended .*via ${leader}`),
        `${leader} renewed a revoked lease`,
      );
    },
  );

  // Only Corral's etcd supports clock faults.
  corralTest('does not depend on the wall clock', async ({ cluster, expect }) => {
    await using v3 = await cluster.etcd3();
    await TrackedLease.grant(v3, 'long', 600);
    const short = await TrackedLease.grant(v3, 'short', 3);

    await cluster.shiftClock('all', { offsetMs: 3_600_000 });

    await short.waitForExpiry(v3);
    expect(
      await v3.get('long'),
      "a lease expired early when all members' clocks jumped",
    ).toBeDefined();
  });
});

// By default, each new leader restarts all TTLs, which hides a TTL that a restart has lost. With quick
// failover, a new leader relies on the times that it has restored.
describe.concurrent.for([
  { mode: 'default', test },
  { mode: 'quick', test: quickTest },
])('with $mode failover, a lease', ({ test: modeTest }) => {
  modeTest(
    'survives a restart of all members, and expires with its keys',
    async ({ cluster, expect }) => {
      await using v3 = await cluster.etcd3();
      const long = await TrackedLease.grant(v3, '/leased/long', 600);
      const { lease, revision } = await repeatSetUp(
        'the members to die before the lease is due',
        async () => {
          const short = await TrackedLease.grant(v3, '/leased/first', 8);
          await v3.put('/leased/second', '', { lease: short.id });
          await v3.put('/leased/moved', '', { lease: short.id });
          await v3.put('/leased/detached', '', { lease: short.id });
          const detached = await v3.put('/leased/detached', '');
          await saveSnapshots(cluster);
          await v3.put('/leased/moved', '', { lease: long.id });

          await cluster.kill('all');
          const { isOverdue } = short;
          await cluster.heal();
          return !isOverdue && { lease: short, revision: detached.revision };
        },
      );

      await lease.waitForExpiry(v3);
      const { kvs } = await v3.list({ prefix: '/leased/' });
      expect(
        kvs.map(({ key, lease: id }) => [key, id]),
        'a lease did not take exactly its own keys with it after all members restarted',
      ).toEqual([
        ['/leased/detached', 0n],
        ['/leased/long', long.id],
        ['/leased/moved', long.id],
      ]);
      const options = { api: 'v3', directory: '/leased', from: revision } as const;
      using watch = await RecordedWatch.open(cluster, 'n1', options);
      const first = await watch.waitForEvent({ type: 'delete', key: 'first' });
      const second = await watch.waitForEvent({ type: 'delete', key: 'second' });
      expect(second.revision, 'n1 deleted the keys of one lease in separate revisions').toBe(
        first.revision,
      );
    },
  );
});
