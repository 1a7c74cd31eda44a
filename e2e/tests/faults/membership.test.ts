// Changes the membership during faults, or to members that cannot be reached.
import { errorMessage, systemClock } from '@corral/kit';
import { expect } from 'corral/vitest';
import { interrupt, recover } from './support/faults.js';
import { longestGapMs } from './support/latency.js';
import {
  corralTest,
  eventually,
  listMembers,
  shortTimeout,
  slowFailoverMsMax,
  test,
  waitForWrites,
} from './support/matrix-test.js';

test('members, including the leader, can be replaced while others are killed, paused or isolated', async ({
  cluster,
  startLoad,
  limits,
}) => {
  const workload = await startLoad(shortTimeout);
  const from = systemClock.now();
  const addMember = async (): Promise<void> => {
    await cluster.addNode('central');
    await workload.learn();
  };

  const [, killed] = await listMembers(cluster);
  await interrupt(cluster, 'kill', killed);
  // Remove the killed member first, because etcd rejects a fourth member while only two are running.
  await cluster.removeNode(killed);
  await addMember();
  const [leader] = await listMembers(cluster);
  await cluster.removeNode(leader);
  for (let i = 0; i < 3; i += 1) await addMember();
  const [, paused, isolated, ...others] = await listMembers(cluster);
  await interrupt(cluster, 'pause', paused);
  await cluster.removeNode(others[0]!);
  await cluster.heal();
  await cluster.isolate(isolated);
  await cluster.removeNode(others[1]!);
  await recover(cluster);

  expect(await listMembers(cluster)).toHaveLength(3);
  limits.expectDuration(
    'the longest write gap',
    longestGapMs(workload.history, { from }),
    slowFailoverMsMax,
  );
});

corralTest(
  'adding members that never start is rejected before it breaks the quorum',
  async ({ startLoad, connect }) => {
    const workload = await startLoad();
    const { members } = await connect();
    const addedIds: string[] = [];
    // Nothing listens on these ports, so the members never start.
    const addMember = (): Promise<string> =>
      members
        .add([`http://127.0.0.1:${addedIds.length + 1}`])
        .then(({ id }) => `added ${addedIds.push(id)}`, errorMessage);

    // The response is "unhealthy cluster" until the members have been connected for five seconds.
    await expect.poll(addMember, { interval: 200 }).toContain('not enough started members');

    expect(addedIds).not.toEqual([]);
    await waitForWrites(workload, 20);
    for (const id of addedIds) await members.remove(id);
  },
);

corralTest(
  'a member whose peer URL was wrong for a while catches up without a restart',
  async ({ cluster, startLoad, connect }) => {
    const [leader, follower, other] = await listMembers(cluster);
    const workload = await startLoad({ through: [leader, other] });
    const { members } = await connect([leader]);
    const id = (await cluster.resolve(follower)).memberId!;
    const readPeerUrls = async (): Promise<readonly string[]> =>
      (await members.list()).find((member) => member.id === id)!.peerUrls;
    const peerUrls = await readPeerUrls();

    await members.update(id, ['http://127.0.0.1:1']);
    await waitForWrites(workload, 300);
    expect(await readPeerUrls()).toEqual(['http://127.0.0.1:1']);
    await members.update(id, peerUrls);

    await cluster.waitFor.healthy(eventually);
  },
);
