// Fake members on loopback ports that respond, reject, hang, reset the connection or cut a response
// short.
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { RequestListener, ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { ServerOptions } from 'node:https';
import { createServer as createTcpServer } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { legacyCipherOptions } from '@corral/kit';
import { createTestAuthority } from '@corral/kit/testing';
import type { IssueOptions } from '@corral/kit/testing';
import { onTestFinished } from 'vitest';

export type RecordedRequest = {
  readonly method: string;
  readonly path: string;
  readonly body: string;
};

export type FakeMember = {
  readonly url: string;
  /** The complete requests, in order of arrival. */
  readonly requests: RecordedRequest[];
  connections(): number;
  dropConnections(): void;
};

async function listenOnLoopback(
  server: Server,
): Promise<{ url: string; sockets: Set<Socket>; count: () => number }> {
  const sockets = new Set<Socket>();
  let accepted = 0;
  server.on('connection', (socket: Socket) => {
    accepted += 1;
    sockets.add(socket);
    socket.on('error', () => undefined);
    socket.on('close', () => sockets.delete(socket));
  });
  server.listen({ host: '127.0.0.1', port: 0 });
  await once(server, 'listening');
  onTestFinished(async () => {
    for (const socket of sockets) socket.destroy();
    server.close();
    await once(server, 'close');
  });
  const { port } = server.address() as AddressInfo;
  return { url: `http://127.0.0.1:${port}`, sockets, count: () => accepted };
}

/** Starts a server that reads each complete request and then calls `respond`. */
export async function fakeMember(
  respond: (response: ServerResponse, request: RecordedRequest) => void,
): Promise<FakeMember> {
  const requests: RecordedRequest[] = [];
  const handle: RequestListener = (request, response) => {
    void text(request).then(
      (body) => {
        const recorded = { method: request.method ?? '', path: request.url ?? '', body };
        requests.push(recorded);
        respond(response, recorded);
      },
      () => undefined,
    );
  };
  const { url, sockets, count } = await listenOnLoopback(
    createServer({ keepAliveTimeout: 0 }, handle),
  );
  return {
    url,
    requests,
    connections: count,
    dropConnections: () => {
      for (const socket of sockets) socket.destroy();
    },
  };
}

export async function fakeTls(options: ServerOptions, respond: RequestListener): Promise<string> {
  const { url } = await listenOnLoopback(createTlsServer(options, respond));
  return url.replace('http:', 'https:');
}

/** Starts an HTTPS server with a certificate from a new CA. Returns its URL and the paths of both certificates. */
export async function fakeTlsWithNewCa(
  certificateOptions: IssueOptions,
  respond: RequestListener,
): Promise<{ readonly url: string; readonly ca: string; readonly cert: string }> {
  const dir = createTempDir();
  const ca = createTestAuthority(dir);
  const pair = ca.issue('server', certificateOptions);
  const [cert, key] = [pair.cert, pair.key].map((file) => readFileSync(file, 'utf8'));
  const url = await fakeTls({ cert, key, ...legacyCipherOptions([cert ?? '']) }, respond);
  return { url, ca: ca.cert, cert: pair.cert };
}

export function createTempDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-etcd-client-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

/** Starts a TCP server that passes each connection to `onConnection` and reads nothing itself. */
export async function fakeTcp(
  onConnection: (socket: Socket) => void,
): Promise<{ readonly url: string }> {
  const server = createTcpServer(onConnection);
  return { url: (await listenOnLoopback(server)).url };
}

export function sendJson(
  response: ServerResponse,
  status: number,
  value: unknown,
  index = 7,
): void {
  response.writeHead(status, { 'Content-Type': 'application/json', 'X-Etcd-Index': index });
  response.end(JSON.stringify(value));
}

export const setResponse = {
  action: 'set',
  node: { key: '/a', value: '1', createdIndex: 7, modifiedIndex: 7 },
};
