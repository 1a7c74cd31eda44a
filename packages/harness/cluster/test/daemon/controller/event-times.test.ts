// Tests that an event is timestamped when its operation starts. Otherwise an application would
// appear to see the effect before the cause.
import { ClusterError, seededPrng } from '@corral/kit';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { toTimelineEvents } from '../../../src/client/timeline-events.js';
import { Controller } from '../../../src/daemon/controller/controller.js';
import { addNode, removeNode } from '../../../src/daemon/controller/scaling.js';
import type { ClusterEvent } from '../../../src/model/events/events.js';
import { cleanStop } from '../../../src/model/runtime/runtime.js';
import { MemoryRuntime } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';
import { serve } from '../../support/serve.js';

async function createFixture() {
  const runtime = new MemoryRuntime();
  const clock = new ManualClock({ wallTime: 1_000 });
  const events: object[] = [];
  const controller = new Controller({
    plan: testPlan({ name: 'm', central: 3, workers: 1 }),
    runtime,
    writePlan: () => undefined,
    recordEvent: (event, time = clock.wallTime()) => events.push({ ...event, at: time }),
    clock,
    prng: seededPrng(1),
    logger: new RecordingLog(),
  });
  for (const node of runtime.nodes.values()) await node.start();
  const node = runtime.nodes.get('w1')!;
  node.slowUnits = ['db.service'];
  return { runtime, clock, controller, events, node };
}

it('timestamps a node fault with the start of its injection', async () => {
  const { controller, clock, events, node } = await createFixture();

  const stopping = controller.inject({ kind: 'stop', node: 'w1' }, 0);
  await clock.advance(300);
  node.finishStop(cleanStop);
  await stopping;

  expect(events).toMatchObject([{ kind: 'fault', at: 1_000 }]);
});

it.each([
  [{ kind: 'discovery' } as const],
  [{ kind: 'reset', links: [{ from: 'n1', to: 'n2' }] } as const],
])('timestamps the fault %j with the start of its injection', async (spec) => {
  const { controller, runtime, clock, events } = await createFixture();
  runtime.discovery.stop = runtime.resetLink = () => clock.sleep(40);

  await Promise.all([controller.inject(spec, 0), clock.advance(40)]);

  expect(events).toMatchObject([{ kind: 'fault', at: 1_000 }]);
});

it('records how long a node takes to start after its fault is healed', async () => {
  const { controller, clock, node } = await createFixture();
  await controller.inject({ kind: 'kill', node: 'w1' }, 100);
  node.start = () => clock.sleep(300);

  await clock.advance(200);
  expect(controller.healings.list()).toEqual([{ node: 'w1', at: 1_100 }]);

  await clock.advance(200);
  expect(controller.healings.list()).toEqual([{ node: 'w1', at: 1_100, until: 1_400 }]);
});

it('records the healing of some links, while the timeline shows the fault until the last one', async () => {
  const { controller, clock, events } = await createFixture();
  const links = ['n2', 'n3'].map((to) => ({ from: 'n1', to }));
  await controller.inject({ kind: 'cut', links }, 0);

  for (const node of ['n2', 'n3']) {
    await clock.advance(100);
    await controller.heal({ node });
  }

  expect(events.slice(1)).toMatchObject([
    { kind: 'healed', at: 1_100, spec: { links: [links[0]] }, isPartial: true },
    { kind: 'healed', at: 1_200, spec: { links: [links[1]] } },
  ]);
  expect(toTimelineEvents(events as ClusterEvent[], [], [])).toMatchObject([
    { at: 1_000, until: 1_200 },
  ]);
});

it('records a replaced fault as healed at the moment its replacement starts', async () => {
  const { controller, clock, events, node } = await createFixture();
  await controller.inject({ kind: 'pause', node: 'w1' }, 0);
  await clock.advance(100);

  const stopping = controller.inject({ kind: 'stop', node: 'w1' }, 0);
  await clock.advance(300);
  node.finishStop(cleanStop);
  await stopping;

  expect(events).toMatchObject([
    { kind: 'fault', fault: 1, at: 1_000 },
    { kind: 'healed', fault: 1, at: 1_100 },
    { kind: 'fault', fault: 2, at: 1_100 },
  ]);
});

it('never timestamps a heal before its fault, even if the replacing injection started earlier', async () => {
  const { controller, clock, events, node } = await createFixture();

  const stopping = controller.inject({ kind: 'stop', node: 'w1' }, 0);
  await clock.advance(100);
  await controller.inject({ kind: 'pause', node: 'w1' }, 0);
  await clock.advance(200);
  node.finishStop(cleanStop);
  await stopping;

  expect(events).toMatchObject([
    { kind: 'fault', fault: 1, at: 1_100 },
    { kind: 'healed', fault: 1, at: 1_100 },
    { kind: 'fault', fault: 2, at: 1_000 },
  ]);
});

it('never timestamps a heal before the fault was restored by an earlier, failed heal', async () => {
  const { controller, clock, events, node } = await createFixture();
  await controller.inject({ kind: 'kill', node: 'w1' }, 0);
  node.startError = new Error('stopped while it started');

  const stopping = controller.inject({ kind: 'stop', node: 'w1' }, 0);
  await clock.advance(100);
  await expect(controller.heal({ id: 1 })).rejects.toThrow('while it started');
  await clock.advance(200);
  node.finishStop(cleanStop);
  await stopping;

  expect(events.slice(2)).toMatchObject([
    { kind: 'fault', fault: 1, at: 1_100 },
    { kind: 'healed', fault: 1, at: 1_100 },
    { kind: 'fault', fault: 2, at: 1_000 },
  ]);
});

it.each([
  ['a user', 0],
  ['its timer', 100],
])('records a fault once if its node cannot boot when %s heals it', async (_, forMs) => {
  const { controller, clock, events, node } = await createFixture();
  await controller.inject({ kind: 'kill', node: 'w1' }, forMs);
  node.startError = new ClusterError('E_FAILED', 'damaged', { details: { node: 'w1' } });

  if (forMs === 0) await expect(controller.heal({})).rejects.toThrow('damaged');
  else await clock.advance(forMs);

  expect(events).toMatchObject([{ kind: 'fault' }, { kind: 'healed' }]);
  expect(controller.faults.list()).toEqual([]);
});

it('timestamps the addition of a node with the start of the operation', async () => {
  const { controller, runtime, clock, events } = await createFixture();
  const { url } = await serve((_request, response) => {
    void clock.advance(300).then(() => response.end('{"action":"set","node":{"key":"/a"}}'));
  });
  const create = runtime.create.bind(runtime);
  runtime.create = (plan) => {
    const node = create(plan);
    node.clientUrls.push(url);
    return node;
  };

  await addNode(controller, 'worker');

  expect(clock.wallTime()).toBeGreaterThan(1_000);
  expect(events).toEqual([
    { kind: 'member', node: 'w2', role: 'worker', change: 'added', at: 1_000 },
  ]);
});

it('timestamps the removal of a node with the start of the operation', async () => {
  const { controller, clock, events, node } = await createFixture();

  const removing = removeNode(controller, 'w1');
  await clock.advance(300);
  node.finishStop(cleanStop);
  await removing;

  expect(events).toEqual([
    { kind: 'member', node: 'w1', role: 'worker', change: 'removed', at: 1_000 },
  ]);
});
