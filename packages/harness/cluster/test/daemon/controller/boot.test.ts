// Tests which nodes a boot verifies when members have been added or removed.
import { seededPrng, systemClock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { bootCluster, verifyCluster } from '../../../src/daemon/controller/boot.js';
import type { VerifyContext } from '../../../src/daemon/controller/boot.js';
import { BootTracker } from '../../../src/daemon/controller/boot-tracker.js';
import type { BootTrackerContext } from '../../../src/daemon/controller/boot-tracker.js';
import { StartPacer } from '../../../src/daemon/controller/start-pacer.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import { v2Adapter } from '../../../src/model/store-adapters/v2-adapter.js';
import { MemoryRuntime } from '../../support/memory-runtime.js';
import { nodeStatus } from '../../support/node-status.js';
import { testPlan } from '../../support/plan.js';

const pacer = new StartPacer({
  clock: systemClock,
  countCores: () => Promise.resolve(1),
  readBusyCpuMs: () => 0,
  isLoadingImages: () => false,
});

it.each([
  ['before the boot', true],
  ['when it fails to start', false],
])(
  'does not verify a node found to be removed %s, even if it is listed again',
  async (_, isKnown) => {
    const plan = testPlan({ name: 'm', central: 3, workers: 0 });
    const runtime = new MemoryRuntime();
    for (const node of plan.nodes)
      runtime.create(node).clientUrls.push(`http://${node.address}:2379`);
    runtime.nodes.get('n3')!.startError = new Error('the member was removed');
    const removedNodes = new Set(isKnown ? ['n3'] : []);
    const leader = nodeStatus('n1', { raft: { role: 'leader', term: 2, commit: 5, applied: 5 } });
    const events: unknown[] = [];

    await bootCluster({
      plan,
      runtime,
      store: {
        ...v2Adapter,
        writeTestKey: () => Promise.resolve('written'),
        hasTestKey: () => Promise.resolve(true),
        listMembers: () => Promise.resolve({ kind: 'done', value: [] }),
      },
      clock: systemClock,
      prng: seededPrng(1),
      pacer,
      getHandle: (name) => runtime.nodes.get(name)!,
      start: (name) => runtime.nodes.get(name)!.start(),
      status: () => {
        // The member list has a new member with the peer URL of n3.
        removedNodes.clear();
        return Promise.resolve({ ...stoppedStatus(plan), nodes: [leader] });
      },
      isRemoved: (name) => removedNodes.has(name),
      detectRemoval: (name) => Promise.resolve(removedNodes.add(name).has(name)),
      steps: [],
      emit: (event) => events.push(event),
      signal: new AbortController().signal,
    });

    expect(events).toContainEqual(expect.objectContaining({ text: 'n1 n2 · leader n1, term 2' }));
    expect(events.at(-1)).toMatchObject({
      text: 'wrote /corral/ready through n2, read it back on n1 n2',
    });
  },
);

it.each([
  [22380, 2380],
  [22380, 7001],
  [2380, 7001],
])('ignores an unstarted member on port %i of a node with peer port %i', async (other, port) => {
  const plan = testPlan({ name: 'm', central: 1, workers: 0 });
  const runtime = new MemoryRuntime();
  const { address } = plan.nodes[0]!;
  runtime.create(plan.nodes[0]!).clientUrls.push(`http://${address}:2379`);
  const members = [
    { id: 'a', name: '', peerUrls: [`http://${address}:${other}`], clientUrls: [] },
    { id: 'b', name: 'n1', peerUrls: [`http://${address}:${port}`], clientUrls: [] },
  ];

  const context: BootTrackerContext & VerifyContext = {
    plan,
    start: () => Promise.resolve(),
    store: {
      ...v2Adapter,
      writeTestKey: () => Promise.resolve('written'),
      hasTestKey: () => Promise.resolve(true),
      listMembers: () => Promise.resolve({ kind: 'done', value: members }),
    },
    clock: systemClock,
    prng: seededPrng(1),
    pacer,
    getHandle: (name) => runtime.nodes.get(name)!,
    status: () => Promise.resolve(stoppedStatus(plan)),
    isRemoved: () => false,
    detectRemoval: () => Promise.resolve(false),
    signal: new AbortController().signal,
  };

  const summary = await verifyCluster(context, new BootTracker(context));

  expect(summary).toBe('wrote /corral/ready through n1, read it back on n1');
});

it('fails the verification of an existing cluster if no member accepts a write', async () => {
  const plan = testPlan({ central: 2 });
  const runtime = new MemoryRuntime();
  for (const node of plan.nodes) runtime.create(node).clientUrls.push(`http://${node.address}:1`);
  const clock = new ManualClock();
  const context: BootTrackerContext & VerifyContext = {
    plan,
    clock,
    hasBooted: true,
    store: { ...v2Adapter, writeTestKey: () => Promise.reject(new Error('not a file')) },
    prng: seededPrng(1),
    pacer,
    getHandle: (name) => runtime.nodes.get(name)!,
    start: () => Promise.resolve(),
    status: () => Promise.resolve(stoppedStatus(plan)),
    isRemoved: () => false,
    detectRemoval: () => Promise.resolve(false),
    signal: new AbortController().signal,
  };

  await expect(verifyCluster(context, new BootTracker(context))).rejects.toThrow('not a file');
});
