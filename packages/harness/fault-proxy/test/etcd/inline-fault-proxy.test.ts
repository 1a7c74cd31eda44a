// Tests that the request faults of a cluster end when they are healed. The clock never advances.
import { once } from 'node:events';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { InlineFaultProxy } from '../../src/index.js';

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

async function startProxy() {
  const clock = new ManualClock();
  const proxy = new InlineFaultProxy({
    clock,
    members: () => [],
    killLeader: () => Promise.resolve(),
  });
  const memberPort = await listen(createHttpServer((_, response) => response.end('{}')));
  const port = await listen(
    createServer((socket) => {
      const member = connect(memberPort, '127.0.0.1');
      const proxySocket = proxy.before(member, `http://127.0.0.1:${memberPort}`);
      socket.on('error', () => proxySocket.destroy());
      proxySocket.on('error', () => socket.destroy());
      proxySocket.on('close', () => socket.end());
      socket.pipe(proxySocket).pipe(socket);
    }),
  );
  const put = (): Promise<number | 'failed'> =>
    fetch(`http://127.0.0.1:${port}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}' }).then(
      ({ status }) => status,
      () => 'failed',
    );
  return { proxy, clock, put };
}

it('accepts requests again as soon as an `unavailable` outage is ended', async () => {
  const { proxy, put } = await startProxy();
  proxy.failNext('Put a', 'unavailable', 1);
  expect([await put(), await put()]).toEqual(['failed', 'failed']);

  proxy.endOngoingFaults();

  expect(await put()).toBe(200);
});

it.each(['no-leader', 'overtaken'] as const)(
  'releases the request that a `%s` fault holds as soon as the fault is ended',
  async (kind) => {
    const { proxy, clock, put } = await startProxy();
    proxy.failNext('Put a', kind, 1);
    const heldPut = put();
    await expect.poll(() => clock.pendingTimers, { timeout: 10_000 }).toBe(1);

    proxy.endOngoingFaults();

    expect([await heldPut, await put()]).toEqual([200, 200]);
    expect(clock.pendingTimers).toBe(0);
  },
);
