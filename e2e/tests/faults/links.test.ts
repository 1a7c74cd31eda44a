// Network links that are slow, bandwidth-limited, stalled or reset.
import { listMemberLinks } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import { expect } from 'corral/vitest';
import { recover, waitForLag } from './support/faults.js';
import { longestGapMs, measureMs, writeLatencyMs } from './support/latency.js';
import {
  corralTest,
  failoverMsMax,
  listMembers,
  shortTimeout,
  test,
  waitForWrites,
} from './support/matrix-test.js';

test.for([50, 200])(
  'with a delay of %s ms on every link, a commit takes one round trip and no election occurs',
  async (delayMs, { cluster, monitor, startLoad, limits }) => {
    const workload = await startLoad({ clients: 8, through: await listMembers(cluster) });

    await cluster.inject({
      kind: 'slow',
      links: listMemberLinks(cluster.plan),
      delayMs,
      jitterMs: delayMs / 10,
    });
    await waitForWrites(workload, 10);
    const from = systemClock.now();
    await systemClock.sleep(4_000);

    const { p50 } = writeLatencyMs(workload.history, { from });
    const roundTripMs = 2 * delayMs;
    expect(p50).toBeGreaterThanOrEqual(roundTripMs);
    // Clients of a follower need another round trip to reach the leader.
    limits.expectDuration('p50', p50, 3 * roundTripMs + 200);
    limits.expectElections('leader changes', monitor.leaders.changesSince(from));
  },
);

test('writes resume after every link was delayed by almost an election timeout', async ({
  cluster,
  startLoad,
  limits,
}) => {
  const workload = await startLoad({ clients: 8, through: await listMembers(cluster) });

  await cluster.inject({
    kind: 'slow',
    links: listMemberLinks(cluster.plan),
    delayMs: 900,
    jitterMs: 90,
  });
  const before = workload.counts.acknowledged;
  await systemClock.sleep(10_000);
  // Each client completes at most one write per round trip.
  expect(workload.counts.acknowledged - before).toBeLessThan(80);
  await cluster.heal();

  limits.expectDuration(
    'the first write',
    await measureMs(() => waitForWrites(workload, 1)),
    10_000,
  );
});

corralTest(
  'with 1 Mbit/s on every link, writes continue and the leader stays',
  async ({ cluster, monitor, startLoad, connect, limits }) => {
    const workload = await startLoad({ clients: 8, rate: undefined });
    const { keys } = await connect();
    const from = systemClock.now();

    await cluster.inject({
      kind: 'slow',
      links: listMemberLinks(cluster.plan),
      delayMs: 0,
      jitterMs: 0,
      bytesPerSecond: 125_000,
    });
    expect(
      await measureMs(() => keys.set('/large', 'x'.repeat(128 * 1024))),
    ).toBeGreaterThanOrEqual(1_000);
    await waitForWrites(workload, 500);

    limits.expectElections('leader changes', monitor.leaders.changesSince(from));
  },
);

test('connections that are reset repeatedly, or stall for 10 s, lose and duplicate nothing', async ({
  cluster,
  monitor,
  startLoad,
  prng,
  limits,
}) => {
  const workload = await startLoad({
    ...shortTimeout,
    clients: 8,
    through: await listMembers(cluster),
  });
  for (let i = 0; i < 15; i += 1) {
    await cluster.inject({ kind: 'reset', links: listMemberLinks(cluster.plan) });
    await systemClock.sleep(100 + prng.below(200));
  }
  await waitForWrites(workload, 100);
  const [leader, follower] = await listMembers(cluster);
  const from = systemClock.now();

  await cluster.partition(leader, follower);
  await systemClock.sleep(10_000);
  if (monitor.leaders.changesSince(from) === 0) await waitForLag(cluster);
  await recover(cluster);
  await waitForWrites(workload, 100);

  limits.expectDuration(
    'the longest write gap',
    longestGapMs(workload.history, { from }),
    failoverMsMax,
  );
});
