// Tests exceptions thrown inside the proxy. Such an exception closes the connection, and must not
// be mistaken for an injected fault or an application error.
import { once } from 'node:events';
import { connect } from 'node:net';
import { clientPreface, buildFrame, frameType } from '@corral/grpc/http2';
import { systemClock } from '@corral/kit';
import { rawFetch } from '@corral/kit/testing';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { FaultProxy } from '../../src/index.js';
import { RequestNamer } from '../../src/requests/vocabulary.js';
import { GrpcClient } from '../support/grpc-client.js';
import { startCorralStore } from '../support/store.js';
import type { TestStore } from '../support/store.js';

let store: TestStore;
let proxy: FaultProxy;
let url: string;
beforeAll(async () => {
  store = await startCorralStore();
  proxy = await FaultProxy.open({ members: [store.url], clock: systemClock });
  url = proxy.urls[0]!;
});
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  await proxy.close();
  await store.stop();
});

const expectedMessage = 'the fault-injection proxy failed and dropped a connection: planted';

function plantBug(): void {
  vi.spyOn(RequestNamer.prototype, 'nameOf').mockImplementationOnce(() => {
    throw new TypeError('planted');
  });
}

async function sendOverGrpc(): Promise<void> {
  using client = new GrpcClient(url);
  await client.call('put', { key: 'a' });
}

const sendOverHttp1 = (): Promise<unknown> => rawFetch(`${url}/v2/keys/a`);

it.each([
  ['gRPC', sendOverGrpc],
  ['HTTP/1.1', sendOverHttp1],
])('throws on reading `proxy.seen` after an internal error on a %s connection', async (_, send) => {
  proxy.begin();
  plantBug();

  await expect(send()).rejects.toThrow();

  expect(() => proxy.seen).toThrow(expectedMessage);
  expect(() => proxy.seen).toThrow(expect.objectContaining({ code: 'E_WITNESS_INTERNAL' }));
  proxy.begin();
  expect(proxy.seen).toEqual([]);
});

it('emits an internal error as a warning if recording is disabled', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  proxy.begin({ isNoted: false });
  proxy.failNext('*', 'refused');
  plantBug();

  await expect(sendOverHttp1()).rejects.toThrow();

  expect(String(warn.mock.calls[0]?.[0])).toContain(expectedMessage);
});

const withPreface = (frame: Buffer): Buffer => Buffer.concat([clientPreface, frame]);

it.each([
  ['an invalid preface', Buffer.from('PRI and then no HTTP/2 at all')],
  ['an invalid header block', withPreface(buildFrame(frameType.headers, 4, 1, Buffer.from([255])))],
  ['a short WINDOW_UPDATE', withPreface(buildFrame(frameType.windowUpdate, 0, 0, Buffer.alloc(1)))],
  [
    'a chunk without a size',
    Buffer.from('PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n'),
  ],
])('does not treat %s as an internal error', async (_, bytes) => {
  proxy.begin();
  const socket = connect(Number(new URL(url).port), '127.0.0.1');

  socket.resume().write(bytes);
  await once(socket, 'close').catch(() => undefined);

  expect(proxy.seen).toEqual([]);
});
