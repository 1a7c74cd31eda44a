// Tests that the proxy buffers etcd messages only up to its limit, and does not inspect larger ones.
import { gzipSync } from 'node:zlib';
import { rpcs } from '@corral/etcd3';
import { frameMessage } from '@corral/grpc/messages';
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { callOf } from '../src/etcd/calls/call.js';
import { Disguise } from '../src/etcd/calls/disguise.js';
import { Lines } from '../src/etcd/calls/exchange.js';
import type { RequestLine } from '../src/etcd/calls/exchange.js';
import { GatewayExchange } from '../src/etcd/calls/gateway-exchange.js';
import { unpacked } from '../src/etcd/calls/unpacked.js';
import { V2Exchange } from '../src/etcd/calls/v2-exchange.js';
import { GrpcStream } from '../src/etcd/links/grpc-stream.js';
import { HeaderBlocks } from '../src/etcd/links/header-blocks.js';
import { Http1Reader } from '../src/etcd/links/http1-reader.js';
import { EtcdRun } from '../src/etcd/run/run.js';
import { Store } from '../src/etcd/run/store.js';

const mebibyte = Buffer.alloc(2 ** 20, 'A');

function start(path: string): { run: EtcdRun; line: RequestLine } {
  const store = new Store(
    () => [],
    () => Promise.resolve(),
  );
  const line = { method: 'POST', url: new URL(path, 'http://member'), connection: {} };
  return { run: new EtcdRun(new ManualClock(), store, {}), line: line as RequestLine };
}

/** Pairs of a message size in MiB, below and above the limit, and the number of messages that get inspected. */
const sizes = [
  [1, 1],
  [65, 0],
] as const;

function repeat(count: number, send: (piece: Buffer) => unknown): void {
  for (let i = 0; i < count; i += 1) send(mebibyte);
}

it.each(sizes)('inspects a gRPC request only up to the limit (%i MiB)', (size, inspected) => {
  const { run, line } = start('/');
  const stream = new GrpcStream(1, 'put', callOf('put', run, line), 'application/grpc');
  const bytes = frameMessage(
    rpcs.put.request.encode({ key: 'a', value: 'A'.repeat(size * 2 ** 20) }),
  );

  for (let at = 0; at < bytes.length; at += 16_384) stream.request(bytes.subarray(at, at + 16_384));

  expect(run.seen).toHaveLength(inspected);
});

it.each(sizes)('decompresses a message only up to the limit (%i MiB)', (size, inspected) => {
  const message = gzipSync(Buffer.alloc(size * 2 ** 20), { level: 1 });

  expect(unpacked(message)?.length ?? 0).toBe(inspected * size * 2 ** 20);
});

it.each(sizes)('inspects a v2 request only up to the limit (%i MiB)', (size, inspected) => {
  const { run, line } = start('/v2/keys/a');
  const exchange = new V2Exchange(line, run);

  repeat(size, (piece) => exchange.request(piece, false));
  exchange.request(Buffer.alloc(0), true);

  expect(run.seen).toHaveLength(inspected);
});

it.each(sizes)('inspects a gateway request only up to the limit (%i MiB)', (size, inspected) => {
  const { run, line } = start('/v3/kv/put');
  const exchange = new GatewayExchange('put', line, run, new Disguise());

  exchange.request(Buffer.from('{"key":"YQ==","value":"'), false);
  repeat(size, (piece) => exchange.request(piece, false));
  exchange.request(Buffer.from('"}'), true);

  expect(run.seen).toHaveLength(inspected);
});

it.each(sizes)('still reads the line after a response line of %i MiB', (size, inspected) => {
  const lines = new Lines();

  repeat(size, (piece) => lines.read(piece, false));
  const read = lines.read(Buffer.from('\nnext\n'), false);

  expect([read.length, read.at(-1)]).toEqual([inspected + 1, 'next']);
});

it('rejects an HTTP/2 header block above 16 MiB', () => {
  const blocks = new HeaderBlocks();

  expect(() => repeat(17, (piece) => blocks.read(1, 0, piece, piece))).toThrow('16 MiB');
});

it('rejects a chunk header above 1 MiB', () => {
  const reader = new Http1Reader(() => true, 0);
  const read = (piece: Buffer): unknown => [...reader.read(piece)];
  read(Buffer.from('POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n'));

  expect(() => repeat(2, read)).toThrow('1 MiB');
});
