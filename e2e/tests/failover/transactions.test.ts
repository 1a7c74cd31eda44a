// Transactions and conditional writes are atomic, see the latest data, and are applied at most once.
import { RecordedWatch, TrackedLease, connectGrpc, failoverTest, repeatSetUp } from 'corral/vitest';
import { describe } from 'vitest';
import { stableLeader } from '../../support/stable-leader.js';

describe.concurrent('at a lagging follower', () => {
  const test = failoverTest.extend('spec', { set: stableLeader });
  const v2Test = test.extend('apis', ['v2']);
  const v3Test = test.extend('apis', ['v3']);

  v2Test('a compare-and-swap sees the latest value', async ({ cluster, expect }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    await using v2 = await cluster.client({ node: leader });
    await using lagging = await cluster.client({ node: followers[0] });
    const red = await lagging.keys.set('/color', 'red');
    await cluster.slow(leader, followers[0], { delayMs: 300 });

    await v2.keys.set('/color', 'green');
    const prevIndex = red.node.modifiedIndex;
    const results = await Promise.allSettled([
      lagging.keys.set('/color', 'stale', { prevValue: 'red' }),
      lagging.keys.set('/color', 'stale', { prevIndex }),
      lagging.keys.delete('/color', { prevValue: 'red' }),
      lagging.keys.delete('/color', { prevIndex }),
      lagging.keys.set('/color', 'stale', { prevExist: false }),
      lagging.keys.set('/color', 'blue', { prevValue: 'green' }),
    ]);

    expect(
      results,
      `the lagging ${followers[0]} did not compare with the latest value`,
    ).toMatchObject([
      ...[101, 101, 101, 101, 105].map((errorCode) => ({ reason: { errorCode } })),
      { value: { action: 'compareAndSwap', prevNode: { value: 'green' } } },
    ]);
  });

  v3Test(
    'a transaction sees the latest value, even if it only reads',
    async ({ cluster, expect }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      await using v3 = await cluster.etcd3({ node: leader });
      await using lagging = await cluster.etcd3({ node: followers[0] });
      await lagging.put('color', 'red');
      await cluster.slow(leader, followers[0], { delayMs: 300 });

      await v3.put('color', 'green');
      const isRed = { if: [{ key: 'color', value: 'red' }], else: [{ get: 'color' }] };
      const results = await Promise.all([
        lagging.txn(isRed),
        lagging.txn({ ...isRed, then: [{ put: 'color', value: 'stale' }] }),
        lagging.txn({ ...isRed, else: [{ get: 'color' }, { put: 'seen', value: 'green' }] }),
      ]);

      for (const {
        succeeded,
        results: [read],
      } of results)
        expect(
          [succeeded, read?.kvs[0]?.value],
          `a transaction at the lagging ${followers[0]} saw a stale value`,
        ).toEqual([false, 'green']);
      expect(
        await v3.get('seen'),
        `${leader} lacks the write of a transaction at ${followers[0]}`,
      ).toMatchObject({ value: 'green' });
    },
  );
});

// With quick failover, a follower sends its pending writes to the new leader again.
describe.concurrent.for([
  { mode: 'default', spec: {} },
  { mode: 'quick', spec: { store: 'corral', failover: 'quick' } },
] as const)('with $mode failover, a write that commits just before the leader dies', ({ spec }) => {
  for (const api of ['v2', 'v3'] as const) {
    const test = failoverTest.extend('spec', spec).extend('apis', [api]);

    test(`is applied once in ${api}`, async ({ cluster, client, expect }) => {
      await repeatSetUp('the leader to die before the follower responds', async (attempt) => {
        await cluster.heal();
        const directory = `/once-${attempt}`;
        const { leader, followers } = await cluster.waitFor.roles();
        const [forwarder, other] = followers;
        await using v2 = await cluster.client({ node: forwarder });
        await using v3 = await cluster.etcd3({ node: forwarder });
        const write = (keys: readonly string[]): Promise<unknown> =>
          api === 'v2'
            ? Promise.all(keys.map((key) => v2.keys.set(`${directory}/${key}`, '')))
            : v3.txn({ then: keys.map((key) => ({ put: `${directory}/${key}`, value: '' })) });
        using watch = await RecordedWatch.open(cluster, other, { api, directory });

        // The follower's write reaches the leader, but the leader dies before the follower hears of it.
        await cluster.slow(leader, forwarder, { delayMs: 600 });
        const response = Promise.allSettled([write(['a', 'b'])]);
        await Promise.all([watch.waitForEvent({ key: 'a' }), watch.waitForEvent({ key: 'b' })]);
        await Promise.all([cluster.resetConnections(leader, forwarder), cluster.kill(leader)]);
        const isPending =
          (await Promise.race([response, Promise.resolve('pending')])) === 'pending';

        // The follower finds its write in the new leader's log.
        expect(
          await response,
          `${forwarder} failed a write that committed before ${leader} died`,
        ).toMatchObject([{ status: 'fulfilled' }]);
        await cluster.waitFor.leader({ not: leader });
        await client.via(forwarder).get('ready');
        await write(['marker']);
        await watch.waitForEvent({ key: 'marker' });
        expect(
          watch.events.map(({ key }) => key).toSorted(),
          `a write via ${forwarder} was not applied exactly once on ${other}`,
        ).toEqual(['a', 'b', 'marker']);
        if (api === 'v3')
          expect(watch.events[0]?.revision, `${other} split a transaction into two revisions`).toBe(
            watch.events[1]?.revision,
          );
        return isPending;
      });
    });
  }
});

describe.concurrent('across a failover', () => {
  const v3Test = failoverTest.extend('apis', ['v3']);

  v3Test(
    'a lock keeps its holder, and then goes to the next in line',
    async ({ cluster, client, expect }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      await using v3 = await cluster.etcd3({ node: followers[0] });
      using holder = await connectGrpc(cluster, followers[0]);
      using waiter = await connectGrpc(cluster, followers[1]);
      const holderLease = await TrackedLease.grant(v3, 'holder', 600);
      const waiterLease = await TrackedLease.grant(v3, 'waiter', 600);
      const { key } = await holder.call('lock', { name: 'lock', lease: holderLease.id });
      const waiting = Promise.allSettled([
        waiter.call('lock', { name: 'lock', lease: waiterLease.id }),
      ]);
      await expect
        .poll(async () => (await v3.list({ prefix: 'lock/' })).count, {
          message: `the client at ${followers[1]} did not queue for the lock`,
        })
        .toBe(2);
      await client.via(followers[1]).put('ready', 'before');

      await cluster.kill(leader);
      await cluster.waitFor.leader({ not: leader });
      await client.via(followers[1]).put('ready', 'after');
      await client.via(followers[0]).get('ready');
      expect(
        await Promise.race([waiting, Promise.resolve('waiting')]),
        `the client at ${followers[1]} stopped waiting for a held lock when ${leader} died`,
      ).toBe('waiting');

      await holder.call('unlock', { key });
      expect(
        await waiting,
        `the client at ${followers[1]} did not get the released lock`,
      ).toMatchObject([{ status: 'fulfilled' }]);
    },
  );
});
