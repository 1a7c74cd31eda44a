// The steps that a default `corral check run` adds on a temporary cluster: a snapshot install, a compaction,
// and the comparison of leases and expiration times.
import {
  compactHistory,
  compareMemberState,
  installSnapshotUnderWatch,
  writeLongLivedState,
} from '@corral/check/check';
import { withSmallSnapshots } from '@corral/cluster/check';
import { failoverTest, runSequence } from 'corral/vitest';
import type { Cluster } from 'corral/vitest';
import { stableLeader } from '../../support/stable-leader.js';

const test = failoverTest.extend(
  'spec',
  withSmallSnapshots({ store: 'corral' as const, set: stableLeader }),
);
const withinMs = 30_000;

test('a compaction and a snapshot install pass, and do not disturb watchers', async ({
  cluster,
  client,
  startWorkload,
  expect,
}) => {
  await startWorkload({ watchers: 3, rate: 60 });

  if (client.histories.has('v3'))
    expect(await runSequence(compactHistory, cluster, client), 'the compaction failed').toEqual({
      kind: 'passed',
    });
  expect(
    await runSequence(installSnapshotUnderWatch, cluster, client),
    'the snapshot install failed',
  ).toEqual({ kind: 'passed' });
});

failoverTest.extend('spec', { store: 'corral', set: { 'snapshot-count': 100, ...stableLeader } })(
  'a follower that catches up from the log does not count as a snapshot install',
  async ({ cluster, client, expect }) => {
    const result = await runSequence(installSnapshotUnderWatch, cluster, client, { attempts: 1 });

    expect(result.kind, 'the leader did not retain its entries').toBe('not-covered');
  },
);

test('the comparison of members is not covered until the long-lived state is written', async ({
  cluster,
  expect,
}) => {
  const options = await createOptions(cluster, '/intact');
  const before = await compareMemberState(options, cluster, withinMs);
  await writeLongLivedState(options);
  const after = await compareMemberState(options, cluster, withinMs);

  expect([before.kind, after.kind], 'the comparison has a wrong result').toEqual([
    'not-covered',
    'passed',
  ]);
});

test('the comparison of members reports a TTL that all of them lost', async ({
  cluster,
  expect,
}) => {
  const options = await createOptions(cluster, '/ttl');
  await writeLongLivedState(options);
  await using v2 = await cluster.client();
  await v2.keys.set('/ttl/n1/added', 'new');

  expect(
    await compareMemberState(options, cluster, withinMs),
    'the loss was not reported',
  ).toHaveProperty(
    'reason',
    expect.stringContaining(
      'v2 key /ttl/n1/added is "new" (no TTL) on n1, but should be "new" (expires',
    ),
  );
});

test('the comparison of members reports a key that a lease should not have', async ({
  cluster,
  expect,
}) => {
  const options = await createOptions(cluster, '/lease');
  await writeLongLivedState(options);
  await using v3 = await cluster.etcd3();
  await v3.put('/extra', '', { lease: (await v3.get('/lease/n1/kept'))?.lease ?? 0n });

  expect(
    await compareMemberState(options, cluster, withinMs),
    'the key was not reported',
  ).toHaveProperty(
    'reason',
    expect.stringContaining('(keys: /extra /lease/n1/kept) on n1, but should be'),
  );
});

async function createOptions(cluster: Cluster, directory: string) {
  const { nodes } = await cluster.waitFor.healthy();
  const members = nodes
    .filter(({ role }) => role === 'central')
    .map(({ name, clientUrls: [url = ''] }) => ({ name, url }));
  return { members, apis: ['v2', 'v3'] as const, directory };
}
