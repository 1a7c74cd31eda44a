// The browser guard on the TCP API, which must accept programs and reject web pages.
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { rawFetch } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { serve } from '../../src/fleetd/sockets.js';
import { withBrowserGuard } from '../../src/fleetd/browser-guard.js';
import { createTempDir } from '../support/temp-dir.js';

const nameSources = {
  hostname: 'core-01',
  addresses: ['10.0.0.5', '127.0.0.1'],
  hosts: '127.0.0.1 localhost\n10.0.0.5 api.example.org # ours\n10.0.0.6 other.example.org\n',
  resolver: 'search example.com\nnameserver 10.0.0.1\n',
};

async function startGuardedServer(): Promise<{ readonly url: string; readonly handled: string[] }> {
  const handled: string[] = [];
  const server = createServer(
    withBrowserGuard(
      (request, response) => {
        handled.push(request.method ?? '');
        response.end('fleet');
      },
      () => nameSources,
    ),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, handled };
}

it.each([
  '127.0.0.1:49153',
  '10.0.0.5',
  '[::1]:49153',
  'localhost:49153',
  'core-01:49153',
  'Core-01.example.com',
  'api.example.org:49153',
  'n1.corral:49153',
])('accepts a PUT from a program with Host %s', async (host) => {
  const { url, handled } = await startGuardedServer();

  expect((await rawFetch(url, { method: 'PUT', headers: { host } })).body).toBe('fleet');
  expect(handled).toEqual(['PUT']);
});

it.each([
  [
    { host: 'evil.example.net' },
    'evil.example.net is not allowed by this server: use its IP address',
  ],
  [{ host: 'core-01.example.net' }, 'core-01.example.net is not allowed by this server'],
  [{ host: 'other.example.org' }, 'other.example.org is not allowed by this server'],
  [
    { host: '127.0.0.1', origin: 'http://evil.example.net' },
    'cross-origin requests are not allowed',
  ],
  [{ host: '127.0.0.1', origin: 'null' }, 'cross-origin requests are not allowed'],
])('rejects reads and writes from a web page: %j', async (headers, message) => {
  const { url, handled } = await startGuardedServer();

  for (const method of ['GET', 'PUT', 'DELETE']) {
    const { status, body } = await rawFetch(url, { method, headers });
    expect(status).toBe(403);
    const { error } = JSON.parse(body) as { error: { code: number; message: string } };
    expect(error).toEqual({ code: 403, message: expect.stringContaining(message) as string });
  }
  expect(handled).toEqual([]);
});

it('guards TCP ports but not the Unix socket, where clients may send any Host', async () => {
  const path = join(createTempDir(), 'fleet.sock');
  const addresses = [{ path }, { host: '127.0.0.1', port: 0 }];
  const servers = await serve((_, response) => response.end('fleet'), addresses);
  onTestFinished(() => servers.forEach((server) => void server.close()));
  const { port } = servers[1]!.address() as AddressInfo;
  const headers = { host: 'evil.example.net' };

  expect((await rawFetch('http://domain-sock', { socketPath: path, headers })).body).toBe('fleet');
  expect((await rawFetch(`http://127.0.0.1:${port}`, { headers })).status).toBe(403);
});
