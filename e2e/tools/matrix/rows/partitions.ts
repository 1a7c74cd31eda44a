// Scenarios with one-way and two-way partitions, in topologies that are known to have stalled real
// clusters.
import { linksBetween } from '@corral/cluster';
import type { LinkName } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import type { Stage } from '../stage/stage.js';
import { longestGapMs } from './latency.js';
import type { Row } from './row.js';

export const partitions: readonly Row[] = [
  {
    id: 'E7',
    needsCorral: true,
    fault: 'the leader cut off from all',
    promise:
      'the others go on; it refuses writes and quorum reads in time, and reads its own store',
    run: isolateLeader,
  },
  {
    id: 'E8',
    fault: 'a follower cut off for long, and healed',
    promise: 'nobody notices: same leader, same term',
    async run(context) {
      const [leader = '', follower = '', otherFollower = ''] = await context.names();
      const workload = await context.load({ through: [leader, otherFollower] });
      await context.cluster.isolate(follower);
      const { highestTerm } = context.leaders;
      await context.sleep((context.minutes ?? 0.25) * 60_000);
      const from = systemClock.now();
      await context.cluster.heal();
      await context.world.healthy();
      await context.progress(workload, 200);
      const currentLeader = await context.world.leader();
      context.lasts('new terms', (currentLeader.raft?.term ?? NaN) - highestTerm);
      context.saw('no write for', longestGapMs(workload.history, { from }), 'ms', { most: 500 });
    },
  },
  {
    id: 'E9',
    fault: 'the leader hears nobody, but is heard',
    promise: 'it steps down or goes on: writes within 3 election time-outs',
    run: (context) => cutOneWay(context, (leader, followers) => [followers, [leader]]),
  },
  {
    id: 'E9b',
    fault: 'the leader is not heard, but hears',
    promise: 'it is replaced: writes within 3 election time-outs',
    run: (context) => cutOneWay(context, (leader, followers) => [[leader], followers]),
  },
  {
    id: 'E10',
    fault: 'five nodes, two halves joined by one that sees all',
    promise: 'writes go on; at most 3 changes of leader a minute',
    cluster: { central: 5 },
    async run(context) {
      const [left1 = '', left2 = '', , right1 = '', right2 = ''] = await context.names();
      await runPartialPartition(context, linksBetween([left1, left2], [right1, right2]));
    },
  },
  {
    id: 'E10b',
    fault: 'five nodes in a ring: each sees two others, another majority each',
    promise: 'writes go on; at most 3 changes of leader a minute',
    cluster: { central: 5 },
    async run(context) {
      const names = await context.names();
      const links = names.flatMap((name, i) => {
        const nonNeighbors = [names[(i + 2) % 5] ?? '', names[(i + 3) % 5] ?? ''];
        return linksBetween([name], nonNeighbors, { oneWay: true });
      });
      await runPartialPartition(context, links);
    },
  },
  {
    id: 'E11',
    fault: 'three nodes in a chain, the leader at its end',
    promise: 'writes go on; at most 3 changes of leader a minute',
    async run(context) {
      const [leader = '', , farEnd = ''] = await context.names();
      await runPartialPartition(context, linksBetween([leader], [farEnd]));
    },
  },
  {
    id: 'E12',
    fault: 'four nodes split in halves',
    promise: 'no write on either side; service within 3 s after healing',
    short: true,
    cluster: { central: 4 },
    async run(context) {
      const names = await context.names();
      await runWithoutQuorum(context, linksBetween(names.slice(0, 2), names.slice(2)));
    },
  },
  {
    id: 'E12b',
    fault: 'every link cut',
    promise: 'no write anywhere; service within 3 s after healing',
    async run(context) {
      const names = await context.names();
      const links = names.flatMap((name) =>
        linksBetween(
          [name],
          names.filter((other) => other !== name),
          { oneWay: true },
        ),
      );
      await runWithoutQuorum(context, links);
    },
  },
];

async function isolateLeader(context: Stage): Promise<void> {
  const names = await context.names();
  const [leader = ''] = names;
  const workload = await context.load({ clients: 6, through: names });
  const isolatedClient = await context.world.client([leader], 9_000);
  await isolatedClient.keys.set('/known', 'before');
  const from = systemClock.now();
  await context.cluster.isolate(leader);
  await context.progress(workload, 100);
  const gapMs = longestGapMs(workload.history, { from });
  const timeRequest = async (
    send: () => Promise<unknown>,
  ): Promise<{ ok: boolean; ms: number }> => {
    let ok = true;
    const ms = await context.time(() => send().catch(() => (ok = false)));
    return { ok, ms };
  };
  const [write, quorumRead, localRead] = await Promise.all([
    timeRequest(() => isolatedClient.keys.set('/alone', 'x')),
    timeRequest(() => isolatedClient.keys.get('/known', { quorum: true })),
    timeRequest(() => isolatedClient.keys.get('/known')),
  ]);
  context.saw('no write for', gapMs, 'ms', { most: 4_000 });
  context.holds('its write fails', !write.ok, 'it was acknowledged');
  context.holds('its quorum read fails', !quorumRead.ok, 'it was answered');
  context.holds('its plain read is answered', localRead.ok, 'it failed');
  // etcd's request timeout is 5 s plus two election timeouts.
  context.saw('it said so after', Math.max(write.ms, quorumRead.ms), 'ms', { most: 8_000 });
}

/** Drops the traffic from the first group of nodes to the second, while clients send requests to every node. */
async function cutOneWay(
  context: Stage,
  selectGroups: (leader: string, followers: string[]) => readonly [string[], string[]],
): Promise<void> {
  const names = await context.names();
  const [leader = '', ...followers] = names;
  const workload = await context.load({ clients: 6, through: names });
  const [from, to] = selectGroups(leader, followers);
  const startMs = systemClock.now();
  await context.cluster.partition(from, to, { oneWay: true });
  await context.sleep(5_000);
  const endMs = systemClock.now();
  await context.progress(workload, 50);
  // An election timeout is between 1 and 2 s.
  context.saw('no write for', longestGapMs(workload.history, { from: startMs, to: endMs }), 'ms', {
    most: 4_500,
  });
  const { name } = await context.world.leader();
  context.notes.push(name === leader ? 'the same leads' : 'another leads');
}

/**
 * Cuts some links but leaves at least one member connected to a majority, and checks that the
 * cluster keeps working.
 */
async function runPartialPartition(context: Stage, links: readonly LinkName[]): Promise<void> {
  const names = await context.names();
  const workload = await context.load({ clients: names.length * 2, through: names });
  const from = systemClock.now();
  await context.cluster.inject({ kind: 'cut', links });
  await context.sleep((context.minutes ?? 0.25) * 60_000);
  const minutes = (systemClock.now() - from) / 60_000;
  const changes = context.leaders.changesSince(from);
  context.saw('no write for', longestGapMs(workload.history, { from }), 'ms', { most: 4_500 });
  context.lasts('changes of leader', changes, Math.max(1, Math.round(3 * minutes)));
}

async function runWithoutQuorum(context: Stage, links: readonly LinkName[]): Promise<void> {
  const names = await context.names();
  const workload = await context.load({ clients: names.length, through: names });
  await context.cluster.inject({ kind: 'cut', links });
  await context.world.until(
    (status) => (status.leader === null ? true : undefined),
    'the leader to step down',
  );
  const from = systemClock.now();
  await context.sleep(2_000);
  const to = systemClock.now();
  const acknowledgedWrites = workload.history.operations.filter(
    ({ action, outcome, returnedAt = 0 }) =>
      action.kind !== 'get' && outcome.kind === 'ok' && returnedAt > from && returnedAt < to,
  );
  context.saw('writes meanwhile', acknowledgedWrites.length, '', { most: 0 });
  await context.cluster.heal();
  context.saw('service after', await context.time(() => context.progress(workload, 1)), 'ms', {
    most: 3_000,
  });
}
