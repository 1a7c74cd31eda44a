// Scenarios in which the wall clock of one node or all nodes jumps by hours or by ten years.
import { systemClock } from '@corral/kit';
import { centralConfig } from '../means/cloud-config.js';
import { clockService, clocksMissing, setClock } from '../means/wall-clock.js';
import { longestGapMs } from './latency.js';
import type { Row } from './row.js';

const tenYearsInHours = 87_600;

export const clocks: readonly Row[] = [
  {
    id: 'E14',
    needsCorral: true,
    fault: 'wall clocks jump: by an hour, by ten years, one and all',
    promise: 'nobody else leads, writes go on, members never differ in what has expired',
    missing: clocksMissing,
    cluster: { cloudConfigs: { central: centralConfig({ service: clockService }) } },
    async run(context) {
      const names = await context.names();
      const [leader = '', follower = ''] = names;
      const workload = await context.load({ clients: 6, through: names });
      const client = await context.world.client();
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
        for (const name of targets) await setClock(context, name, hours);
        await context.sleep(1_000);
        await context.progress(workload, 20);
      }
      const lease = await client.keys.get('/lease', { quorum: true }).catch(() => undefined);
      // As in etcd, the leader's clock decides when a key expires, so a forward jump expires keys
      // early.
      context.notes.push(
        `a lease of an hour ${lease === undefined ? 'ended early' : 'is still there'}`,
      );
      context.saw('no write for', longestGapMs(workload.history, { from }), 'ms', { most: 1_000 });
      context.lasts('new terms', context.leaders.highestTerm - highestTerm);
    },
  },
];
