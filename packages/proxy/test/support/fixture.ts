// Test fixture: a proxy in front of fake members. Each test defines how its members respond to
// client requests. A fake peer port serves the member list.
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, request as httpRequest } from 'node:http';
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { createServer as createTcpServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memberProbePath, seededPrng, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import { onTestFinished } from 'vitest';
import { startProxy } from '../../src/proxy.js';
import type { ProxyOptions, RunningProxy } from '../../src/proxy.js';

export type RecordedRequest = {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly rawHeaders: readonly string[];
  readonly body: Buffer;
};
export type FakeServer = {
  readonly url: string;
  readonly requests: RecordedRequest[];
  readonly sockets: ReadonlySet<Socket>;
  acceptedCount(): number;
  stop(): Promise<void>;
};
type MemberBehavior = (response: ServerResponse, request: RecordedRequest) => void;

/** Returns the raw response to a probe, or undefined to stay silent. */
type ProbeResponder = (socket: Socket) => string | undefined;
const probeNotFound: ProbeResponder = () => 'HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n';

/**
 * Starts a TCP server. The proxy's probe connections are answered by `respondToProbe`. They are not
 * passed to `onConnection` or counted.
 */
async function startFakeServer(
  onConnection: (socket: Socket) => void,
  requests: RecordedRequest[],
  port = 0,
  respondToProbe = probeNotFound,
): Promise<FakeServer> {
  const allSockets = new Set<Socket>();
  const sockets = new Set<Socket>();
  let accepted = 0;
  const server = createTcpServer({ noDelay: true }, (socket) => {
    allSockets.add(socket);
    socket.on('error', () => undefined);
    socket.on('close', () => sockets.delete(socket));
    socket.once('readable', () => {
      const first = socket.read() as Buffer | null;
      if (first === null) return;
      socket.unshift(first);
      // Detect a direct probe by its first header, `host`. A probe that another proxy has forwarded
      // starts with `via`, and is treated as a normal request.
      if (first.toString('latin1', 0, 64).startsWith(`GET ${memberProbePath} HTTP/1.1\r\nhost:`)) {
        socket.on('data', () => socket.write(respondToProbe(socket) ?? ''));
        return;
      }
      accepted += 1;
      sockets.add(socket);
      onConnection(socket);
    });
  });
  server.listen({ host: '127.0.0.1', port });
  await once(server, 'listening');
  const stop = async (): Promise<void> => {
    if (!server.listening) return;
    const closed = once(server, 'close');
    server.close();
    for (const socket of allSockets) socket.destroy();
    await closed;
  };
  onTestFinished(stop);
  const address = server.address() as AddressInfo;
  return {
    url: `http://127.0.0.1:${address.port}`,
    requests,
    sockets,
    acceptedCount: () => accepted,
    stop,
  };
}

export async function readAll(stream: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

/** Starts a fake member that reads each request completely, then calls `behavior`. */
export function startMember(behavior: MemberBehavior, port = 0): Promise<FakeServer> {
  const requests: RecordedRequest[] = [];
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    void readAll(request).then(
      (body) => {
        const { method = '', url = '', headers, rawHeaders } = request;
        const recorded = { method, url, headers, rawHeaders, body };
        requests.push(recorded);
        behavior(response, recorded);
      },
      () => undefined,
    );
  });
  return startFakeServer((socket) => server.emit('connection', socket), requests, port);
}

export const startNamedMember = (name: string, port = 0): Promise<FakeServer> =>
  startMember((response) => response.end(name), port);

export const startRawMember = (
  onConnection: (socket: Socket) => void,
  { port = 0, respondToProbe = probeNotFound } = {},
): Promise<FakeServer> => startFakeServer(onConnection, [], port, respondToProbe);

/** Starts a fake peer port that reports `members()` as its cluster. */
export async function startPeer(
  members: () => readonly unknown[],
  clusterId: () => string = () => 'b5dcd11575fe1d3d',
): Promise<FakeServer> {
  return startMember((response) => {
    response.setHeader('X-Etcd-Cluster-Id', clusterId());
    response.end(JSON.stringify(members()));
  });
}

export const toMemberInfo = (url: string, peerUrl = 'http://127.0.0.1:1'): unknown => ({
  id: 7,
  peerURLs: [peerUrl],
  name: 'n',
  clientURLs: [url],
});

export function makeTestDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-proxy-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

export type ProxyFixture = {
  readonly url: string;
  readonly proxy: RunningProxy;
  readonly log: RecordingLog;
};

export async function startTestProxy(options: Partial<ProxyOptions>): Promise<ProxyFixture> {
  const log = new RecordingLog();
  const proxy = await startProxy({
    mode: 'readwrite',
    listenClientUrls: ['http://127.0.0.1:0'],
    dataDir: makeTestDir(),
    peerUrls: [],
    failureWaitMs: 5_000,
    refreshIntervalMs: 30_000,
    dialTimeoutMs: 1_000,
    writeTimeoutMs: 5_000,
    readTimeoutMs: 0,
    clientsMax: 1_000,
    clock: systemClock,
    prng: seededPrng(1),
    logger: log,
    dialling: { dialMap: (host) => host },
    ...options,
  });
  onTestFinished(() => proxy.close());
  return { url: proxy.urls[0] ?? '', proxy, log };
}

export async function startProxyFor(
  urls: readonly string[],
  options: Partial<ProxyOptions> = {},
): Promise<ProxyFixture> {
  const peerServer = await startPeer(() => urls.map((url) => toMemberInfo(url, peerServer.url)));
  return startTestProxy({ peerUrls: [peerServer.url], ...options });
}

export type HttpResult = {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly rawHeaders: readonly string[];
  readonly text: string;
};

/** Sends a request on a new connection, and resolves as soon as the response head arrives. */
export function openRequest(
  url: string,
  path: string,
  options: { method?: string; headers?: Record<string, string>; body?: string | Buffer } = {},
): Promise<{ readonly response: IncomingMessage; readonly disconnect: () => void }> {
  return new Promise((resolve, reject) => {
    const { method = 'GET', headers = {}, body } = options;
    const request = httpRequest(`${url}${path}`, { method, headers, agent: false });
    request.on('response', (response) => {
      resolve({ response, disconnect: () => void request.destroy() });
    });
    request.on('error', reject);
    request.end(body);
  });
}

export async function sendRequest(
  url: string,
  path: string,
  options: Parameters<typeof openRequest>[2] = {},
): Promise<HttpResult> {
  const { response } = await openRequest(url, path, options);
  const { statusCode = 0, headers, rawHeaders } = response;
  const text = (await readAll(response)).toString('utf8');
  return { status: statusCode, headers, rawHeaders, text };
}

export async function waitUntil(condition: () => boolean): Promise<void> {
  while (!condition()) await systemClock.sleep(2);
}
