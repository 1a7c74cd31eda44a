// Tests tunneling of HTTP/2 and WebSocket connections: the bytes that pass, and how connections end.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect as connectHttp2, createServer as createHttp2 } from 'node:http2';
import type { ClientHttp2Session } from 'node:http2';
import type { AddressInfo, Socket } from 'node:net';
import { createSecureContext, createServer as createTlsServer } from 'node:tls';
import { TlsFiles, silentLogger, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ManualClock, createTestAuthority, connectionRefusedUrl } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { RawClient } from './support/raw-client.js';
import {
  sendRequest,
  startNamedMember,
  startProxyFor,
  startRawMember,
  makeTestDir,
  waitUntil,
} from './support/fixture.js';

const preface = 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n';

/** Starts a fake member that sends its name and then echoes what it receives. */
const startEchoMember = (name: string, onConnection: (socket: Socket) => void = () => undefined) =>
  startRawMember((socket) => {
    socket.write(`<${name}>`);
    socket.pipe(socket);
    onConnection(socket);
  });

function connectHttp2Client(url: string): RawClient {
  const client = new RawClient(url);
  client.socket.write(preface);
  return client;
}

describe('HTTP/2 tunnel', () => {
  it('connects the client to a reachable member', async () => {
    const member = await startEchoMember('member');
    const { url, proxy } = await startProxyFor([
      await connectionRefusedUrl(),
      member.url,
      await connectionRefusedUrl(),
    ]);

    for (let i = 0; i < 3; i += 1) {
      const client = connectHttp2Client(url);
      expect(await client.readUntil('SM\r\n\r\n')).toBe(`<member>${preface}`);
      client.socket.write('more');
      expect(await client.readUntil('more')).toBe('more');
    }

    expect(proxy.endpoints()).toEqual([member.url]);
  });

  it('closes the client connection if the member never responds, or if no member is available', async () => {
    const fastClock: Clock = {
      ...systemClock,
      setTimer: (delayMs, callback, options) =>
        systemClock.setTimer(delayMs / 100, callback, options),
    };
    const frozen = await startRawMember(() => undefined);
    const { url, proxy } = await startProxyFor([frozen.url], {
      clock: fastClock,
      dialTimeoutMs: 0,
    });

    for (const endpoints of [[], []]) {
      const client = connectHttp2Client(url);
      await waitUntil(() => client.isClosed);
      expect(proxy.endpoints()).toEqual(endpoints);
    }

    expect(frozen.acceptedCount()).toBe(1);
  });

  it.each([
    ['closes', (socket: Socket) => void socket.end(), undefined],
    ['resets', (socket: Socket) => void socket.resetAndDestroy(), 'ECONNRESET'],
  ])('disconnects the client when the member %s the connection', async (_, closeSocket, code) => {
    const sockets: Socket[] = [];
    const members = ['a', 'b'].map((name) =>
      startEchoMember(name, (socket) => void sockets.push(socket)),
    );
    const { url } = await startProxyFor((await Promise.all(members)).map((fake) => fake.url));
    const client = connectHttp2Client(url);
    const errors: (string | undefined)[] = [];
    client.socket.on('error', (error: NodeJS.ErrnoException) => errors.push(error.code));
    const first = await client.readUntil('SM\r\n\r\n');

    for (const socket of sockets) closeSocket(socket);
    await waitUntil(() => client.isClosed);

    expect(errors).toEqual(code === undefined ? [] : [code]);
    expect((await connectHttp2Client(url).readUntil('SM\r\n\r\n')).slice(0, 3)).toBe(
      first.includes('a') ? '<b>' : '<a>',
    );
  });

  it('closes the member connection when the client disconnects', async () => {
    const member = await startEchoMember('member');
    const { url, proxy } = await startProxyFor([member.url]);
    const client = connectHttp2Client(url);
    await client.readUntil('SM\r\n\r\n');

    client.socket.destroy();
    await waitUntil(() => member.sockets.size === 0);

    expect(proxy.endpoints()).toEqual([member.url]);
  });

  it('applies backpressure for a slow client, which still receives everything', async () => {
    const mebibytes = 64;
    let written = 0;
    const member = await startEchoMember('member', (socket) => {
      const writeMore = (): void => {
        while (written < mebibytes) {
          written += 1;
          if (socket.write(Buffer.alloc(2 ** 20, 'y'))) continue;
          socket.once('drain', writeMore);
          return;
        }
        socket.end('the end');
      };
      writeMore();
    });
    const { url } = await startProxyFor([member.url]);
    const { socket } = connectHttp2Client(url);
    socket.removeAllListeners('data');
    socket.pause();

    let idleChecks = 0;
    for (let previousWritten = -1; idleChecks < 50; previousWritten = written) {
      await systemClock.sleep(2);
      idleChecks = written === previousWritten && written > 0 ? idleChecks + 1 : 0;
    }
    expect(written).toBeLessThan(mebibytes);
    let bytes = 0;
    let tail = '';
    for await (const chunk of socket) {
      bytes += (chunk as Buffer).length;
      tail = (tail + (chunk as Buffer).toString('latin1')).slice(-7);
    }

    expect([bytes > mebibytes * 2 ** 20, tail]).toEqual([true, 'the end']);
  });

  it('stays open beyond the dial and first-byte timeouts', async () => {
    const clock = new ManualClock();
    const { url } = await startProxyFor([(await startEchoMember('member')).url], { clock });
    const client = connectHttp2Client(url);
    await client.readUntil(preface);

    await clock.advance(5_000);
    client.socket.write('more');

    expect(await client.readUntil('more')).toBe('more');
  });

  it('gives up on a TLS handshake after the dial timeout, and counts the dropped client', async () => {
    const clock = new ManualClock();
    const frozen = await startRawMember((socket) => void socket.resume());
    const { url } = await startProxyFor([frozen.url.replace('http:', 'https:')], {
      clock,
      dialTimeoutMs: 70,
    });
    // The first connection is the probe's, which times out after 1 s.
    await clock.advance(1_000);
    const client = connectHttp2Client(url);
    await waitUntil(() => frozen.acceptedCount() === 2);

    await clock.advance(70);

    await waitUntil(() => client.isClosed);
    const { text } = await sendRequest(url, '/metrics');
    expect(text).toContain('requests_total{method="PRI"} 1\n');
    expect(text).toContain('dropped_total{method="PRI",proxying_error="zero_endpoints"} 1\n');
  });

  it('drops the member connection of a client that was reset while it waited for a probe', async () => {
    const clock = new ManualClock();
    const member = await startRawMember((socket) => void socket.resume(), {
      respondToProbe: () => undefined,
    });
    const { url } = await startProxyFor([member.url], { clock });
    const client = connectHttp2Client(url);
    await expect.poll(async () => (await sendRequest(url, '/metrics')).text).toContain('"PRI"');

    client.socket.resetAndDestroy();
    await sendRequest(url, '/metrics');
    await clock.advance(1_000);

    await waitUntil(() => member.acceptedCount() === 1 && member.sockets.size === 0);
  });

  it('rejects HTTP/2 in readonly mode, where writes cannot be detected', async () => {
    const member = await startEchoMember('member');
    const { url } = await startProxyFor([member.url], { mode: 'readonly' });

    expect(await connectHttp2Client(url).readUntil('\r\n\r\n')).toContain('HTTP/1.1 400 ');
    expect(member.acceptedCount()).toBe(0);
  });
});

describe('HTTP/2 tunnel over TLS', () => {
  it('forwards a request', async () => {
    const { cert, key } = createTestAuthority(makeTestDir()).issue('proxy');
    const names = { certFile: cert, keyFile: key, caFiles: [], clientCertAuth: false };
    const tls = new TlsFiles({ names, roots: () => [], clock: systemClock, logger: silentLogger });
    onTestFinished(() => tls.close());
    const server = createHttp2((request, response) => response.end(`served ${request.url}`));
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    onTestFinished(() => void server.close());
    const member = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const { url } = await startProxyFor([member], {
      listenClientUrls: ['https://127.0.0.1:0'],
      tls,
    });

    const session: ClientHttp2Session = connectHttp2(url, { rejectUnauthorized: false });
    onTestFinished(() => session.destroy());
    const stream = session.request({ ':path': '/a' });
    stream.setEncoding('utf8');
    let text = '';
    for await (const chunk of stream) text += chunk as string;

    expect(text).toBe('served /a');
  });
});

it.each([
  ['/v3/watch', 0],
  ['/v3beta/lock/lock', 0],
  ['/v3alpha/election/campaign', 0],
  ['/v3/kv/put', 1],
])('forwards the v3 JSON call %s with %i timeout timer(s)', async (path, expectedCount) => {
  let timeoutCount = 0;
  const clock: Clock = {
    ...systemClock,
    setTimer: (delayMs, callback, options) => {
      if (delayMs === 10_000) timeoutCount += 1;
      return systemClock.setTimer(delayMs, callback, options);
    },
  };
  const { url } = await startProxyFor([(await startNamedMember('{}')).url], { clock });

  const { text } = await sendRequest(url, path, { method: 'POST', body: '{}' });

  expect([text, timeoutCount]).toEqual(['{}', expectedCount]);
});

describe('WebSocket tunnel', () => {
  const requestWebSocket = (url: string, path: string): RawClient => {
    const client = new RawClient(url);
    const upgradeHeaders = 'Connection: keep-alive, Upgrade\r\nUpgrade: WebSocket\r\nX-Own: Ä';
    client.socket.write(`GET ${path} HTTP/1.1\r\nHost: a\r\n${upgradeHeaders}\r\n\r\n`, 'latin1');
    return client;
  };

  it('passes the handshake to a member unchanged, then tunnels frames', async () => {
    const member = await startEchoMember('member');
    const { url } = await startProxyFor([await connectionRefusedUrl(), member.url]);
    const client = requestWebSocket(url, '/v3/watch');

    expect(await client.readUntil('\r\n\r\n')).toBe(
      '<member>GET /v3/watch HTTP/1.1\r\nHost: a\r\n' +
        'Connection: keep-alive, Upgrade\r\nUpgrade: WebSocket\r\nX-Own: Ä\r\n\r\n',
    );
    client.socket.write('frames');
    expect(await client.readUntil('frames')).toBe('frames');
    client.socket.destroy();
    await waitUntil(() => member.sockets.size === 0);
  });

  it('negotiates HTTP/1.1 with a TLS member, whereas a gRPC tunnel negotiates h2', async () => {
    const authority = createTestAuthority(makeTestDir());
    const { cert, key } = authority.issue('member');
    const tls = {
      cert: readFileSync(cert),
      key: readFileSync(key),
      ALPNProtocols: ['h2', 'http/1.1'],
    };
    const member = createTlsServer(tls, (socket) => {
      socket.on('error', () => undefined);
      socket.once('data', () => socket.write(`HTTP/1.1 204 <${socket.alpnProtocol}>\r\n\r\n`));
    });
    await once(member.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void member.close());
    const context = createSecureContext({ ca: readFileSync(authority.cert) });
    const { url } = await startProxyFor(
      [`https://127.0.0.1:${(member.address() as AddressInfo).port}`],
      {
        clock: new ManualClock(),
        dialling: { dialMap: (host) => host, secureContext: () => context },
      },
    );

    expect(await requestWebSocket(url, '/v3/watch').readUntil('>')).toContain('<http/1.1>');
    expect(await connectHttp2Client(url).readUntil('>')).toContain('<h2>');
  });

  it('does not tunnel a WebSocket request outside the v3 API, or in readonly mode', async () => {
    const member = await startNamedMember('plain');
    const { url } = await startProxyFor([member.url]);
    const readonlyProxy = await startProxyFor([member.url], { mode: 'readonly' });

    expect(await requestWebSocket(url, '/v2/keys').readUntil('plain')).toMatch(/^HTTP\/1\.1 200 /);
    expect(await requestWebSocket(readonlyProxy.url, '/v3/watch').readUntil('\r\n\r\n')).toMatch(
      /^HTTP\/1\.1 501 /,
    );
    expect(member.requests.map((recorded) => recorded.url)).toEqual(['/v2/keys']);
    expect(member.requests[0]?.headers.upgrade).toBeUndefined();
  });
});
