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
    async run(stage) {
      const [leader = '', follower = '', other = ''] = await stage.names();
      const load = await stage.load({ through: [leader, other] });
      await stage.cluster.isolate(follower);
      const { highestTerm } = stage.leaders;
      await stage.sleep((stage.minutes ?? 0.25) * 60_000);
      const from = systemClock.now();
      await stage.cluster.heal();
      await stage.world.healthy();
      await stage.progress(load, 200);
      const now = await stage.world.leader();
      stage.lasts('new terms', (now.raft?.term ?? NaN) - highestTerm);
      stage.saw('no write for', longestGapMs(load.history, { from }), 'ms', { most: 500 });
    },
  },
  {
    id: 'E9',
    fault: 'the leader hears nobody, but is heard',
    promise: 'it steps down or goes on: writes within 3 election time-outs',
    run: (stage) => cutOneWay(stage, (leader, others) => [others, [leader]]),
  },
  {
    id: 'E9b',
    fault: 'the leader is not heard, but hears',
    promise: 'it is replaced: writes within 3 election time-outs',
    run: (stage) => cutOneWay(stage, (leader, others) => [[leader], others]),
  },
  {
    id: 'E10',
    fault: 'five nodes, two halves joined by one that sees all',
    promise: 'writes go on; at most 3 changes of leader a minute',
    cluster: { central: 5 },
    async run(stage) {
      const [a = '', b = '', , c = '', d = ''] = await stage.names();
      await partly(stage, linksBetween([a, b], [c, d]));
    },
  },
  {
    id: 'E10b',
    fault: 'five nodes in a ring: each sees two others, another majority each',
    promise: 'writes go on; at most 3 changes of leader a minute',
    cluster: { central: 5 },
    async run(stage) {
      const names = await stage.names();
      const links = names.flatMap((name, i) => {
        const far = [names[(i + 2) % 5] ?? '', names[(i + 3) % 5] ?? ''];
        return linksBetween([name], far, { oneWay: true });
      });
      await partly(stage, links);
    },
  },
  {
    id: 'E11',
    fault: 'three nodes in a chain, the leader at its end',
    promise: 'writes go on; at most 3 changes of leader a minute',
    async run(stage) {
      const [leader = '', , far = ''] = await stage.names();
      await partly(stage, linksBetween([leader], [far]));
    },
  },
  {
    id: 'E12',
    fault: 'four nodes split in halves',
    promise: 'no write on either side; service within 3 s after healing',
    short: true,
    cluster: { central: 4 },
    async run(stage) {
      const names = await stage.names();
      await noQuorum(stage, linksBetween(names.slice(0, 2), names.slice(2)));
    },
  },
  {
    id: 'E12b',
    fault: 'every link cut',
    promise: 'no write anywhere; service within 3 s after healing',
    async run(stage) {
      const names = await stage.names();
      const links = names.flatMap((name) =>
        linksBetween(
          [name],
          names.filter((other) => other !== name),
          { oneWay: true },
        ),
      );
      await noQuorum(stage, links);
    },
  },
];

async function isolateLeader(stage: Stage): Promise<void> {
  const names = await stage.names();
  const [leader = ''] = names;
  const load = await stage.load({ clients: 6, through: names });
  const alone = await stage.world.client([leader], 9_000);
  await alone.keys.set('/known', 'before');
  const from = systemClock.now();
  await stage.cluster.isolate(leader);
  await stage.progress(load, 100);
  const gapMs = longestGapMs(load.history, { from });
  const outcome = async (act: () => Promise<unknown>): Promise<{ ok: boolean; ms: number }> => {
    let ok = true;
    const ms = await stage.time(() => act().catch(() => (ok = false)));
    return { ok, ms };
  };
  const [write, read, local] = await Promise.all([
    outcome(() => alone.keys.set('/alone', 'x')),
    outcome(() => alone.keys.get('/known', { quorum: true })),
    outcome(() => alone.keys.get('/known')),
  ]);
  stage.saw('no write for', gapMs, 'ms', { most: 4_000 });
  stage.holds('its write fails', !write.ok, 'it was acknowledged');
  stage.holds('its quorum read fails', !read.ok, 'it was answered');
  stage.holds('its plain read is answered', local.ok, 'it failed');
  // etcd's request timeout is 5 s plus two election timeouts.
  stage.saw('it said so after', Math.max(write.ms, read.ms), 'ms', { most: 8_000 });
}

/** Drops the traffic from the first group of nodes to the second, while clients send requests to every node. */
async function cutOneWay(
  stage: Stage,
  ends: (leader: string, others: string[]) => readonly [string[], string[]],
): Promise<void> {
  const names = await stage.names();
  const [leader = '', ...others] = names;
  const load = await stage.load({ clients: 6, through: names });
  const [from, to] = ends(leader, others);
  const begun = systemClock.now();
  await stage.cluster.partition(from, to, { oneWay: true });
  await stage.sleep(5_000);
  const end = systemClock.now();
  await stage.progress(load, 50);
  // An election timeout is between 1 and 2 s.
  stage.saw('no write for', longestGapMs(load.history, { from: begun, to: end }), 'ms', {
    most: 4_500,
  });
  const { name } = await stage.world.leader();
  stage.notes.push(name === leader ? 'the same leads' : 'another leads');
}

/**
 * Cuts some links but leaves at least one member connected to a majority, and checks that the
 * cluster keeps working.
 */
async function partly(stage: Stage, links: readonly LinkName[]): Promise<void> {
  const names = await stage.names();
  const load = await stage.load({ clients: names.length * 2, through: names });
  const from = systemClock.now();
  await stage.cluster.inject({ kind: 'cut', links });
  await stage.sleep((stage.minutes ?? 0.25) * 60_000);
  const minutes = (systemClock.now() - from) / 60_000;
  const changes = stage.leaders.changesSince(from);
  stage.saw('no write for', longestGapMs(load.history, { from }), 'ms', { most: 4_500 });
  stage.lasts('changes of leader', changes, Math.max(1, Math.round(3 * minutes)));
}

async function noQuorum(stage: Stage, links: readonly LinkName[]): Promise<void> {
  const names = await stage.names();
  const load = await stage.load({ clients: names.length, through: names });
  await stage.cluster.inject({ kind: 'cut', links });
  await stage.world.until(
    (status) => (status.leader === null ? true : undefined),
    'the leader to step down',
  );
  const from = systemClock.now();
  await stage.sleep(2_000);
  const to = systemClock.now();
  const written = load.history.operations.filter(
    ({ action, outcome, returnedAt = 0 }) =>
      action.kind !== 'get' && outcome.kind === 'ok' && returnedAt > from && returnedAt < to,
  );
  stage.saw('writes meanwhile', written.length, '', { most: 0 });
  await stage.cluster.heal();
  stage.saw('service after', await stage.time(() => stage.progress(load, 1)), 'ms', {
    most: 3_000,
  });
}
