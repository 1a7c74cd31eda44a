// Tests exceptions in the proxy. They close a connection, which must not be mistaken for a fault or
// for an error in the application.
import { once } from 'node:events';
import { connect } from 'node:net';
import { clientPreface, buildFrame, frameType } from '@corral/grpc/http2';
import { systemClock } from '@corral/kit';
import { rawFetch } from '@corral/kit/testing';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { Witness } from '../src/index.js';
import { Names } from '../src/names/vocabulary.js';
import { GrpcClient } from './support/client.js';
import { startOurs } from './support/store.js';
import type { TestStore } from './support/store.js';

let store: TestStore;
let witness: Witness;
let url: string;
beforeAll(async () => {
  store = await startOurs();
  witness = await Witness.open({ members: [store.url], clock: systemClock });
  url = witness.urls[0]!;
});
afterEach(() => void vi.restoreAllMocks());
afterAll(async () => {
  await witness.close();
  await store.stop();
});

const said = 'the fault-injection proxy failed and dropped a connection: planted';

function plantBug(): void {
  vi.spyOn(Names.prototype, 'nameOf').mockImplementationOnce(() => {
    throw new TypeError('planted');
  });
}

async function overGrpc(): Promise<void> {
  using client = new GrpcClient(url);
  await client.call('put', { key: 'a' });
}

const overHttp1 = (): Promise<unknown> => rawFetch(`${url}/v2/keys/a`);

it.each([
  ['gRPC', overGrpc],
  ['HTTP/1.1', overHttp1],
])('rethrows an internal error over %s from `seen` until the next run', async (_, send) => {
  witness.begin();
  plantBug();

  await expect(send()).rejects.toThrow();

  expect(() => witness.seen).toThrow(said);
  expect(() => witness.seen).toThrow(expect.objectContaining({ code: 'E_WITNESS_INTERNAL' }));
  witness.begin();
  expect(witness.seen).toEqual([]);
});

it('emits an internal error as a warning if the run is not recorded', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  witness.begin({ isNoted: false });
  witness.failNext('*', 'refused');
  plantBug();

  await expect(overHttp1()).rejects.toThrow();

  expect(String(warn.mock.calls[0]?.[0])).toContain(said);
});

const http2 = (frame: Buffer): Buffer => Buffer.concat([clientPreface, frame]);

it.each([
  ['an invalid preface', Buffer.from('PRI and then no HTTP/2 at all')],
  ['an invalid header block', http2(buildFrame(frameType.headers, 4, 1, Buffer.from([255])))],
  ['a short WINDOW_UPDATE', http2(buildFrame(frameType.windowUpdate, 0, 0, Buffer.alloc(1)))],
  [
    'a chunk without a size',
    Buffer.from('PUT / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nx\r\n'),
  ],
])('does not treat %s as an internal error', async (_, bytes) => {
  witness.begin();
  const socket = connect(Number(new URL(url).port), '127.0.0.1');

  socket.resume().write(bytes);
  await once(socket, 'close').catch(() => undefined);

  expect(witness.seen).toEqual([]);
});
