// Scenarios with network links that are slow, bandwidth-limited, stalled or reset.
import { linksBetween } from '@corral/cluster';
import type { DirectedLink } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import type { ScenarioContext } from '../harness/context.js';
import { longestGapMs, writeLatencyMs } from './latency.js';
import type { Scenario } from './scenario.js';

export const linkScenarios: readonly Scenario[] = [
  {
    id: 'E13',
    fault: 'every link is delayed by 50, 200 and 900 ms, with jitter',
    guarantee:
      'a commit takes one round trip; no election occurs at a round-trip time below 500 ms',
    async run(context) {
      const workload = await context.startWorkload({
        clients: 8,
        through: await context.memberNames(),
      });
      await measureWithDelay(context, 50);
      await measureWithDelay(context, 200);
      const slowFault = {
        kind: 'slow',
        links: await listMemberLinks(context),
        delayMs: 900,
        jitterMs: 90,
      } as const;
      const fault = await context.cluster.inject(slowFault);
      await context.sleep(10_000);
      await context.cluster.heal({ id: fault?.id ?? NaN });
      context.recordMetric(
        'writes resumed after the 900 ms delay',
        await context.measureMs(() => context.waitForWrites(workload, 1)),
        'ms',
        {
          max: 10_000,
        },
      );
    },
  },
  {
    id: 'E13b',
    needsCorral: true,
    fault: 'every link is limited to 1 Mbit/s',
    guarantee: 'writes continue, and the leader does not change',
    async run(context) {
      const workload = await context.startWorkload({ clients: 8 });
      const from = systemClock.now();
      await context.cluster.inject({
        kind: 'slow',
        links: await listMemberLinks(context),
        delayMs: 0,
        jitterMs: 0,
        bytesPerSecond: 125_000,
      });
      // Verify that the bandwidth limit is in effect. At 1 Mbit/s, replicating this 128 KiB value
      // must take at least a second.
      const client = await context.createClient();
      const value = 'x'.repeat(128 * 1024);
      const largeWriteMs = await context.measureMs(() => client.keys.set('/large', value));
      context.recordMetric('128 KiB write', largeWriteMs, 'ms', { min: 1_000 });
      await context.waitForWrites(workload, 500);
      context.recordMetric('p50', writeLatencyMs(workload.history, { from }).p50, 'ms');
      context.recordElections('leader changes', context.leaders.changesSince(from));
    },
  },
  {
    id: 'E13c',
    fault: 'connections are reset repeatedly, then a link stalls for 10 s',
    guarantee: 'no frame is lost or duplicated; no write fails permanently',
    async run(context) {
      const workload = await context.startWorkload({ clients: 8 });
      const links = await listMemberLinks(context);
      for (let i = 0; i < 15; i += 1) {
        await context.cluster.inject({ kind: 'reset', links });
        await context.sleep(100 + context.prng.below(200));
      }
      await context.waitForWrites(workload, 100);
      const [leader = '', follower = ''] = await context.memberNames();
      const from = systemClock.now();
      await context.cluster.partition([leader], [follower], { forMs: 10_000 });
      await context.sleep(10_000);
      await context.waitForHealthy();
      await context.waitForWrites(workload, 100);
      context.recordMetric('longest write gap', longestGapMs(workload.history, { from }), 'ms', {
        max: 4_500,
      });
    },
  },
];

async function measureWithDelay(context: ScenarioContext, delayMs: number): Promise<void> {
  const [workload] = context.workloads;
  const links = await listMemberLinks(context);
  const slowFault = { kind: 'slow', links, delayMs, jitterMs: delayMs / 10 } as const;
  const fault = await context.cluster.inject(slowFault);
  await context.sleep(1_000);
  const from = systemClock.now();
  await context.sleep(4_000);
  if (workload === undefined) throw new Error('no workload is running');
  const to = systemClock.now();
  const roundTripMs = 2 * delayMs;
  // The upper limit allows for clients of a follower, which need an extra round trip to reach the
  // leader.
  context.recordMetric(
    `${delayMs} ms: p50`,
    writeLatencyMs(workload.history, { from, to }).p50,
    'ms',
    {
      min: roundTripMs,
      max: 3 * roundTripMs + 200,
    },
  );
  context.recordElections(`${delayMs} ms: elections`, context.leaders.changesSince(from));
  await context.cluster.heal({ id: fault?.id ?? NaN });
}

async function listMemberLinks(context: ScenarioContext): Promise<readonly DirectedLink[]> {
  const names = await context.memberNames();
  return names.flatMap((name, i) => linksBetween([name], names.slice(i + 1)));
}
