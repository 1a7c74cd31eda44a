// Upstream members that answer, refuse, hang, reset and break off, on loopback ports of their own.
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
import { leniency } from '@corral/kit';
import { makeAuthority } from '@corral/kit/testing';
import type { Wanted } from '@corral/kit/testing';
import { onTestFinished } from 'vitest';

export type Seen = { readonly method: string; readonly path: string; readonly body: string };

export type FakeMember = {
  readonly url: string;
  /** Whole requests, in order of arrival. */
  readonly seen: Seen[];
  /** Connections accepted so far. */
  connections(): number;
  /** Ends every connection that is open now. */
  dropConnections(): void;
};

async function listening(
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

/** Reads each request whole, then lets `respond` do what it likes with the response. */
export async function fakeMember(
  answer: (response: ServerResponse, seen: Seen) => void,
): Promise<FakeMember> {
  const seen: Seen[] = [];
  const handle: RequestListener = (request, response) => {
    void text(request).then(
      (body) => {
        const one = { method: request.method ?? '', path: request.url ?? '', body };
        seen.push(one);
        answer(response, one);
      },
      () => undefined,
    );
  };
  const { url, sockets, count } = await listening(createServer({ keepAliveTimeout: 0 }, handle));
  return {
    url,
    seen,
    connections: count,
    dropConnections: () => {
      for (const socket of sockets) socket.destroy();
    },
  };
}

/** Answers by https; gives its URL. */
export async function fakeTls(options: ServerOptions, answer: RequestListener): Promise<string> {
  const { url } = await listening(createTlsServer(options, answer));
  return url.replace('http:', 'https:');
}

/** The same with a certificate of a new CA; gives the files of both, too. */
export async function fakeCertified(
  wanted: Wanted,
  answer: RequestListener,
): Promise<{ readonly url: string; readonly ca: string; readonly cert: string }> {
  const folder = newFolder();
  const ca = makeAuthority(folder);
  const pair = ca.issue('server', wanted);
  const [cert, key] = [pair.cert, pair.key].map((file) => readFileSync(file, 'utf8'));
  const url = await fakeTls({ cert, key, ...leniency([cert ?? '']) }, answer);
  return { url, ca: ca.cert, cert: pair.cert };
}

export function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'corral-etcd-client-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Takes connections and does `onConnection` with each; reads nothing by itself. */
export async function fakeTcp(act: (socket: Socket) => void): Promise<{ readonly url: string }> {
  const server = createTcpServer(act);
  return { url: (await listening(server)).url };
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

/** The answer to a set of /a. */
export const written = {
  action: 'set',
  node: { key: '/a', value: '1', createdIndex: 7, modifiedIndex: 7 },
};
