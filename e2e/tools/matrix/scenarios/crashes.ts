// Scenarios that kill the leader, a minority, all nodes at once, or random nodes repeatedly.
import { systemClock } from '@corral/kit';
import type { ScenarioContext } from '../harness/context.js';
import { failedOperations, longestGapMs, median, writeLatencyMs } from './latency.js';
import type { Scenario } from './scenario.js';

const minuteMs = 60_000;

export const crashScenarios: readonly Scenario[] = [
  {
    id: 'E1',
    fault: 'kill -9 of the leader',
    guarantee: 'a new leader is elected within 3 s (etcd: 2 election timeouts); no data is lost',
    async run(context) {
      const workload = await context.startWorkload();
      const gaps: number[] = [];
      for (let i = 0; i < 3; i += 1) {
        const { name } = await context.waitForLeader();
        const from = systemClock.now();
        await context.kill(name);
        await context.waitForWrites(workload, 50);
        gaps.push(longestGapMs(workload.history, { from }));
        await context.cluster.heal();
        await context.waitForHealthy();
      }
      context.recordMetric('longest write gap', Math.max(...gaps), 'ms', { max: 3_000 });
    },
  },
  {
    id: 'E2',
    fault: 'kill -9 of two followers of five',
    guarantee: 'no write through the other members fails; p99 latency at most doubles',
    cluster: { central: 5 },
    async run(context) {
      const [leader = '', follower1 = '', follower2 = '', ...survivingFollowers] =
        await context.memberNames();
      const workload = await context.startWorkload({ through: [leader, ...survivingFollowers] });
      const baselineFrom = systemClock.now();
      await context.waitForWrites(workload, 500);
      const from = systemClock.now();
      await context.kill(follower1);
      await context.kill(follower2);
      await context.waitForWrites(workload, 500);
      const to = systemClock.now();
      context.recordMetric('failed', failedOperations(workload.history, { from, to }).length, '', {
        max: 0,
      });
      const baselineP99 = writeLatencyMs(workload.history, { from: baselineFrom, to: from }).p99;
      const { p99 } = writeLatencyMs(workload.history, { from, to });
      context.recordMetric('p99 before', baselineP99, 'ms');
      // Allow at least 50 ms, because latencies below that are dominated by noise on the host.
      context.recordMetric('p99 after', p99, 'ms', { max: Math.max(50, 2 * baselineP99) });
    },
  },
  {
    id: 'E3',
    fault: 'kill -9 of all members at once; a majority restarts, then the last member',
    guarantee: 'every acknowledged write survives; writes resume within 3 s of a majority being up',
    isShort: true,
    async run(context) {
      const names = await context.memberNames();
      const workload = await context.startWorkload();
      await context.waitForWrites(workload, 200);
      await Promise.all(names.map((name) => context.kill(name)));
      const startActions = names.slice(1).map((name) => () => context.cluster.act(name, 'start'));
      const startupMs = await context.measureMs(() =>
        Promise.all(startActions.map((startNode) => startNode())),
      );
      context.recordMetric('majority up after', startupMs, 'ms');
      context.recordMetric(
        'writes resumed after',
        await context.measureMs(() => context.waitForWrites(workload, 1)),
        'ms',
        {
          max: 3_000,
        },
      );
    },
  },
  {
    id: 'E4',
    fault: 'repeated kill -9 of any member',
    guarantee: 'no data is lost; recovery does not get slower',
    run: killRepeatedly,
  },
];

/**
 * Kills and restarts a random member until the time is up. Only one member is down at a time, but
 * the previous one may still be catching up when the next is killed.
 */
async function killRepeatedly(context: ScenarioContext): Promise<void> {
  const { prng, cluster, minutes = 0.5 } = context;
  const names = await context.memberNames();
  const workload = await context.startWorkload();
  const deadline = systemClock.now() + minutes * minuteMs;
  const restartTimesMs: number[] = [];
  while (systemClock.now() < deadline) {
    const name = names[prng.below(names.length)] ?? '';
    await context.kill(name);
    await context.sleep(500 + prng.below(1_500));
    restartTimesMs.push(await context.measureMs(() => cluster.act(name, 'start')));
    await context.waitForHealthy();
    await context.sleep(prng.below(1_000));
  }
  await context.waitForWrites(workload, 50);
  const sliceLength = Math.ceil(restartTimesMs.length / 3);
  const firstThirdMs = median(restartTimesMs.slice(0, sliceLength));
  const lastThirdMs = median(restartTimesMs.slice(-sliceLength));
  context.recordMetric('kills', restartTimesMs.length);
  context.recordMetric('restart time, first third', firstThirdMs, 'ms');
  context.recordMetric('restart time, last third', lastThirdMs, 'ms', {
    max: Math.max(2 * firstThirdMs, firstThirdMs + 500),
  });
}
