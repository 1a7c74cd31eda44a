// A compaction removes the same history on every member, and nothing else. A client that needs the
// removed history gets an error instead of a gap.
import { RecordedWatch, expect, failoverTest, healBySnapshot, saveSnapshots } from 'corral/vitest';
import { stableLeader } from '../../support/stable-leader.js';
import { expectRejection } from './support/assertions.js';

const set = { 'snapshot-count': 100 };
const v3Test = failoverTest.extend('apis', ['v3']);
const test = v3Test.extend('spec', { set }).concurrent;
const stableLeaderTest = v3Test.extend('spec', { set: { ...set, ...stableLeader } }).concurrent;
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
    await expectRejection(
      member.get('/watched/color', { revision: red.revision }),
      'required revision has been compacted',
      `${node} forgot a compaction at its restart`,
    );
    const { kvs } = await member.list({ prefix: '/watched/' }, { revision: green.revision });
    expect(
      kvs.map(({ value }) => value),
      `${node} lost values that the compaction must keep`,
    ).toEqual(['green', 'small']);
    expect(
      await member.get('/watched/color'),
      `the compaction changed a key's revisions or version on ${node}`,
    ).toMatchObject({
      createRevision: red.revision,
      modRevision: blue.revision,
      version: 3,
    });
    using tooOld = await RecordedWatch.open(cluster, node, { ...watched, from: red.revision });
    expect(
      await tooOld.waitForEnd(),
      `${node} did not cancel a watch from a compacted revision`,
    ).toBe(`compacted at ${green.revision}`);
    expect(tooOld.events, `${node} sent events to a watch from a compacted revision`).toEqual([]);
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
    expect(
      watch.events,
      `the watch at ${node} missed the deletion at the compacted revision`,
    ).toMatchObject([
      { type: 'delete', key: 'color', revision },
      { type: 'put', key: 'size' },
    ]);
  }
});

stableLeaderTest(
  'a watch is canceled if its member receives a snapshot without the missed events',
  async ({ cluster }) => {
    const { leader, followers } = await cluster.waitFor.roles();
    const [lagging] = followers;
    await using v3 = await cluster.etcd3({ node: leader });
    using watch = await RecordedWatch.open(cluster, lagging, watched);

    await cluster.isolate(lagging);
    await v3.put('/watched/color', 'red');
    const { revision } = await v3.put('/watched/color', 'green');
    await v3.call('compact', { revision, physical: true });
    await healBySnapshot(cluster, lagging);

    expect(
      await watch.waitForEnd(),
      `${lagging} did not cancel a watch whose events were compacted`,
    ).toBe(`compacted at ${revision}`);
    expect(watch.events, `the watch at ${lagging} continued after a gap`).toEqual([]);
  },
);
