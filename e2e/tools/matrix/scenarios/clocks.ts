// Scenarios in which the wall clock of one node or all nodes jumps by hours or by ten years.
import { systemClock } from '@corral/kit';
import { centralConfig } from '../faults/cloud-config.js';
import { faketimeServiceLines, faketimeSkipReason, shiftWallClock } from '../faults/wall-clock.js';
import { longestGapMs } from './latency.js';
import type { Scenario } from './scenario.js';

const tenYearsInHours = 87_600;

export const clockScenarios: readonly Scenario[] = [
  {
    id: 'E14',
    needsCorral: true,
    fault: 'wall clocks jump by an hour or by ten years, on one node or all',
    guarantee: 'the leader does not change, writes continue, and members agree on what has expired',
    skipReason: faketimeSkipReason,
    cluster: { cloudConfigs: { central: centralConfig({ service: faketimeServiceLines }) } },
    async run(context) {
      const names = await context.memberNames();
      const [leader = '', follower = ''] = names;
      const workload = await context.startWorkload({ clients: 6, through: names });
      const client = await context.createClient();
      await client.keys.set('/lease', 'an hour', { ttl: 3_600 });
      const { highestTerm } = context.leaders;
      const from = systemClock.now();
      for (const [targets, hours] of [
        [[follower], 1],
        [[follower], -1],
        [[follower], tenYearsInHours],
        [names, 0],
        [[leader], -1],
        [[leader], 2],
        [[leader], -tenYearsInHours],
        [names, tenYearsInHours],
        [names, 0],
      ] as const) {
        for (const name of targets) await shiftWallClock(context, name, hours);
        await context.sleep(1_000);
        await context.waitForWrites(workload, 20);
      }
      const lease = await client.keys.get('/lease', { quorum: true }).catch(() => undefined);
      // As in etcd, the leader's clock decides when a key expires, so a forward jump expires keys
      // early.
      context.notes.push(
        `a lease of an hour ${lease === undefined ? 'ended early' : 'is still there'}`,
      );
      context.recordMetric('longest write gap', longestGapMs(workload.history, { from }), 'ms', {
        max: 1_000,
      });
      context.recordElections('new terms', context.leaders.highestTerm - highestTerm);
    },
  },
];
