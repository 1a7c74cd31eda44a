// Proxies in front of a real in-process member that change its responses, to imitate a store with a bug.
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, request as httpRequest } from 'node:http';
import { connect, createServer as createHttp2Server } from 'node:http2';
import type { AddressInfo, Server, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { MessageSplitter, frameMessage } from '@corral/grpc/messages';
import { randomPrng, silentLogger, systemClock } from '@corral/kit';
import { startEmbeddedStore } from '@corral/kv-raft';
import { rpcs } from '@corral/v3-protocol';
import type { Rpc, RpcName } from '@corral/v3-protocol';
import type { RequestOf, ResponseOf } from '../../src/audit/grpc-connection.js';

export type TestServer = AsyncDisposable & { readonly url: string };

/** Each function returns the messages that replace its argument. A unary call without a message hangs. */
export type V3Tampering = {
  readonly [Name in RpcName]?: {
    readonly request?: (request: RequestOf<Name>) => readonly RequestOf<Name>[];
    readonly response?: (response: ResponseOf<Name>) => readonly ResponseOf<Name>[];
  };
};

export type V2Tampering = {
  /** Changes the path or the form of a request. */
  readonly request?: (text: string) => string;
  /** Changes a complete body, or an event of a watch. */
  readonly line?: (line: string, path: string) => string;
  readonly index?: (index: number, path: string) => number;
};

export async function startMember(): Promise<TestServer> {
  const dataDir = mkdtempSync(join(tmpdir(), 'corral-audit-'));
  const store = await startEmbeddedStore({
    dataDir,
    clock: systemClock,
    prng: randomPrng(),
    logger: silentLogger,
    pid: process.pid,
    enableV3: true,
    onFatal: (error) => {
      throw error;
    },
  });
  return {
    url: store.clientUrl,
    async [Symbol.asyncDispose]() {
      await store.close();
      rmSync(dataDir, { recursive: true, force: true, maxRetries: 3 });
    },
  };
}

export function startV3Proxy(url: string, tampering: V3Tampering): Promise<TestServer> {
  type Change = (message: object) => readonly object[];
  const server = createHttp2Server();
  server.on('session', (session) => {
    const member = connect(url).on('error', () => destroyLater(session));
    session.on('close', () => destroyLater(member));
    session.on('stream', (client, headers) => {
      const [name, rpc] = Object.entries(rpcs).find(
        ([, { path }]) => path === headers[':path'],
      ) as [RpcName, Rpc<object, object>];
      const changes = (tampering[name] ?? {}) as { request?: Change; response?: Change };
      const upstream = member.request(headers);
      for (const [side, from, to] of [
        ['request', client, upstream],
        ['response', upstream, client],
      ] as const) {
        const splitter = new MessageSplitter();
        from.on('error', () => destroyLater(to));
        let isHanging = false;
        from.on('data', (chunk: Buffer) => {
          for (const message of splitter.read(chunk).map((bytes) => rpc[side].decode(bytes))) {
            const replacements = changes[side]?.(message) ?? [message];
            isHanging ||= replacements.length === 0 && rpc.streams === 'none';
            for (const replacement of replacements)
              if (to.writable) to.write(frameMessage(rpc[side].encode(replacement)));
          }
        });
        from.on('end', () => isHanging || to.end());
      }
      let trailers = {};
      upstream.on('trailers', (received: object) => (trailers = received));
      upstream.on('response', (received) => {
        if (!client.destroyed) client.respond(received, { waitForTrailers: true });
      });
      client.on('wantTrailers', () => client.sendTrailers(trailers));
    });
  });
  return listen(server);
}

export function startV2Proxy(url: string, tampering: V2Tampering): Promise<TestServer> {
  const keep = (text: string, _path?: string): string => text;
  const { request: changeRequest = keep, line: changeLine = keep } = tampering;
  const server = createServer((request, response) => {
    let form = '';
    request.setEncoding('utf8').on('data', (chunk: string) => (form += chunk));
    request.on('end', () => {
      const path = request.url ?? '';
      const headers = { 'content-type': 'application/x-www-form-urlencoded' };
      const upstream = httpRequest(`${url}${changeRequest(path)}`, {
        method: request.method,
        headers,
      });
      response.on('close', () => upstream.destroy());
      upstream.on('error', () => response.destroy());
      upstream.on('response', (received) => {
        const index = Number(received.headers['x-etcd-index']);
        response.writeHead(received.statusCode ?? 0, {
          'x-etcd-index': tampering.index?.(index, path) ?? index,
        });
        response.flushHeaders();
        let rest = '';
        received.setEncoding('utf8').on('data', (chunk: string) => {
          const lines = `${rest}${chunk}`.split(/(?<=\n)/);
          rest = lines.at(-1)?.endsWith('\n') === true ? '' : (lines.pop() ?? '');
          for (const line of lines) response.write(changeLine(line, path));
        });
        received.on('error', () => response.destroy());
        received.on('end', () => response.end(rest));
      });
      upstream.end(changeRequest(form));
    });
  });
  return listen(server);
}

/** Node can corrupt its heap if an HTTP/2 object is destroyed from within a callback of its session. */
function destroyLater(object: { destroy(): void }): void {
  setImmediate(() => object.destroy());
}

async function listen(server: Server): Promise<TestServer> {
  const sockets = new Set<Socket>();
  server.on('connection', (socket: Socket) => sockets.add(socket));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy();
      await server[Symbol.asyncDispose]();
    },
  };
}
