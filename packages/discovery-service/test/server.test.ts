// Tests the service's listeners, its certificates and its shutdown.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { RecordingLog, createTestAuthority, freePort } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import {
  makeTestDir,
  openRequest,
  sendRequest,
  startFakeStore,
  startHttpsStore,
  startService,
  waitUntil,
} from './support/fixture.js';

const host = '127.0.0.1';
const startEmptyStore = () =>
  startFakeStore(({ url = '' }, response) => {
    if (url.includes('wait=true')) response.flushHeaders();
    else response.end('{}');
  });

it('trusts `ca` for its own and for forwarded requests to an https store', async () => {
  const store = await startHttpsStore();
  const { url } = await startService({
    etcd: store.url,
    ca: () => [readFileSync(store.caFile, 'utf8')],
  });

  expect((await sendRequest(url, '/new')).status).toBe(200);
  expect((await sendRequest(url, '/mine')).body).toBe('stored');
});

it('reuses its connection to an https store', async () => {
  const store = await startHttpsStore();
  const { url } = await startService({
    etcd: store.url,
    ca: () => [readFileSync(store.caFile, 'utf8')],
  });

  await sendRequest(url, '/mine?wait=true');
  await sendRequest(url, '/mine?wait=true');

  expect(new Set(store.sockets.slice(-2)).size).toBe(1);
});

it('logs its URL and its store when it is ready', async () => {
  const [store, logger] = [await startEmptyStore(), new RecordingLog()];

  const { url } = await startService({ etcd: store.url, logger });

  expect(logger.lines.map(({ fields }) => fields)).toEqual([
    { url, store: store.url, embedded: false },
  ]);
});

it('handles requests that another server has accepted', async () => {
  const { handle } = await startService({ etcd: (await startEmptyStore()).url });
  const frontend = await startFakeStore(handle);

  expect((await sendRequest(frontend.url, '/mine')).body).toBe('{}');
});

it.each([
  ['--addr', 'listen'],
  ['--plain-addr', 'plain'],
])('names %s if that address is in use, and leaves no listener open', async (flag, option) => {
  const store = await startEmptyStore();
  const listen = { host, port: await freePort() };
  const usedAddress = { host, port: Number(new URL(store.url).port) };

  await expect(startService({ etcd: store.url, listen, [option]: usedAddress })).rejects.toThrow(
    `cannot listen on ${store.url}: the address is in use; choose another with ${flag}`,
  );
  await expect(sendRequest(`http://${host}:${listen.port}`, '/')).rejects.toThrow('ECONNREFUSED');
});

it('reports any other reason why it cannot listen', async () => {
  const starting = startService({ etcd: (await startEmptyStore()).url, plain: { host, port: -1 } });

  await expect(starting).rejects.toThrow(/^cannot listen on .*port should be/);
});

it('reports an https URL if it has a certificate', async () => {
  const { cert, key } = createTestAuthority(makeTestDir()).issue('discovery');
  const tls = { cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') };

  const { url } = await startService({ etcd: (await startEmptyStore()).url, tls });

  expect(url).toMatch(/^https:/);
});

it('names the TLS flags if the certificate is invalid', async () => {
  const starting = startService({
    etcd: (await startEmptyStore()).url,
    tls: { cert: 'x', key: 'x' },
  });

  await expect(starting).rejects.toThrow('cannot serve TLS with this --cert-file and --key-file');
});

it.each(['url', 'plainUrl'] as const)(
  'closes its %s, long polls and store connections on close()',
  async (field) => {
    const store = await startEmptyStore();
    const service = await startService({ etcd: store.url, plain: { host, port: 0 } });
    const url = service[field] ?? '';
    const longPoll = text(await openRequest(url, '/mine?wait=true')).catch(String);
    await sendRequest(url, '/mine');

    await service.close();

    expect(await longPoll).toContain('aborted');
    await expect(sendRequest(url, '/')).rejects.toThrow('ECONNREFUSED');
    await waitUntil(() => store.sockets.size === 0);
  },
);

it('disconnects a client of the plain address in the middle of its request on close()', async () => {
  const service = await startService({
    etcd: (await startEmptyStore()).url,
    plain: { host, port: 0 },
  });
  const socket = connect(Number(new URL(service.plainUrl ?? '').port), host);
  socket.write(
    'PUT /new HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Type: text/plain\r\nContent-Length: 1\r\n\r\n',
  );
  await once(socket, 'data');

  await service.close();

  await waitUntil(() => socket.destroyed);
});
