// Tests that the proxy's fast path behaves like its regular path through Node's HTTP server. To
// force the regular path, a test adds a header that the fast path does not know.
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { ConnectionTracker, TlsFiles, seededPrng, silentLogger, systemClock } from '@corral/kit';
import { createTestAuthority } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { FastPathClient, NodeClient } from '../src/client.js';
import { RawClient } from './support/raw-client.js';
import {
  sendRequest,
  readAll,
  startMember,
  startNamedMember,
  startProxyFor,
  startRawMember,
  makeTestDir,
  waitUntil,
} from './support/fixture.js';

/** Normalizes a response for comparison, ignoring the order and case of headers and the Date header. */
function normalizeResponse(response: string): readonly string[] {
  const [head = '', ...body] = response.split('\r\n\r\n');
  const [status = '', ...lines] = head.split('\r\n');
  const headers = lines.filter((line) => !/^date:/i.test(line)).map((line) => line.toLowerCase());
  return [status, ...headers.sort(), body.join('\r\n\r\n')];
}

const responseHeaders = { 'Content-Type': 'application/json', 'X-Etcd-Index': '7', Date: 'today' };

describe('non-ASCII bytes in a path', () => {
  const raw = Buffer.from('/v2/keys/日').toString('latin1');
  const encoded = '/v2/keys/%E6%97%A5';

  it('percent-encodes them in every request, with and without the fast path', async () => {
    const upstream = await startNamedMember('served');
    const { url } = await startProxyFor([upstream.url]);
    const client = new RawClient(url);

    for (const extraHeaders of ['', 'X: y\r\n', 'X: y\r\n']) {
      client.send('GET', raw, '', extraHeaders);
      await client.readUntil('served');
    }

    expect(upstream.requests.map((recorded) => recorded.url)).toEqual([encoded, encoded, encoded]);
  });

  it('percent-encodes them over TLS', async () => {
    const { cert, key } = createTestAuthority(makeTestDir()).issue('proxy');
    const names = { certFile: cert, keyFile: key, caFiles: [], clientCertAuth: false };
    const tls = new TlsFiles({ names, roots: () => [], clock: systemClock, logger: silentLogger });
    onTestFinished(() => tls.close());
    const upstream = await startNamedMember('served');
    const { url } = await startProxyFor([upstream.url], {
      listenClientUrls: ['https://127.0.0.1:0'],
      tls,
    });

    const clientRequest = request(`${url}/`, {
      path: raw,
      rejectUnauthorized: false,
      agent: false,
    }).end();
    const [response] = (await once(clientRequest, 'response')) as [IncomingMessage];

    expect(response.statusCode).toBe(200);
    expect((await readAll(response)).toString()).toBe('served');
    expect(upstream.requests.map((recorded) => recorded.url)).toEqual([encoded]);
  });
});

describe('fast path', () => {
  it.each([
    ['GET', '/v2/keys/a?recursive=true&quorum=true', ''],
    ['PUT', '/v2/keys/a%2Fb?prevExist=true', 'value=%C3%A9\u00e9'],
    ['POST', '/v2/keys/a', ''],
    ['DELETE', '/v2/keys/a?dir=true', ''],
  ])("forwards %s %s and its response exactly as Node's server does", async (...request) => {
    const upstream = await startMember((response, { body }) => {
      response.writeHead(201, responseHeaders).end(`{"got":${body.length}}\n`);
    });
    const { url } = await startProxyFor([upstream.url]);
    const client = new RawClient(url);

    client.send(...request);
    const fastPathResponse = await client.readUntil('}\n');
    client.send(...request, 'Odd: 1\r\n');
    const nodeResponse = await client.readUntil('}\n');

    expect(normalizeResponse(fastPathResponse)).toEqual(normalizeResponse(nodeResponse));
    const [first, second] = upstream.requests;
    const { odd, ...headers } = second?.headers ?? {};
    expect([odd, first]).toMatchObject(['1', { headers, method: request[0], url: request[1] }]);
    expect(first?.body).toEqual(second?.body);
    expect(Object.keys(first?.headers ?? {}).sort()).toEqual(Object.keys(headers).sort());
  });

  it('applies backpressure to a large response while the client is not reading', async () => {
    const mebibytes = 64;
    let written = 0;
    let drains = 0;
    const upstream = await startMember((response) => {
      const writeMore = (): void => {
        drains += 1;
        while (written < mebibytes) {
          written += 1;
          if (!response.write(Buffer.alloc(1024 * 1024, 'y'))) break;
        }
        if (written < mebibytes) response.once('drain', writeMore);
        else response.end('the end');
      };
      writeMore();
    });
    const { url } = await startProxyFor([upstream.url]);
    const socket = connect(Number(new URL(url).port), '127.0.0.1');
    onTestFinished(() => void socket.destroy());
    socket.write('GET /v2/keys/a HTTP/1.1\r\nHost: x\r\n\r\n');

    // The client is not reading. If the proxy buffered without limit, the member could write
    // everything.
    let idleChecks = 0;
    for (let previousDrains = 0; idleChecks < 50 && written < mebibytes; previousDrains = drains) {
      await systemClock.sleep(2);
      idleChecks = drains === previousDrains && drains > 0 ? idleChecks + 1 : 0;
    }
    expect(written).toBeLessThan(mebibytes);
    let bytes = 0;
    let tail = '';
    for await (const chunk of socket) {
      bytes += (chunk as Buffer).length;
      tail = (tail + (chunk as Buffer).toString('latin1')).slice(-20);
      if (tail.endsWith('the end\r\n0\r\n\r\n')) break;
    }

    expect(bytes).toBeGreaterThan(mebibytes * 1024 * 1024);
  });

  it('responds to pipelined requests in order', async () => {
    let calls = 0;
    const upstream = await startMember((response) => {
      calls += 1;
      const body = `response ${calls};`;
      setImmediate(() => response.end(body));
    });
    const { url } = await startProxyFor([upstream.url]);
    const client = new RawClient(url);

    client.send('GET');
    await waitUntil(() => upstream.requests.length === 1);
    client.send('GET', '/v2/keys/b');
    client.send('GET', '/v2/keys/c');
    const text = await client.readUntil('response 3;');

    expect(text.match(/response \d/g)).toEqual(['response 1', 'response 2', 'response 3']);
    expect(upstream.requests.map((recorded) => recorded.url)).toEqual(
      ['a', 'b', 'c'].map((k) => `/v2/keys/${k}`),
    );
  });

  it('counts its requests in the metrics', async () => {
    const { url } = await startProxyFor([(await startNamedMember('a')).url]);
    const client = new RawClient(url);
    client.send('PUT');
    await client.readUntil('\r\n\r\na');

    const { text } = await sendRequest(url, '/metrics');

    expect(text).toContain('etcd_proxy_requests_total{method="PUT"} 1\n');
    expect(text).toContain('etcd_proxy_handled_total{method="PUT",code="200"} 1\n');
  });
});

describe('fast path failures', () => {
  it.each([
    ['GET', 502, 'unable to get response from 2 endpoint(s)"'],
    ['PUT', 502, 'unable to get response from 1 endpoint(s): the outcome'],
  ])('treats an invalid response to %s as a member failure', async (method, status, message) => {
    const invalidResponse = 'HTTP/1.1 101 Switching Protocols\r\n\r\n';
    const sendInvalidResponse = (socket: Socket): void =>
      void socket.once('data', () => socket.write(invalidResponse));
    const members = [
      await startRawMember(sendInvalidResponse),
      await startRawMember(sendInvalidResponse),
    ];
    const { url } = await startProxyFor(members.map((fake) => fake.url));
    const client = new RawClient(url);

    client.send(method);
    const response = await client.readUntil('"}');

    expect(response).toContain(`HTTP/1.1 ${status} `);
    expect(response).toContain(message);
  });

  it('closes the client connection when the member aborts a response', async () => {
    const upstream = await startMember((response) => {
      response.writeHead(200, { 'Content-Length': '100' });
      response.write('half');
      setImmediate(() => response.socket?.destroy());
    });
    const { url } = await startProxyFor([upstream.url]);
    const client = new RawClient(url);

    client.send('GET');
    await waitUntil(() => client.isClosed);

    expect(client.text).toMatch(/half$/);
  });

  it('does not mark the member as failed when the client disconnects', async () => {
    const upstream = await startMember(() => undefined);
    const { url, proxy, log } = await startProxyFor([upstream.url]);
    const client = new RawClient(url);

    client.send('PUT', '/v2/keys/a?value=secret');
    await waitUntil(() => upstream.requests.length === 1);
    client.socket.destroy();
    await waitUntil(() => upstream.sockets.size === 0);

    expect(proxy.endpoints()).toEqual([upstream.url]);
    expect(JSON.stringify(log)).toContain('closed request prematurely');
    expect(JSON.stringify(log)).not.toContain('secret');
  });
});

it('adds one Via entry for each proxy in a chain', async () => {
  const upstream = await startNamedMember('response');
  const innerProxy = await startProxyFor([upstream.url]);
  const outerProxy = await startProxyFor([innerProxy.url], { prng: seededPrng(2) });

  for (const { url } of [outerProxy, innerProxy, outerProxy]) {
    const client = new RawClient(url);
    client.send('GET');
    await client.readUntil('response');
  }

  // The outer proxy's probe is forwarded too, so filter it out.
  const requests = upstream.requests.filter(({ url }) => url.startsWith('/v2/'));
  const hopCounts = requests.map(({ headers }) => headers.via?.split(', ').length);
  expect(hopCounts).toEqual([2, 1, 2]);
});

it('forwards a read and rejects a write on the same connection in readonly mode', async () => {
  const upstream = await startNamedMember('response');
  const { url } = await startProxyFor([upstream.url], { mode: 'readonly' });
  const client = new RawClient(url);

  client.send('GET');
  await client.readUntil('response');
  client.send('PUT');
  const rejection = await client.readUntil('\r\n\r\n');

  expect([rejection.slice(0, 12), upstream.requests.length]).toEqual(['HTTP/1.1 501', 1]);
});

it('finishes the current response and then closes the connection on shutdown', async () => {
  let respond: () => void = () => undefined;
  const upstream = await startMember((response) => {
    respond = () => void response.end('late');
  });
  const { url, proxy } = await startProxyFor([upstream.url]);
  const client = new RawClient(url);
  client.send('GET');
  await waitUntil(() => upstream.requests.length === 1);

  const closed = proxy.close();
  respond();
  await closed;
  await waitUntil(() => client.isClosed);

  expect(client.text).toMatch(/\r\nConnection: close\r\n\r\nlate$/);
});

describe('FastPathClient', () => {
  const toRequest = (key: string): Buffer =>
    Buffer.from(`GET /v2/keys/${key} HTTP/1.1\r\nHost: x\r\n\r\n`);

  /** Returns a client that has requested /v2/keys/a through an in-memory socket. */
  function createClient() {
    const output: string[] = [];
    const paths: string[] = [];
    const socket = new Duplex({
      highWaterMark: 1_000,
      read: () => undefined,
      write(bytes: Buffer, _encoding, done) {
        output.push(bytes.toString());
        done();
      },
    }) as unknown as Socket;
    socket.destroySoon = () => void socket.end();
    const context = {
      clients: new ConnectionTracker({ most: 1, mostPerAddress: 0 }),
      isReadonly: false,
      isClosing: false,
      handleRequest: ({ url }: { readonly url: string }) => void paths.push(url),
    };
    const client = new FastPathClient(context, socket, () => undefined, toRequest('a'));
    const write = (status: number | undefined, body: string, isLast: boolean): boolean => {
      const head = status === undefined ? undefined : { status, lines: '', length: undefined };
      return client.write({ head, body: Buffer.from(body), isLast }, () => undefined);
    };
    return { client, socket, context, output, paths, write };
  }

  it('frames each chunk of a streamed response, and ends it only once', () => {
    const { write, output, socket } = createClient();

    const results = [
      write(200, '', false),
      write(undefined, 'a', false),
      write(undefined, '', true),
    ];

    expect(output).toEqual([
      expect.stringMatching(/keep-alive\r\n\r\n$/),
      '1\r\na\r\n',
      '0\r\n\r\n',
    ]);
    expect([...results, socket.listenerCount('drain')]).toEqual([true, true, true, 0]);
  });

  it.each([204, 304])('sends no chunks for status %i', (status) => {
    const { write, output } = createClient();

    write(status, '', true);

    expect(output.join('')).not.toContain('chunked');
  });

  it.each([
    ['GET', true, true],
    ['DELETE', true, false],
    ['DELETE', false, true],
  ])(
    'for a %s with isReadonly %s, forwards it itself: %s',
    async (method, isReadonly, isForwarded) => {
      const { write, socket, paths, context } = createClient();
      write(200, '', true);
      context.isReadonly = isReadonly;

      socket.push(`${method} /v2/keys/b HTTP/1.1\r\nHost: x\r\n\r\n`);
      await nextIteration();

      expect(paths.includes('/v2/keys/b')).toBe(isForwarded);
    },
  );

  it('holds the next request until the response is complete', async () => {
    const { write, socket, paths } = createClient();
    socket.push(toRequest('b'));
    write(200, 'x', false);
    await nextIteration();
    expect(paths).toEqual(['/v2/keys/a']);

    write(undefined, '', true);
    await nextIteration();

    expect(paths).toEqual(['/v2/keys/a', '/v2/keys/b']);
  });

  it('holds the next request until the client has read the response', async () => {
    const { write, socket, paths } = createClient();
    socket.cork();
    write(200, 'x'.repeat(2_000), true);
    socket.push(toRequest('b'));
    await nextIteration();
    expect(paths).toEqual(['/v2/keys/a']);

    socket.uncork();
    await nextIteration();

    expect(paths).toEqual(['/v2/keys/a', '/v2/keys/b']);
  });

  it('ignores a request that follows the last response before shutdown', async () => {
    const { write, socket, paths, context } = createClient();
    context.isClosing = true;

    write(200, '', true);
    socket.push(toRequest('b'));
    await nextIteration();

    expect([paths, socket.writableEnded]).toEqual([['/v2/keys/a'], true]);
  });

  it.each([
    ['half-closes', (socket: Socket) => socket.push(null)],
    ['resets', (socket: Socket) => socket.destroy(new Error('ECONNRESET'))],
  ])('disconnects a client that %s its connection', async (_label, close) => {
    const { client, socket } = createClient();

    close(socket);
    await nextIteration();

    expect([client.isDisconnected, socket.destroyed]).toEqual([true, true]);
  });
});

it.each([
  ['the fast path', ''],
  ["Node's server", 'X: y\r\n'],
])(
  'at the client limit on %s, evicts a served client instead of a waiting one',
  async (_label, headers) => {
    let respond = (): void => undefined;
    const member = await startMember((response, { method }) => {
      if (method === 'PUT') respond = () => void response.end('written');
      else response.end('served');
    });
    const { url } = await startProxyFor([member.url], { clientsMax: 2 });
    const waiting = new RawClient(url);
    waiting.send('PUT', '/v2/keys/a', '', headers);
    await waitUntil(() => member.requests.length === 1);
    const served = new RawClient(url);
    served.send('GET', '/v2/keys/a', '', headers);
    await served.readUntil('served');

    await sendRequest(url, '/a');
    respond();

    await waiting.readUntil('written');
    await waitUntil(() => served.isClosed);
  },
);

it('counts a TLS client once, and does not evict its watch at the client limit', async () => {
  const { cert, key } = createTestAuthority(makeTestDir()).issue('proxy');
  const names = { certFile: cert, keyFile: key, caFiles: [], clientCertAuth: false };
  const tls = new TlsFiles({ names, roots: () => [], clock: systemClock, logger: silentLogger });
  onTestFinished(() => tls.close());
  let respond = (): void => undefined;
  const member = await startMember((response) => {
    response.flushHeaders();
    respond = () => void response.end('event');
  });
  const { url } = await startProxyFor([member.url], {
    listenClientUrls: ['https://127.0.0.1:0'],
    tls,
    clientsMax: 2,
  });
  const watch = request(`${url}/v2/keys/a?wait=true`, {
    rejectUnauthorized: false,
    agent: false,
  }).end();
  const [response] = (await once(watch, 'response')) as [IncomingMessage];

  const silentClients = [new RawClient(url), new RawClient(url)];
  await waitUntil(() => silentClients.some(({ isClosed }) => isClosed));
  respond();

  expect((await readAll(response)).toString()).toBe('event');
});

it('NodeClient adds no drain listener for an event that fits into the buffer', async () => {
  const server = await startMember((response) => {
    new NodeClient(response).write(
      { head: undefined, body: Buffer.from('listeners: '), isLast: false },
      () => undefined,
    );
    response.end(String(response.listenerCount('drain')));
  });

  expect((await sendRequest(server.url, '/')).text).toBe('listeners: 0');
});
