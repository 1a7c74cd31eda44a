// Tests the bytes on the wire, and how the server handles clients that violate HTTP/2.
import { once } from 'node:events';
import { connect } from 'node:net';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { clientPreface } from '../src/framing/frame-reader.js';
import { frameFlag, buildFrame, frameType } from '../src/framing/frames.js';
import {
  RawClient,
  dataFrame,
  numericFrame,
  parseErrorPayload,
  headersFrame,
} from './support/raw-client.js';
import { withPrefix, startServer } from './support/server.js';

const methods = { '/s.S/Echo': { unary: (request: Buffer) => request } };
const noBytes = Buffer.alloc(0);

it('sends a unary response as exactly these three frames', async () => {
  await using server = await startServer(methods);
  using client = await RawClient.open(server.port);

  client.send(headersFrame(1, '/s.S/Echo'), dataFrame(1, withPrefix('hi'), true));
  const frames = [
    await client.next('settings'),
    await client.next('headers', 1),
    await client.next('data', 1),
    await client.next('headers', 1),
  ];

  expect(frames.map(({ flags, payload }) => `${flags} ${payload.toString('hex')}`)).toEqual([
    // SETTINGS: at most 16,384 streams, a 1 MiB stream window and a 1 MiB header list.
    '0 000300004000000400100000000600100000',
    `4 880f10${Buffer.from('\x10application/grpc').toString('hex')}`,
    '0 00000000026869',
    `5 00${Buffer.from('\x0bgrpc-status\x010').toString('hex')}`,
  ]);
});

it('parses frames regardless of packet boundaries', async () => {
  await using server = await startServer(methods);
  const allBytes = Buffer.concat([
    clientPreface,
    buildFrame(frameType.settings, 0, 0, noBytes),
    headersFrame(1, '/s.S/Echo'),
    dataFrame(1, withPrefix('first').subarray(0, 3)),
    dataFrame(1, withPrefix('first').subarray(3), true),
    headersFrame(3, '/s.S/Echo', { 'x-long': 'v'.repeat(300) }),
    dataFrame(3, withPrefix('second'), true),
  ]);

  await fc.assert(
    fc.property(fc.array(fc.nat(allBytes.length), { maxLength: 8 }), async (cutOffsets) => {
      const socket = connect(server.port, '127.0.0.1');
      await once(socket, 'connect');
      using client = new RawClient(socket);
      socket.setNoDelay(true);
      let from = 0;
      for (const to of [...cutOffsets.sort((a, b) => a - b), allBytes.length]) {
        client.send(allBytes.subarray(from, to));
        from = to;
        // The server runs in this process, so yield to let it read each chunk separately.
        await new Promise((resolve) => setImmediate(resolve));
      }
      expect((await client.next('data', 1)).payload).toEqual(withPrefix('first'));
      expect((await client.next('data', 3)).payload).toEqual(withPrefix('second'));
    }),
    { numRuns: Number(process.env['CORRAL_RUNS'] ?? 30) },
  );
});

it('accepts padding, priorities and CONTINUATION frames', async () => {
  await using server = await startServer(methods);
  using client = await RawClient.open(server.port);
  const block = headersFrame(1, '/s.S/Echo').subarray(9);
  const padded = Buffer.concat([
    Buffer.of(3),
    Buffer.alloc(5),
    block.subarray(0, 4),
    Buffer.alloc(3),
  ]);
  const padding = frameFlag.padded;

  client.send(
    buildFrame(frameType.headers, padding | frameFlag.priority, 1, padded),
    buildFrame(frameType.continuation, 0, 1, block.subarray(4, 10)),
    buildFrame(frameType.continuation, 0, 1, noBytes),
    buildFrame(frameType.continuation, frameFlag.endHeaders, 1, block.subarray(10)),
    buildFrame(
      frameType.data,
      padding | frameFlag.endStream,
      1,
      Buffer.concat([Buffer.of(2), withPrefix('padded'), Buffer.alloc(2)]),
    ),
  );

  expect((await client.next('data', 1)).payload).toEqual(withPrefix('padded'));
});

it('sends a table size update only once when the client sets the HPACK table size to 0', async () => {
  await using server = await startServer(methods);
  using client = await RawClient.open(server.port, Buffer.from('000100000000', 'hex'));

  client.send(headersFrame(1, '/s.S/Echo'), dataFrame(1, withPrefix(''), true));

  expect((await client.next('headers', 1)).payload[0]).toBe(0x20);
  expect((await client.next('headers', 1)).payload[0]).toBe(0);
});

describe('connection errors', () => {
  const settingsFromHex = (hex: string): Buffer =>
    buildFrame(frameType.settings, 0, 0, Buffer.from(hex, 'hex'));
  const headers = headersFrame(1, '/s.S/Echo');
  const unfinishedHeaders = buildFrame(frameType.headers, 0, 1, headers.subarray(9));

  it.each([
    ['DATA on an unopened stream', 1, [dataFrame(1, noBytes)]],
    ['a stream with an even id', 1, [headersFrame(2, '/s.S/Echo')]],
    ['a frame above 16 KiB', 6, [dataFrame(1, Buffer.alloc(16_385))]],
    ['more padding than payload', 1, [headers, buildFrame(frameType.data, 8, 1, Buffer.of(9, 0))]],
    ['HEADERS too short for their priority', 1, [buildFrame(frameType.headers, 0x24, 1, noBytes)]],
    ['a frame within a header block', 1, [unfinishedHeaders, dataFrame(1, noBytes)]],
    ['CONTINUATION without HEADERS', 1, [buildFrame(frameType.continuation, 4, 1, noBytes)]],
    ['PUSH_PROMISE', 1, [buildFrame(frameType.pushPromise, 4, 1, noBytes)]],
    ['an invalid header block', 9, [buildFrame(frameType.headers, 4, 1, Buffer.of(0x80))]],
    ['SETTINGS on a stream', 1, [buildFrame(frameType.settings, 0, 1, noBytes)]],
    ['SETTINGS with an invalid size', 6, [settingsFromHex('00')]],
    ['a maximum frame size below the minimum', 1, [settingsFromHex('000500000001')]],
    ['an oversized initial window in SETTINGS', 3, [settingsFromHex('000480000000')]],
    ['an overflowing connection window', 3, [numericFrame('windowUpdate', 0, 2 ** 31 - 1)]],
    ['a window increment of 0', 1, [numericFrame('windowUpdate', 0, 0)]],
    ['WINDOW_UPDATE without a stream', 1, [numericFrame('windowUpdate', 1, 1)]],
    ['RST_STREAM without a stream', 1, [numericFrame('reset', 1, 8)]],
    ['RST_STREAM with an invalid size', 6, [buildFrame(frameType.reset, 0, 1, noBytes)]],
    ['PING on a stream', 1, [buildFrame(frameType.ping, 0, 1, Buffer.alloc(8))]],
    ['PING with an invalid size', 6, [buildFrame(frameType.ping, 0, 0, noBytes)]],
  ])('sends GOAWAY with the right code for %s', async (_label, code, frames) => {
    await using server = await startServer(methods);
    using client = await RawClient.open(server.port);

    client.send(...frames);

    expect(parseErrorPayload(await client.next('goAway')).code).toBe(code);
    expect(server.errors).toEqual([]);
  });

  it('sends GOAWAY for the preface of another protocol', async () => {
    await using server = await startServer(methods);
    using client = new RawClient(connect(server.port, '127.0.0.1'));

    client.send(Buffer.from('PRI * HTTP/3.0\r\n\r\n'));

    expect(parseErrorPayload(await client.next('goAway')).code).toBe(1);
  });
});

describe('stream errors', () => {
  it.each([
    [
      'a request that is not gRPC',
      1,
      [headersFrame(1, '/version', { 'content-type': 'text/plain' })],
    ],
    ['an uppercase header name', 1, [headersFrame(1, '/s.S/Echo', { Token: 'a' })]],
    ['a connection-specific header', 1, [headersFrame(1, '/s.S/Echo', { connection: 'close' })]],
    ['a line break in a header value', 1, [headersFrame(1, '/s.S/Echo', { a: 'b\r\nc: d' })]],
    ['a duplicate :path', 1, [headersFrame(1, '/s.S/Echo', { ':path': '/b' })]],
    [
      'a stream window increment of 0',
      1,
      [headersFrame(1, '/s.S/Echo'), numericFrame('windowUpdate', 1, 0)],
    ],
    [
      'an overflowing stream window',
      3,
      [headersFrame(1, '/s.S/Echo'), numericFrame('windowUpdate', 1, 2 ** 31 - 1)],
    ],
    ['trailers without END_STREAM', 1, [headersFrame(1, '/s.S/Echo'), headersFrame(1, '/')]],
  ])('resets only the stream for %s', async (_label, code, frames) => {
    await using server = await startServer(methods);
    using client = await RawClient.open(server.port);

    client.send(...frames, headersFrame(3, '/s.S/Echo'), dataFrame(3, withPrefix('next'), true));

    expect(parseErrorPayload(await client.next('reset', 1)).code).toBe(code);
    expect((await client.next('data', 3)).payload).toEqual(withPrefix('next'));
  });
});

it('ignores unknown frames, PRIORITY, and frames for a closed stream', async () => {
  await using server = await startServer(methods);
  using client = await RawClient.open(server.port);

  client.send(
    headersFrame(1, '/s.S/Echo'),
    dataFrame(1, withPrefix('first'), true),
    dataFrame(1, withPrefix('late')),
    numericFrame('windowUpdate', 1, 5),
    numericFrame('reset', 1, 8),
    buildFrame(frameType.priority, 0, 1, Buffer.alloc(5)),
    buildFrame(0xee, 0xff, 1, Buffer.alloc(20)),
    headersFrame(3, '/s.S/Echo'),
    dataFrame(3, withPrefix('second'), true),
  );

  expect((await client.next('data', 1)).payload).toEqual(withPrefix('first'));
  expect((await client.next('data', 3)).payload).toEqual(withPrefix('second'));
});

it('survives random sequences of frames', async () => {
  await using server = await startServer(methods);
  const randomFrame = fc
    .tuple(fc.nat(10), fc.nat(255), fc.nat(8), fc.uint8Array({ maxLength: 40 }))
    .map(([type, flags, id, payload]) => buildFrame(type, flags, id, payload));
  const validFrame = fc.constantFrom(headersFrame(1, '/s.S/Echo'), headersFrame(3, '/s.S/Echo'));

  await fc.assert(
    fc.property(fc.array(fc.oneof(randomFrame, validFrame), { maxLength: 20 }), async (frames) => {
      using client = await RawClient.open(server.port);
      client.send(...frames);
      client.socket.end();
      // The server must close after the client does, without hanging or throwing.
      await client.waitForClose();
      expect(server.errors).toEqual([]);
    }),
    { numRuns: Number(process.env['CORRAL_RUNS'] ?? 100) },
  );
});
