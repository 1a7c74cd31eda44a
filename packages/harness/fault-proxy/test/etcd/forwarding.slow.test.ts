// Tests how the proxy forwards an application's requests and connections to a member.
import { createServer } from 'node:http';
import { Metadata, status } from '@grpc/grpc-js';
import { Etcd3Client } from '@corral/etcd-client/v3';
import { systemClock, systemErrorCode } from '@corral/kit';
import { rawFetch } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { FaultProxy } from '../../src/index.js';
import { GrpcClient, waitUntil } from '../support/grpc-client.js';
import { startCorralStore, stores } from '../support/store.js';
import type { TestStore } from '../support/store.js';

describe.each(stores)('the fault proxy forwarding to %s', (_, start) => {
  let store: TestStore;
  let proxy: FaultProxy;
  let url: string;
  let client: GrpcClient;
  beforeAll(async () => {
    store = await start();
    proxy = await FaultProxy.open({ members: [store.url], clock: systemClock });
    url = proxy.urls[0]!;
    client = new GrpcClient(url);
  });
  afterAll(async () => {
    client.close();
    await proxy.close();
    await store.stop();
  });

  it('forwards large messages in both directions alongside small ones', async () => {
    const value = 'x'.repeat(1_000_000);
    const keys = ['large/1', 'large/2', 'large/3'];
    await Promise.all(keys.map((key) => client.call('put', { key, value })));

    const [{ kvs }, small] = await Promise.all([
      client.call('range', { key: 'large/', rangeEnd: 'large0' }),
      client.call('range', { key: 'large/1', countOnly: true }),
    ]);

    expect(kvs.map((kv) => kv.value === value)).toEqual([true, true, true]);
    expect(small.count).toBe(1);
  });

  it("propagates a client's cancellation to the member", async () => {
    const { key } = await client.call('lock', { name: 'job' });
    const blockedLock = client.open('lock');
    blockedLock.send({ name: 'job' });
    blockedLock.stream.end();
    const count = async (): Promise<number> =>
      (await client.call('range', { key: 'job/', rangeEnd: 'job0' })).count;
    while ((await count()) < 2) await systemClock.sleep(5);

    blockedLock.stream.cancel();
    while ((await count()) > 1) await systemClock.sleep(5);

    expect(await blockedLock.ended).toMatchObject({ code: status.CANCELLED });
    await client.call('unlock', { key });
  });

  it("uses the client's auth token for the proxy's own requests when it injects a fault", async () => {
    await client.call('userAdd', { name: 'root', password: 'secret' });
    await client.call('roleAdd', { name: 'root' });
    await client.call('userGrantRole', { user: 'root', role: 'root' });
    await client.call('authEnable', {});
    const { token } = await client.call('authenticate', { name: 'root', password: 'secret' });
    const metadata = new Metadata();
    metadata.set('token', token);
    try {
      const anonymousPutError = await client
        .call('put', { key: 'mine' })
        .catch((error: unknown) => error);
      proxy.begin({ failure: { name: 'Get mine', count: 1, kind: 'lease-expired' } });
      using rootClient = new GrpcClient(url);
      const { id } = await rootClient.call('leaseGrant', { ttl: 60 }, metadata);
      await rootClient.call('put', { key: 'mine', lease: id }, metadata);
      const { count } = await rootClient.call('range', { key: 'mine' }, metadata);
      await rootClient.call('roleAdd', { name: 'reader' }, metadata);
      const perm = { permType: 0, key: 'w/', rangeEnd: 'w0' };
      await rootClient.call('roleGrantPermission', { name: 'reader', perm }, metadata);
      await rootClient.call('userAdd', { name: 'reader', password: 'x' }, metadata);
      await rootClient.call('userGrantRole', { user: 'reader', role: 'reader' }, metadata);
      const login = await rootClient.call('authenticate', { name: 'reader', password: 'x' });
      proxy.begin({ failure: { name: 'Watch w/a: put w/a', count: 1, kind: 'watch-compacted' } });
      using watchClient = new GrpcClient(url);
      const readerMetadata = new Metadata();
      readerMetadata.set('token', login.token);
      const watch = watchClient.open('watch', readerMetadata);
      watch.send({ createRequest: { key: 'w/a' } });
      await waitUntil(() => watch.responses.length === 1);
      await watchClient.call('put', { key: 'w/a' }, metadata);
      await watch.ended;

      expect(proxy.seen.at(-1)).toMatchObject({
        failure: 'watch-ended',
        problem: expect.stringContaining('permission denied') as unknown,
      });
      expect(anonymousPutError).toMatchObject({ details: 'etcdserver: user name is empty' });
      expect(count).toBe(0);
    } finally {
      using rootClient = new GrpcClient(url);
      await rootClient.call('authDisable', {}, metadata);
    }
  });

  it('lets the member reject a malformed request', async () => {
    const sendMalformed = async (baseUrl: string): Promise<unknown> => {
      const { status, body } = await rawFetch(`${baseUrl}/v3/kv/put`, {
        method: 'POST',
        body: '{"key":5',
      });
      return [status, body];
    };

    expect(await sendMalformed(url)).toEqual(await sendMalformed(store.url));
    expect(await sendMalformed(url)).toEqual([400, expect.any(String)]);
  });

  it('forwards puts and watches of a JSON gateway client', async () => {
    proxy.begin();
    await using etcd = new Etcd3Client({ endpoints: [url] });
    const { revision } = await etcd.put('web/a', '1');
    const keys: string[] = [];
    for await (const { kv } of etcd.watch({ prefix: 'web/' }, { fromRevision: revision })) {
      keys.push(kv.key);
      if (keys.length === 1) await etcd.put('web/b', '2');
      else break;
    }

    expect(keys).toEqual(['web/a', 'web/b']);
    expect(proxy.seen.map(({ name }) => name)).toContain('Watch all below web/: put web/b');
  });
});

it('refuses connections while the member is down', async () => {
  const store = await startCorralStore();
  await using proxy = await FaultProxy.open({ members: [store.url], clock: systemClock });
  const url = proxy.urls[0]!;
  using client = new GrpcClient(url);
  const watch = client.open('watch');
  watch.send({ createRequest: { key: 'a' } });
  await waitUntil(() => watch.responses.length === 1);

  await store.stop();
  const { code } = await watch.ended;
  const probeProxy = (): Promise<unknown> =>
    rawFetch(`${url}/version`).then(
      (response) => response.status,
      (error: unknown) => systemErrorCode(error),
    );
  while ((await probeProxy()) !== 'ECONNREFUSED') await systemClock.sleep(5);
  const replacementServer = createServer((_, response) => void response.writeHead(204).end());
  replacementServer.listen(Number(new URL(store.url).port), '127.0.0.1');
  while ((await probeProxy()) !== 204) await systemClock.sleep(5);
  replacementServer.close();

  expect(code).toBe(status.UNAVAILABLE);
});
