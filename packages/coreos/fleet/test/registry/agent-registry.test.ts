import { expect, it } from 'vitest';
import { buildMachine } from '../support/builders.js';
import { TestCluster } from '../support/cluster.js';
import { useStore } from '../support/store.js';

const client = useStore();
const machine = buildMachine('m1');

it('does not take a concurrent attempt of the same machine for a duplicate ID', async () => {
  const agent = new TestCluster(client()).agent('m1');

  const results = await Promise.all([1, 2, 3, 4].map(() => agent.announce(machine)));

  expect(results).toEqual([true, true, true, true]);
});

it('wakes no watcher with its first heartbeat, or by registering again', async () => {
  const cluster = new TestCluster(client());
  const agent = cluster.agent('m1');
  await agent.announce(machine);
  const { index } = await cluster.registry.assignments();

  await agent.renew(machine);
  await agent.announce(machine);
  await agent.leave();

  const events = client().watch(cluster.prefix, { recursive: true, waitIndex: index + 1 });
  expect((await events.next()).value?.action).toBe('delete');
});
