// A compaction removes the same history on every member, and nothing else. A client that needs the
// removed history gets an error instead of a gap.
import { RecordedWatch, expect, failoverTest, healBySnapshot, saveSnapshots } from 'corral/vitest';

const test = failoverTest
  .extend('spec', { set: { 'snapshot-count': 100 } })
  .extend('apis', ['v3']).concurrent;
const watched = { api: 'v3', directory: '/watched' } as const;

test('a compaction survives a restart of all members', async ({ cluster, client }) => {
  await using v3 = await cluster.etcd3();
  await v3.put('/watched/size', 'small');
  const red = await v3.put('/watched/color', 'red');
  const green = await v3.put('/watched/color', 'green');
  const blue = await v3.put('/watched/color', 'blue');
  // One compaction is in the snapshot, and the other one only in the log.
  await v3.call('compact', { revision: red.revision, physical: true });
  await saveSnapshots(cluster);
  await v3.call('compact', { revision: green.revision, physical: true });

  await cluster.kill('all');
  await cluster.heal();

  const { leader, followers } = await cluster.waitFor.roles();
  for (const node of [leader, ...followers]) {
    await client.via(node).get('ready');
    await using member = await cluster.etcd3({ node });
    await expect(member.get('/watched/color', { revision: red.revision })).rejects.toThrow(
      'required revision has been compacted',
    );
    const { kvs } = await member.list({ prefix: '/watched/' }, { revision: green.revision });
    expect(kvs.map(({ value }) => value)).toEqual(['green', 'small']);
    expect(await member.get('/watched/color')).toMatchObject({
      createRevision: red.revision,
      modRevision: blue.revision,
      version: 3,
    });
    using tooOld = await RecordedWatch.open(cluster, node, { ...watched, from: red.revision });
    expect(await tooOld.waitForEnd()).toBe(`compacted at ${green.revision}`);
    expect(tooOld.events).toEqual([]);
  }
});

// etcd issue 18089: a compaction dropped the deletion at its own revision. Issue 19179 is a later
// variant, which also needs a crash in the middle of the compaction.
test('a watch from the compacted revision gets the deletion at that revision', async ({
  cluster,
  client,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  await using v3 = await cluster.etcd3({ node: leader });
  await v3.put('/watched/color', 'red');
  const { revision } = await v3.delete('/watched/color');
  await v3.put('/watched/size', 'small');
  await v3.call('compact', { revision, physical: true });
  await saveSnapshots(cluster);

  await cluster.kill(leader);
  await cluster.waitFor.leader({ not: leader });
  await cluster.heal();

  for (const node of [leader, ...followers]) {
    await client.via(node).get('ready');
    using watch = await RecordedWatch.open(cluster, node, { ...watched, from: revision });
    await watch.waitForEvent('small');
    expect(watch.events).toMatchObject([
      { type: 'delete', key: 'color', revision },
      { type: 'put', key: 'size' },
    ]);
  }
});

test('a watch is canceled if its member receives a snapshot without the missed events', async ({
  cluster,
}) => {
  const { leader, followers } = await cluster.waitFor.roles();
  const [lagging] = followers;
  await using v3 = await cluster.etcd3({ node: leader });
  using watch = await RecordedWatch.open(cluster, lagging, watched);

  await cluster.isolate(lagging);
  await v3.put('/watched/color', 'red');
  const { revision } = await v3.put('/watched/color', 'green');
  await v3.call('compact', { revision, physical: true });
  await healBySnapshot(cluster, lagging);

  expect(await watch.waitForEnd()).toBe(`compacted at ${revision}`);
  expect(watch.events).toEqual([]);
});
