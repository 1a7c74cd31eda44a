// Tests that a member that restarts with an empty log stops. It must not vote, because it lacks
// entries that it acknowledged.
import { expect, it } from 'vitest';
import { memberEntry } from '../support/entries.js';
import { MemoryStorage } from '../support/memory-storage.js';
import { cluster, namesPublished } from '../support/test-cluster.js';

const ids = ['a1', 'b2', 'c3'];
const first = ids.map((id, i) => memberEntry(i + 1, id));

it.each([
  ['only the bootstrap entries', first, { term: 1, vote: undefined, commit: 3 }],
  [
    'the bootstrap entries and a vote for a member that did not know it',
    first,
    { term: 9, vote: 'b2', commit: 3 },
  ],
  ['an empty log, like a joining member', [], { term: 0, vote: undefined, commit: 0 }],
])('stops a known member that restarts with %s', async (_with, entries, hardState) => {
  const three = cluster(ids);
  await namesPublished(three, await three.leader());
  await three.kill('c3');

  const empty = three.start(
    'c3',
    new MemoryStorage({ clusterId: 'c1', memberId: 'c3' }, entries, hardState),
  );

  const error = await three.until('a fatal error', () => empty.fatal[0]);
  expect(error).toMatchObject({ code: 'E_BOOTSTRAPPED_BEFORE' });
});

it("detects lost data through a peer that has not applied the member's publish entry yet", async () => {
  const three = cluster(ids);
  const [behind, lost] = await three.followers();
  behind.storage.hold();
  const leader = await three.leader();
  await namesPublished(three, leader);
  await three.kill(leader.id);
  await three.kill(lost.id);

  const empty = three.start(lost.id);

  const error = await three.until('a fatal error', () => empty.fatal[0]);
  expect(error).toMatchObject({ code: 'E_BOOTSTRAPPED_BEFORE' });
});

it('keeps running a restarted member that still has its data', async () => {
  const three = cluster(ids);
  const leader = await three.leader();
  await namesPublished(three, leader);
  const [follower] = await three.followers();

  const again = three.start(follower.id, await three.kill(follower.id));
  await three.outcome(three.write(leader, 'k'));
  await three.until('the write', () => three.value(again, 'k'));

  expect(again.fatal).toEqual([]);
});
