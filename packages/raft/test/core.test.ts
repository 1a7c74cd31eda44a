// Tests which state a role change resets, and what a new leader inherits from its predecessor.
import { expect, it } from 'vitest';
import type { Append, Message } from '../src/index.js';
import {
  Bench,
  accept,
  append,
  change,
  grant,
  ofKind,
  preGrant,
  settledLeader,
} from './support/bench.js';

/** Returns the append with its first entry replaced by a membership change. */
function changing({ entries: [first, ...others], ...message }: Append): Message {
  const changed = { ...first!, kind: 'membership' as const, change: change('update', 'c') };
  return { ...message, entries: [changed, ...others] };
}

it('restarts the election timeout when a pre-vote starts', () => {
  const bench = new Bench({ term: 1, config: { preVote: true, random: { next: () => 0 } } });
  bench.tick(5);
  bench.campaign();

  const sent = [bench.tick(9), bench.tick(1)];

  expect(sent.map((messages) => messages.length)).toEqual([0, 2]);
});

it('restarts the election timeout when a pre-vote turns into an election', () => {
  const bench = new Bench({ term: 1, config: { preVote: true, random: { next: () => 0 } } });
  bench.campaign();
  bench.tick(9);
  bench.step(preGrant('b', 2));

  bench.tick(9);
  const before = [bench.core.role, bench.core.term];
  bench.tick(1);

  expect([before, bench.core.role]).toEqual([['candidate', 2], 'preCandidate']);
});

it('restarts the CheckQuorum timer when a candidate becomes leader', () => {
  const bench = new Bench({ term: 1, config: { random: { next: () => 0 } } });
  bench.campaign();
  bench.tick(9);
  bench.step(grant('b', 2));

  // All followers count as active at the first quorum check.
  bench.tick(19);
  const before = bench.core.role;
  bench.tick(1);

  expect([before, bench.core.role]).toEqual(['leader', 'follower']);
});

it('schedules the delayed commit index again after being reelected', () => {
  const bench = settledLeader({ log: [1, 1, 1], config: { commitDelayMs: 2 } });
  // Another member becomes leader before the requested wake-up fires.
  bench.step(changing(append('b', 3, [4, 2], [3])));
  bench.lead('b', 'c');
  bench.readys.length = 0;
  for (const from of ['b', 'c']) bench.acknowledge(from, 6);

  bench.core.wake(bench.readys.find(({ wake }) => wake !== undefined)!.wake!.token);
  const told = ofKind(bench.settle(), 'heartbeat');

  expect(told.map(({ to, commit }) => `${to} ${commit}`)).toEqual(['b 6', 'c 6']);
});

it('finds the pending membership change in its log when it becomes leader', () => {
  const bench = new Bench({ term: 1 });
  bench.step(append('b', 1, [0, 0], [1]));
  bench.step(changing(append('b', 1, [1, 1], [1, 1])));

  bench.lead('b');

  expect(bench.core.status()).toMatchObject({ role: 'leader', lastIndex: 4, pendingChange: 2 });
});

it('sends a removed member the commit index, even if that member has later entries', () => {
  const bench = settledLeader();
  bench.proposeMembership('remove', 'c');
  bench.propose();
  bench.acknowledge('b', 2);

  const told = ofKind(bench.step(accept('c', 1, 3)), 'heartbeat');

  expect(told).toMatchObject([{ to: 'c', commit: 2 }]);
});
