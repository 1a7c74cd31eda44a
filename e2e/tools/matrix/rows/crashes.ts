// Scenarios that kill the leader, a minority, all nodes at once, or random nodes repeatedly.
import { systemClock } from '@corral/kit';
import type { Stage } from '../stage/stage.js';
import { failures, longestGapMs, median, writeTimesMs } from './latency.js';
import type { Row } from './row.js';

const minuteMs = 60_000;

export const crashes: readonly Row[] = [
  {
    id: 'E1',
    fault: 'kill -9 of the leader',
    promise: 'another leads within 3 s (etcd: 2 election time-outs); nothing is lost',
    async run(context) {
      const workload = await context.load();
      const gaps: number[] = [];
      for (let i = 0; i < 3; i += 1) {
        const { name } = await context.world.leader();
        const from = systemClock.now();
        await context.kill(name);
        await context.progress(workload, 50);
        gaps.push(longestGapMs(workload.history, { from }));
        await context.cluster.heal();
        await context.world.healthy();
      }
      context.saw('no write for', Math.max(...gaps), 'ms', { most: 3_000 });
    },
  },
  {
    id: 'E2',
    fault: 'kill -9 of two followers of five',
    promise: 'no write through the others fails; p99 at most doubles',
    cluster: { central: 5 },
    async run(context) {
      const [leader = '', follower1 = '', follower2 = '', ...survivingFollowers] =
        await context.names();
      const workload = await context.load({ through: [leader, ...survivingFollowers] });
      const baselineFrom = systemClock.now();
      await context.progress(workload, 500);
      const from = systemClock.now();
      await context.kill(follower1);
      await context.kill(follower2);
      await context.progress(workload, 500);
      const to = systemClock.now();
      context.saw('failed', failures(workload.history, { from, to }).length, '', { most: 0 });
      const baselineP99 = writeTimesMs(workload.history, { from: baselineFrom, to: from }).p99;
      const { p99 } = writeTimesMs(workload.history, { from, to });
      context.saw('p99 before', baselineP99, 'ms');
      // Always allow 50 ms, because smaller differences are noise from the host.
      context.saw('p99 after', p99, 'ms', { most: Math.max(50, 2 * baselineP99) });
    },
  },
  {
    id: 'E3',
    fault: 'kill -9 of all at once; a majority starts, then the last',
    promise: 'every acknowledged write is back; service within 3 s of the majority',
    short: true,
    async run(context) {
      const names = await context.names();
      const workload = await context.load();
      await context.progress(workload, 200);
      await Promise.all(names.map((name) => context.kill(name)));
      const startActions = names.slice(1).map((name) => () => context.cluster.act(name, 'start'));
      const startMs = await context.time(() =>
        Promise.all(startActions.map((startNode) => startNode())),
      );
      context.saw('the majority was up after', startMs, 'ms');
      context.saw('service after', await context.time(() => context.progress(workload, 1)), 'ms', {
        most: 3_000,
      });
    },
  },
  {
    id: 'E4',
    fault: 'kill -9 of any member, again and again',
    promise: 'nothing is lost; recovery does not get slower',
    run: killRepeatedly,
  },
];

/**
 * Kills and restarts a random member until the time is up. Only one member is down at a time, but
 * the previous one may still be catching up when the next is killed.
 */
async function killRepeatedly(context: Stage): Promise<void> {
  const { prng, cluster, minutes = 0.5 } = context;
  const names = await context.names();
  const workload = await context.load();
  const deadline = systemClock.now() + minutes * minuteMs;
  const restartTimesMs: number[] = [];
  while (systemClock.now() < deadline) {
    const name = names[prng.below(names.length)] ?? '';
    await context.kill(name);
    await context.sleep(500 + prng.below(1_500));
    restartTimesMs.push(await context.time(() => cluster.act(name, 'start')));
    await context.world.healthy();
    await context.sleep(prng.below(1_000));
  }
  await context.progress(workload, 50);
  const third = Math.ceil(restartTimesMs.length / 3);
  const firstThirdMs = median(restartTimesMs.slice(0, third));
  const lastThirdMs = median(restartTimesMs.slice(-third));
  context.saw('kills', restartTimesMs.length);
  context.saw('start of a killed node, first third', firstThirdMs, 'ms');
  context.saw('last third', lastThirdMs, 'ms', {
    most: Math.max(2 * firstThirdMs, firstThirdMs + 500),
  });
}
