// Tests recovery after a restart of the Docker daemon. As Docker's manual describes, the fake
// daemon does not restart containers with the on-failure policy.
import { PassThrough } from 'node:stream';
import { setImmediate as turn } from 'node:timers/promises';
import type { Engine } from '@corral/images/engine';
import { silentLogger } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { nodeLabels } from '../../../src/nodes/docker/engine/labels.js';
import type { DockerNode } from '../../../src/nodes/docker/node.js';
import { DockerRuntime } from '../../../src/nodes/docker/runtime.js';
import { temporaryFolder } from '../../support/folder.js';
import { planOf } from '../../support/plan.js';

type Found = { readonly policy: string; readonly status: string; readonly code: number };

/**
 * Whether the runtime starts a node whose container is in this state. `duringInspect` runs while
 * the inspect request is pending.
 */
async function isStarted(
  { policy, status, code }: Found,
  meanwhile: (node: DockerNode) => unknown = () => undefined,
): Promise<boolean> {
  const folder = temporaryFolder();
  const plan = planOf({ runtime: 'docker' });
  const key = { home: folder, name: 'x' };
  const facts = {
    State: { Status: status, Running: status === 'running', ExitCode: code },
    HostConfig: { RestartPolicy: { Name: policy } },
    Config: { Labels: nodeLabels(key, plan.nodes[0]!) },
  };
  let answer = (): void => undefined;
  const answered = new Promise<typeof facts>((resolve) => (answer = () => resolve(facts)));
  const container = { inspect: () => answered, update: () => Promise.resolve() };
  const streams: PassThrough[] = [];
  const getEvents = (): Promise<unknown> => {
    streams.push(new PassThrough());
    return Promise.resolve(streams.at(-1));
  };
  const engine = { docker: { getContainer: () => container, getEvents } } as unknown as Engine;
  const clock = new ManualClock();
  const options = { engine, key, plan, folder, clock, isNew: false, logger: silentLogger };
  const runtime = new DockerRuntime(options);
  // Ignore errors, because the rest of `close` needs a real Docker daemon.
  onTestFinished(() => runtime.close(false).catch(() => undefined));
  const node = runtime.create(plan.nodes[0]!);
  const start = vi.spyOn(node, 'start').mockResolvedValue();
  const settle = async (): Promise<void> => {
    for (let i = 0; i < 10; i += 1) await turn();
  };
  await runtime.setPlan({ ...plan, nodes: [] });
  await settle();
  expect(start).not.toHaveBeenCalled();

  streams[0]?.end();
  await settle();
  await clock.advance(500);
  await settle();
  const other = meanwhile(node);
  answer();
  await other;
  await settle();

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
  'decides whether to start a node that was %s after Docker restarts: %s',
  async (_, expected, found) => {
    expect(await isStarted(found)).toBe(expected);
  },
);

it.each(['stop', 'kill', 'abortStart'] as const)(
  'does not start the node if %s is called during the check',
  async (end) => {
    expect(await isStarted(halted, (node) => node[end]())).toBe(false);
  },
);
