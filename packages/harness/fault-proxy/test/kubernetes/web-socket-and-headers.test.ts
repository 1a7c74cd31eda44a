import { once } from 'node:events';
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { connect } from 'node:http2';
import { createServer, request } from 'node:https';
import type { AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { issueCertificates } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import type { ClientOptions } from 'ws';
import type { RequestFaultKind } from '../../src/index.js';
import { KubernetesFaultProxy, findFreePort, inferRoles } from '../../src/kubernetes/index.js';
import type { KubernetesRequestRecord } from '../../src/kubernetes/index.js';

const hosts = ['127.0.0.1'];
const certificates = issueCertificates({ authorityName: 'ours', hosts, now: Date.now() });
const ca = certificates.authority;
const pods = '/api/v1/namespaces/default/pods';
const watchName = 'watch pods in default';
const protobufOptions = { headers: { accept: 'application/vnd.kubernetes.protobuf' } };
const warnings = ['299 - "a, b"', '299 - "c"'];
/** Events recorded from kube-apiserver 1.34 over WebSocket. */
const recordedEvents = {
  added:
    'CgVBRERFRBKtAQqqAWs4cwAKDAoCdjESBlNlY3JldBKRAQqGAQoBYRIAGgdkZWZhdWx0IgAqJDM0NGI0NjEwLWU2NDUtNDcxMS05NTcwLTQwOWE4MTZhNGEwNzIDMjAwOABCCAiL17/ZBhAAigE8Cgd1bmtub3duEgZVcGRhdGUaAnYxIggIi9e/2QYQADIIRmllbGRzVjE6DwoNeyJmOnR5cGUiOnt9fUIAGgZPcGFxdWUaACIA',
  expired:
    'CgVFUlJPUhJvCm1rOHMACgwKAnYxEgZTdGF0dXMSVQoGCgASABoAEgdGYWlsdXJlGjZUaGUgcmVzb3VyY2VWZXJzaW9uIGZvciB0aGUgcHJvdmlkZWQgd2F0Y2ggaXMgdG9vIG9sZC4iB0V4cGlyZWQwmgMaACIA',
};

let clock: ManualClock;
let proxy: KubernetesFaultProxy;
let url: string;
let serverRequests: IncomingMessage[];
let serverSockets: WebSocket[];
let server: ReturnType<typeof createServer>;

beforeEach(async () => {
  [serverRequests, serverSockets] = [[], []];
  const upgrader = new WebSocketServer({
    noServer: true,
    perMessageDeflate: true,
    handleProtocols: (offered) => [...offered].at(-1)!,
  });
  server = createServer(certificates.server, (incoming, response) => {
    serverRequests.push(incoming);
    response.writeHead(200, { Warning: warnings, 'X-Content-Type-Options': ['a', 'a'] }).end('{}');
  });
  server.on('upgrade', (incoming: IncomingMessage, socket: Duplex, head: Buffer) => {
    serverRequests.push(incoming);
    if (incoming.url!.includes('forbidden')) {
      const lines = warnings.map((warning) => `Warning: ${warning}\r\n`).join('');
      socket.end(`HTTP/1.1 403 Forbidden\r\n${lines}Content-Length: 2\r\n\r\n{}`);
    } else
      upgrader.handleUpgrade(incoming, socket, head, (accepted) => serverSockets.push(accepted));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  clock = new ManualClock();
  proxy = new KubernetesFaultProxy(clock);
  const { port } = server.address() as AddressInfo;
  const proxyPort = await proxy.standBefore({
    server: { port, ca, front: certificates.issueClient('proxy') },
    host: '127.0.0.1',
    port: await findFreePort(),
    certificate: certificates.server,
  });
  url = proxyPort.url + pods;
  await proxy.begin();
});

afterEach(() => {
  proxy.close();
  server.close().closeAllConnections();
});

function startRun(name: string, kind: RequestFaultKind): Promise<void> {
  return proxy.begin({ failure: { name, count: 1, kind } });
}

function encodeEvent(name: string, resourceVersion: string, data = ''): string {
  const metadata = { name, namespace: 'default', resourceVersion };
  return `${JSON.stringify({ type: 'ADDED', object: { metadata, data } })}\n`;
}

async function openWatch(
  suffix = '?watch=true',
  options: ClientOptions = {},
  protocols: string[] = [],
) {
  const socket = new WebSocket(url + suffix, protocols, { ca, ...options });
  const messages: (string | Buffer)[] = [];
  socket.on('message', (data: Buffer, isBinary) =>
    messages.push(isBinary ? data : data.toString()),
  );
  const closed = new Promise<string>((resolve) => {
    socket.once('close', (code, reason) => resolve(`${code} ${reason.toString()}`.trim()));
  });
  await once(socket, 'open');
  return { socket, messages, closed };
}

async function getRejection(suffix: string, options: ClientOptions = {}): Promise<IncomingMessage> {
  const socket = new WebSocket(url + suffix, { ca, ...options });
  return ((await once(socket, 'unexpected-response')) as [unknown, IncomingMessage])[1];
}

describe('a WebSocket watch through the proxy', () => {
  it('records the watch and its events', async () => {
    const { messages } = await openWatch('?watch=true', { headers: { 'user-agent': 'fabric8' } });
    const large = encodeEvent('b', '6', 'é'.repeat(1_000_000));

    serverSockets[0]!.send(encodeEvent('a', '5'));
    serverSockets[0]!.send(large.slice(0, 20), { fin: false });
    serverSockets[0]!.ping();
    serverSockets[0]!.send(large.slice(20));

    await expect.poll(() => messages.length).toBe(2);
    expect(messages[0] === encodeEvent('a', '5') && messages[1] === large).toBe(true);
    expect(proxy.seen).toMatchObject([
      { text: watchName, answer: 'watching' },
      { text: `${watchName}: added a`, answer: 'delivered' },
      { text: `${watchName}: added b`, answer: 'delivered' },
    ]);
    const { operators } = inferRoles(proxy.seen as KubernetesRequestRecord[], {
      usesDirect: false,
    });
    expect(operators).toEqual([expect.stringContaining('fabric8')]);
  });

  it('uses binary messages for protobuf, including an injected 410', async () => {
    const added = Buffer.from(recordedEvents.added, 'base64');
    const { messages } = await openWatch('?watch=true', protobufOptions);
    serverSockets[0]!.send(added);
    await expect.poll(() => messages).toEqual([added]);
    expect(proxy.seen[1]?.text).toBe(`${watchName}: added a`);

    // A 24-digit resource version makes the error message as long as the one in
    // `recordedEvents.expired`, so the protobuf length prefixes match.
    const version = '9'.repeat(24);
    proxy.failNext('*: added b', 'watch-expired');
    serverSockets[0]!.send(encodeEvent('b', version));
    await once(serverSockets[0]!, 'close');
    const expiredWatch = await openWatch('?watch=true&resourceVersion=1', protobufOptions);

    expect(await expiredWatch.closed).toBe('1000');
    const expired = atob(recordedEvents.expired).replace(
      /The .+ old\./,
      `too old resource version: 1 (${version})`,
    );
    expect(expiredWatch.messages).toEqual([Buffer.from(expired, 'latin1')]);
  });

  it("forwards the handshake's URL, origin and subprotocols, but not compression", async () => {
    const token = `a.${Buffer.from('{"sub":"ann"}').toString('base64url')}.c`;
    const bearer = `base64url.bearer.authorization.k8s.io.${Buffer.from(token).toString('base64url')}`;
    const suffix = '?labelSelector=a%3Db&watch=true';

    const { socket } = await openWatch(suffix, { origin: 'https://a' }, [bearer, 'other']);
    socket.ping('hello');

    expect(String(await once(socket, 'pong'))).toBe('hello');
    expect([socket.protocol, socket.extensions, serverSockets[0]!.extensions]).toEqual([
      'other',
      '',
      '',
    ]);
    expect(serverRequests[0]).toMatchObject({
      url: pods + suffix,
      headers: { origin: 'https://a', 'sec-websocket-protocol': `${bearer},other` },
    });
    expect(proxy.seen).toMatchObject([{ caller: { name: 'a program as ann' } }]);
  });

  it.each([
    ['1000', (socket: WebSocket) => socket.close(1000)],
    ['1001 bye', (socket: WebSocket) => socket.close(1001, 'bye')],
    ['1005', (socket: WebSocket) => socket.close()],
    ['1006', (socket: WebSocket) => socket.terminate()],
  ])('passes close code %s from the server to the client', async (code, close) => {
    const { messages, closed } = await openWatch();
    serverSockets[0]!.send(encodeEvent('a', '5'));
    await expect.poll(() => messages.length).toBe(1);

    close(serverSockets[0]!);

    expect(await closed).toBe(code);
    expect(proxy.seen).toHaveLength(2);
  });

  it("closes the server's socket when the client closes or a new run starts", async () => {
    const [first, second] = [await openWatch(), await openWatch()];

    first.socket.close(1000);
    await once(serverSockets[0]!, 'close');
    await Promise.all([proxy.begin(), once(serverSockets[1]!, 'close')]);

    expect([await first.closed, await second.closed]).toEqual(['1000', '1006']);
  });

  it('fails the handshake if the server rejects it or is down', async () => {
    const rejection = await getRejection('?watch=true&forbidden');
    expect([rejection.statusCode, await text(rejection)]).toEqual([403, '{}']);
    server.close();

    await expect(openWatch()).rejects.toThrow('socket hang up');

    expect(proxy.seen.map(({ answer }) => answer)).toEqual(['403 Forbidden', undefined]);
  });

  it.each([
    ['refused', 503, undefined],
    ['throttled', 429, '1'],
  ] as const)(
    'rejects the handshake on a `%s` fault, and accepts a retry',
    async (kind, code, retryAfter) => {
      await startRun(watchName, kind);

      const rejection = await getRejection('?watch=true');

      expect([rejection.statusCode, rejection.headers['retry-after']]).toEqual([code, retryAfter]);
      expect(JSON.parse(await text(rejection))).toMatchObject({ kind: 'Status', code });
      expect(serverRequests).toEqual([]);
      await openWatch();
    },
  );

  it('drops the upgrade response on an `answer-lost` fault', async () => {
    await startRun(watchName, 'answer-lost');

    await expect(openWatch()).rejects.toThrow('socket hang up');

    await expect.poll(() => serverSockets[0]?.readyState).toBe(WebSocket.CLOSED);
    expect(proxy.seen).toMatchObject([{ failure: 'answer-lost' }]);
  });

  it.each([
    ['watch-ended', '1000'],
    ['watch-expired', '1000'],
    ['restarted', '1006'],
  ] as const)(
    'on a `%s` fault, closes the socket with code %s instead of delivering the event',
    async (kind, code) => {
      await startRun(`${watchName}: added b`, kind);
      const { messages, closed } = await openWatch();
      serverSockets[0]!.send(encodeEvent('a', '5'));
      await expect.poll(() => messages.length).toBe(1);

      serverSockets[0]!.send(encodeEvent('b', '6'));

      expect(await closed).toBe(code);
      expect(messages).toEqual([encodeEvent('a', '5')]);
      expect(proxy.seen.at(-1)?.failure).toBe(kind);
    },
  );

  it('sends a single 410 event when resuming from an expired version', async () => {
    await startRun(`${watchName}: added b`, 'watch-expired');
    const first = await openWatch();
    serverSockets[0]!.send(encodeEvent('b', '6'));
    await first.closed;

    const { messages, closed } = await openWatch('?watch=true&resourceVersion=5');

    expect(await closed).toBe('1000');
    const object = { code: 410, reason: 'Expired', message: 'too old resource version: 5 (6)' };
    expect(messages.map((message) => JSON.parse(message as string) as unknown)).toMatchObject([
      { type: 'ERROR', object },
    ]);
  });

  it('delays events until 500 ms after the response to a write on a `stale-cache` fault', async () => {
    await startRun('create pod in default', 'stale-cache');
    const { socket } = await openWatch();
    await once(request(url, { method: 'POST', ca, agent: false }).end(), 'response');

    serverSockets[0]!.send(encodeEvent('a', '5'));
    serverSockets[0]!.ping();
    await once(serverSockets[0]!, 'pong');
    await Promise.all([once(socket, 'message'), clock.advance(500)]);

    expect(proxy.seen.at(-1)).toMatchObject({ text: `${watchName}: added a`, at: 500 });
  });

  it("injects no fault if the watch is the test's own", async () => {
    await proxy.begin({ spares: () => true });
    proxy.failNext('*', 'refused');
    const { messages } = await openWatch();

    serverSockets[0]!.send(encodeEvent('a', '5'));

    await expect.poll(() => messages).toEqual([encodeEvent('a', '5')]);
    expect(proxy.seen).toEqual([]);
  });

  it('lets the server reject a malformed handshake', async () => {
    const headers = {
      connection: 'Upgrade',
      upgrade: 'websocket',
      'sec-websocket-version': '13',
      'sec-websocket-key': Buffer.alloc(16).toString('base64'),
      'sec-websocket-protocol': 'not a token',
    };

    const outgoing = request(`${url}?watch=true`, { headers, ca }).end();

    expect(await once(outgoing, 'response')).toMatchObject([{ statusCode: 400 }]);
    expect(proxy.seen).toEqual([]);
  });

  it('rejects a certificate from an unknown CA with 401', async () => {
    const rejection = await getRejection('?watch=true', certificates.issueClient('eve'));

    expect([rejection.statusCode, serverRequests]).toEqual([401, []]);
  });
});

it.each(['exec?command=ls', 'attach', 'portforward', 'log?follow=true', 'proxy/a?watch=true'])(
  'tunnels the WebSocket of the pod subresource `%s` unchanged',
  async (subresource) => {
    proxy.failNext('*', 'refused');
    const { socket } = await openWatch(`/a/${subresource}`);

    socket.send('hello');

    expect(String((await once(serverSockets[0]!, 'message'))[0])).toBe('hello');
    expect(socket.extensions).toBe('permessage-deflate');
    expect(proxy.seen).toEqual([]);
  },
);

describe('repeated headers', () => {
  const repeated = { 'impersonate-group': ['a', 'b, c'], 'impersonate-extra-scopes': ['x', 'y'] };
  // The types of `ws` do not allow arrays as header values.
  const options = { headers: repeated } as unknown as ClientOptions;
  const getWarnings = (raw: readonly string[]): string[] =>
    raw.filter((_, i) => i % 2 === 1 && raw[i - 1]!.toLowerCase() === 'warning');

  it.each<[string, () => Promise<readonly string[]>]>([
    [
      'HTTP/1.1',
      async () => {
        const outgoing = request(url, { headers: repeated, ca, agent: false }).end();
        return ((await once(outgoing, 'response')) as [IncomingMessage])[0].rawHeaders;
      },
    ],
    [
      'HTTP/2',
      async () => {
        const session = connect(url, { ca }).on('error', () => undefined);
        const stream = session.request({ ':path': pods, ...repeated }).end();
        return ((await once(stream, 'response')) as [IncomingHttpHeaders, number, string[]])[2];
      },
    ],
    [
      'a watch over WebSocket',
      async () => (await getRejection('?watch=1&forbidden', options)).rawHeaders,
    ],
    ['another upgrade', async () => (await getRejection('/a/exec?forbidden', options)).rawHeaders],
  ])('preserves repeated request and response headers for %s', async (_, send) => {
    expect(getWarnings(await send())).toEqual(warnings);
    expect({ ...serverRequests[0]!.headersDistinct }).toMatchObject(repeated);
  });
});

it('reports whether any request has arrived in the current run', async () => {
  expect(proxy.isReached).toBe(false);

  await once(request(new URL('/version', url), { ca, agent: false }).end(), 'response');
  expect(proxy.isReached).toBe(true);

  await proxy.begin();
  expect(proxy.isReached).toBe(false);
});
