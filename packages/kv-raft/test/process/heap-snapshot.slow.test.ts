// Tests heap snapshots. The member runs in its own process, because a snapshot includes the whole
// heap, and the test runner's is large.
import { expect, it } from 'vitest';
import { createMemberConfigs, spawnEtcd2 } from '../support/etcd2.js';
import { get } from '../support/api/exchange.js';
import { waitForStartup, temporaryDirectory } from '../support/member.js';

it('serves a heap snapshot at /debug/pprof/heap', async () => {
  await using directory = await temporaryDirectory();
  const [{ url, args } = { url: '', args: [] }] = await createMemberConfigs(directory.path, [
    'one',
  ]);
  await using member = spawnEtcd2([...args, '--enable-pprof']);
  await waitForStartup(url);

  const response = await get(url, '/debug/pprof/heap');

  expect([response.status, member.child.exitCode]).toEqual([200, null]);
  expect(Object.keys(JSON.parse(response.body) as object)).toContain('snapshot');
});
