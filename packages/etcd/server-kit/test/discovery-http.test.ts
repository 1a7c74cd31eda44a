// Tests how a discovery service is reached: over https with different kinds of address, through a
// proxy, and through redirects.
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { RequestListener, Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { connect } from 'node:net';
import type { AddressInfo } from 'node:net';
import { isAllowedRedirect } from '@corral/kit/http';
import { makeTempDir } from '@corral/kit/temporary';
import { createTestAuthority } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { sendDiscoveryRequest } from '../src/discovery-http.js';

function makeTestDir(): string {
  const path = makeTempDir();
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

const getRequest = (url: string) => ({ method: 'GET', url, timeoutMs: 20_000 }) as const;
const baseOptions = { dialMap: (host: string): string => host, trusted: () => [] };
const helloHandler: RequestListener = (_request, response) => void response.end('hello');

async function listen(server: Server, host = '127.0.0.1') {
  server.listen(0, host);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    port,
    [Symbol.asyncDispose]: async () => {
      server.closeAllConnections();
      server.close();
      await once(server, 'close');
    },
  };
}

/**
 * Creates a proxy that requires a password and records its requests. It tunnels every CONNECT to
 * `port`, whatever the target.
 */
function createFakeProxy(port: () => number, requests: string[]): Server {
  const isAuthorized = (header: string | undefined): boolean =>
    header === `Basic ${Buffer.from('me:p@ss').toString('base64')}`;
  const server = createServer((request, response) => {
    requests.push(`${request.method ?? ''} ${request.url ?? ''}`);
    response
      .writeHead(isAuthorized(request.headers['proxy-authorization']) ? 200 : 407)
      .end('by proxy');
  });
  server.on('connect', (request, socket) => {
    requests.push(`CONNECT ${request.url ?? ''}`);
    if (!isAuthorized(request.headers['proxy-authorization'])) {
      socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
      return;
    }
    const upstream = connect(port(), '127.0.0.1');
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    socket.pipe(upstream).pipe(socket);
    upstream.on('close', () => socket.destroy());
    socket.on('error', () => upstream.destroy());
  });
  return server;
}

describe('discovery over https', () => {
  it('connects to an IPv6 address that the certificate covers', async () => {
    const ca = createTestAuthority(makeTestDir());
    const pair = ca.issue('v6', { san: 'IP:::1' });
    const tls = { cert: readFileSync(pair.cert), key: readFileSync(pair.key) };
    await using server = await listen(createTlsServer(tls, helloHandler), '::1');
    const trusted = () => [readFileSync(ca.cert, 'utf8')];

    const response = await sendDiscoveryRequest(
      { ...baseOptions, trusted, proxy: undefined },
      getRequest(`https://[::1]:${server.port}/T`),
    );

    expect(response).toMatchObject({ status: 200, body: 'hello' });
  });

  it('tunnels through a proxy that requires a user and password', async () => {
    const ca = createTestAuthority(makeTestDir());
    const pair = ca.issue('node', { san: 'DNS:discovery.test' });
    const tls = { cert: readFileSync(pair.cert), key: readFileSync(pair.key) };
    await using server = await listen(createTlsServer(tls, helloHandler));
    const requests: string[] = [];
    await using proxy = await listen(createFakeProxy(() => server.port, requests));
    const trusted = () => [readFileSync(ca.cert, 'utf8')];

    const response = await sendDiscoveryRequest(
      { ...baseOptions, trusted, proxy: `http://me:p%40ss@127.0.0.1:${proxy.port}` },
      getRequest('https://discovery.test/T'),
    );

    expect(response).toMatchObject({ status: 200, body: 'hello' });
    expect(requests).toEqual(['CONNECT discovery.test:443']);
  });
});

describe('discovery through a proxy', () => {
  it('sends the proxy credentials when the proxy setting has no scheme', async () => {
    const requests: string[] = [];
    await using proxy = await listen(createFakeProxy(() => 0, requests));

    const response = await sendDiscoveryRequest(
      { ...baseOptions, proxy: `me:p%40ss@127.0.0.1:${proxy.port}` },
      getRequest('http://discovery.test/T'),
    );

    expect(response).toMatchObject({ status: 200, body: 'by proxy' });
    expect(requests).toEqual(['GET http://discovery.test/T']);
  });

  it.each(['http', 'https'])(
    'explains that the proxy requires a password for an %s request',
    async (scheme) => {
      await using proxy = await listen(createFakeProxy(() => 0, []));
      const options = { ...baseOptions, proxy: `127.0.0.1:${proxy.port}` };

      const result = sendDiscoveryRequest(options, getRequest(`${scheme}://discovery.test/T`));

      await expect(result).rejects.toThrow(
        /^the proxy responded with status 407 to the request for discovery.test(:443)?\. Specify its user and/,
      );
    },
  );
});

describe('discovery redirects', () => {
  // This test only calls the URL check. It never sends a request to these addresses.
  it.each([
    'http://169.254.169.254/latest/meta-data',
    'http://2852039166/latest',
    'http://[::ffff:169.254.169.254]/',
  ])('rejects a redirect to %s', (location) => {
    expect(isAllowedRedirect(new URL('http://127.0.0.1/T'), new URL(location))).toBe(false);
  });

  it('follows a redirect to a host name, but not to a file URL', async () => {
    await using server = await listen(
      createServer(({ url, headers }, response) => {
        const port = headers.host?.split(':')[1] ?? '';
        const location = url === '/T' ? `http://localhost:${port}/here` : 'file:///etc/passwd';
        if (url === '/here') response.end('followed');
        else response.writeHead(307, { Location: location }).end();
      }),
    );
    const getPath = (path: string) =>
      sendDiscoveryRequest(
        { ...baseOptions, proxy: undefined },
        getRequest(`http://127.0.0.1:${server.port}${path}`),
      );

    expect(await getPath('/T')).toMatchObject({ body: 'followed' });
    await expect(getPath('/file')).rejects.toThrow('which is not followed');
  });
});
