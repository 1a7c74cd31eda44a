// Tests non-gRPC requests over HTTP/2, which a TLS port serves alongside gRPC.
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:http2';
import type { ClientHttp2Session } from 'node:http2';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createTestAuthority } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import type { HttpHandler, HttpRequest } from '../src/index.js';
import { sendGrpcCall, withPrefix, connectNodeClient, startServer } from './support/server.js';

type HttpResult = { readonly headers: Record<string, unknown>; readonly body: string };

async function sendHttpRequest(
  session: ClientHttp2Session,
  fields: Record<string, string>,
  body = '',
): Promise<HttpResult> {
  const request = session.request(fields, { endStream: false });
  let headers = {};
  request.on('response', (responseHeaders) => (headers = responseHeaders));
  const chunks: Buffer[] = [];
  request.on('data', (chunk: Buffer) => chunks.push(chunk));
  request.end(body);
  await once(request, 'close');
  return { headers, body: Buffer.concat(chunks).toString() };
}

it('serves both gRPC and plain HTTP on a TLS port', async () => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-grpc-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const authority = createTestAuthority(dir);
  const pair = authority.issue('server');
  const requests: HttpRequest[] = [];
  await using server = await startServer(
    { '/s.S/Echo': { unary: (request) => request } },
    {
      http(request) {
        requests.push(request);
        const body = Buffer.from(`got ${request.body.toString()}`);
        return { status: 201, headers: { 'content-type': 'application/json' }, body };
      },
    },
    { cert: readFileSync(pair.cert), key: readFileSync(pair.key) },
  );
  const client = connect(`https://127.0.0.1:${server.port}`, { ca: readFileSync(authority.cert) });
  onTestFinished(() => client.destroy());

  expect((await sendGrpcCall(client, '/s.S/Echo', withPrefix('safe'))).messages).toEqual(['safe']);
  const response = await sendHttpRequest(
    client,
    { ':method': 'POST', ':path': '/v3/kv/range?a=b', authorization: 'token' },
    '{"key":"Zm9v"}',
  );

  expect(response.body).toBe('got {"key":"Zm9v"}');
  expect(response.headers).toMatchObject({ ':status': 201, 'content-length': '18' });
  expect(requests[0]).toMatchObject({ method: 'POST', path: '/v3/kv/range?a=b' });
  expect(requests[0]!.authority).toBe(`127.0.0.1:${server.port}`);
  expect([...requests[0]!.headers]).toEqual([['authorization', 'token']]);
});

it('streams response chunks as they are produced, and stops when the client cancels', async () => {
  const steps: string[] = [];
  let resumeBody: () => void = () => undefined;
  const http: HttpHandler = ({ signal }) => ({
    status: 200,
    headers: {},
    body: (async function* () {
      try {
        yield Buffer.from('first');
        await new Promise<void>((resolve) => (resumeBody = resolve));
        yield Buffer.from('second');
        await new Promise<void>((resolve) => signal.addEventListener('abort', () => resolve()));
        yield Buffer.from('never read');
        steps.push('continued');
      } finally {
        steps.push('ended');
      }
    })(),
  });
  await using server = await startServer({}, { http });
  using client = connectNodeClient(server.port);
  const request = client.request({ ':path': '/v3/watch' });

  const [first] = (await once(request, 'data')) as [Buffer];
  resumeBody();
  const [second] = (await once(request, 'data')) as [Buffer];
  request.close();
  while (steps.length === 0) await new Promise((resolve) => setImmediate(resolve));

  expect([first.toString(), second.toString(), ...steps]).toEqual(['first', 'second', 'ended']);
});

it('delivers a large streamed response whose headers span several frames', async () => {
  const chunk = Buffer.alloc(100_000, 'p');
  async function* generateChunks(): AsyncGenerator<Buffer> {
    for (let count = 0; count < 30; count++) yield await Promise.resolve(chunk);
  }
  const headers = { 'x-long': 'v'.repeat(20_000) };
  await using server = await startServer(
    {},
    { http: () => ({ status: 200, headers, body: generateChunks() }) },
  );
  using client = connectNodeClient(server.port);

  const response = await sendHttpRequest(client, { ':path': '/' });

  expect(response.body.length).toBe(30 * chunk.length);
  expect(response.headers['x-long']).toBe(headers['x-long']);
});

it('returns 500 if the handler throws, 413 for an oversized body, and no body for HEAD', async () => {
  await using server = await startServer(
    {},
    {
      messageBytesMax: 100,
      http({ path }) {
        if (path === '/fail') throw new TypeError('a bug');
        return { status: 200, headers: {}, body: Buffer.from('body') };
      },
    },
  );
  using client = connectNodeClient(server.port);

  expect((await sendHttpRequest(client, { ':path': '/fail' })).headers[':status']).toBe(500);
  const large = await sendHttpRequest(client, { ':method': 'POST', ':path': '/' }, 'x'.repeat(201));
  expect(large.headers[':status']).toBe(413);
  const head = await sendHttpRequest(client, { ':method': 'HEAD', ':path': '/' });
  expect(head).toMatchObject({ headers: { 'content-length': '4' }, body: '' });
  expect(server.errors).toEqual([new TypeError('a bug')]);
});
