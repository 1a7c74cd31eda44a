// Tests unary calls with Node's own HTTP/2 client.
import { randomBytes } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { GrpcError, grpcStatus } from '../src/index.js';
import { sendGrpcCall, withPrefix, connectNodeClient, startServer } from './support/server.js';

/** Returns a gzipped gRPC message whose trailer declares `declaredLength` as the uncompressed size. */
function gzipMessage(message: Buffer, declaredLength = message.length): Buffer {
  const body = gzipSync(message);
  body.writeUInt32LE(declaredLength, body.length - 4);
  const framedBody = withPrefix(body);
  framedBody[0] = 1;
  return framedBody;
}

const echo = { unary: (request: Buffer) => request };

it('responds with headers, a message and status OK', async () => {
  await using server = await startServer({ '/s.S/Echo': echo });
  using client = connectNodeClient(server.port);

  const result = await sendGrpcCall(client, '/s.S/Echo', withPrefix('hello'));

  expect(result.messages).toEqual(['hello']);
  expect(result.headers).toMatchObject({
    ':status': 200,
    'content-type': 'application/grpc',
    'grpc-status': '0',
  });
});

it('serves concurrent calls to synchronous and asynchronous methods on one connection', async () => {
  const asyncEcho = {
    unary: (request: Buffer) => Promise.resolve(Buffer.from(`late ${request.toString()}`)),
  };
  await using server = await startServer({ '/s.S/Echo': echo, '/s.S/Late': asyncEcho });
  using client = connectNodeClient(server.port);

  const results = await Promise.all(
    Array.from({ length: 200 }, (_, index) =>
      sendGrpcCall(client, index % 2 === 0 ? '/s.S/Echo' : '/s.S/Late', withPrefix(String(index))),
    ),
  );

  expect(results.map(({ messages }) => messages[0])).toEqual(
    results.map((_, index) => (index % 2 === 0 ? String(index) : `late ${index}`)),
  );
});

it("passes a method's GrpcError to the client, but hides the text of other errors", async () => {
  const text = 'löst 100 %\n';
  await using server = await startServer({
    '/s.S/Throws': {
      unary() {
        throw new GrpcError(grpcStatus.notFound, text);
      },
    },
    '/s.S/Rejects': {
      unary: () => Promise.reject(new GrpcError(grpcStatus.unavailable, 'later')),
    },
    '/s.S/Breaks': {
      unary() {
        throw new TypeError('a secret');
      },
    },
  });
  using client = connectNodeClient(server.port);

  const thrown = await sendGrpcCall(client, '/s.S/Throws', withPrefix(''));
  expect(thrown.status).toBe('5');
  expect(decodeURIComponent(thrown.message ?? '')).toBe(text);
  expect(await sendGrpcCall(client, '/s.S/Rejects', withPrefix(''))).toMatchObject({
    status: '14',
    message: 'later',
  });
  expect(await sendGrpcCall(client, '/s.S/Breaks', withPrefix(''))).toMatchObject({
    status: '13',
    message: 'internal error',
  });
  expect(server.errors).toEqual([new TypeError('a secret')]);
});

it('passes the metadata and deadline to the method, and echoes the content type', async () => {
  let observed: unknown[] = [];
  await using server = await startServer({
    '/s.S/Look': {
      unary(request, { metadata, path, deadline }) {
        observed = [path, metadata.get('token'), metadata.get('none'), deadline !== undefined];
        return request;
      },
    },
  });
  using client = connectNodeClient(server.port);

  const result = await sendGrpcCall(client, '/s.S/Look', withPrefix(''), {
    'content-type': 'application/grpc+proto',
    'grpc-timeout': '10S',
    token: 'abc.1',
  });

  expect(observed).toEqual(['/s.S/Look', 'abc.1', undefined, true]);
  expect(result.headers['content-type']).toBe('application/grpc+proto');
});

it('handles a 2 MiB request in many frames, and a 20 MiB response', async () => {
  const large = Buffer.alloc(2 * 1024 * 1024, 'x');
  await using server = await startServer({
    '/s.S/Grow': { unary: (request) => Buffer.concat(Array<Buffer>(10).fill(request)) },
  });
  using client = connectNodeClient(server.port);

  const result = await sendGrpcCall(client, '/s.S/Grow', withPrefix(large));

  expect(result.status).toBe('0');
  expect(result.messages.map((message) => message.length)).toEqual([large.length * 10]);
});

it('accepts gzip messages in one frame or many', async () => {
  await using server = await startServer({ '/s.S/Echo': echo });
  using client = connectNodeClient(server.port);
  const texts = ['', 'short', randomBytes(100_000).toString('hex')];

  const results = [];
  for (const text of texts) {
    const headers = { 'grpc-encoding': 'gzip' };
    results.push(await sendGrpcCall(client, '/s.S/Echo', gzipMessage(Buffer.from(text)), headers));
  }

  expect(results.map(({ status, messages }) => [status, messages.map(String)])).toEqual(
    texts.map((text) => ['0', [text]]),
  );
});

it('rejects an invalid gzip message with the reason', async () => {
  await using server = await startServer({ '/s.S/Echo': echo });
  using client = connectNodeClient(server.port);

  const body = Buffer.from([1, 0, 0, 0, 3, 1, 2, 3]);
  const result = await sendGrpcCall(client, '/s.S/Echo', body, { 'grpc-encoding': 'gzip' });

  expect(result.status).toBe('13');
  expect(result.message).toMatch(/^grpc: failed to decompress the received message: incorrect/);
});

it.each([
  ['an unknown method', '/s.S/Foo', withPrefix(''), {}, '12', 'unknown method Foo for service s.S'],
  ['an unknown service', '/s.T/Foo', withPrefix(''), {}, '12', 'unknown service s.T'],
  ['a malformed path', '/foo', withPrefix(''), {}, '12', 'malformed method name: "/foo"'],
  ['a call without a message', '/s.S/Echo', '', {}, '2', 'EOF'],
  ['a truncated message', '/s.S/Echo', withPrefix('abc').subarray(0, 6), {}, '2', 'unexpected EOF'],
  [
    'a message above the limit',
    '/s.S/Echo',
    withPrefix(Buffer.alloc(101)),
    {},
    '8',
    'grpc: received message larger than max (101 vs. 100)',
  ],
  [
    'a compressed message without grpc-encoding',
    '/s.S/Echo',
    Buffer.from([1, 0, 0, 0, 0]),
    {},
    '13',
    'grpc: compressed flag set with identity or empty encoding',
  ],
  [
    'an unsupported compression',
    '/s.S/Echo',
    Buffer.from([1, 0, 0, 0, 0]),
    { 'grpc-encoding': 'snappy' },
    '12',
    'grpc: Decompressor is not installed for grpc-encoding "snappy"',
  ],
  [
    'a message that decompresses beyond the limit',
    '/s.S/Echo',
    gzipMessage(Buffer.alloc(101)),
    { 'grpc-encoding': 'gzip' },
    '8',
    'grpc: received message after decompression larger than max (101 vs. 100)',
  ],
  [
    'a message that understates its decompressed size',
    '/s.S/Echo',
    gzipMessage(Buffer.alloc(20_000), 7),
    { 'grpc-encoding': 'gzip' },
    '8',
    'grpc: received message after decompression larger than max (101 vs. 100)',
  ],
  [
    'an HTTP method other than POST',
    '/s.S/Echo',
    withPrefix(''),
    { ':method': 'PUT' },
    '13',
    'Received a HEADERS frame with :method "PUT" which should be POST',
  ],
  [
    'a malformed grpc-timeout',
    '/s.S/Echo',
    withPrefix(''),
    { 'grpc-timeout': 'abc' },
    '13',
    'malformed grpc-timeout: "abc"',
  ],
])("rejects %s with etcd's error message", async (_label, path, body, headers, status, message) => {
  await using server = await startServer({ '/s.S/Echo': echo }, { messageBytesMax: 100 });
  using client = connectNodeClient(server.port);

  const result = await sendGrpcCall(client, path, Buffer.from(body), headers);

  expect(result).toMatchObject({ status, message });
  expect((await sendGrpcCall(client, '/s.S/Echo', withPrefix('still here'))).messages).toEqual([
    'still here',
  ]);
});
