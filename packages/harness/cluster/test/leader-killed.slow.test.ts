// Tests the `leader-killed` fault. The member that receives the matching request is made the leader
// and then killed.
import { expect } from 'vitest';
import { test } from '../src/vitest.js';

const put = (url: string): Promise<Response> =>
  fetch(`${url}/v3/kv/put`, { method: 'POST', body: JSON.stringify({ key: btoa('jobs/7') }) });

test('makes the member that receives the matching request the leader, then kills it', async ({
  cluster,
}) => {
  const urls = await cluster.witnessed();
  const { nodes, leader } = await cluster.status();
  const followerIndex = nodes.findIndex(({ name }) => name !== leader);
  const [url = '', otherUrl = ''] = [urls[followerIndex], urls[(followerIndex + 1) % urls.length]];
  await cluster.failNext('Put jobs/*', 'leader-killed');

  await expect(put(url)).rejects.toThrow('fetch failed');
  const newLeader = await cluster.waitFor.leader({ not: nodes[followerIndex]! });
  await expect(put(url)).rejects.toThrow('fetch failed');
  const isAccepted = (await put(otherUrl)).ok;
  const { nodes: nodesAfterKill } = await cluster.status();
  await cluster.reset();

  // The term advanced at least twice, because the follower became the leader before it was killed.
  expect(newLeader.raft?.term).toBeGreaterThan((nodes[followerIndex]?.raft?.term ?? 0) + 1);
  expect(isAccepted).toBe(true);
  expect(nodesAfterKill[followerIndex]?.state).toBe('killed');
  expect((await put(url)).ok).toBe(true);
});

test('is canceled by healing all faults, which also ends an outage', async ({ cluster }) => {
  const [url = ''] = await cluster.witnessed();
  await cluster.failNext('Put jobs/*', 'unavailable');
  await expect(put(url)).rejects.toThrow('fetch failed');
  const pending = await cluster.failNext('Put jobs/*', 'leader-killed');

  await cluster.heal();

  expect((await put(url)).ok).toBe(true);
  await expect(pending.hit()).rejects.toThrow('healed before a matching request arrived');
});
