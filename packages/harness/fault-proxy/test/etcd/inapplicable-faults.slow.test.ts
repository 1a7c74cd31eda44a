import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { InlineFaultProxy } from '../../src/index.js';
import { GrpcClient, waitUntil } from '../support/grpc-client.js';
import { startCorralStore } from '../support/store.js';
import type { TestStore } from '../support/store.js';

let store: TestStore;
beforeAll(async () => {
  store = await startCorralStore();
});
afterAll(() => store.stop());

/** Starts a proxy that can neither reach the members itself nor kill the leader, and a client for it. */
async function startProxyWithoutStoreAccess(
  clock: Clock = systemClock,
): Promise<[InlineFaultProxy, GrpcClient]> {
  const killLeader = (): Promise<void> => Promise.reject(new Error('there is no leader'));
  const proxy = new InlineFaultProxy({ clock, members: () => [], killLeader });
  const server = createServer((socket) => {
    const proxySocket = proxy.before(
      connect(Number(new URL(store.url).port), '127.0.0.1'),
      store.url,
    );
    socket.on('error', () => proxySocket.destroy());
    proxySocket.on('error', () => socket.destroy());
    socket.pipe(proxySocket).pipe(socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new GrpcClient(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  onTestFinished(() => {
    client.close();
    server.close();
  });
  return [proxy, client];
}

it.each([
  ['lease-expired', 'lease-expired needs a lease that the application holds'],
  ['leader-killed', 'there is no leader'],
  ['renewal-lost', 'renewal-lost needs a lease renewal'],
  ['watch-ended', 'watch-ended needs a watch or a watch event'],
  ['watch-compacted', 'watch-compacted needs a v3 watch event'],
] as const)(
  'forwards a put and reports a problem if the `%s` fault cannot be injected',
  async (kind, problem) => {
    const [proxy, client] = await startProxyWithoutStoreAccess();
    const { came: triggered } = proxy.failNext('Put a', kind, 1);

    await client.call('put', { key: 'a' });

    expect(await triggered).toMatchObject({ problem });
    expect(await triggered).not.toHaveProperty('failure');
  },
);

it('does not inject a `lease-expired` fault if the lease cannot be revoked', async () => {
  const [proxy, client] = await startProxyWithoutStoreAccess();
  await client.call('leaseGrant', { ttl: 60 });

  for (const key of ['a', 'b']) {
    const { came: triggered } = proxy.failNext(`Put ${key}`, 'lease-expired', 1);
    await client.call('put', { key });

    expect((await triggered).problem).toContain('leaseRevoke: no member responded');
    expect(await triggered).not.toHaveProperty('failure');
  }
});

it.each([
  ['watch-compacted', 'no member responded'],
  ['leader-killed', 'there is no leader'],
] as const)(
  'falls back to a `watch-ended` fault if the `%s` fault cannot be injected at a watch event',
  async (kind, problem) => {
    const [proxy, client] = await startProxyWithoutStoreAccess();
    const { came: triggered } = proxy.failNext('Watch a: put a', kind, 1);
    const watch = client.open('watch');
    watch.send({ createRequest: { key: 'a' } });
    await waitUntil(() => watch.responses.length === 1);

    await client.call('put', { key: 'a' });

    expect(await watch.ended).toMatchObject({ code: 14 });
    expect((await triggered).failure).toBe('watch-ended');
    expect((await triggered).problem).toContain(problem);
  },
);

it('injects the `unavailable` fault without access to the store', async () => {
  // The outage lasts for as long as this clock stands still.
  const [proxy, client] = await startProxyWithoutStoreAccess(new ManualClock());
  const { came: triggered } = proxy.failNext('Put a', 'unavailable', 1);

  await expect(client.call('put', { key: 'a' })).rejects.toThrow('server stopped');
  await expect(client.call('status', {})).rejects.toMatchObject({ code: 14 });

  expect(await triggered).toMatchObject({ failure: 'unavailable' });
});
