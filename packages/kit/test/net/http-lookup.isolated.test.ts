// Tests the DNS lookup after a redirect, with a loopback server and a fake lookup function.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { sendHttpRequest } from '../../src/net/http.js';

vi.mock('node:dns', () => ({
  // Like Node, call back asynchronously and pass no addresses with an error.
  lookup: (_host: string, _options: unknown, done: (error: Error) => void) =>
    setImmediate(done, Object.assign(new Error('no such host'), { code: 'ENOTFOUND' })),
}));

it('rejects with the lookup error if a redirect target does not resolve', async () => {
  const server = createServer((_, response) => {
    response.writeHead(302, { Location: 'http://missing.invalid/' }).end();
  });
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;

  const response = sendHttpRequest(
    {
      dialMap: (host) => host,
      trusted: () => [],
      proxyFor: () => undefined,
      words: { service: 'the service', proxySetting: 'the proxy' },
    },
    { method: 'GET', url: `http://127.0.0.1:${port}/`, bytesMax: 1024 },
  );

  await expect(response).rejects.toMatchObject({ code: 'ENOTFOUND', message: 'no such host' });
});
