// Tests that the worker of the client proxies applies overlapping commands in their order.
import { on } from 'node:events';
import { Worker } from 'node:worker_threads';
import { freePort } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { findInstallation } from '../../../src/model/installation/installation.js';
import { healthyLinkRule } from '../../../src/model/runtime/runtime.js';
import type {
  ProxyCommand,
  WorkerResponse,
} from '../../../src/nodes/client-proxy/worker-messages.js';

const host = '127.0.0.1';
const node = 'n1';

/** The returned function sends all its commands at once, and resolves to their responses in order. */
function startWorker(): (...commands: ProxyCommand[]) => Promise<readonly WorkerResponse[]> {
  const worker = new Worker(findInstallation().doors, { execArgv: [] });
  onTestFinished(async () => {
    await worker.terminate();
  });
  return async (...commands) => {
    const messages = on(worker, 'message') as AsyncIterable<[WorkerResponse]>;
    for (const [id, order] of commands.entries()) worker.postMessage({ id, order });
    const responses: WorkerResponse[] = [];
    for await (const [response] of messages)
      if (responses.push(response) === commands.length) break;
    expect(responses.flatMap(({ error }) => error ?? [])).toEqual([]);
    return responses.sort((a, b) => a.id - b.id);
  };
}

function set(port: number, rule: 'healthy' | 'cut' | 'refuse'): ProxyCommand {
  const there = { ...healthyLinkRule, cut: rule === 'cut', refuse: rule === 'refuse' };
  // No connection is relayed in a test that passes.
  const plan = { host, targets: [{ port, to: { host, port: 1 } }] };
  return { kind: 'set', node, plan, state: { isUp: true, there, back: healthyLinkRule } };
}

// Closing the listener of a cut port takes long enough for the next command to arrive.
it('keeps a fault that arrives while the ports change', async () => {
  const send = startWorker();
  await send(set(await freePort(), 'cut'));
  const port = await freePort();

  await send(set(port, 'healthy'), set(port, 'refuse'));

  expect(await send({ kind: 'probe', node })).toMatchObject([{ result: 'refused' }]);
});

it('releases the port of a node that is removed while the ports change', async () => {
  const send = startWorker();
  await send(set(await freePort(), 'cut'));
  const port = await freePort();

  await send(set(port, 'healthy'), { kind: 'remove', node });

  // A proxy that refuses connections binds no port, so the probe would reach a leftover listener.
  await send(set(port, 'refuse'));
  expect(await send({ kind: 'probe', node })).toMatchObject([{ result: 'refused' }]);
});
