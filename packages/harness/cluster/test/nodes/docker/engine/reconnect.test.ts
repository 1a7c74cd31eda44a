// Tests recovery after a restart of the Docker daemon. As Docker's manual describes, the fake
// daemon does not restart containers with the on-failure policy.
import { PassThrough } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type { Engine } from '@corral/images/engine';
import { silentLogger } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { PaceStart } from '../../../../src/model/runtime/runtime.js';
import { nodeLabels } from '../../../../src/nodes/docker/engine/labels.js';
import type { DockerNode } from '../../../../src/nodes/docker/node.js';
import { DockerRuntime } from '../../../../src/nodes/docker/runtime.js';
import { createTempDir } from '../../../support/temp-dir.js';
import { testPlan } from '../../../support/plan.js';

type ContainerState = { readonly policy: string; readonly status: string; readonly code: number };

/**
 * Simulates a restart of the Docker daemon with a node's container in the given state, and returns
 * whether the runtime starts the node. `duringInspect` runs while the runtime waits for the
 * container's state.
 */
async function isRestartedAfterReconnect(
  { policy, status, code }: ContainerState,
  duringInspect: (node: DockerNode) => unknown = () => undefined,
  pace: PaceStart = (_node, start) => start(),
): Promise<boolean> {
  const clusterDir = createTempDir();
  const plan = testPlan({ runtime: 'docker' });
  const key = { home: clusterDir, name: 'x' };
  const info = {
    State: { Status: status, Running: status === 'running', ExitCode: code },
    HostConfig: { RestartPolicy: { Name: policy } },
    Config: { Labels: nodeLabels(key, plan.nodes[0]!) },
  };
  let respond = (): void => undefined;
  const response = new Promise<typeof info>((resolve) => (respond = () => resolve(info)));
  const container = { inspect: () => response, update: () => Promise.resolve() };
  const streams: PassThrough[] = [];
  const getEvents = (): Promise<unknown> => {
    streams.push(new PassThrough());
    return Promise.resolve(streams.at(-1));
  };
  const engine = { docker: { getContainer: () => container, getEvents } } as unknown as Engine;
  const clock = new ManualClock();
  const options = { engine, key, plan, clusterDir, clock, isNew: false, logger: silentLogger };
  const runtime = new DockerRuntime(options);
  runtime.paceRestarts(pace);
  // Ignore errors, because the rest of `close` needs a real Docker daemon.
  onTestFinished(() => runtime.close(false).catch(() => undefined));
  const node = runtime.create(plan.nodes[0]!);
  const start = vi.spyOn(node, 'start').mockResolvedValue();
  const flushEventLoop = async (): Promise<void> => {
    for (let i = 0; i < 10; i += 1) await setImmediate();
  };
  await runtime.setPlan({ ...plan, nodes: [] });
  await flushEventLoop();
  expect(start).not.toHaveBeenCalled();

  streams[0]?.end();
  await flushEventLoop();
  await clock.advance(500);
  await flushEventLoop();
  const concurrentCall = duringInspect(node);
  respond();
  await concurrentCall;
  await flushEventLoop();

  expect(streams).toHaveLength(2);
  return start.mock.calls.length > 0;
}

const halted = { policy: 'on-failure', status: 'exited', code: 143 };

it.each([
  ['halted by Docker', true, halted],
  ['lost in a Docker crash', true, { ...halted, code: 255 }],
  ['restarted by Docker', false, { ...halted, status: 'running' }],
  ['stopped or killed on purpose', false, { ...halted, policy: 'no' }],
  ['powered off from inside', false, { ...halted, code: 0 }],
  ['never started', false, { ...halted, status: 'created', code: 128 }],
])(
  'decides whether to start a node after Docker restarts (node was %s, started: %s)',
  async (_, expected, state) => {
    expect(await isRestartedAfterReconnect(state)).toBe(expected);
  },
);

it.each(['stop', 'kill', 'abortStart'] as const)(
  'does not restart the node if `%s` is called while its state is being read',
  async (method) => {
    expect(await isRestartedAfterReconnect(halted, (node) => node[method]())).toBe(false);
  },
);

it('does not restart a node before its turn', async () => {
  const waitForever = () => new Promise<void>(() => undefined);

  expect(await isRestartedAfterReconnect(halted, undefined, waitForever)).toBe(false);
});
