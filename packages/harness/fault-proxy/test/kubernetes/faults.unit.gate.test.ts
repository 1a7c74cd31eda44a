// Tests what HTTP/1.1 and HTTP/2 clients observe through the proxy, in front of a mock API server.
import { once } from 'node:events';
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { connect } from 'node:http2';
import { createServer, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { createInterface } from 'node:readline';
import type { Duplex, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { TLSSocket } from 'node:tls';
import { issueCertificates } from '@corral/kit';
import type { Certificate } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { RequestFaultKind } from '../../src/index.js';
import { KubernetesFaultProxy, findFreePort } from '../../src/kubernetes/index.js';

const hosts = ['127.0.0.1'];
const serverCertificates = issueCertificates({ authorityName: 'ours', hosts, now: Date.now() });
const userCertificates = issueCertificates({ authorityName: 'users', hosts, now: Date.now() });
const pods = '/api/v1/namespaces/default/pods';

type TestResponse = {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Readable;
};
type Options = { readonly headers?: Record<string, string>; readonly certificate?: Certificate };
type Send = (method: string, url: string, options?: Options) => Promise<TestResponse>;

const sendHttp1: Send = async (method, url, { headers, certificate } = {}) => {
  const outgoing = request(url, {
    method,
    headers,
    ca: userCertificates.authority,
    ...certificate,
    agent: false,
  }).end();
  const [body] = (await once(outgoing, 'response')) as [IncomingMessage];
  return { status: body.statusCode!, headers: body.headers, body };
};

const sendHttp2: Send = async (method, url, { headers, certificate } = {}) => {
  const { origin, pathname, search } = new URL(url);
  const session = connect(origin, { ca: userCertificates.authority, ...certificate }).on(
    'error',
    () => undefined,
  );
  const body = session.request({ ':method': method, ':path': pathname + search, ...headers }).end();
  const ended = once(body, 'close').then(() => Promise.reject(new Error('no response')));
  const [responseHeaders] = (await Promise.race([once(body, 'response'), ended])) as [
    IncomingHttpHeaders,
  ];
  return { status: Number(responseHeaders[':status']), headers: responseHeaders, body };
};

let clock: ManualClock;
let proxy: KubernetesFaultProxy;
let url: string;
let directUrl: string;
/** The requests that the mock server has received, each with its user. */
let serverRequests: string[];
let watches: ServerResponse[];
let server: ReturnType<typeof createServer>;

beforeEach(async () => {
  [serverRequests, watches] = [[], []];
  const tls = {
    ...serverCertificates.server,
    ca: serverCertificates.authority,
    requestCert: true,
    rejectUnauthorized: false,
  };
  server = createServer(tls, ({ method, url: target = '', headers, socket }, response) => {
    const user =
      socket instanceof TLSSocket && socket.authorized
        ? headers['x-remote-user']
        : headers.authorization;
    serverRequests.push(
      `${method} ${target.replace(pods, 'pods')} by ${String(user ?? headers['x-remote-user'] ?? 'anonymous')}`,
    );
    response.writeHead(200, { 'content-type': 'application/json' });
    if (target.includes('watch')) watches.push(response);
    if (target.includes('watch=1')) response.flushHeaders();
    else if (!target.includes('slowly')) response.end('{}');
  });
  server.on('upgrade', ({ headers }: IncomingMessage, socket: Duplex) => {
    socket.write(
      'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n',
    );
    socket.once('data', (bytes: Buffer) =>
      socket.end(`${String(headers['x-remote-user'])} ${bytes.toString()}`),
    );
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  clock = new ManualClock();
  proxy = new KubernetesFaultProxy(clock);
  const { port } = server.address() as AddressInfo;
  const portOptions = {
    server: {
      port,
      ca: serverCertificates.authority,
      front: serverCertificates.issueClient('proxy'),
    },
    host: '127.0.0.1',
    certificate: userCertificates.server,
    clientCa: userCertificates.authority,
  };
  url = (await proxy.standBefore({ ...portOptions, port: await findFreePort() })).url + pods;
  directUrl =
    (await proxy.standBefore({ ...portOptions, port: await findFreePort(), isDirect: true })).url +
    pods;
});

afterEach(() => {
  proxy.close();
  server.close().closeAllConnections();
});

function startRun(name: string, kind: RequestFaultKind): Promise<void> {
  const spares = ({ caller }: { caller: { agent: string } }): boolean => caller.agent === 'test';
  return proxy.begin({ failure: { name, count: 1, kind }, spares });
}

function sendEvent(name: string, resourceVersion: string): void {
  const event = {
    type: 'ADDED',
    object: { metadata: { name, namespace: 'default', resourceVersion } },
  };
  watches.at(-1)!.write(`${JSON.stringify(event)}\n`);
}

describe.each([
  ['HTTP/1.1', sendHttp1],
  ['HTTP/2', sendHttp2],
])('the Kubernetes fault proxy over %s', (_, send) => {
  it.each(['refused', 'throttled'] as const)(
    'marks the error of the `%s` fault as injected',
    async (kind) => {
      proxy.failNext('*', kind);

      const { body } = await send('GET', url);

      expect(await text(body)).toMatch(/"message":"[^"]+ \(injected by corral\)"/);
    },
  );

  it('throws on reading `proxy.seen` after an internal error', async () => {
    const spares = (): boolean => {
      throw new Error('planted');
    };
    await proxy.begin({ spares });

    await expect(send('GET', url)).rejects.toThrow();

    expect(() => proxy.seen).toThrow('proxy failed and dropped a connection: planted');
  });

  it('does not treat a stopped server or a dropped watch as an internal error', async () => {
    await startRun('watch pods in default', 'answer-lost');

    await expect(send('GET', `${url}?watch=1`)).rejects.toThrow();
    server.close().closeAllConnections();
    await expect(send('GET', url)).rejects.toThrow();

    expect(proxy.seen).toHaveLength(2);
  });

  it("forwards the user's identity, and ignores a forged user header", async () => {
    const forged = { 'x-remote-user': 'root' };

    await send('GET', url, { certificate: userCertificates.issueClient('ann'), headers: forged });
    await send('GET', url, { headers: { authorization: 'Bearer t' } });
    await send('GET', url, { headers: forged });
    const untrusted = await send('GET', url, {
      certificate: serverCertificates.issueClient('eve'),
    });

    expect(serverRequests).toEqual([
      'GET pods by ann',
      'GET pods by Bearer t',
      'GET pods by anonymous',
    ]);
    expect(untrusted.status).toBe(401);
  });

  it('forwards the request but drops its response on an `answer-lost` fault', async () => {
    await startRun('create pod in default', 'answer-lost');

    await expect(send('POST', url)).rejects.toThrow();

    expect(serverRequests).toHaveLength(1);
    expect(proxy.seen).toMatchObject([{ answer: 'created', failure: 'answer-lost' }]);
    expect((await send('POST', url)).status).toBe(200);
  });

  it.each([
    ['refused', 503, undefined],
    ['throttled', 429, '1'],
  ] as const)(
    'rejects a request without forwarding it on a `%s` fault',
    async (kind, code, retryAfter) => {
      await startRun('create pod in default', kind);

      const { status, headers, body } = await send('POST', url);

      expect([status, headers['retry-after']]).toEqual([code, retryAfter]);
      expect(JSON.parse(await text(body))).toMatchObject({ kind: 'Status', code });
      expect(serverRequests).toEqual([]);
    },
  );

  it("exempts the test's own requests from faults", async () => {
    await startRun('create pod in default', 'refused');

    const testResponses = [
      await send('POST', directUrl),
      await send('POST', url, { headers: { 'user-agent': 'test' } }),
    ];

    expect(testResponses.map(({ status }) => status)).toEqual([200, 200]);
    expect((await send('POST', url)).status).toBe(503);
  });

  it('modifies the object just before an update on a `conflict` fault', async () => {
    await startRun('update status of pod a', 'conflict');

    await send('PUT', `${url}/a/status`);

    expect(serverRequests).toEqual(['PATCH pods/a by corral', 'PUT pods/a/status by anonymous']);
  });

  it('delays a write until the test has written the same object on an `overtaken` fault', async () => {
    await startRun('update pod a', 'overtaken');

    const held = send('PUT', `${url}/a`);
    await expect.poll(() => proxy.seen.length).toBe(1);
    await send('PATCH', `${directUrl}/b`);
    await send('PATCH', `${directUrl}/a`);
    await held;

    expect(serverRequests.map((line) => line.split(' by')[0])).toEqual([
      'PATCH pods/b',
      'PATCH pods/a',
      'PUT pods/a',
    ]);
    expect(proxy.seen[0]?.failure).toBe('overtaken');
  });

  it('delays events until 500 ms after the response to a write on a `stale-cache` fault', async () => {
    await startRun('create pod in default', 'stale-cache');
    const { body } = await send('GET', `${url}?watch=1`);
    const event = once(createInterface(body), 'line');

    await send('POST', url);
    sendEvent('a', '5');
    await send('GET', `${url}/later`);
    await clock.advance(499);
    const requestsBeforeEvent = proxy.seen.map(({ text: label }) => label);
    await clock.advance(1);
    await event;

    expect(requestsBeforeEvent).toEqual([
      'watch pods in default',
      'create pod in default',
      'get pod later',
    ]);
    expect(proxy.seen.at(-1)).toMatchObject({ text: 'watch pods in default: added a', at: 500 });
    body.destroy();
  });

  it.each([
    ['watch-ended', ['4', '5', '6']],
    ['watch-expired', ['4', '6']],
  ] as const)(
    'after a `%s` fault, forwards only watches that start at resource versions %j',
    async (kind, versions) => {
      await startRun('watch pods in default: added b', kind);
      const { body } = await send('GET', `${url}?watch=1&resourceVersion=4`);

      sendEvent('a', '5');
      sendEvent('b', '6');
      const events = await text(body);
      const expiredWatch = await send('GET', `${url}?watch=1&resourceVersion=5`);
      // Read immediately, because on Node 24 a closed HTTP/2 stream can no longer be read.
      const rejection = kind === 'watch-expired' ? await text(expiredWatch.body) : '';
      const newWatch = await send('GET', `${url}?watch=1&resourceVersion=6`);

      expect(events.match(/"name":"\w"/g)).toEqual(['"name":"a"']);
      expect(serverRequests.map((line) => /Version=(\d)/.exec(line)?.[1])).toEqual(versions);
      if (kind === 'watch-expired') {
        const object = { code: 410, reason: 'Expired', message: 'too old resource version: 5 (6)' };
        expect(JSON.parse(rejection)).toMatchObject({ type: 'ERROR', object });
      }
      for (const watch of [expiredWatch, newWatch]) watch.body.destroy();
    },
  );

  it("starts the next run only after the previous run's writes have completed", async () => {
    await proxy.begin();
    void send('POST', `${url}?slowly=watch`).catch(() => undefined);
    await expect.poll(() => watches.length).toBe(1);
    const order: string[] = [];

    const started = proxy.begin().then(() => order.push('started'));
    await send('GET', directUrl);
    order.push('responded');
    watches[0]!.end('{}');
    await started;

    expect(order).toEqual(['responded', 'started']);
  });

  it('refuses connections for two seconds on a `restarted` fault, except on the direct port', async () => {
    await startRun('create pod in default', 'restarted');

    await expect(send('POST', url)).rejects.toThrow();
    await expect(send('GET', url)).rejects.toThrow('ECONNREFUSED');
    expect((await send('GET', directUrl)).status).toBe(200);
    await clock.advance(2_000);

    await expect.poll(async () => (await send('POST', url)).status).toBe(200);
  });

  it('keeps the port open on a `restarted` fault if the test also uses that port', async () => {
    const asTest = { headers: { 'user-agent': 'test' } };
    await startRun('create pod in default', 'restarted');
    await send('GET', url, asTest);

    await expect(send('POST', url)).rejects.toThrow();
    await expect(send('GET', url)).rejects.toThrow();

    expect((await send('GET', url, asTest)).status).toBe(200);
  });
});

it('forwards a request and reports a problem if the fault does not apply', async () => {
  const { came: triggered } = proxy.failNext('list pods in *', 'conflict');

  expect((await sendHttp1('GET', url)).status).toBe(200);
  expect(await triggered).toMatchObject({ problem: 'conflict needs a write to a named object' });
  expect((await triggered).failure).toBeUndefined();
});

it('does not inject a `stale-cache` fault for a resource that no client caches', async () => {
  const { came: triggered } = proxy.failNext('create pod in *', 'stale-cache');

  expect((await sendHttp1('POST', url)).status).toBe(200);
  expect((await triggered).problem).toBe('stale-cache needs a client that lists or watches pods');
  expect((await triggered).failure).toBeUndefined();
});

it("tunnels a WebSocket and forwards the user's identity", async () => {
  const headers = { connection: 'Upgrade', upgrade: 'websocket' };
  const outgoing = request(url, {
    headers,
    ca: userCertificates.authority,
    ...userCertificates.issueClient('ann'),
  }).end();
  const [, socket] = (await once(outgoing, 'upgrade')) as [unknown, Duplex];

  socket.write('hello');

  expect(await text(socket)).toBe('ann hello');
});

it('responds with 413 to a request body above 64 MiB, and does not forward it', async () => {
  const outgoing = request(url, { method: 'POST', ca: userCertificates.authority, agent: false });
  outgoing.on('error', () => undefined).write(Buffer.alloc(64 * 2 ** 20 + 1));
  outgoing.end();

  const [response] = (await once(outgoing, 'response')) as [IncomingMessage];

  expect([response.statusCode, serverRequests]).toEqual([413, []]);
  expect(await text(response)).toContain('larger than the limit of 64 MiB');
});

it('numbers a list as in a new process, although the informer has listed before the test', async () => {
  await proxy.begin({});
  await text((await sendHttp1('GET', url)).body);
  await clock.advance(1);
  await sendHttp1('GET', `${url}?watch=1`);
  const failure = { name: 'list pods in default', count: 2, kind: 'refused' } as const;
  const statuses = [];

  for (const options of [{ failure }, {}, { failure }]) {
    proxy.startTest(options);
    await clock.advance(1);
    statuses.push((await sendHttp1('GET', url)).status);
  }

  expect(statuses).toEqual([503, 200, 503]);
});
