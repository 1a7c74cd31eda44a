// A watch delivers each change once and in order, or it ends. This holds in both APIs, whatever
// happens to the member that serves it.
import { RecordedWatch, failoverTest, healBySnapshot } from 'corral/vitest';
import { describe } from 'vitest';
import { stableLeader } from '../../support/stable-leader.js';

const set = { 'snapshot-count': 100 };
const baseTest = failoverTest.extend('spec', { set });
const stableLeaderTest = failoverTest.extend('spec', { set: { ...set, ...stableLeader } });

describe.concurrent.for(['v2', 'v3'] as const)('a %s watch', (api) => {
  const test = baseTest.extend('apis', [api]);

  test('resumes on another member without a gap or a duplicate', async ({
    cluster,
    client,
    expect,
  }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const [survivor] = followers;
    const options = { api, directory: client.directory };
    using first = await RecordedWatch.open(cluster, leader, options);
    using uninterrupted = await RecordedWatch.open(cluster, survivor, options);
    await client.via(leader).put('color', 'red');
    const red = await first.waitForEvent('red');

    await cluster.kill(leader);
    await first.waitForEnd();
    await cluster.waitFor.leader({ not: leader });
    await client.via(survivor).put('color', 'green');
    using resumed = await RecordedWatch.open(cluster, survivor, {
      ...options,
      from: (first.events.at(-1) ?? red).revision + 1,
    });
    await client.via(survivor).put('color', 'blue');

    await Promise.all([resumed.waitForEvent('blue'), uninterrupted.waitForEvent('blue')]);
    expect(
      uninterrupted.values,
      `the watch at ${survivor} lost, repeated or reordered events`,
    ).toEqual(['red', 'green', 'blue']);
    await expect
      .poll(() => [...first.events, ...resumed.events], {
        message: `a watch that moved from ${leader} to ${survivor} has a gap or a duplicate`,
      })
      .toEqual(uninterrupted.events);

    // The old leader rebuilds the same history from its log.
    await cluster.heal();
    using replayed = await RecordedWatch.open(cluster, leader, { ...options, from: red.revision });
    await replayed.waitForEvent('blue');
    await expect
      .poll(() => replayed.events, {
        message: `the restarted ${leader} has another history than ${survivor}`,
      })
      .toEqual(uninterrupted.events);
  });

  test('on a deposed leader shows only committed writes', async ({ cluster, client, expect }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const options = { api, directory: client.directory };
    using atOldLeader = await RecordedWatch.open(cluster, leader, options);
    using atFollower = await RecordedWatch.open(cluster, followers[0], options);

    await cluster.isolate(leader);
    expect(
      await client.via(leader, { timeoutMs: 1_000 }).tryPut('color', 'lost'),
      `the isolated leader ${leader} acknowledged a write`,
    ).toBe(false);
    await cluster.waitFor.leader({ not: leader });
    await client.via(followers[0]).put('color', 'green');
    expect(
      atOldLeader.events,
      `the watch at the isolated ${leader} showed an uncommitted write`,
    ).toEqual([]);

    await cluster.heal();
    await client.via(followers[0]).put('color', 'blue');
    await Promise.all([atOldLeader.waitForEvent('blue'), atFollower.waitForEvent('blue')]);
    await expect
      .poll(() => atOldLeader.events, {
        message: `the watches at ${leader} and ${followers[0]} show different histories`,
      })
      .toEqual(atFollower.events);
  });

  // etcd issue 20221: such a watch got a progress notification for an older revision. A client that
  // resumed from there received old events again.
  test('that resumes on a lagging member does not go back in time', async ({
    cluster,
    client,
    expect,
  }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const [lagging] = followers;
    const options = { api, directory: client.directory };
    using first = await RecordedWatch.open(cluster, leader, options);
    await cluster.isolate(lagging);
    await client.via(leader).put('color', 'red');
    await client.via(leader).put('color', 'green');
    await client.via(leader).put('color', 'blue');
    const { revision } = await first.waitForEvent('blue');
    expect(
      await client.via(lagging).tryLocalGet('color'),
      `the isolated ${lagging} does not serve its old state`,
    ).toEqual([undefined]);

    using resumed = await RecordedWatch.open(cluster, lagging, { ...options, from: revision });
    if (api === 'v3') resumed.requestProgress();
    await cluster.heal();

    await resumed.waitForEvent('blue');
    expect(resumed.values, `the watch that resumed at ${lagging} repeated old events`).toEqual([
      'blue',
    ]);
    expect(
      resumed.progress.filter((progress) => progress.revision < revision - 1),
      `${lagging} reported progress from before the start of a watch`,
    ).toEqual([]);
  });

  // etcd issue 15271: after a snapshot, a member sent all events since the start of the watch again.
  test('stays complete when its member catches up by snapshot', async ({
    cluster,
    client,
    expect,
  }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const [lagging] = followers;
    const options = { api, directory: client.directory };
    using watch = await RecordedWatch.open(cluster, lagging, options);
    await client.via(leader).put('color', 'red');
    const red = await watch.waitForEvent('red');

    await cluster.isolate(lagging);
    await client.via(leader).put('color', 'green');
    await client.via(leader).put('color', 'blue');
    await healBySnapshot(cluster, lagging);
    // The missed events must not depend on a later write.
    await watch.waitForEvent('blue');
    await client.via(leader).put('color', 'white');

    await watch.waitForEvent('white');
    expect(
      watch.values,
      `the watch at ${lagging} lost or repeated events across a snapshot`,
    ).toEqual(['red', 'green', 'blue', 'white']);
    using replayed = await RecordedWatch.open(cluster, lagging, { ...options, from: red.revision });
    await replayed.waitForEvent('white');
    expect(replayed.values, `${lagging} replays another history after a snapshot`).toEqual(
      watch.values,
    );
  });

  test('under load survives a restart of each member', async ({
    cluster,
    startWorkload,
    expect,
  }) => {
    const workload = await startWorkload({ watchers: 3, rate: 60 });
    const { leader, followers } = await cluster.waitFor.roles();
    await workload.progress(20, 30_000);

    await cluster.kill(leader);
    await cluster.waitFor.leader({ not: leader });
    await workload.progress(20, 30_000);
    await cluster.heal();
    // A graceful stop must send the pending events before it ends the watches.
    for (const follower of followers) {
      await cluster.act(follower, 'restart');
      await workload.progress(20, 30_000);
    }

    await workload.stop();
    const { watchers = [] } = workload.history;
    expect(
      watchers.filter(({ changes }) => changes.length > 0).length,
      'a watcher received nothing while the members restarted in turn',
    ).toBeGreaterThanOrEqual(3);
  });
});

describe.concurrent('a v3 watch', () => {
  const test = baseTest.extend('apis', ['v3']);
  const options = { api: 'v3', directory: '/watched' } as const;

  test('that requires a leader ends on an isolated member', async ({ cluster, expect }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const [isolated] = followers;
    const strictOptions = { ...options, requiresLeader: true };
    using strict = await RecordedWatch.open(cluster, isolated, strictOptions);
    using ordinary = await RecordedWatch.open(cluster, isolated, options);
    using connected = await RecordedWatch.open(cluster, leader, strictOptions);

    await cluster.isolate(isolated);

    expect(
      await strict.waitForEnd(),
      `the isolated ${isolated} ended a watch for another reason than its lost leader`,
    ).toBe('etcdserver: no leader');
    expect(
      [ordinary.endReason, connected.endReason],
      `${isolated} ended an ordinary watch, or ${leader} one that has a leader`,
    ).toEqual([undefined, undefined]);
  });

  // etcd issue 15220: a requested notification overtook the events, so a client that resumed from its
  // revision lost them.
  stableLeaderTest.extend('apis', ['v3'])(
    'reports progress only after the events up to that revision',
    async ({ cluster, expect }) => {
      const { leader, followers } = await cluster.waitFor.roles();
      await using v3 = await cluster.etcd3({ node: leader });
      // The backlog exceeds what a member sends in one response.
      const value = 'x'.repeat(100_000);
      const { revision: from } = await v3.put('/watched/0', value);
      for (let i = 1; i < 20; i++) await v3.put(`/watched/${i}`, value);
      await cluster.waitFor.converged({ api: 'v3' });

      for (const member of [leader, ...followers]) {
        using watch = await RecordedWatch.open(cluster, member, { ...options, from });
        await expect
          .poll(
            () => {
              watch.requestProgress();
              return watch.progress.length;
            },
            { message: `${member} does not answer a progress request` },
          )
          .toBeGreaterThan(0);
        expect(watch.progress[0], `${member} reported progress ahead of its events`).toEqual({
          revision: from + 19,
          eventCount: 20,
        });
        expect(
          watch.events.map(({ key }) => Number(key)),
          `the watch at ${member} lost, repeated or reordered events`,
        ).toEqual([...Array(20).keys()]);
      }
    },
  );
});

describe.concurrent('a v2 watch', () => {
  const test = stableLeaderTest.extend('apis', ['v2']);

  test('ends if a snapshot skips more events than the history holds', async ({
    cluster,
    expect,
  }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const [lagging] = followers;
    await using v2 = await cluster.client({ node: leader });
    const options = { api: 'v2', directory: '/watched' } as const;
    using watch = await RecordedWatch.open(cluster, lagging, options);

    await cluster.isolate(lagging);
    const missed = await v2.keys.set('/watched/color', 'red');
    // The history holds 1,000 events.
    for (let batch = 0; batch < 21; batch++)
      await Promise.all(Array.from({ length: 50 }, () => v2.keys.set('/other', '')));
    await healBySnapshot(cluster, lagging);

    await watch.waitForEnd();
    const from = missed.node.modifiedIndex;
    using resumed = await RecordedWatch.open(cluster, lagging, { ...options, from });
    expect(
      resumed.endReason,
      `${lagging} did not reject a watch whose events it no longer has`,
    ).toContain('"errorCode":401');
  });
});
