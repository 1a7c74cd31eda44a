// Tests which faults `Cluster.heal` heals for each form of its argument.
import { expect, it, vi } from 'vitest';
import { LazyFaultProxy } from '../../src/client/fault-proxy.js';
import { callUnchecked, createMemoryCluster } from '../support/memory-cluster.js';
import { testPlan } from '../support/plan.js';

/** Injects the faults 1 to 4: on n1, on the leader n2, on w1, and between the clients and n3. */
async function createFixture() {
  const fixture = await createMemoryCluster();
  const { cluster } = fixture;
  await cluster.pause('n1');
  await cluster.pause('n2');
  await cluster.shiftClock('w1', { offsetMs: 1 });
  await cluster.refuse('client', 'n3');
  const healRequests = vi.spyOn(LazyFaultProxy.prototype, 'heal');
  const listIds = () => fixture.faults.list().map(({ id }) => id);
  return { ...fixture, healRequests, listIds };
}

it.for([
  [2, [1, 3, 4]],
  ['2', [1, 3, 4]],
  ['#2', [1, 3, 4]],
  [{ id: 2 }, [1, 3, 4]],
  [{ id: 2, node: undefined }, [1, 3, 4]],
  [{ id: 99 }, [1, 2, 3, 4]],
  ['w1', [1, 2, 4]],
  [{ node: 'w1' }, [1, 2, 4]],
  [{ id: undefined, node: 'w1' }, [1, 2, 4]],
  ['n1,n3', [2, 3]],
  [{ node: 'n1,w1' }, [2, 4]],
  ['leader', [1, 3, 4]],
  ['worker', [1, 2, 4]],
  ['client', [1, 2, 3]],
  ['client,n1', [2, 3]],
  [[1, 'w1', { node: 'client' }], [2]],
  [[], [1, 2, 3, 4]],
] as const)('heal(%j) leaves the faults %j', async ([selector, remaining]) => {
  const { cluster, listIds, healRequests, warnings } = await createFixture();

  await cluster.heal(selector);

  expect(listIds()).toEqual(remaining);
  expect([...healRequests.mock.calls, ...warnings]).toEqual([]);
});

it('accepts what other methods return: a fault, a node, and the list of faults', async () => {
  const { cluster, listIds, warnings } = await createFixture();

  await cluster.heal((await cluster.faults())[0]);
  expect(listIds()).toEqual([2, 3, 4]);
  await cluster.heal(await cluster.resolve('w1'));
  expect(listIds()).toEqual([2, 4]);
  const { nodes } = await cluster.heal(await cluster.faults());

  expect([...listIds(), ...warnings]).toEqual([]);
  expect(nodes.filter(({ state }) => state !== 'running')).toEqual([]);
});

it.for([[[]], [[{}]], [['all']], [[[1, 'all']]]])(
  'heals all faults, and those of requests, with the arguments %j',
  async ([args = []]) => {
    const { cluster, listIds, healRequests, warnings } = await createFixture();

    await callUnchecked(cluster, 'heal', ...args);

    expect([...listIds(), ...warnings]).toEqual([]);
    expect(healRequests).toHaveBeenCalledOnce();
  },
);

it.for([
  [undefined, 'cannot heal undefined: expected a fault'],
  [{ id: undefined }, 'cannot heal { id: undefined }'],
  [{ node: undefined }, 'cannot heal { node: undefined }'],
  [{ id: 1, node: 'n1' }, "cannot heal { id: 1, node: 'n1' }"],
  [null, 'cannot heal null: expected a fault'],
  [true, 'cannot heal true'],
  [NaN, 'cannot heal NaN'],
  [-1, 'cannot heal -1'],
  [{ id: undefined, nodes: 'w1' }, 'cannot heal { id: undefined, nodes'],
  [{ id: NaN }, 'cannot heal { id: NaN }'],
  [{ id: 'w1', node: 'w1' }, "cannot heal { id: 'w1'"],
  [{ nodes: 'w1' }, "cannot heal { nodes: 'w1' }"],
  [Promise.resolve(1), 'cannot heal Promise'],
  [() => undefined, 'cannot heal [Function'],
  [[1, undefined], 'cannot heal undefined'],
  [12, 'cannot heal 12: no active fault has that ID'],
  [[1, 'w9'], 'No node "w9"'],
  ['1x', 'No node "1x"'],
  ['', 'is not a list of nodes'],
] as const)('rejects %o, and heals nothing', async ([selector, message]) => {
  const { cluster, listIds } = await createFixture();

  await expect(callUnchecked(cluster, 'heal', selector)).rejects.toThrow(message);

  expect(listIds()).toEqual([1, 2, 3, 4]);
});

it('takes `worker` for every worker, including one that is down', async () => {
  const { cluster, listSpecs } = await createMemoryCluster(testPlan({ central: 1, workers: 3 }));
  await cluster.kill(['w1', 'w3']);
  await cluster.shiftClock('n1', { offsetMs: 1 });

  await cluster.heal('worker');

  expect(listSpecs()).toMatchObject([{ kind: 'clock' }]);
});

it('takes `all` for a name if a node has it', async () => {
  const { nodes } = testPlan({ central: 2 });
  const renamed = nodes.map((node, i) => (i === 0 ? { ...node, name: 'all' } : node));
  const { cluster, listSpecs } = await createMemoryCluster({ nodes: renamed });
  await cluster.pause(['all', 'n2']);

  await cluster.heal('all');

  expect(listSpecs()).toEqual([{ kind: 'pause', node: 'n2' }]);
});

it('accepts the ID of its own fault after the fault has expired', async () => {
  const { cluster, clock, listIds } = await createFixture();
  const fault = await cluster.pause('n3', { forMs: 1_000 });
  await clock.advance(1_000);

  await cluster.heal(fault?.id);

  expect(listIds()).toEqual([1, 2, 3, 4]);
});

it('accepts the ID of a fault that another program has injected', async () => {
  const { cluster, controller, listIds } = await createFixture();
  await controller.inject({ kind: 'pause', node: 'n3' }, 0);

  await cluster.heal(5);

  expect(listIds()).toEqual([1, 2, 3, 4]);
});

it('heals the other nodes of a list before it reports one that does not start', async () => {
  const { cluster, node, listIds } = await createFixture();
  node('n1').startError = new Error('first');
  node('n2').startError = new Error('second');

  await expect(cluster.heal('n1,n2,w1')).rejects.toThrow('first\nsecond');

  expect(listIds()).toEqual([1, 2, 4]);
});
