// Test fixture: a discovery service on an embedded or fake store, and helpers that send requests to it.
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { IncomingMessage, RequestListener } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { randomPrng, silentLogger, systemClock } from '@corral/kit';
import { createTestAuthority, rawFetch } from '@corral/kit/testing';
import type { RawResponse } from '@corral/kit/testing';
import { onTestFinished } from 'vitest';
import { startDiscoveryService } from '../../src/server.js';
import type { DiscoveryServiceOptions, RunningDiscoveryService } from '../../src/server.js';

type RegisterCleanup = (cleanup: () => void | Promise<void>) => void;

export function makeTestDir(onCleanup: RegisterCleanup = onTestFinished): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-discovery-'));
  onCleanup(() => rmSync(dir, { recursive: true, force: true, maxRetries: 3 }));
  return dir;
}

export async function startService(
  options: Partial<DiscoveryServiceOptions> = {},
  onCleanup: RegisterCleanup = onTestFinished,
): Promise<RunningDiscoveryService> {
  const running = await startDiscoveryService({
    listen: { host: '127.0.0.1', port: 0 },
    dataDir: options.dataDir ?? join(makeTestDir(onCleanup), 'data'),
    tokens: [],
    strict: false,
    clock: systemClock,
    prng: randomPrng(),
    logger: silentLogger,
    pid: process.pid,
    onFatal: (error) => {
      throw error;
    },
    ...options,
  });
  onCleanup(() => running.close());
  return running;
}

export type FakeStore = { readonly url: string; readonly sockets: ReadonlySet<Socket> };

export async function startFakeStore(handle: RequestListener): Promise<FakeStore> {
  const server = createServer(handle);
  const sockets = new Set<Socket>();
  server.on('connection', (socket) => {
    sockets.add(socket);
    socket.on('close', () => sockets.delete(socket));
  });
  server.listen({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  onTestFinished(async () => {
    const closed = once(server, 'close');
    server.close();
    server.closeAllConnections();
    await closed;
  });
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, sockets };
}

/** Starts a fake store that responds to every request with "stored". `sockets` has each request's connection. */
export async function startHttpsStore(): Promise<{
  readonly url: string;
  readonly caFile: string;
  readonly sockets: readonly Socket[];
}> {
  const authority = createTestAuthority(makeTestDir());
  const { cert, key } = authority.issue('store');
  const tls = { cert: readFileSync(cert), key: readFileSync(key) };
  const sockets: Socket[] = [];
  const server = createHttpsServer({ ...tls, keepAliveTimeout: 0 }, ({ socket }, response) => {
    sockets.push(socket);
    response.writeHead(201).end('stored');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  return { url: `https://127.0.0.1:${port}`, caFile: authority.cert, sockets };
}

/** Sends a request with `path` verbatim, without normalizing dot segments. */
export function sendRequest(
  url: string,
  path: string,
  options: { method?: string; headers?: Record<string, string>; body?: string } = {},
): Promise<RawResponse> {
  const formHeaders = { 'Content-Type': 'application/x-www-form-urlencoded' };
  const headers = { ...(options.body === undefined ? {} : formHeaders), ...options.headers };
  return rawFetch(url, { ...options, path, headers });
}

/** Sends a GET request, and resolves as soon as the response headers arrive. */
export async function openRequest(url: string, path: string): Promise<IncomingMessage> {
  const clientRequest = request(`${url}${path}`, { agent: false }).end();
  const [response] = (await once(clientRequest, 'response')) as [IncomingMessage];
  return response;
}

export const register = (
  url: string,
  token: string,
  id: string,
  value: string,
): Promise<RawResponse> =>
  sendRequest(url, `/${token}/${id}?prevExist=false`, {
    method: 'PUT',
    body: `value=${encodeURIComponent(value)}`,
  });

/** Creates a token, and returns it without the base URL. */
export async function createToken(url: string, size = 3): Promise<string> {
  const { body } = await sendRequest(url, `/new?size=${size}`);
  return body.slice(body.lastIndexOf('/') + 1);
}

export async function waitUntil(condition: () => boolean): Promise<void> {
  while (!condition()) await systemClock.sleep(2);
}

/**
 * Starts a fake store that answers the service's startup check immediately, and passes other
 * requests to `handle`.
 */
export function startCheckedStore(handle: RequestListener): Promise<FakeStore> {
  return startFakeStore((request, response) => {
    // An idle connection would stay in `sockets` for six seconds.
    if (request.url === '/v2/keys') response.setHeader('Connection', 'close').end('{}');
    else handle(request, response);
  });
}
