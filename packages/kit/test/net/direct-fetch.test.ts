// Tests the HTTP client for Corral's own nodes and services.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { fetchDirectly } from '../../src/net/direct-fetch.js';

async function serve(handle: RequestListener): Promise<string> {
  const server = createServer(handle);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it('sends a body, and returns the status, headers and body of the response', async () => {
  const url = await serve((request, response) =>
    request.pipe(response.writeHead(404, { 'x-route': `${request.method} ${request.url}` })),
  );

  const response = await fetchDirectly(`${url}/a?b`, { method: 'POST', body: '[1]' });

  expect([response.status, response.headers.get('x-route')]).toEqual([404, 'POST /a?b']);
  expect(await response.json()).toEqual([1]);
});

it('accepts a response without a body', async () => {
  const url = await serve((_, response) => response.writeHead(204).end());

  expect(await (await fetchDirectly(url)).text()).toBe('');
});

it('rejects with the abort reason', async () => {
  const [controller, reason] = [new AbortController(), new Error('too slow')];
  const url = await serve(() => controller.abort(reason));

  await expect(fetchDirectly(url, { signal: controller.signal })).rejects.toBe(reason);
});

it('fails the read of a body that is cut short', async () => {
  const url = await serve(({ socket }, response) => response.write('a', () => socket.end()));

  await expect((await fetchDirectly(url)).text()).rejects.toThrow('aborted');
});
