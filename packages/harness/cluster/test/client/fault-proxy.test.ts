// Tests the cluster's fault proxy while a `leader-killed` fault is still in progress.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { LazyFaultProxy } from '../../src/client/fault-proxy.js';

it('resolves `reset()` only after a pending leader kill has completed', async () => {
  const member = createServer((_, response) => response.end('{}'));
  await once(member.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void member.close());
  const steps: string[] = [];
  let finishKill = (): void => undefined;
  let onKillRequested = (): void => undefined;
  const killRequested = new Promise<void>((resolve) => (onKillRequested = resolve));
  const proxy = new LazyFaultProxy(async () => {
    onKillRequested();
    await new Promise<void>((resolve) => (finishKill = resolve));
    steps.push('dead');
  });
  onTestFinished(() => proxy.close());
  const port = (member.address() as AddressInfo).port;
  const [url = ''] = await proxy.urls(() => Promise.resolve([`http://127.0.0.1:${port}`]));
  await proxy.failNext('Put a', 'leader-killed');
  const put = fetch(`${url}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}' });
  const putSettled = put.catch(() => undefined);
  await killRequested;

  const nextTestStarted = proxy.reset().then(() => steps.push('started'));
  // `reset()` closes the open connections, so the put settles even though the kill is still pending.
  await putSettled;
  finishKill();
  await nextTestStarted;

  expect(steps).toEqual(['dead', 'started']);
});
