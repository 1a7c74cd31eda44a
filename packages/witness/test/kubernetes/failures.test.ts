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
import type { FailureKind } from '../../src/index.js';
import { KubernetesWitness, freePort } from '../../src/kubernetes/index.js';

const hosts = ['127.0.0.1'];
const ours = issueCertificates({ authorityName: 'ours', hosts, now: Date.now() });
const users = issueCertificates({ authorityName: 'users', hosts, now: Date.now() });
const pods = '/api/v1/namespaces/default/pods';

type Answer = {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Readable;
};
type Options = { readonly headers?: Record<string, string>; readonly as?: Certificate };
type Ask = (method: string, url: string, options?: Options) => Promise<Answer>;

const byHttp1: Ask = async (method, url, { headers, as } = {}) => {
  const sent = request(url, { method, headers, ca: users.authority, ...as, agent: false }).end();
  const [body] = (await once(sent, 'response')) as [IncomingMessage];
  return { status: body.statusCode!, headers: body.headers, body };
};

const byHttp2: Ask = async (method, url, { headers, as } = {}) => {
  const { origin, pathname, search } = new URL(url);
  const session = connect(origin, { ca: users.authority, ...as }).on('error', () => undefined);
  const body = session.request({ ':method': method, ':path': pathname + search, ...headers }).end();
  const ended = once(body, 'close').then(() => Promise.reject(new Error('no response')));
  const [head] = (await Promise.race([once(body, 'response'), ended])) as [IncomingHttpHeaders];
  return { status: Number(head[':status']), headers: head, body };
};

let clock: ManualClock;
let witness: KubernetesWitness;
let url: string;
let direct: string;
/** The requests that the mock server has received, each with its user. */
let heard: string[];
let watches: ServerResponse[];
let server: ReturnType<typeof createServer>;

beforeEach(async () => {
  [heard, watches] = [[], []];
  const tls = { ...ours.server, ca: ours.authority, requestCert: true, rejectUnauthorized: false };
  server = createServer(tls, ({ method, url: target = '', headers, socket }, response) => {
    const by =
      socket instanceof TLSSocket && socket.authorized
        ? headers['x-remote-user']
        : headers.authorization;
    heard.push(
      `${method} ${target.replace(pods, 'pods')} by ${String(by ?? headers['x-remote-user'] ?? 'nobody')}`,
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
  witness = new KubernetesWitness(clock);
  const { port } = server.address() as AddressInfo;
  const common = {
    server: { port, ca: ours.authority, front: ours.issueClient('witness') },
    host: '127.0.0.1',
    certificate: users.server,
    clientCa: users.authority,
  };
  url = (await witness.standBefore({ ...common, port: await freePort() })).url + pods;
  direct =
    (await witness.standBefore({ ...common, port: await freePort(), isDirect: true })).url + pods;
});

afterEach(() => {
  witness.close();
  server.close().closeAllConnections();
});

function begin(name: string, kind: FailureKind): Promise<void> {
  const spares = ({ caller }: { caller: { agent: string } }): boolean => caller.agent === 'test';
  return witness.begin({ failure: { name, count: 1, kind }, spares });
}

function sendEvent(name: string, resourceVersion: string): void {
  const event = {
    type: 'ADDED',
    object: { metadata: { name, namespace: 'default', resourceVersion } },
  };
  watches.at(-1)!.write(`${JSON.stringify(event)}\n`);
}

describe.each([
  ['HTTP/1.1', byHttp1],
  ['HTTP/2', byHttp2],
])('over %s', (_, ask) => {
  it.each(['refused', 'throttled'] as const)('marks the %s error as injected', async (kind) => {
    witness.failNext('*', kind);

    const { body } = await ask('GET', url);

    expect(await text(body)).toMatch(/"message":"[^"]+ \(injected by corral\)"/);
  });

  it('rethrows an internal error from `seen`', async () => {
    const spares = (): boolean => {
      throw new Error('planted');
    };
    await witness.begin({ spares });

    await expect(ask('GET', url)).rejects.toThrow();

    expect(() => witness.seen).toThrow('proxy failed and dropped a connection: planted');
  });

  it('does not treat a stopped server or a dropped watch as an internal error', async () => {
    await begin('watch pods in default', 'answer-lost');

    await expect(ask('GET', `${url}?watch=1`)).rejects.toThrow();
    server.close().closeAllConnections();
    await expect(ask('GET', url)).rejects.toThrow();

    expect(witness.seen).toHaveLength(2);
  });

  it("forwards the user's identity, and ignores a forged user header", async () => {
    const forged = { 'x-remote-user': 'root' };

    await ask('GET', url, { as: users.issueClient('ann'), headers: forged });
    await ask('GET', url, { headers: { authorization: 'Bearer t' } });
    await ask('GET', url, { headers: forged });
    const stranger = await ask('GET', url, { as: ours.issueClient('eve') });

    expect(heard).toEqual(['GET pods by ann', 'GET pods by Bearer t', 'GET pods by nobody']);
    expect(stranger.status).toBe(401);
  });

  it('answer-lost drops the response to a request that the server received', async () => {
    await begin('create pod in default', 'answer-lost');

    await expect(ask('POST', url)).rejects.toThrow();

    expect(heard).toHaveLength(1);
    expect(witness.seen).toMatchObject([{ answer: 'created', failure: 'answer-lost' }]);
    expect((await ask('POST', url)).status).toBe(200);
  });

  it.each([
    ['refused', 503, undefined],
    ['throttled', 429, '1'],
  ] as const)('%s rejects a request without forwarding it', async (kind, code, retry) => {
    await begin('create pod in default', kind);

    const { status, headers, body } = await ask('POST', url);

    expect([status, headers['retry-after']]).toEqual([code, retry]);
    expect(JSON.parse(await text(body))).toMatchObject({ kind: 'Status', code });
    expect(heard).toEqual([]);
  });

  it("neither fails nor counts the test's own requests", async () => {
    await begin('create pod in default', 'refused');

    const ofTest = [
      await ask('POST', direct),
      await ask('POST', url, { headers: { 'user-agent': 'test' } }),
    ];

    expect(ofTest.map(({ status }) => status)).toEqual([200, 200]);
    expect((await ask('POST', url)).status).toBe(503);
  });

  it('conflict modifies the object just before an update', async () => {
    await begin('update status of pod a', 'conflict');

    await ask('PUT', `${url}/a/status`);

    expect(heard).toEqual(['PATCH pods/a by corral', 'PUT pods/a/status by nobody']);
  });

  it('overtaken delays a write until the test has written the same object', async () => {
    await begin('update pod a', 'overtaken');

    const held = ask('PUT', `${url}/a`);
    await expect.poll(() => witness.seen.length).toBe(1);
    await ask('PATCH', `${direct}/b`);
    await ask('PATCH', `${direct}/a`);
    await held;

    expect(heard.map((line) => line.split(' by')[0])).toEqual([
      'PATCH pods/b',
      'PATCH pods/a',
      'PUT pods/a',
    ]);
    expect(witness.seen[0]?.failure).toBe('overtaken');
  });

  it('stale-cache delays events until 500 ms after the response to a write', async () => {
    await begin('create pod in default', 'stale-cache');
    const { body } = await ask('GET', `${url}?watch=1`);
    const event = once(createInterface(body), 'line');

    await ask('POST', url);
    sendEvent('a', '5');
    await ask('GET', `${url}/later`);
    await clock.advance(499);
    const before = witness.seen.map(({ text: said }) => said);
    await clock.advance(1);
    await event;

    expect(before).toEqual(['watch pods in default', 'create pod in default', 'get pod later']);
    expect(witness.seen.at(-1)).toMatchObject({ text: 'watch pods in default: added a', at: 500 });
    body.destroy();
  });

  it.each([
    ['watch-ended', ['4', '5', '6']],
    ['watch-expired', ['4', '6']],
  ] as const)('%s lets only watches from versions %j reach the server', async (kind, versions) => {
    await begin('watch pods in default: added b', kind);
    const { body } = await ask('GET', `${url}?watch=1&resourceVersion=4`);

    sendEvent('a', '5');
    sendEvent('b', '6');
    const got = await text(body);
    const old = await ask('GET', `${url}?watch=1&resourceVersion=5`);
    // Read immediately, because on Node 24 a closed HTTP/2 stream can no longer be read.
    const refusal = kind === 'watch-expired' ? await text(old.body) : '';
    const fresh = await ask('GET', `${url}?watch=1&resourceVersion=6`);

    expect(got.match(/"name":"\w"/g)).toEqual(['"name":"a"']);
    expect(heard.map((line) => /Version=(\d)/.exec(line)?.[1])).toEqual(versions);
    if (kind === 'watch-expired') {
      const object = { code: 410, reason: 'Expired', message: 'too old resource version: 5 (6)' };
      expect(JSON.parse(refusal)).toMatchObject({ type: 'ERROR', object });
    }
    for (const watch of [old, fresh]) watch.body.destroy();
  });

  it("starts the next run only after the previous run's writes have completed", async () => {
    await witness.begin();
    void ask('POST', `${url}?slowly=watch`).catch(() => undefined);
    await expect.poll(() => watches.length).toBe(1);
    const order: string[] = [];

    const begun = witness.begin().then(() => order.push('begun'));
    await ask('GET', direct);
    order.push('responded');
    watches[0]!.end('{}');
    await begun;

    expect(order).toEqual(['responded', 'started']);
  });

  it('restarted refuses connections for two seconds, except on the direct port', async () => {
    await begin('create pod in default', 'restarted');

    await expect(ask('POST', url)).rejects.toThrow();
    await expect(ask('GET', url)).rejects.toThrow('ECONNREFUSED');
    expect((await ask('GET', direct)).status).toBe(200);
    await clock.advance(2_000);

    await expect.poll(async () => (await ask('POST', url)).status).toBe(200);
  });

  it('restarted keeps the port open for a test that shares it', async () => {
    const ofTest = { headers: { 'user-agent': 'test' } };
    await begin('create pod in default', 'restarted');
    await ask('GET', url, ofTest);

    await expect(ask('POST', url)).rejects.toThrow();
    await expect(ask('GET', url)).rejects.toThrow();

    expect((await ask('GET', url, ofTest)).status).toBe(200);
  });
});

it('forwards a request and reports a problem if the fault does not apply', async () => {
  const { came } = witness.failNext('list pods in *', 'conflict');

  expect((await byHttp1('GET', url)).status).toBe(200);
  expect(await came).toMatchObject({ problem: 'conflict needs a write to a named object' });
  expect((await came).failure).toBeUndefined();
});

it('does not inject stale-cache for a resource that no client caches', async () => {
  const { came } = witness.failNext('create pod in *', 'stale-cache');

  expect((await byHttp1('POST', url)).status).toBe(200);
  expect((await came).problem).toBe('stale-cache needs a client that lists or watches pods');
  expect((await came).failure).toBeUndefined();
});

it('tunnels a WebSocket and forwards its user', async () => {
  const headers = { connection: 'Upgrade', upgrade: 'websocket' };
  const sent = request(url, { headers, ca: users.authority, ...users.issueClient('ann') }).end();
  const [, socket] = (await once(sent, 'upgrade')) as [unknown, Duplex];

  socket.write('hello');

  expect(await text(socket)).toBe('ann hello');
});

it('responds with 413 to a request body above 64 MiB, and does not forward it', async () => {
  const sent = request(url, { method: 'POST', ca: users.authority, agent: false });
  sent.on('error', () => undefined).write(Buffer.alloc(64 * 2 ** 20 + 1));
  sent.end();

  const [response] = (await once(sent, 'response')) as [IncomingMessage];

  expect([response.statusCode, heard]).toEqual([413, []]);
  expect(await text(response)).toContain('larger than the limit of 64 MiB');
});
