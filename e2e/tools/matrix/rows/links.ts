// Scenarios with network links that are slow, bandwidth-limited, stalled or reset.
import { linksBetween } from '@corral/cluster';
import type { LinkName } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import type { Stage } from '../stage/stage.js';
import { longestGapMs, writeTimesMs } from './latency.js';
import type { Row } from './row.js';

export const links: readonly Row[] = [
  {
    id: 'E13',
    fault: 'every link 50, 200, 900 ms late, with jitter',
    promise: 'commits take a round trip; no election below 500 ms of round trip',
    async run(stage) {
      const load = await stage.load({ clients: 8, through: await stage.names() });
      await delayed(stage, 50);
      await delayed(stage, 200);
      const slow = {
        kind: 'slow',
        links: await allLinks(stage),
        delayMs: 900,
        jitterMs: 90,
      } as const;
      const fault = await stage.cluster.inject(slow);
      await stage.sleep(10_000);
      await stage.cluster.heal({ id: fault?.id ?? NaN });
      stage.saw('service after 900 ms', await stage.time(() => stage.progress(load, 1)), 'ms', {
        most: 10_000,
      });
    },
  },
  {
    id: 'E13b',
    needsCorral: true,
    fault: 'every link at 1 Mbit/s',
    promise: 'writes go on, and the leader stays',
    async run(stage) {
      const load = await stage.load({ clients: 8 });
      const from = systemClock.now();
      await stage.cluster.inject({
        kind: 'slow',
        links: await allLinks(stage),
        delayMs: 0,
        jitterMs: 0,
        bytesPerSecond: 125_000,
      });
      // Verify that the limit works. Only replication over a throttled link can make this write
      // take a second.
      const client = await stage.world.client();
      const value = 'x'.repeat(128 * 1024);
      const largeMs = await stage.time(() => client.keys.set('/large', value));
      stage.saw('128 KiB take', largeMs, 'ms', { least: 1_000 });
      await stage.progress(load, 500);
      stage.saw('p50', writeTimesMs(load.history, { from }).p50, 'ms');
      stage.lasts('changes of leader', stage.leaders.changesSince(from));
    },
  },
  {
    id: 'E13c',
    fault: 'connections reset again and again, then a link that stands still for 10 s',
    promise: 'no frame is lost or doubled; no write fails for good',
    async run(stage) {
      const load = await stage.load({ clients: 8 });
      const links = await allLinks(stage);
      for (let i = 0; i < 15; i += 1) {
        await stage.cluster.inject({ kind: 'reset', links });
        await stage.sleep(100 + stage.prng.below(200));
      }
      await stage.progress(load, 100);
      const [leader = '', follower = ''] = await stage.names();
      const from = systemClock.now();
      await stage.cluster.partition([leader], [follower], { forMs: 10_000 });
      await stage.sleep(10_000);
      await stage.world.healthy();
      await stage.progress(load, 100);
      stage.saw('no write for', longestGapMs(load.history, { from }), 'ms', { most: 4_500 });
    },
  },
];

/**
 * Delays every link by `delayMs` in each direction, with 10% jitter, and checks the write latency
 * and the number of elections.
 */
async function delayed(stage: Stage, delayMs: number): Promise<void> {
  const [load] = stage.loads;
  const links = await allLinks(stage);
  const slow = { kind: 'slow', links, delayMs, jitterMs: delayMs / 10 } as const;
  const fault = await stage.cluster.inject(slow);
  await stage.sleep(1_000);
  const from = systemClock.now();
  await stage.sleep(4_000);
  if (load === undefined) throw new Error('no workload is running');
  const to = systemClock.now();
  const roundTripMs = 2 * delayMs;
  // A follower's client needs an extra round trip to reach the leader.
  stage.saw(`${delayMs} ms: p50`, writeTimesMs(load.history, { from, to }).p50, 'ms', {
    least: roundTripMs,
    most: 3 * roundTripMs + 200,
  });
  stage.lasts(`${delayMs} ms: elections`, stage.leaders.changesSince(from));
  await stage.cluster.heal({ id: fault?.id ?? NaN });
}

async function allLinks(stage: Stage): Promise<readonly LinkName[]> {
  const names = await stage.names();
  return names.flatMap((name, i) => linksBetween([name], names.slice(i + 1)));
}
