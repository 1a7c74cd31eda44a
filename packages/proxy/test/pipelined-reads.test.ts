// Tests that simultaneous reads are pipelined on one member connection, and that no client is
// affected by another.
import type { Socket } from 'node:net';
import { silentLogger, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Client } from '../src/client.js';
import { EndpointBalancer } from '../src/endpoints.js';
import { forward } from '../src/forward.js';
import { ConnectionPool } from '../src/connection-pool.js';
import { ProxyMetrics } from '../src/proxy-metrics.js';
import { startRawMember, waitUntil } from './support/fixture.js';

/** Sends a request for each path within one event-loop iteration. */
function sendBatch(url: string, paths: readonly string[], method = 'GET', headers = {}) {
  const clock = systemClock;
  const endpoints = new EndpointBalancer(5_000);
  endpoints.refresh([url, 'http://127.0.0.1:1']);
  // Advance the rotation so that `url` comes next.
  endpoints.available(0);
  const limits = { dialTimeoutMs: 0, writeTimeoutMs: 0, readTimeoutMs: 0 };
  const pool = new ConnectionPool({
    clock,
    dialling: { dialMap: (host) => host },
    ...limits,
  });
  onTestFinished(() => pool.close());
  const prober = {
    recheck: () => undefined,
    registerStream: () => () => undefined,
    areAllServing: () => true,
    sortServingFirst: () => Promise.resolve([]),
  };
  const dependencies = {
    clock,
    logger: silentLogger,
    metrics: new ProxyMetrics(),
    viaToken: 'test',
  };
  const callbacks = { onFailure: () => undefined, onPathNotFound: () => undefined };
  const bodies = paths.map(() => '');
  const clients = paths.map((path, i) => {
    const client: Client & { isDisconnected: boolean } = {
      address: '',
      isDisconnected: false,
      onDisconnect: undefined,
      abort: () => undefined,
      write: ({ body }) => (bodies[i] = (bodies[i] ?? '') + body.toString()) !== '',
    };
    const request = { method, url: `/v2/keys/${path}`, headers, body: Buffer.alloc(0) };
    void forward({ endpoints, pool, prober, ...dependencies, ...callbacks }, request, client);
    return client;
  });
  return { clients, bodies, available: () => endpoints.list(clock.now()) };
}

const responseFor = (path: string, extraHeaders = ''): string =>
  `HTTP/1.1 200 OK\r\n${extraHeaders}Content-Length: ${path.length}\r\n\r\n${path}`;

/** Starts a fake member that calls `onBatch` with the key paths that arrive in each packet. */
const startBatchMember = (onBatch: (paths: readonly string[], socket: Socket) => void) =>
  startRawMember((socket) => {
    socket.on('data', (bytes: Buffer) =>
      onBatch(bytes.toString().match(/(?<=keys\/)\S+/g) ?? [], socket),
    );
  });

describe('pipelined reads', () => {
  it('delivers each response to the right client when one client in the batch disconnects', async () => {
    const responders: (() => void)[] = [];
    const member = await startBatchMember((paths, socket) => {
      responders.push(() => void socket.write(paths.map((path) => responseFor(path)).join('')));
    });
    const { clients, bodies } = sendBatch(member.url, ['a', 'bb', 'c']);
    await waitUntil(() => responders.length > 0);

    const [disconnecting] = clients;
    if (disconnecting !== undefined) disconnecting.isDisconnected = true;
    disconnecting?.onDisconnect?.();
    responders[0]?.();
    await waitUntil(() => bodies[2] !== '');

    expect([bodies, responders.length]).toEqual([['', 'bb', 'c'], 1]);
  });

  it.each([
    ['responds with Connection: close', responseFor('a', 'Connection: close\r\n'), true],
    ['ends a response by closing the connection', 'HTTP/1.1 200 OK\r\n\r\na', true],
    ['stalls during a response', responseFor('abc').slice(0, -2), false],
  ])('retries the remaining reads when the member %s', async (_, batchResponse, shouldClose) => {
    const member = await startBatchMember((paths, socket) => {
      socket.write(paths.length === 1 ? responseFor(paths[0] ?? '') : batchResponse);
      if (paths.length > 1 && shouldClose) socket.end();
    });

    const { bodies, available } = sendBatch(member.url, ['abc', 'b', 'c']);
    await waitUntil(() => !bodies.includes(''));

    expect([bodies, available()[0]]).toEqual([['a', 'b', 'c'], member.url]);
  });
});

it.each([
  ['reads with parameters', 'GET', '?quorum=true', {}],
  ['reads with a password', 'GET', '', { authorization: 'Basic YTpi' }],
  ['writes', 'PUT', '', {}],
])('does not pipeline %s', async (_, method, query, headers) => {
  const member = await startBatchMember(() => undefined);

  sendBatch(member.url, [`a${query}`, `b${query}`], method, headers);

  await waitUntil(() => member.acceptedCount() === 2);
});
