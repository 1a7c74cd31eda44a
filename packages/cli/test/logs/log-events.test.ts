// Tests the events that `corral logs` prints between log lines.
import type { Cluster, ClusterEvent } from '@corral/cluster';
import { expect, it } from 'vitest';
import { LogEvents } from '../../src/commands/logs/log-events.js';

it('returns each event once, even if IDs and times are in different orders', async () => {
  const eventsByTime: readonly ClusterEvent[] = [
    { id: 2, at: 1_000, kind: 'fault', fault: 1, spec: { kind: 'stop', node: 'n1' } },
    { id: 1, at: 1_200, kind: 'order', node: 'n2', action: 'restart' },
  ];
  const cluster: Pick<Cluster, 'events'> = {
    events: (after = 0) =>
      Promise.resolve({ events: eventsByTime.filter(({ id }) => id > after), isWhole: true }),
  };
  const events = new LogEvents(cluster as Cluster);

  expect(await events.readPast()).toHaveLength(2);
  expect(await events.readPast()).toEqual([]);
});
