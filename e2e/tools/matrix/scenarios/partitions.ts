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
    fault: 'the leader is isolated',
    guarantee:
      'the others continue; the old leader rejects writes and quorum reads in time, and serves local reads',
    run: isolateLeader,
  },
  {
    id: 'E8',
    fault: 'a follower is isolated for a long time, then reconnected',
    guarantee: 'the leader and the term do not change',
    async run(context) {
      const [leader = '', follower = '', otherFollower = ''] = await context.memberNames();
      const workload = await context.startWorkload({ through: [leader, otherFollower] });
      await context.cluster.isolate(follower);
      const { highestTerm } = context.leaders;
      await context.sleep((context.minutes ?? 0.25) * 60_000);
      const from = systemClock.now();
      await context.cluster.heal();
      await context.waitForHealthy();
      await context.waitForWrites(workload, 200);
      const currentLeader = await context.waitForLeader();
      context.recordElections('new terms', (currentLeader.raft?.term ?? NaN) - highestTerm);
      context.recordMetric('longest write gap', longestGapMs(workload.history, { from }), 'ms', {
        max: 500,
      });
    },
  },
  {
    id: 'E9',
    fault: 'the leader can send but not receive',
    guarantee: 'the leader steps down or continues; writes resume within 3 election timeouts',
    run: (context) => cutOneWay(context, (leader, followers) => [followers, [leader]]),
  },
  {
    id: 'E9b',
    fault: 'the leader can receive but not send',
    guarantee: 'the leader is replaced; writes resume within 3 election timeouts',
    run: (context) => cutOneWay(context, (leader, followers) => [[leader], followers]),
  },
  {
    id: 'E10',
    fault: 'five nodes in two halves, bridged by one node that reaches all',
    guarantee: 'writes continue; at most 3 leader changes per minute',
    cluster: { central: 5 },
    async run(context) {
      const [left1 = '', left2 = '', , right1 = '', right2 = ''] = await context.memberNames();
      await runPartialPartition(context, linksBetween([left1, left2], [right1, right2]));
    },
  },
  {
    id: 'E10b',
    fault: 'five nodes in a ring: each reaches two others, so each sees a different majority',
    guarantee: 'writes continue; at most 3 leader changes per minute',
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
    fault: 'three nodes in a chain, with the leader at one end',
    guarantee: 'writes continue; at most 3 leader changes per minute',
    async run(context) {
      const [leader = '', , farEnd = ''] = await context.memberNames();
      await runPartialPartition(context, linksBetween([leader], [farEnd]));
    },
  },
  {
    id: 'E12',
    fault: 'four nodes split into two halves',
    guarantee: 'no write succeeds on either side; writes resume within 3 s of healing',
    isShort: true,
    cluster: { central: 4 },
    async run(context) {
      const names = await context.memberNames();
      await runWithoutQuorum(context, linksBetween(names.slice(0, 2), names.slice(2)));
    },
  },
  {
    id: 'E12b',
    fault: 'every link is cut',
    guarantee: 'no write succeeds; writes resume within 3 s of healing',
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
  const isolatedClient = await context.createClient([leader], 9_000);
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
  context.recordMetric('longest write gap', gapMs, 'ms', { max: 4_000 });
  context.check('its write fails', !write.ok, 'it was acknowledged');
  context.check('its quorum read fails', !quorumRead.ok, 'it succeeded');
  context.check('its local read succeeds', localRead.ok, 'it failed');
  // The limit is just above etcd's request timeout, which is 5 s plus two election timeouts.
  context.recordMetric('rejected after', Math.max(write.ms, quorumRead.ms), 'ms', { max: 8_000 });
}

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
  // The limit allows for a few election timeouts, which last 1 to 2 s each.
  context.recordMetric(
    'longest write gap',
    longestGapMs(workload.history, { from: startMs, to: endMs }),
    'ms',
    {
      max: 4_500,
    },
  );
  const { name } = await context.waitForLeader();
  context.notes.push(name === leader ? 'the leader is unchanged' : 'the leader changed');
}

/** Cutting `links` must leave at least one member connected to a majority. */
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
  context.recordMetric('longest write gap', longestGapMs(workload.history, { from }), 'ms', {
    max: 4_500,
  });
  context.recordElections('leader changes', changes, Math.max(1, Math.round(3 * minutes)));
}

async function runWithoutQuorum(
  context: ScenarioContext,
  links: readonly DirectedLink[],
): Promise<void> {
  const names = await context.memberNames();
  const workload = await context.startWorkload({ clients: names.length, through: names });
  await context.cluster.inject({ kind: 'cut', links });
  await context.waitUntil(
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
  context.recordMetric('writes during the fault', acknowledgedWrites.length, '', { max: 0 });
  await context.cluster.heal();
  context.recordMetric(
    'writes resumed after',
    await context.measureMs(() => context.waitForWrites(workload, 1)),
    'ms',
    {
      max: 3_000,
    },
  );
}
