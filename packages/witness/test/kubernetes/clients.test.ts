// Tests WebSocket watches and repeated headers, sent through the proxy to a mock API server.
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
import type { FailureKind } from '../../src/index.js';
import { KubernetesWitness, freePort, rolesOf } from '../../src/kubernetes/index.js';
import type { KubernetesSeen } from '../../src/kubernetes/index.js';

const hosts = ['127.0.0.1'];
const ours = issueCertificates({ authorityName: 'ours', hosts, now: Date.now() });
const ca = ours.authority;
const pods = '/api/v1/namespaces/default/pods';
const watchName = 'watch pods in default';
const protobuf = { headers: { accept: 'application/vnd.kubernetes.protobuf' } };
const warnings = ['299 - "a, b"', '299 - "c"'];
/** Events recorded from kube-apiserver 1.34 over WebSocket. */
const recorded = {
  added:
    'CgVBRERFRBKtAQqqAWs4cwAKDAoCdjESBlNlY3JldBKRAQqGAQoBYRIAGgdkZWZhdWx0IgAqJDM0NGI0NjEwLWU2NDUtNDcxMS05NTcwLTQwOWE4MTZhNGEwNzIDMjAwOABCCAiL17/ZBhAAigE8Cgd1bmtub3duEgZVcGRhdGUaAnYxIggIi9e/2QYQADIIRmllbGRzVjE6DwoNeyJmOnR5cGUiOnt9fUIAGgZPcGFxdWUaACIA',
  expired:
    'CgVFUlJPUhJvCm1rOHMACgwKAnYxEgZTdGF0dXMSVQoGCgASABoAEgdGYWlsdXJlGjZUaGUgcmVzb3VyY2VWZXJzaW9uIGZvciB0aGUgcHJvdmlkZWQgd2F0Y2ggaXMgdG9vIG9sZC4iB0V4cGlyZWQwmgMaACIA',
};

let clock: ManualClock;
let witness: KubernetesWitness;
let url: string;
let heard: IncomingMessage[];
let sockets: WebSocket[];
let server: ReturnType<typeof createServer>;

beforeEach(async () => {
  [heard, sockets] = [[], []];
  const upgrader = new WebSocketServer({
    noServer: true,
    perMessageDeflate: true,
    handleProtocols: (offered) => [...offered].at(-1)!,
  });
  server = createServer(ours.server, (asked, response) => {
    heard.push(asked);
    response.writeHead(200, { Warning: warnings, 'X-Content-Type-Options': ['a', 'a'] }).end('{}');
  });
  server.on('upgrade', (asked: IncomingMessage, socket: Duplex, head: Buffer) => {
    heard.push(asked);
    if (asked.url!.includes('forbidden')) {
      const lines = warnings.map((one) => `Warning: ${one}\r\n`).join('');
      socket.end(`HTTP/1.1 403 Forbidden\r\n${lines}Content-Length: 2\r\n\r\n{}`);
    } else upgrader.handleUpgrade(asked, socket, head, (one) => sockets.push(one));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  clock = new ManualClock();
  witness = new KubernetesWitness(clock);
  const { port } = server.address() as AddressInfo;
  const front = await witness.standBefore({
    server: { port, ca, front: ours.issueClient('witness') },
    host: '127.0.0.1',
    port: await freePort(),
    certificate: ours.server,
  });
  url = front.url + pods;
  await witness.begin();
});

afterEach(() => {
  witness.close();
  server.close().closeAllConnections();
});

function begin(name: string, kind: FailureKind): Promise<void> {
  return witness.begin({ failure: { name, count: 1, kind } });
}

function eventOf(name: string, resourceVersion: string, data = ''): string {
  const metadata = { name, namespace: 'default', resourceVersion };
  return `${JSON.stringify({ type: 'ADDED', object: { metadata, data } })}\n`;
}

async function open(rest = '?watch=true', options: ClientOptions = {}, protocols: string[] = []) {
  const socket = new WebSocket(url + rest, protocols, { ca, ...options });
  const got: (string | Buffer)[] = [];
  socket.on('message', (data: Buffer, isBinary) => got.push(isBinary ? data : data.toString()));
  const closed = new Promise<string>((resolve) => {
    socket.once('close', (code, reason) => resolve(`${code} ${reason.toString()}`.trim()));
  });
  await once(socket, 'open');
  return { socket, got, closed };
}

async function refusalOf(rest: string, options: ClientOptions = {}): Promise<IncomingMessage> {
  const socket = new WebSocket(url + rest, { ca, ...options });
  return ((await once(socket, 'unexpected-response')) as [unknown, IncomingMessage])[1];
}

describe('WebSocket watch', () => {
  it('records the watch and its events, and identifies its client as an operator', async () => {
    const { got } = await open('?watch=true', { headers: { 'user-agent': 'fabric8' } });
    const large = eventOf('b', '6', 'é'.repeat(1_000_000));

    sockets[0]!.send(eventOf('a', '5'));
    sockets[0]!.send(large.slice(0, 20), { fin: false });
    sockets[0]!.ping();
    sockets[0]!.send(large.slice(20));

    await expect.poll(() => got.length).toBe(2);
    expect(got[0] === eventOf('a', '5') && got[1] === large).toBe(true);
    expect(witness.seen).toMatchObject([
      { text: watchName, answer: 'watching' },
      { text: `${watchName}: added a`, answer: 'delivered' },
      { text: `${watchName}: added b`, answer: 'delivered' },
    ]);
    const { operators } = rolesOf(witness.seen as KubernetesSeen[], { usesDirect: false });
    expect(operators).toEqual([expect.stringContaining('fabric8')]);
  });

  it('uses binary messages for protobuf, including an injected 410', async () => {
    const added = Buffer.from(recorded.added, 'base64');
    const { got } = await open('?watch=true', protobuf);
    sockets[0]!.send(added);
    await expect.poll(() => got).toEqual([added]);
    expect(witness.seen[1]?.text).toBe(`${watchName}: added a`);

    // A version of this length makes the error message as long as the recorded one.
    const version = '9'.repeat(24);
    witness.failNext('*: added b', 'watch-expired');
    sockets[0]!.send(eventOf('b', version));
    await once(sockets[0]!, 'close');
    const old = await open('?watch=true&resourceVersion=1', protobuf);

    expect(await old.closed).toBe('1000');
    const expired = atob(recorded.expired).replace(
      /The .+ old\./,
      `too old resource version: 1 (${version})`,
    );
    expect(old.got).toEqual([Buffer.from(expired, 'latin1')]);
  });

  it('preserves the URL, origin and subprotocols, and disables compression', async () => {
    const token = `a.${Buffer.from('{"sub":"ann"}').toString('base64url')}.c`;
    const bearer = `base64url.bearer.authorization.k8s.io.${Buffer.from(token).toString('base64url')}`;
    const rest = '?labelSelector=a%3Db&watch=true';

    const { socket } = await open(rest, { origin: 'https://a' }, [bearer, 'other']);
    socket.ping('hello');

    expect(String(await once(socket, 'pong'))).toBe('hello');
    expect([socket.protocol, socket.extensions, sockets[0]!.extensions]).toEqual(['other', '', '']);
    expect(heard[0]).toMatchObject({
      url: pods + rest,
      headers: { origin: 'https://a', 'sec-websocket-protocol': `${bearer},other` },
    });
    expect(witness.seen).toMatchObject([{ caller: { name: 'a program as ann' } }]);
  });

  it.each([
    ['1000', (socket: WebSocket) => socket.close(1000)],
    ['1001 bye', (socket: WebSocket) => socket.close(1001, 'bye')],
    ['1005', (socket: WebSocket) => socket.close()],
    ['1006', (socket: WebSocket) => socket.terminate()],
  ])('closes with %s when the server does', async (code, end) => {
    const { got, closed } = await open();
    sockets[0]!.send(eventOf('a', '5'));
    await expect.poll(() => got.length).toBe(1);

    end(sockets[0]!);

    expect(await closed).toBe(code);
    expect(witness.seen).toHaveLength(2);
  });

  it("closes the server's socket when the client closes or a new run starts", async () => {
    const [first, second] = [await open(), await open()];

    first.socket.close(1000);
    await once(sockets[0]!, 'close');
    await Promise.all([witness.begin(), once(sockets[1]!, 'close')]);

    expect([await first.closed, await second.closed]).toEqual(['1000', '1006']);
  });

  it("forwards the server's rejection, and hangs up if the server is down", async () => {
    const refusal = await refusalOf('?watch=true&forbidden');
    expect([refusal.statusCode, await text(refusal)]).toEqual([403, '{}']);
    server.close();

    await expect(open()).rejects.toThrow('socket hang up');

    expect(witness.seen.map(({ answer }) => answer)).toEqual(['403 Forbidden', undefined]);
  });

  it.each([
    ['refused', 503, undefined],
    ['throttled', 429, '1'],
  ] as const)(
    'injects %s at the upgrade, and lets the retry succeed',
    async (kind, code, retryAfter) => {
      await begin(watchName, kind);

      const refusal = await refusalOf('?watch=true');

      expect([refusal.statusCode, refusal.headers['retry-after']]).toEqual([code, retryAfter]);
      expect(JSON.parse(await text(refusal))).toMatchObject({ kind: 'Status', code });
      expect(heard).toEqual([]);
      await open();
    },
  );

  it('drops the upgrade response for answer-lost', async () => {
    await begin(watchName, 'answer-lost');

    await expect(open()).rejects.toThrow('socket hang up');

    await expect.poll(() => sockets[0]?.readyState).toBe(WebSocket.CLOSED);
    expect(witness.seen).toMatchObject([{ failure: 'answer-lost' }]);
  });

  it.each([
    ['watch-ended', '1000'],
    ['watch-expired', '1000'],
    ['restarted', '1006'],
  ] as const)('%s closes with %s instead of delivering the event', async (kind, code) => {
    await begin(`${watchName}: added b`, kind);
    const { got, closed } = await open();
    sockets[0]!.send(eventOf('a', '5'));
    await expect.poll(() => got.length).toBe(1);

    sockets[0]!.send(eventOf('b', '6'));

    expect(await closed).toBe(code);
    expect(got).toEqual([eventOf('a', '5')]);
    expect(witness.seen.at(-1)?.failure).toBe(kind);
  });

  it('sends a single 410 event when resuming from an expired version', async () => {
    await begin(`${watchName}: added b`, 'watch-expired');
    const first = await open();
    sockets[0]!.send(eventOf('b', '6'));
    await first.closed;

    const { got, closed } = await open('?watch=true&resourceVersion=5');

    expect(await closed).toBe('1000');
    const object = { code: 410, reason: 'Expired', message: 'too old resource version: 5 (6)' };
    expect(got.map((one) => JSON.parse(one as string) as unknown)).toMatchObject([
      { type: 'ERROR', object },
    ]);
  });

  it('stale-cache delays events until 500 ms after the response to a write', async () => {
    await begin('create pod in default', 'stale-cache');
    const { socket } = await open();
    await once(request(url, { method: 'POST', ca, agent: false }).end(), 'response');

    sockets[0]!.send(eventOf('a', '5'));
    sockets[0]!.ping();
    await once(sockets[0]!, 'pong');
    await Promise.all([once(socket, 'message'), clock.advance(500)]);

    expect(witness.seen.at(-1)).toMatchObject({ text: `${watchName}: added a`, at: 500 });
  });

  it("injects no fault into the test's own watch", async () => {
    await witness.begin({ spares: () => true });
    witness.failNext('*', 'refused');
    const { got } = await open();

    sockets[0]!.send(eventOf('a', '5'));

    await expect.poll(() => got).toEqual([eventOf('a', '5')]);
    expect(witness.seen).toEqual([]);
  });

  it('lets the server reject a malformed handshake', async () => {
    const headers = {
      connection: 'Upgrade',
      upgrade: 'websocket',
      'sec-websocket-version': '13',
      'sec-websocket-key': Buffer.alloc(16).toString('base64'),
      'sec-websocket-protocol': 'not a token',
    };

    const sent = request(`${url}?watch=true`, { headers, ca }).end();

    expect(await once(sent, 'response')).toMatchObject([{ statusCode: 400 }]);
    expect(witness.seen).toEqual([]);
  });

  it('rejects a certificate from an unknown CA with 401', async () => {
    const refusal = await refusalOf('?watch=true', ours.issueClient('eve'));

    expect([refusal.statusCode, heard]).toEqual([401, []]);
  });
});

it.each(['exec?command=ls', 'attach', 'portforward', 'log?follow=true', 'proxy/a?watch=true'])(
  'tunnels the WebSocket of %s unchanged',
  async (subresource) => {
    witness.failNext('*', 'refused');
    const { socket } = await open(`/a/${subresource}`);

    socket.send('hello');

    expect(String((await once(sockets[0]!, 'message'))[0])).toBe('hello');
    expect(socket.extensions).toBe('permessage-deflate');
    expect(witness.seen).toEqual([]);
  },
);

describe('repeated headers', () => {
  const repeated = { 'impersonate-group': ['a', 'b, c'], 'impersonate-extra-scopes': ['x', 'y'] };
  // The types of `ws` do not allow arrays as header values.
  const options = { headers: repeated } as unknown as ClientOptions;
  const valuesIn = (raw: readonly string[]): string[] =>
    raw.filter((_, i) => i % 2 === 1 && raw[i - 1]!.toLowerCase() === 'warning');

  it.each<[string, () => Promise<readonly string[]>]>([
    [
      'HTTP/1.1',
      async () => {
        const sent = request(url, { headers: repeated, ca, agent: false }).end();
        return ((await once(sent, 'response')) as [IncomingMessage])[0].rawHeaders;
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
      async () => (await refusalOf('?watch=1&forbidden', options)).rawHeaders,
    ],
    ['another upgrade', async () => (await refusalOf('/a/exec?forbidden', options)).rawHeaders],
  ])('preserves them in both directions for %s', async (_, ask) => {
    expect(valuesIn(await ask())).toEqual(warnings);
    expect({ ...heard[0]!.headersDistinct }).toMatchObject(repeated);
  });
});

it('reports whether any request has arrived in the current run', async () => {
  expect(witness.isReached).toBe(false);

  await once(request(new URL('/version', url), { ca, agent: false }).end(), 'response');
  expect(witness.isReached).toBe(true);

  await witness.begin();
  expect(witness.isReached).toBe(false);
});
