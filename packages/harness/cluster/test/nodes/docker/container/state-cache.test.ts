// Tests how often a quick status inspects a container, and that it misses no change. Docker is a fake.
import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type { Engine } from '@corral/images/engine';
import { silentLogger } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { nodeLabel, nodeLabels } from '../../../../src/nodes/docker/engine/labels.js';
import { DockerRuntime } from '../../../../src/nodes/docker/runtime.js';
import { testPlan } from '../../../support/plan.js';
import { createTempDir } from '../../../support/temp-dir.js';

const states = {
  running: { Running: true },
  paused: { Running: true, Paused: true },
  killed: { Running: false, ExitCode: 137 },
  stopped: { Running: false, ExitCode: 143 },
};

/** Sends no events by itself. */
class FakeContainer {
  state: keyof typeof states = 'running';
  inspectCount = 0;
  /** Delays the responses to `inspect`. */
  response = Promise.resolve();
  readonly #labels: object;

  constructor(labels: object) {
    this.#labels = labels;
  }

  async inspect(): Promise<object> {
    this.inspectCount += 1;
    const info = { State: states[this.state], Config: { Image: 'node', Labels: this.#labels } };
    await this.response;
    return info;
  }

  update(): Promise<void> {
    return Promise.resolve();
  }

  pause(): Promise<void> {
    this.state = 'paused';
    return Promise.resolve();
  }

  kill({ signal }: { readonly signal: string }): Promise<void> {
    this.state = signal === 'SIGKILL' ? 'killed' : 'stopped';
    return Promise.resolve();
  }

  wait(): Promise<object> {
    return Promise.resolve({ StatusCode: 143 });
  }
}

async function createNode() {
  const clusterDir = createTempDir();
  const plan = testPlan({ runtime: 'docker' });
  const nodePlan = plan.nodes[0]!;
  const key = { home: clusterDir, name: 'x' };
  const container = new FakeContainer(nodeLabels(key, nodePlan));
  const events = new PassThrough();
  const docker = { getContainer: () => container, getEvents: () => Promise.resolve(events) };
  const engine = { docker } as unknown as Engine;
  const clock = new ManualClock();
  const options = { engine, key, plan, clusterDir, clock, isNew: false, logger: silentLogger };
  const runtime = new DockerRuntime(options);
  // Ignore errors, because the rest of `close` needs a real Docker daemon.
  onTestFinished(() => runtime.close(false).catch(() => undefined));
  const node = runtime.create(nodePlan);
  await runtime.setPlan({ ...plan, nodes: [] });
  const readState = async (): Promise<string> => (await node.inspect({ units: false })).state;
  const sendEvent = async (action: string): Promise<void> => {
    const actor = { Attributes: { [nodeLabel]: nodePlan.name } };
    events.write(`${JSON.stringify({ Action: action, Actor: actor })}\n`);
    for (let i = 0; i < 10; i += 1) await setImmediate();
  };
  return { node, container, clock, readState, sendEvent };
}

it('inspects a running container once a second', async () => {
  const { container, clock, readState } = await createNode();

  for (let i = 0; i < 20; i += 1) {
    await readState();
    await clock.advance(100);
  }

  expect(container.inspectCount).toBe(2);
});

it.for([
  ['kill', 'killed'],
  ['stop', 'stopped'],
  ['pause', 'paused'],
] as const)('reports the effect of `%s` before its event arrives', async ([method, expected]) => {
  const { node, readState } = await createNode();
  await readState();

  await node[method]();

  expect(await readState()).toBe(expected);
});

it.for([
  ['die', 'killed'],
  ['pause', 'paused'],
] as const)(
  'reports a change that it did not make after the event `%s`',
  async ([event, state]) => {
    const { container, readState, sendEvent } = await createNode();
    await readState();

    container.state = state;
    await sendEvent(event);

    expect(await readState()).toBe(state);
  },
);

it('does not cache a response that an event has overtaken', async () => {
  const { container, readState, sendEvent } = await createNode();
  let respond = (): void => undefined;
  container.response = new Promise((resolve) => (respond = resolve));
  const earlyState = readState();

  container.state = 'killed';
  await sendEvent('die');
  respond();

  expect([await earlyState, await readState()]).toEqual(['running', 'killed']);
});

it('reports a start before its event arrives', async () => {
  const { container, readState } = await createNode();
  container.state = 'killed';
  await readState();

  container.state = 'running';

  expect(await readState()).toBe('running');
});

it('notices an exit without an event after a second, also with `asTold`', async () => {
  const { node, container, clock, readState } = await createNode();
  await readState();

  container.state = 'killed';
  await clock.advance(1_000);

  expect((await node.inspect({ units: true, asTold: true })).state).toBe('killed');
});
