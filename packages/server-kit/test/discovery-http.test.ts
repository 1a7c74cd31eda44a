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
import { makeTemporary } from '@corral/kit/temporary';
import { makeAuthority, opensslFound } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { discoveryExchange } from '../src/discovery-http.js';

function temporaryDirectory(): string {
  const path = makeTemporary();
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

const get = (url: string) => ({ method: 'GET', url, timeoutMs: 20_000 }) as const;
const plain = { dialMap: (host: string): string => host, trusted: () => [] };
const hello: RequestListener = (_request, response) => void response.end('hello');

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
function proxyTo(port: () => number, asked: string[]): Server {
  const knows = (header: string | undefined): boolean =>
    header === `Basic ${Buffer.from('me:p@ss').toString('base64')}`;
  const server = createServer((request, response) => {
    asked.push(`${request.method ?? ''} ${request.url ?? ''}`);
    response.writeHead(knows(request.headers['proxy-authorization']) ? 200 : 407).end('by proxy');
  });
  server.on('connect', (request, socket) => {
    asked.push(`CONNECT ${request.url ?? ''}`);
    if (!knows(request.headers['proxy-authorization'])) {
      socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
      return;
    }
    const onward = connect(port(), '127.0.0.1');
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    socket.pipe(onward).pipe(socket);
    onward.on('close', () => socket.destroy());
    socket.on('error', () => onward.destroy());
  });
  return server;
}

describe.runIf(opensslFound)('discovery over https', () => {
  it('connects to an IPv6 address that the certificate covers', async () => {
    const ca = makeAuthority(temporaryDirectory());
    const pair = ca.issue('v6', { san: 'IP:::1' });
    const tls = { cert: readFileSync(pair.cert), key: readFileSync(pair.key) };
    await using server = await listen(createTlsServer(tls, hello), '::1');
    const trusted = () => [readFileSync(ca.cert, 'utf8')];

    const answer = await discoveryExchange(
      { ...plain, trusted, proxy: undefined },
      get(`https://[::1]:${server.port}/T`),
    );

    expect(answer).toMatchObject({ status: 200, body: 'hello' });
  });

  it('tunnels through a proxy that requires a user and password', async () => {
    const ca = makeAuthority(temporaryDirectory());
    const pair = ca.issue('node', { san: 'DNS:discovery.test' });
    const tls = { cert: readFileSync(pair.cert), key: readFileSync(pair.key) };
    await using server = await listen(createTlsServer(tls, hello));
    const asked: string[] = [];
    await using proxy = await listen(proxyTo(() => server.port, asked));
    const trusted = () => [readFileSync(ca.cert, 'utf8')];

    const answer = await discoveryExchange(
      { ...plain, trusted, proxy: `http://me:p%40ss@127.0.0.1:${proxy.port}` },
      get('https://discovery.test/T'),
    );

    expect(answer).toMatchObject({ status: 200, body: 'hello' });
    expect(asked).toEqual(['CONNECT discovery.test:443']);
  });
});

describe('discovery through a proxy', () => {
  it('sends credentials with http requests, also if the proxy setting has no scheme', async () => {
    const asked: string[] = [];
    await using proxy = await listen(proxyTo(() => 0, asked));

    const answer = await discoveryExchange(
      { ...plain, proxy: `me:p%40ss@127.0.0.1:${proxy.port}` },
      get('http://discovery.test/T'),
    );

    expect(answer).toMatchObject({ status: 200, body: 'by proxy' });
    expect(asked).toEqual(['GET http://discovery.test/T']);
  });

  it.each(['http', 'https'])(
    'explains that the proxy requires a password for an %s request',
    async (scheme) => {
      await using proxy = await listen(proxyTo(() => 0, []));
      const options = { ...plain, proxy: `127.0.0.1:${proxy.port}` };

      const asked = discoveryExchange(options, get(`${scheme}://discovery.test/T`));

      await expect(asked).rejects.toThrow(
        /^the proxy responded with status 407 to the request for discovery.test(:443)?\. Specify its user and/,
      );
    },
  );
});

describe('discovery redirects', () => {
  // Only URLs are compared here. No request is sent, whatever the check returns.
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
    const ask = (path: string) =>
      discoveryExchange(
        { ...plain, proxy: undefined },
        get(`http://127.0.0.1:${server.port}${path}`),
      );

    expect(await ask('/T')).toMatchObject({ body: 'followed' });
    await expect(ask('/file')).rejects.toThrow('which is not followed');
  });
});
