import { gzipSync } from 'node:zlib';
import { rpcs } from '@corral/v3-protocol';
import { frameMessage } from '@corral/grpc/messages';
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { createCallObserver } from '../../src/etcd/calls/call-observer.js';
import { MemberUrlRewriter } from '../../src/etcd/calls/member-url-rewriter.js';
import { LineSplitter } from '../../src/etcd/calls/exchange.js';
import type { RequestHead } from '../../src/etcd/calls/exchange.js';
import { GatewayExchange } from '../../src/etcd/calls/gateway-exchange.js';
import { tryGunzip } from '../../src/etcd/calls/gunzip.js';
import { V2Exchange } from '../../src/etcd/calls/v2-exchange.js';
import { GrpcStream } from '../../src/etcd/connections/grpc-stream.js';
import { HeaderBlocks } from '../../src/etcd/connections/header-blocks.js';
import { Http1Reader } from '../../src/etcd/connections/http1-reader.js';
import { EtcdRun } from '../../src/etcd/injection/etcd-run.js';
import { StoreAdmin } from '../../src/etcd/injection/store-admin.js';

const mebibyte = Buffer.alloc(2 ** 20, 'A');

function createRun(path: string): { run: EtcdRun; head: RequestHead } {
  const storeAdmin = new StoreAdmin(
    () => [],
    () => Promise.resolve(),
  );
  const head = { method: 'POST', url: new URL(path, 'http://member'), connection: {} };
  return { run: new EtcdRun(new ManualClock(), storeAdmin, {}), head: head as RequestHead };
}

/** [message size in MiB, number of messages inspected], below and above the limit. */
const sizes = [
  [1, 1],
  [65, 0],
] as const;

function sendMebibytes(count: number, send: (chunk: Buffer) => unknown): void {
  for (let i = 0; i < count; i += 1) send(mebibyte);
}

it.each(sizes)('inspects a gRPC request only up to the limit (%i MiB)', (size, inspectedCount) => {
  const { run, head } = createRun('/');
  const stream = new GrpcStream(1, 'put', createCallObserver('put', run, head), 'application/grpc');
  const bytes = frameMessage(
    rpcs.put.request.encode({ key: 'a', value: 'A'.repeat(size * 2 ** 20) }),
  );

  for (let offset = 0; offset < bytes.length; offset += 16_384)
    stream.onRequestData(bytes.subarray(offset, offset + 16_384));

  expect(run.requests).toHaveLength(inspectedCount);
});

it.each([
  ['watch', 1, false],
  ['watch', 65, true],
  ['range', 65, false],
] as const)(
  'knows whether it still inspects a %s call after %i MiB of one response',
  (name, size, isUninspected) => {
    const { run, head } = createRun('/');
    const stream = new GrpcStream(1, name, createCallObserver(name, run, head), 'application/grpc');

    // This prefix announces a message of 80 MiB.
    stream.onResponseData(Buffer.from([0, 5, 0, 0, 0]));
    sendMebibytes(size, (chunk) => stream.onResponseData(chunk));

    expect(stream.isUninspectedStream).toBe(isUninspected);
  },
);

it.each(sizes)('decompresses a message only up to the limit (%i MiB)', (size, inspectedCount) => {
  const message = gzipSync(Buffer.alloc(size * 2 ** 20), { level: 1 });

  expect(tryGunzip(message)?.length ?? 0).toBe(inspectedCount * size * 2 ** 20);
});

it.each(sizes)('inspects a v2 request only up to the limit (%i MiB)', (size, inspectedCount) => {
  const { run, head } = createRun('/v2/keys/a');
  const exchange = new V2Exchange(head, run);

  sendMebibytes(size, (chunk) => exchange.onRequest(chunk, false));
  exchange.onRequest(Buffer.alloc(0), true);

  expect(run.requests).toHaveLength(inspectedCount);
});

it.each(sizes)(
  'inspects a gateway request only up to the limit (%i MiB)',
  (size, inspectedCount) => {
    const { run, head } = createRun('/v3/kv/put');
    const exchange = new GatewayExchange('put', head, run, new MemberUrlRewriter());

    exchange.onRequest(Buffer.from('{"key":"YQ==","value":"'), false);
    sendMebibytes(size, (chunk) => exchange.onRequest(chunk, false));
    exchange.onRequest(Buffer.from('"}'), true);

    expect(run.requests).toHaveLength(inspectedCount);
  },
);

it.each(sizes)('still reads the line after a response line of %i MiB', (size, inspectedCount) => {
  const splitter = new LineSplitter();

  sendMebibytes(size, (chunk) => splitter.read(chunk, false));
  const lines = splitter.read(Buffer.from('\nnext\n'), false);

  expect([lines.length, lines.at(-1)]).toEqual([inspectedCount + 1, 'next']);
});

it('rejects an HTTP/2 header block above 16 MiB', () => {
  const blocks = new HeaderBlocks();

  expect(() => sendMebibytes(17, (chunk) => blocks.read(1, 0, chunk, chunk))).toThrow('16 MiB');
});

it('rejects a chunk header above 1 MiB', () => {
  const reader = new Http1Reader(() => true, 0);
  const read = (chunk: Buffer): unknown => [...reader.read(chunk)];
  read(Buffer.from('POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n'));

  expect(() => sendMebibytes(2, read)).toThrow('1 MiB');
});
