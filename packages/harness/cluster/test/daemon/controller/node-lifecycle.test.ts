// Tests that all starts of a controller's nodes share one pace, and what cancels a queued start.
import { seededPrng, silentLogger } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { Controller } from '../../../src/daemon/controller/controller.js';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { cleanStop } from '../../../src/model/runtime/runtime.js';
import { MemoryRuntime } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';

/** Each start takes a second. */
function createFixture(spec: Partial<ClusterSpec> = {}) {
  const [runtime, clock] = [new MemoryRuntime(), new ManualClock()];
  const controller = new Controller({
    plan: testPlan({ workers: 9, ...spec }),
    runtime,
    writePlan: () => undefined,
    clock,
    prng: seededPrng(1),
    logger: silentLogger,
  });
  const started: string[] = [];
  for (const [name, node] of runtime.nodes) {
    node.state = 'running';
    node.start = () => {
      started.push(name);
      return clock.sleep(1_000);
    };
  }
  return { runtime, clock, controller, started };
}

async function startHealing(spec: Partial<ClusterSpec> = {}) {
  const fixture = createFixture(spec);
  const { controller, started } = fixture;
  await controller.inject({ kind: 'kill', node: 'w1,w2,w3,w4,w5,w6,w7,w8' }, 0);
  await controller.inject({ kind: 'kill', node: 'n1' }, 0);
  await controller.inject({ kind: 'pause', node: 'w9' }, 0);
  const outcome = controller.heal({}).then(() => 'healed', String);
  await expect.poll(() => started).toContain('w9');
  return { ...fixture, outcome };
}

it('heals a few killed workers at a time, but members and paused nodes at once', async () => {
  const { clock, started, outcome } = await startHealing();

  expect(started.toSorted().join(' ')).toBe('n1 w1 w2 w3 w4 w5 w9');
  await clock.advance(3_000);

  expect([await outcome, started.length]).toEqual(['healed', 10]);
});

it('heals one worker at a time while many others run fleet', async () => {
  const { clock, started, outcome } = await startHealing({ preset: 'production', workers: 50 });

  expect(started.toSorted().join(' ')).toBe('n1 w1 w9');
  await clock.advance(9_000);

  expect([await outcome, started.length]).toEqual(['healed', 10]);
});

it('does not heal a queued node that is stopped or killed again', async () => {
  const { controller, clock, started } = await startHealing();

  await controller.lifecycle.act('w6', 'stop');
  await controller.inject({ kind: 'kill', node: 'w7' }, 0);
  await clock.advance(3_000);

  expect(started.slice(7)).toEqual(['w8']);
});

it.each([
  ['succeeds', () => Promise.resolve(), 7],
  ['fails', () => Promise.reject(new Error('no engine')), 10],
])('cancels queued starts only for a completed shutdown: it %s', async (_, close, count) => {
  const { runtime, controller, clock, started } = await startHealing();
  runtime.close = close;

  await controller.shutdown({ orderly: false, remove: false }).catch(() => undefined);
  await clock.advance(3_000);

  expect(started).toHaveLength(count);
});

it('does not delay the progress of a stop for nodes that have already stopped', async () => {
  const { runtime, controller, clock } = createFixture();
  for (let i = 1; i <= 8; i += 1) await controller.lifecycle.act(`w${i}`, 'stop');
  const node = runtime.nodes.get('w9')!;
  node.slowUnits = ['db.service'];
  const messages: string[] = [];

  const stopping = controller.lifecycle.act('w9', 'stop', (text) => messages.push(text));
  await expect.poll(() => node.isStopping).toBe(true);
  await clock.advance(3_500);
  node.finishStop(cleanStop);
  await stopping;

  expect(messages).toEqual(['w9 is waiting for db.service to stop']);
});

it('counts the nodes that have loaded their images', async () => {
  const { controller, clock, started } = createFixture({ runtime: 'docker', loadImage: ['app:1'] });
  const events: unknown[] = [];
  controller
    .boot((event) => events.push(event), new AbortController().signal)
    .catch(() => undefined);

  await expect.poll(() => started).toContain('n1');
  await clock.advance(1_500);

  expect(events.at(-1)).toMatchObject({ name: 'load images', progress: '5 of 10' });
});
