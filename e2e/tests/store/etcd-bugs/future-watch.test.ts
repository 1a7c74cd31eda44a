// etcd issue 20221: a snapshot moved the start of a watch back to the snapshot's revision. The failover
// tests cover the other half of that issue, which concerns progress notifications.
import { RecordedWatch, expect, failoverTest, healBySnapshot } from 'corral/vitest';
import { stableLeader } from '../../../support/stable-leader.js';

const test = failoverTest
  .extend('spec', { set: { 'snapshot-count': 100, ...stableLeader } })
  .extend('apis', ['v3']);

test('a watch from a future revision gets no older events after a snapshot', async ({
  cluster,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  const [lagging] = followers;
  await using v3 = await cluster.etcd3({ node: leader });
  const options = { api: 'v3', directory: '/watched' } as const;
  const { revision } = await v3.put('/watched/color', 'red');
  const from = revision + 3;
  using future = await RecordedWatch.open(cluster, lagging, { ...options, from });
  using current = await RecordedWatch.open(cluster, lagging, { ...options, from: revision + 1 });

  await cluster.isolate(lagging);
  await v3.put('/watched/color', 'green');
  await healBySnapshot(cluster, lagging);
  // This event shows that the member has resynchronized its watches.
  await current.waitForEvent('green');
  await cluster.waitFor.roles();
  await v3.put('/watched/color', 'blue');
  expect(await v3.put('/watched/color', 'white')).toMatchObject({ revision: from });

  await future.waitForEvent('white');
  expect(future.values).toEqual(['white']);
});
