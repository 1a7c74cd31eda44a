// One-way and two-way partitions, in topologies that are known to have stalled real clusters.
import { linksBetween } from '@corral/cluster';
import type { DirectedLink } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import { expect } from 'corral/vitest';
import { recover, waitForLag } from './support/faults.js';
import { longestGapMs, measureMs } from './support/latency.js';
import {
  corralTest,
  deafLeaderMsMax,
  eventually,
  failoverMsMax,
  listMembers,
  readDurationMs,
  shortTimeout,
  slowFailoverMsMax,
  test,
  testWith,
  waitForWrites,
} from './support/matrix-test.js';

const partitionMs = readDurationMs(0.25);

corralTest(
  'an isolated leader rejects writes and quorum reads in time but serves local reads, and the others continue',
  async ({ cluster, startLoad, connect, limits }) => {
    const members = await listMembers(cluster);
    const [leader] = members;
    const workload = await startLoad({ ...shortTimeout, clients: 6, through: members });
    const { keys } = await connect([leader], 9_000);
    await keys.set('/known', 'before');
    const from = systemClock.now();

    await cluster.isolate(leader);
    await waitForWrites(workload, 100);

    limits.expectDuration(
      'the longest write gap',
      longestGapMs(workload.history, { from }),
      slowFailoverMsMax,
    );
    const rejectionMs = await measureMs(() =>
      Promise.all([
        expect(keys.set('/alone', 'x')).rejects.toThrow(),
        expect(keys.get('/known', { quorum: true })).rejects.toThrow(),
        expect(keys.get('/known')).resolves.toMatchObject({ node: { value: 'before' } }),
      ]),
    );
    // etcd's request timeout is 7 s.
    limits.expectDuration('the rejection', rejectionMs, 8_000);
  },
);

test('a follower that returns from a long isolation causes no election', async ({
  cluster,
  monitor,
  startLoad,
  limits,
}) => {
  const [leader, follower, other] = await listMembers(cluster);
  const workload = await startLoad({ through: [leader, other] });
  const term = monitor.leaders.highestTerm;
  await cluster.isolate(follower);
  await Promise.all([waitForLag(cluster), systemClock.sleep(partitionMs)]);
  const from = systemClock.now();

  await recover(cluster);
  await waitForWrites(workload, 200);

  limits.expectElections('new terms', monitor.leaders.highestTerm - term);
  limits.expectDuration('the longest write gap', longestGapMs(workload.history, { from }), 500);
});

test.for(['send', 'receive'])(
  'a leader that can only %s is replaced',
  async (ability, { cluster, startLoad, limits }) => {
    const members = await listMembers(cluster);
    const [leader, ...followers] = members;
    const workload = await startLoad({ ...shortTimeout, clients: 6, through: members });
    const from = systemClock.now();

    if (ability === 'send') await cluster.partition(followers, leader, { oneWay: true });
    else await cluster.partition(leader, followers, { oneWay: true });
    await cluster.waitFor.leader({ ...eventually, not: leader });
    await waitForWrites(workload, 200);

    // A leader that can send keeps its followers until it notices that it has lost its quorum.
    const gapMsMax = ability === 'send' ? deafLeaderMsMax : failoverMsMax;
    limits.expectDuration(
      'the longest write gap',
      longestGapMs(workload.history, { from }),
      gapMsMax,
    );
  },
);

/** `members` starts with the leader. In each topology, some member still reaches a majority. */
const topologies: readonly [string, number, (members: string[]) => readonly DirectedLink[]][] = [
  [
    'a chain of three with the leader at one end',
    3,
    (members) => linksBetween(members.slice(0, 1), members.slice(2)),
  ],
  [
    'two halves that one member bridges',
    5,
    (members) => linksBetween(members.slice(0, 2), members.slice(3)),
  ],
  [
    'a ring of five',
    5,
    (members) => members.flatMap((name, i) => linksBetween([name], [members[(i + 2) % 5]!])),
  ],
];

for (const [topology, central, listCutLinks] of topologies) {
  testWith({ central })(
    `writes continue in ${topology}, with at most three leader changes per minute`,
    async ({ cluster, monitor, startLoad, limits }) => {
      const members = await listMembers(cluster);
      const workload = await startLoad({ ...shortTimeout, clients: 2 * central, through: members });
      const from = systemClock.now();

      await cluster.inject({ kind: 'cut', links: listCutLinks(members) });
      await systemClock.sleep(partitionMs);

      const changes = monitor.leaders.changesSince(from);
      limits.expectDuration(
        'the longest write gap',
        longestGapMs(workload.history, { from }),
        failoverMsMax,
      );
      limits.expectElections(
        'leader changes',
        changes,
        Math.max(1, Math.round(partitionMs / 20_000)),
      );
      // The first leader cannot reach all members.
      if (changes === 0) await waitForLag(cluster);
    },
  );
}
