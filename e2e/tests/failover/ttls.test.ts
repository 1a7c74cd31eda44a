// A v2 key with a TTL expires once, at the same index on every member, and not before its time.
import { RecordedWatch, expect, failoverTest, saveSnapshots } from 'corral/vitest';
import { stableLeader } from '../../support/stable-leader.js';

const set = { 'snapshot-count': 100 };
const v2Test = failoverTest.extend('apis', ['v2']);
const test = v2Test.extend('spec', { set }).concurrent;
const stableLeaderTest = v2Test.extend('spec', { set: { ...set, ...stableLeader } }).concurrent;
const watched = { api: 'v2', directory: '/ttl' } as const;

test('a new leader expires the keys that are due, and no others', async ({ cluster }) => {
  const { leader, followers } = await cluster.waitFor.roles();
  await using v2 = await cluster.client({ node: followers[0] });
  using watch = await RecordedWatch.open(cluster, followers[0], watched);
  using otherWatch = await RecordedWatch.open(cluster, followers[1], watched);
  await v2.keys.set('/ttl/refreshed', 'kept', { ttl: 5 });
  await v2.keys.set('/ttl/refreshed', undefined, { ttl: 600, refresh: true, prevExist: true });
  await v2.keys.set('/ttl/permanent', 'old', { ttl: 5 });
  await v2.keys.set('/ttl/permanent', 'kept');
  await v2.keys.set('/ttl/directory', undefined, { ttl: 5, dir: true });
  await v2.keys.set('/ttl/directory/child', 'gone');
  const sentAt = Date.now();
  await v2.keys.set('/ttl/key', 'gone', { ttl: 5 });

  await cluster.kill(leader);

  const expiry = await watch.waitForEvent({ type: 'expire', key: 'key' });
  expect(
    Date.now() - sentAt,
    `a key expired early on ${followers[0]} after ${leader} died`,
  ).toBeGreaterThanOrEqual(5_000);
  expect(
    await otherWatch.waitForEvent({ type: 'expire', key: 'key' }),
    `${followers.join(' and ')} expired a key at different indexes`,
  ).toEqual(expiry);
  const expiries = watch.events.filter(({ type }) => type === 'expire');
  expect(
    expiries.map(({ key }) => key),
    `${followers[0]} did not expire exactly the due keys, in order`,
  ).toEqual(['directory', 'key']);
  const { node } = await v2.keys.get('/ttl', { quorum: true, recursive: true, sorted: true });
  expect(
    node.nodes,
    `${followers[0]} did not keep exactly the keys whose TTL was refreshed or removed`,
  ).toMatchObject([
    { key: '/ttl/permanent', value: 'kept', expiration: undefined },
    { key: '/ttl/refreshed', value: 'kept' },
  ]);
});

test('a key keeps its expiration time across a restart of all members', async ({ cluster }) => {
  await using v2 = await cluster.client();
  const inSnapshot = await v2.keys.set('/ttl/long-in-snapshot', '', { ttl: 600 });
  await v2.keys.set('/ttl/short-in-snapshot', '', { ttl: 5 });
  await saveSnapshots(cluster);
  const inLog = await v2.keys.set('/ttl/long-in-log', '', { ttl: 600 });
  const last = await v2.keys.set('/ttl/short-in-log', '', { ttl: 5 });

  await cluster.kill('all');
  await cluster.heal();

  const { leader, followers } = await cluster.waitFor.roles();
  for (const node of [leader, ...followers]) {
    const from = last.node.modifiedIndex;
    using watch = await RecordedWatch.open(cluster, node, { ...watched, from });
    await watch.waitForEvent({ type: 'expire', key: 'short-in-log' });
    await using member = await cluster.client({ node });
    expect(
      (await member.keys.get('/ttl', { sorted: true })).node.nodes,
      `${node} changed expiration times at its restart`,
    ).toMatchObject(
      [inLog, inSnapshot].map(({ node: { key, expiration } }) => ({ key, expiration })),
    );
  }
});

stableLeaderTest('a follower whose clock is ahead does not expire keys', async ({ cluster }) => {
  const { leader, followers } = await cluster.waitFor.roles();
  const [ahead] = followers;
  await using v2 = await cluster.client({ node: leader });
  using watch = await RecordedWatch.open(cluster, ahead, watched);
  await v2.keys.set('/ttl/long', '', { ttl: 600 });

  await cluster.shiftClock(ahead, { offsetMs: 3_600_000 });
  await v2.keys.set('/ttl/short', '', { ttl: 2 });

  await watch.waitForEvent({ type: 'expire', key: 'short' });
  await using member = await cluster.client({ node: ahead });
  expect(
    (await member.keys.get('/ttl')).node.nodes,
    `the follower ${ahead} expired a key by its own clock`,
  ).toMatchObject([{ key: '/ttl/long' }]);
});
