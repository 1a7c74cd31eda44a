// Tests the `leader-killed` fault. The member that receives the matching request is made the leader
// and then killed.
import { expect } from 'vitest';
import { test } from '../src/vitest.js';

const put = (url: string): Promise<Response> =>
  fetch(`${url}/v3/kv/put`, { method: 'POST', body: JSON.stringify({ key: btoa('jobs/7') }) });

test('kills the member that receives the request as leader, and restores it on reset', async ({
  cluster,
}) => {
  const urls = await cluster.witnessed();
  const { nodes, leader } = await cluster.status();
  const follower = nodes.findIndex(({ name }) => name !== leader);
  const [url = '', other = ''] = [urls[follower], urls[(follower + 1) % urls.length]];
  await cluster.failNext('Put jobs/*', 'leader-killed');

  await expect(put(url)).rejects.toThrow('fetch failed');
  const next = await cluster.waitFor.leader({ not: nodes[follower]! });
  await expect(put(url)).rejects.toThrow('fetch failed');
  const isTaken = (await put(other)).ok;
  const { nodes: left } = await cluster.status();
  await cluster.reset();

  // The term advanced at least twice, because the follower became the leader before it was killed.
  expect(next.raft?.term).toBeGreaterThan((nodes[follower]?.raft?.term ?? 0) + 1);
  expect(isTaken).toBe(true);
  expect(left[follower]?.state).toBe('killed');
  expect((await put(url)).ok).toBe(true);
});
