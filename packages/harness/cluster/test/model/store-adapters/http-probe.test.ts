// Tests HTTP probes of members. A probe can reuse a connection that the server has closed, which
// must not be mistaken for an unresponsive member.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { issueCertificates } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import {
  httpProbe,
  httpProbeWithReason,
  parseErrorMessage,
} from '../../../src/model/store-adapters/http-probe.js';
import { serve } from '../../support/serve.js';

/** The server responds to the first request on each connection, and drops the connection on the second. */
async function startOneShotServer(): Promise<{ readonly url: string; readonly methods: string[] }> {
  const usedSockets = new WeakSet<Socket>();
  const methods: string[] = [];
  const { url } = await serve((request, response) => {
    methods.push(request.method ?? '');
    if (usedSockets.has(request.socket)) request.socket.destroy();
    else response.end('ok');
    usedSockets.add(request.socket);
  });
  return { url: `${url}/`, methods };
}

it('retries a read on a closed keep-alive connection, but sends a write only once', async () => {
  const { url, methods } = await startOneShotServer();

  expect((await httpProbe(url))?.body).toBe('ok');
  expect((await httpProbe(url))?.body).toBe('ok');
  expect(methods).toEqual(['GET', 'GET', 'GET']);

  methods.length = 0;
  expect((await httpProbe(url, { method: 'PUT', body: 'value=1' }))?.body).toBe('ok');
  expect(methods).toEqual(['PUT']);
});

it('does not count the time for which its own process is blocked', async () => {
  const { url } = await serve((_request, response) => response.end('ok'));

  const response = httpProbe(url, { timeoutMs: 1_000 });
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1_001);

  expect((await response)?.body).toBe('ok');
});

it('returns "none" when nothing is listening', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  server.close();

  expect(await httpProbeWithReason(`http://127.0.0.1:${port}/`, {})).toBe('none');
});

it('accepts an https member regardless of who signed its certificate', async () => {
  const { server } = issueCertificates({ authorityName: 'a', hosts: ['n1'], now: Date.now() });
  const member = createSecureServer(server, (_request, response) => response.end('ok'));
  member.listen(0, '127.0.0.1');
  onTestFinished(() => void member.close());
  await once(member, 'listening');
  const { port } = member.address() as AddressInfo;

  expect((await httpProbe(`https://127.0.0.1:${port}/`))?.body).toBe('ok');
  expect((await httpProbe(`https://127.0.0.1:${port}/`, { method: 'PUT', body: 'a' }))?.body).toBe(
    'ok',
  );
});

it.each(['TLSv1.2', 'TLSv1.3'] as const)(
  'tells a member that demands a client certificate from one that is down, with %s',
  async (maxVersion) => {
    const { server } = issueCertificates({ authorityName: 'a', hosts: ['n1'], now: Date.now() });
    const member = createSecureServer({ ...server, maxVersion, requestCert: true });
    member.listen(0, '127.0.0.1');
    onTestFinished(() => void member.close());
    await once(member, 'listening');
    const url = `https://127.0.0.1:${(member.address() as AddressInfo).port}/`;

    expect(await httpProbeWithReason(url, {})).toBe('rejected');
    await new Promise((resolve) => member.close(resolve));
    expect(await httpProbeWithReason(url, {})).toBe('none');
  },
);

it.each([
  ['{"message":"no member \\"n1\\" at \\u003curl\\u003e"}', 'no member "n1" at <url>'],
  ['{"error":"etcdserver: no leader"}', 'etcdserver: no leader'],
  ['404 page not found\n', '404 page not found'],
  ['null', 'null'],
])('extracts the error message from %j', (body, message) => {
  expect(parseErrorMessage(body)).toBe(message);
});
