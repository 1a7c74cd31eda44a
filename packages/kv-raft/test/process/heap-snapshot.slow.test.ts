// A heap snapshot holds the whole heap of its process. The member runs as a separate process
// because the test runner's heap is large.
import { expect, it } from 'vitest';
import { planCluster, spawnEtcd2 } from '../support/etcd2.js';
import { get } from '../support/exchange.js';
import { settled, temporaryDirectory } from '../support/member.js';

it('serves a heap snapshot at /debug/pprof/heap', async () => {
  await using directory = await temporaryDirectory();
  const [{ url, words } = { url: '', words: [] }] = await planCluster(directory.path, ['one']);
  await using member = spawnEtcd2([...words, '--enable-pprof']);
  await settled(url);

  const answer = await get(url, '/debug/pprof/heap');

  expect([answer.status, member.child.exitCode]).toEqual([200, null]);
  expect(Object.keys(JSON.parse(answer.body) as object)).toContain('snapshot');
});
