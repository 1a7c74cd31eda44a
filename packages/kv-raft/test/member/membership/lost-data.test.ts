// Tests that a member stops if it restarts with an empty log. It must not vote, because it has lost
// entries that it acknowledged.
import { expect, it } from 'vitest';
import { memberEntry } from '../../support/disk/entries.js';
import { MemoryStorage } from '../../support/disk/memory-storage.js';
import { startCluster, waitForPublishedNames } from '../../support/test-cluster.js';

const ids = ['a1', 'b2', 'c3'];
const bootstrapEntries = ids.map((id, i) => memberEntry(i + 1, id));

it.each([
  ['only the bootstrap entries', bootstrapEntries, { term: 1, vote: undefined, commit: 3 }],
  [
    'only the bootstrap entries and a vote in a later term',
    bootstrapEntries,
    { term: 9, vote: 'b2', commit: 3 },
  ],
  ['an empty log, like a joining member', [], { term: 0, vote: undefined, commit: 0 }],
])(
  'stops a member that has run before if it restarts with %s',
  async (_label, entries, hardState) => {
    const cluster = startCluster(ids);
    await waitForPublishedNames(cluster, await cluster.leader());
    await cluster.kill('c3');

    const wiped = cluster.start(
      'c3',
      new MemoryStorage({ clusterId: 'c1', memberId: 'c3' }, entries, hardState),
    );

    const error = await cluster.until('a fatal error', () => wiped.fatalErrors[0]);
    expect(error).toMatchObject({ code: 'E_BOOTSTRAPPED_BEFORE' });
  },
);

it('stops a wiped member even if the only running peer is lagging behind', async () => {
  const cluster = startCluster(ids);
  const [lagging, lost] = await cluster.followers();
  lagging.storage.hold();
  const leader = await cluster.leader();
  await waitForPublishedNames(cluster, leader);
  await cluster.kill(leader.id);
  await cluster.kill(lost.id);

  const wiped = cluster.start(lost.id);

  const error = await cluster.until('a fatal error', () => wiped.fatalErrors[0]);
  expect(error).toMatchObject({ code: 'E_BOOTSTRAPPED_BEFORE' });
});

it('does not stop a restarted member that still has its data', async () => {
  const cluster = startCluster(ids);
  const leader = await cluster.leader();
  await waitForPublishedNames(cluster, leader);
  const [follower] = await cluster.followers();

  const restarted = cluster.start(follower.id, await cluster.kill(follower.id));
  await cluster.waitFor(cluster.write(leader, 'k'));
  await cluster.until('the write', () => cluster.localValue(restarted, 'k'));

  expect(restarted.fatalErrors).toEqual([]);
});
