// Scenarios with one-way and two-way partitions, in topologies that are known to have stalled real
// clusters.
import { linksBetween } from '@corral/cluster';
import type { DirectedLink } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import type { ScenarioContext } from '../harness/context.js';
import { longestGapMs } from './latency.js';
import type { Scenario } from './scenario.js';

export const partitionScenarios: readonly Scenario[] = [
  {
    id: 'E7',
    needsCorral: true,
    fault: 'the leader cut off from all',
    guarantee:
      'the others go on; it refuses writes and quorum reads in time, and reads its own store',
    run: isolateLeader,
  },
  {
    id: 'E8',
    fault: 'a follower cut off for long, and healed',
    guarantee: 'nobody notices: same leader, same term',
    async run(context) {
      const [leader = '', follower = '', otherFollower = ''] = await context.memberNames();
      const workload = await context.startWorkload({ through: [leader, otherFollower] });
      await context.cluster.isolate(follower);
      const { highestTerm } = context.leaders;
      await context.sleep((context.minutes ?? 0.25) * 60_000);
      const from = systemClock.now();
      await context.cluster.heal();
      await context.fixture.waitForHealthy();
      await context.waitForWrites(workload, 200);
      const currentLeader = await context.fixture.waitForLeader();
      context.recordElections('new terms', (currentLeader.raft?.term ?? NaN) - highestTerm);
      context.recordMetric('no write for', longestGapMs(workload.history, { from }), 'ms', {
        max: 500,
      });
    },
  },
  {
    id: 'E9',
    fault: 'the leader hears nobody, but is heard',
    guarantee: 'it steps down or goes on: writes within 3 election time-outs',
    run: (context) => cutOneWay(context, (leader, followers) => [followers, [leader]]),
  },
  {
    id: 'E9b',
    fault: 'the leader is not heard, but hears',
    guarantee: 'it is replaced: writes within 3 election time-outs',
    run: (context) => cutOneWay(context, (leader, followers) => [[leader], followers]),
  },
  {
    id: 'E10',
    fault: 'five nodes, two halves joined by one that sees all',
    guarantee: 'writes go on; at most 3 changes of leader a minute',
    cluster: { central: 5 },
    async run(context) {
      const [left1 = '', left2 = '', , right1 = '', right2 = ''] = await context.memberNames();
      await runPartialPartition(context, linksBetween([left1, left2], [right1, right2]));
    },
  },
  {
    id: 'E10b',
    fault: 'five nodes in a ring: each sees two others, another majority each',
    guarantee: 'writes go on; at most 3 changes of leader a minute',
    cluster: { central: 5 },
    async run(context) {
      const names = await context.memberNames();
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
    guarantee: 'writes go on; at most 3 changes of leader a minute',
    async run(context) {
      const [leader = '', , farEnd = ''] = await context.memberNames();
      await runPartialPartition(context, linksBetween([leader], [farEnd]));
    },
  },
  {
    id: 'E12',
    fault: 'four nodes split in halves',
    guarantee: 'no write on either side; service within 3 s after healing',
    isShort: true,
    cluster: { central: 4 },
    async run(context) {
      const names = await context.memberNames();
      await runWithoutQuorum(context, linksBetween(names.slice(0, 2), names.slice(2)));
    },
  },
  {
    id: 'E12b',
    fault: 'every link cut',
    guarantee: 'no write anywhere; service within 3 s after healing',
    async run(context) {
      const names = await context.memberNames();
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

async function isolateLeader(context: ScenarioContext): Promise<void> {
  const names = await context.memberNames();
  const [leader = ''] = names;
  const workload = await context.startWorkload({ clients: 6, through: names });
  const isolatedClient = await context.fixture.createClient([leader], 9_000);
  await isolatedClient.keys.set('/known', 'before');
  const from = systemClock.now();
  await context.cluster.isolate(leader);
  await context.waitForWrites(workload, 100);
  const gapMs = longestGapMs(workload.history, { from });
  const timeRequest = async (
    send: () => Promise<unknown>,
  ): Promise<{ ok: boolean; ms: number }> => {
    let ok = true;
    const ms = await context.measureMs(() => send().catch(() => (ok = false)));
    return { ok, ms };
  };
  const [write, quorumRead, localRead] = await Promise.all([
    timeRequest(() => isolatedClient.keys.set('/alone', 'x')),
    timeRequest(() => isolatedClient.keys.get('/known', { quorum: true })),
    timeRequest(() => isolatedClient.keys.get('/known')),
  ]);
  context.recordMetric('no write for', gapMs, 'ms', { max: 4_000 });
  context.check('its write fails', !write.ok, 'it was acknowledged');
  context.check('its quorum read fails', !quorumRead.ok, 'it was answered');
  context.check('its plain read is answered', localRead.ok, 'it failed');
  // etcd's request timeout is 5 s plus two election timeouts.
  context.recordMetric('it said so after', Math.max(write.ms, quorumRead.ms), 'ms', { max: 8_000 });
}

/** Drops the traffic from the first group of nodes to the second, while clients send requests to every node. */
async function cutOneWay(
  context: ScenarioContext,
  selectGroups: (leader: string, followers: string[]) => readonly [string[], string[]],
): Promise<void> {
  const names = await context.memberNames();
  const [leader = '', ...followers] = names;
  const workload = await context.startWorkload({ clients: 6, through: names });
  const [from, to] = selectGroups(leader, followers);
  const startMs = systemClock.now();
  await context.cluster.partition(from, to, { oneWay: true });
  await context.sleep(5_000);
  const endMs = systemClock.now();
  await context.waitForWrites(workload, 50);
  // An election timeout is between 1 and 2 s.
  context.recordMetric(
    'no write for',
    longestGapMs(workload.history, { from: startMs, to: endMs }),
    'ms',
    {
      max: 4_500,
    },
  );
  const { name } = await context.fixture.waitForLeader();
  context.notes.push(name === leader ? 'the same leads' : 'another leads');
}

/**
 * Cuts some links but leaves at least one member connected to a majority, and checks that the
 * cluster keeps working.
 */
async function runPartialPartition(
  context: ScenarioContext,
  links: readonly DirectedLink[],
): Promise<void> {
  const names = await context.memberNames();
  const workload = await context.startWorkload({ clients: names.length * 2, through: names });
  const from = systemClock.now();
  await context.cluster.inject({ kind: 'cut', links });
  await context.sleep((context.minutes ?? 0.25) * 60_000);
  const minutes = (systemClock.now() - from) / 60_000;
  const changes = context.leaders.changesSince(from);
  context.recordMetric('no write for', longestGapMs(workload.history, { from }), 'ms', {
    max: 4_500,
  });
  context.recordElections('changes of leader', changes, Math.max(1, Math.round(3 * minutes)));
}

async function runWithoutQuorum(
  context: ScenarioContext,
  links: readonly DirectedLink[],
): Promise<void> {
  const names = await context.memberNames();
  const workload = await context.startWorkload({ clients: names.length, through: names });
  await context.cluster.inject({ kind: 'cut', links });
  await context.fixture.waitUntil(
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
  context.recordMetric('writes meanwhile', acknowledgedWrites.length, '', { max: 0 });
  await context.cluster.heal();
  context.recordMetric(
    'service after',
    await context.measureMs(() => context.waitForWrites(workload, 1)),
    'ms',
    {
      max: 3_000,
    },
  );
}
