// Tests which requests take the fast path and which go through Node's server, and that both produce
// the same responses.
import { once } from 'node:events';
import { createServer, request as httpRequest } from 'node:http';
import { connect } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import {
  passToNodeServer,
  interceptConnections,
  randomPrng,
  seededPrng,
  systemClock,
} from '@corral/kit';
import type { FastPathRequest } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { FastPath } from '../../../../src/api/v2/http/fast-path.js';
import type { FastPathHandler } from '../../../../src/api/v2/http/fast-path.js';
import type { BufferedResponse } from '../../../../src/api/v2/http/responses.js';
import type { ResponseSink } from '../../../../src/api/v2/http/response-stream.js';
import { randomRequest } from '../../../fuzz/requests.js';
import type { RawRequest } from '../../../support/api/exchange.js';
import { startSingleMember } from '../../../support/member.js';

const requestCount = Number(process.env['FUZZ_REQUESTS'] ?? 500);
const seed = Number(process.env['FUZZ_SEED'] ?? randomPrng().below(2 ** 31));

type TestServer = {
  readonly port: number;
  readonly fastRequests: FastPathRequest[];
  readonly nodeRequests: string[];
  /** The timeout that each socket had when it was passed to Node. */
  readonly timeoutsMs: (number | undefined)[];
  readonly flushedCount: () => number;
  /** Makes the server close each connection after its next response. */
  readonly drain: () => void;
  readonly setIdleTimeout: (limitMs: number) => void;
};

const idleMs = 60_000;

/** Starts a server whose response body is "fast" on the fast path, and "slow" through Node. */
async function startServer(handler: Partial<FastPathHandler> = {}): Promise<TestServer> {
  const fixture = {
    fastRequests: [] as FastPathRequest[],
    nodeRequests: [] as string[],
    timeoutsMs: [] as (number | undefined)[],
  };
  let isDraining = handler.isDraining ?? false;
  let flushedCount = 0;
  const fastPath = new FastPath({
    onBusy: () => undefined,
    onIdle: () => (flushedCount += 1),
    idleMs,
  });
  const fastResponse = { status: 200, headers: [], body: 'fast' };
  fastPath.serve(
    {
      answer(request) {
        fixture.fastRequests.push(request);
        return fastResponse;
      },
      ...handler,
      get isDraining() {
        return isDraining;
      },
    },
    systemClock,
  );
  const server = createServer((request, response) => {
    fixture.nodeRequests.push(`${request.method} ${request.url}`);
    request.resume().on('end', () => response.end('slow'));
  });
  const sockets: Socket[] = [];
  interceptConnections(server, (socket, toNode) => {
    sockets.push(socket);
    fastPath.accept(socket, (bytes) => {
      fixture.timeoutsMs.push(socket.timeout);
      passToNodeServer(socket, bytes, toNode);
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
  });
  return {
    ...fixture,
    port: (server.address() as AddressInfo).port,
    flushedCount: () => flushedCount,
    drain: () => {
      isDraining = true;
    },
    setIdleTimeout: (limitMs) => {
      for (const socket of sockets) {
        expect(socket.timeout).toBe(idleMs);
        socket.setTimeout(limitMs);
      }
    },
  };
}

class Client {
  readonly socket: Socket;
  text = '';

  constructor(port: number) {
    this.socket = connect(port, '127.0.0.1');
    this.socket.on('data', (chunk: Buffer) => (this.text += chunk.toString()));
    onTestFinished(() => void this.socket.destroy());
  }

  send(text: string): void {
    this.socket.write(text);
  }

  async waitForResponses(count: number): Promise<readonly string[]> {
    for (;;) {
      const bodies = this.text.match(/fast|slow|late/g) ?? [];
      if (bodies.length >= count) return bodies;
      await once(this.socket, 'data');
    }
  }
}

const mebibyte = 1024 * 1024;
const getRequest = 'GET /v2/keys/a?quorum=true HTTP/1.1\r\nHost: a\r\n\r\n';
const putRequest = 'PUT /v2/keys/a HTTP/1.1\r\nHost: a\r\nContent-Length: 7\r\n\r\nvalue=1';

describe('a connection', () => {
  it('stays on the fast path while its requests are complete and simple', async () => {
    const fixture = await startServer();
    const client = new Client(fixture.port);

    client.send(getRequest);
    await client.waitForResponses(1);
    client.send(putRequest);
    await client.waitForResponses(2);

    expect(
      fixture.fastRequests.map(({ method, url, body }) => [method, url, body.toString()]),
    ).toEqual([
      ['GET', '/v2/keys/a?quorum=true', ''],
      ['PUT', '/v2/keys/a', 'value=1'],
    ]);
    expect(fixture.nodeRequests).toEqual([]);
  });

  it.each([
    ['another path', 'GET /version HTTP/1.1\r\nHost: a\r\n\r\n'],
    ['another method', 'HEAD /v2/keys/a HTTP/1.1\r\nHost: a\r\n\r\n'],
    ['HTTP/1.0', 'GET /v2/keys/a HTTP/1.0\r\nHost: a\r\n\r\n'],
    ['an unknown header', getRequest.replace('Host', 'Cookie: b\r\nHost')],
    ['Connection: close', getRequest.replace('Host', 'Connection: close\r\nHost')],
    ['a duplicate header', getRequest.replace('Host', 'Accept: b\r\nAccept: c\r\nHost')],
    ['a GET with a body', putRequest.replace('PUT', 'GET')],
    [
      'chunked encoding',
      `${putRequest.replace('Content-Length: 7', 'Transfer-Encoding: chunked').replace('value=1', '0')}\r\n\r\n`,
    ],
  ])('falls back to Node on %s', async (_label, bytes) => {
    const fixture = await startServer();
    const client = new Client(fixture.port);
    client.send(getRequest);
    await client.waitForResponses(1);

    client.send(bytes);
    if (!/HEAD/.test(bytes)) await client.waitForResponses(2);

    await expect.poll(() => fixture.nodeRequests).toEqual([bytes.split(' ', 2).join(' ')]);
    expect(fixture.fastRequests).toHaveLength(1);
  });

  it('has its timeout cleared when it leaves the fast path', async () => {
    const fixture = await startServer();
    const client = new Client(fixture.port);

    client.send('GET /version HTTP/1.1\r\nHost: a\r\n\r\n');
    await client.waitForResponses(1);

    expect(fixture.timeoutsMs).toEqual([0]);
  });

  it('falls back to Node on a partially received request, without losing bytes', async () => {
    const fixture = await startServer();
    const client = new Client(fixture.port);

    client.send(getRequest + putRequest.slice(0, -3));
    expect(await client.waitForResponses(1)).toEqual(['fast']);
    client.send(putRequest.slice(-3) + getRequest);

    expect(await client.waitForResponses(3)).toEqual(['fast', 'slow', 'slow']);
    expect(fixture.nodeRequests).toEqual(['PUT /v2/keys/a', 'GET /v2/keys/a?quorum=true']);
  });

  it('gets all responses in one write if its requests arrive in one chunk', async () => {
    const fixture = await startServer();
    const client = new Client(fixture.port);
    const chunks: string[] = [];
    client.socket.on('data', (bytes: Buffer) => chunks.push(bytes.toString()));

    client.send(getRequest + putRequest + getRequest);

    expect(await client.waitForResponses(3)).toEqual(['fast', 'fast', 'fast']);
    expect(chunks).toHaveLength(1);
    expect(fixture.fastRequests.map(({ method, body }) => method + body.toString())).toEqual([
      'GET',
      'PUTvalue=1',
      'GET',
    ]);
  });

  it('gets responses in request order when it switches from the fast path to Node', async () => {
    const responders: (() => void)[] = [];
    const fixture = await startServer({
      answer: () =>
        new Promise((resolve) => {
          responders.push(() => resolve({ status: 200, headers: [], body: 'late' }));
        }),
    });
    const client = new Client(fixture.port);
    client.send(putRequest);
    await expect.poll(() => responders.length).toBe(1);

    client.send(getRequest.replace('Host', 'Cookie: b\r\nHost'));
    const other = new Client(fixture.port);
    other.send('GET /version HTTP/1.1\r\nHost: a\r\n\r\n');
    await other.waitForResponses(1);
    responders[0]?.();

    expect(await client.waitForResponses(2)).toEqual(['late', 'slow']);
  });

  it('closes after the response if the member is draining or the client has half-closed', async () => {
    const fixture = await startServer({ isDraining: true });
    const client = new Client(fixture.port);
    client.send(getRequest);
    await once(client.socket, 'end');
    expect(client.text).toContain('\r\nConnection: close\r\n');

    const idleFixture = await startServer();
    const halfClosedClient = new Client(idleFixture.port);
    halfClosedClient.socket.end(getRequest);
    await once(halfClosedClient.socket, 'end');
    expect(halfClosedClient.text).toContain('fast');
  });
});

/** Creates a handler whose responses stay pending until the test calls the matching function in `responders`. */
function manualResponses(): {
  readonly responders: ((body?: string) => void)[];
  readonly respond: FastPathHandler['answer'];
} {
  const responders: ((body?: string) => void)[] = [];
  const respond = (): Promise<BufferedResponse> =>
    new Promise((resolve) => {
      responders.push((body = 'late') => resolve({ status: 200, headers: [], body }));
    });
  return { responders, respond };
}

describe('a request pipelined after a pending one', () => {
  it('gets a response even if the client has half-closed', async () => {
    const { responders, respond } = manualResponses();
    const fixture = await startServer({ answer: respond });
    const client = new Client(fixture.port);
    client.send(putRequest);
    await expect.poll(() => responders.length).toBe(1);

    client.socket.end(getRequest);
    await waitUntilReceived(fixture);
    responders[0]?.();
    await expect.poll(() => responders.length).toBe(2);
    responders[1]?.();
    await once(client.socket, 'close');

    expect(client.text.match(/late/g)).toHaveLength(2);
  });

  it('is not executed if the connection closes after the first response', async () => {
    const { responders, respond } = manualResponses();
    const fixture = await startServer({ answer: respond });
    const client = new Client(fixture.port);
    client.send(putRequest);
    await expect.poll(() => responders.length).toBe(1);

    client.send(putRequest);
    await waitUntilReceived(fixture);
    fixture.drain();
    responders[0]?.();
    await once(client.socket, 'close');

    expect(client.text).toContain('late');
    expect(responders).toHaveLength(1);
  });

  it('is not executed while the client is not reading', async () => {
    const { responders, respond } = manualResponses();
    const fixture = await startServer({ answer: respond });
    const client = new Client(fixture.port);
    client.socket.pause();
    client.send(putRequest);
    await expect.poll(() => responders.length).toBe(1);

    // The response must be larger than the kernel's socket buffers, so that it cannot be flushed.
    const bytes = 16 * 1024 * 1024;
    client.send(putRequest);
    await waitUntilReceived(fixture);
    responders[0]?.('x'.repeat(bytes));
    await waitUntilReceived(fixture);
    expect([responders.length, fixture.flushedCount()]).toEqual([1, 0]);

    client.socket.resume();
    const pollOptions = { timeout: 30_000 };
    await expect
      .poll(() => [responders.length, fixture.flushedCount()], pollOptions)
      .toEqual([2, 1]);
  });

  it('is handled in order, even among thousands that arrive at once', async () => {
    const { responders, respond } = manualResponses();
    const handledUrls: string[] = [];
    const fixture = await startServer({
      answer: (request, createReader) => {
        handledUrls.push(request.url);
        const isImmediate = request.method === 'GET';
        return isImmediate
          ? { status: 200, headers: [], body: 'fast' }
          : respond(request, createReader);
      },
    });
    const client = new Client(fixture.port);
    const urls = Array.from({ length: 3_000 }, (_, i) => `/v2/keys/${i}`);
    const rawRequests = urls.map((url) => getRequest.replace(/\/v2\S+/, url));

    client.send([...rawRequests.slice(0, 10), putRequest, ...rawRequests.slice(10)].join(''));
    await client.waitForResponses(10);
    await waitUntilReceived(fixture);
    expect([responders.length, handledUrls.length]).toEqual([1, 11]);
    responders[0]?.();
    const bodies = await client.waitForResponses(3_001);

    expect(bodies.indexOf('late')).toBe(10);
    // If a request was split across TCP reads, Node's server handled it and all later ones.
    const nodeUrls = fixture.nodeRequests.slice(1).map((line) => line.replace('GET ', ''));
    expect([...handledUrls, ...nodeUrls].filter((url) => url !== '/v2/keys/a')).toEqual(urls);
  });
});

/** Waits for a round trip on another connection, so that earlier data has reached the server. */
async function waitUntilReceived({ port }: TestServer): Promise<void> {
  const other = new Client(port);
  other.send('GET /version HTTP/1.1\r\nHost: a\r\n\r\n');
  await other.waitForResponses(1);
}

/** Sends a request and returns the raw status, headers and body. Headers that differ between members are masked. */
function sendRequest(
  url: string,
  { method, path, headers, body }: RawRequest,
  extraHeaders: object,
): Promise<unknown> {
  const { hostname: host, port } = new URL(url);
  const length = body === undefined ? {} : { 'Content-Length': Buffer.byteLength(body) };
  return new Promise((resolve, reject) => {
    const request = httpRequest({
      host,
      port,
      method,
      path,
      agent: false,
      headers: { Connection: 'keep-alive', ...headers, ...length, ...extraHeaders },
    });
    request.on('error', reject);
    request.on('response', (response) => {
      const { statusCode, rawHeaders } = response;
      const volatileHeaders = /^(date|x-etcd-cluster-id|x-raft-index|x-raft-term)$/i;
      const head = rawHeaders.map((text, i) =>
        volatileHeaders.test(rawHeaders[i - 1] ?? '') ? '*' : text,
      );
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => (text += chunk));
      const done = (): void => {
        resolve({ statusCode, head, text });
        response.destroy();
      };
      response.on('end', done);
      // A watch response does not end, so compare only its status and headers.
      if (method === 'GET' && path.includes('wait') && statusCode === 200) done();
    });
    request.end(body);
  });
}

describe('a watch', () => {
  const watchRequest = (query: string, extraHeaders = ''): string =>
    `GET /v2/keys/a?${query} HTTP/1.1\r\nHost: a\r\n${extraHeaders}\r\n`;
  const setKey = (url: string, value: string): Promise<Response> =>
    fetch(`${url}/v2/keys/a`, { method: 'PUT', body: new URLSearchParams({ value }) });

  it.each(['wait=true', 'wait=true&stream=true'])(
    "gets the same bytes from the fast path and from Node's server: %s",
    async (query) => {
      await using member = await startSingleMember();
      const port = Number(new URL(member.url).port);
      const [fast, viaNode] = [new Client(port), new Client(port)];
      fast.send(watchRequest(query));
      viaNode.send(watchRequest(query, 'Cookie: a=b\r\n'));
      for (const client of [fast, viaNode]) await once(client.socket, 'data');

      await setKey(member.url, 'first');
      await setKey(member.url, 'second');
      const lastValue = query.includes('stream') ? '"second"' : '"first"';
      for (const client of [fast, viaNode]) {
        await expect.poll(() => client.text.includes(lastValue)).toBe(true);
      }

      const withoutDate = ({ text }: Client): string => text.replace(/Date: .*/, '');
      expect(fast.text).toContain('Transfer-Encoding: chunked');
      expect(withoutDate(fast)).toBe(withoutDate(viaNode));
    },
  );

  it('is exempt from the idle timeout, unless a request is pipelined after it', async () => {
    const respond: FastPathHandler['answer'] = (_request, createReader) => {
      createReader().begin([]);
      return 'pieces';
    };
    const fixture = await startServer({ answer: respond });
    const [idleWatcher, pipeliningWatcher] = [new Client(fixture.port), new Client(fixture.port)];
    for (const client of [idleWatcher, pipeliningWatcher]) {
      client.send(watchRequest('wait=true'));
      await once(client.socket, 'data');
    }

    // Shorten the idle timeout only after both watches are open. On a busy machine, it could
    // otherwise expire before their requests arrive.
    fixture.setIdleTimeout(20);
    pipeliningWatcher.send(getRequest);
    await once(pipeliningWatcher.socket, 'close');

    expect(idleWatcher.socket.closed).toBe(false);
  });

  it('keeps its connection open when it is ended during shutdown, so that Node handles the next request', async () => {
    const readers: ResponseSink[] = [];
    const respond: FastPathHandler['answer'] = (_request, createReader) => {
      if (readers.length > 0) return undefined;
      const reader = createReader();
      readers.push(reader);
      reader.begin([]);
      return 'pieces';
    };
    const fixture = await startServer({ answer: respond });
    const client = new Client(fixture.port);
    client.send(watchRequest('wait=true'));
    await once(client.socket, 'data');

    fixture.drain();
    readers[0]?.end();
    client.send(putRequest);

    expect(await client.waitForResponses(1)).toEqual(['slow']);
  });

  it('delays the next request until the client has read all events', async () => {
    const readers: ResponseSink[] = [];
    const { responders, respond: respondLater } = manualResponses();
    const respond: FastPathHandler['answer'] = (request, createReader) => {
      if (request.method === 'PUT') return respondLater(request, createReader);
      const reader = createReader();
      readers.push(reader);
      reader.begin([]);
      return 'pieces';
    };
    const fixture = await startServer({ answer: respond });
    const client = new Client(fixture.port);
    client.send(watchRequest('wait=true&stream=true'));
    await once(client.socket, 'data');
    client.socket.pause();
    // Write more than the kernel's socket buffers hold, so that data is still unflushed when the
    // watch ends.
    readers[0]?.write(Buffer.alloc(16 * mebibyte, 'x'));
    readers[0]?.end();
    client.send(putRequest);
    await waitUntilReceived(fixture);
    expect(responders, 'requests handled while the client lags').toHaveLength(0);

    client.socket.resume();
    await expect.poll(() => responders.length, { timeout: 30_000 }).toBe(1);
  });

  it('gets its response before the requests that are pipelined after it', async () => {
    await using member = await startSingleMember();
    const client = new Client(Number(new URL(member.url).port));
    client.send(watchRequest('wait=true'));
    await once(client.socket, 'data');
    client.send(getRequest);
    client.send('GET /version HTTP/1.1\r\nHost: a\r\n\r\n');
    await setKey(member.url, 'first');

    await expect.poll(() => client.text).toContain('etcdserver');
    const kinds = client.text.match(/"action":"\w+"|"etcdserver"/g);
    expect(kinds).toEqual(['"action":"set"', '"action":"get"', '"etcdserver"']);
  });
});

it('recognizes a watch whose parameter name is percent-encoded', async () => {
  await using member = await startSingleMember();
  const client = new Client(Number(new URL(member.url).port));

  client.send(getRequest.replace('quorum', 'w%61it'));
  await once(client.socket, 'data');

  expect(client.text).toMatch(/^HTTP\/1.1 200 OK\r\n/);
});

it(
  `sends the same bytes from the fast path and Node's server (FUZZ_REQUESTS=${requestCount} FUZZ_SEED=${seed})`,
  {
    timeout: 60_000 + requestCount * 60,
  },
  async () => {
    await using fastMember = await startSingleMember();
    await using nodeMember = await startSingleMember();
    const prng = seededPrng(seed);
    const differences: unknown[] = [];

    for (let i = 0; i < requestCount && differences.length < 5; i += 1) {
      const request = randomRequest(prng, i);
      // Skip TTLs, because each member computes expiration times from its own clock.
      if (
        !request.path.startsWith('/v2/keys') ||
        /ttl/.test([request.path, request.body].join(' '))
      )
        continue;
      // A cookie forces the request through Node's server and changes nothing else.
      const [fast, viaNode] = await Promise.all([
        sendRequest(fastMember.url, request, {}),
        sendRequest(nodeMember.url, request, { Cookie: 'a=b' }),
      ]);
      if (JSON.stringify(fast) !== JSON.stringify(viaNode))
        differences.push({ request, fast, viaNode });
    }

    expect(differences).toEqual([]);
  },
);
