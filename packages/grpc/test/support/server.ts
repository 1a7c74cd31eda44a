// A test server, and helpers that call it with Node's own HTTP/2 client.
import { once } from 'node:events';
import { connect } from 'node:http2';
import type { ClientHttp2Session } from 'node:http2';
import { createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import type { TlsOptions } from 'node:tls';
import { systemClock } from '@corral/kit';
import { serveGrpc } from '../../src/index.js';
import type { GrpcConnection, GrpcOptions, Services } from '../../src/index.js';

export type TestServer = AsyncDisposable & {
  readonly port: number;
  readonly connections: GrpcConnection[];
  readonly errors: unknown[];
};

/** Starts a server on an ephemeral port. Dispose it with `await using`. */
export async function startServer(
  methods: Record<string, NonNullable<ReturnType<Services['get']>>>,
  options: Partial<GrpcOptions> = {},
  tls?: TlsOptions,
): Promise<TestServer> {
  const connections: GrpcConnection[] = [];
  const errors: unknown[] = [];
  const accept = (socket: Socket): void => {
    socket.once('data', (first: Buffer) => {
      socket.pause();
      connections.push(
        serveGrpc(socket, first, {
          services: new Map(Object.entries(methods)),
          clock: systemClock,
          onError: (error) => errors.push(error),
          ...options,
        }),
      );
    });
  };
  const server =
    tls === undefined
      ? createServer(accept)
      : createTlsServer({ ...tls, ALPNProtocols: ['h2', 'http/1.1'] }, accept);
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    connections,
    errors,
    async [Symbol.asyncDispose]() {
      for (const connection of connections) connection.close();
      server.close();
      await once(server, 'close');
    },
  };
}

export type Reply = {
  readonly status: string | undefined;
  readonly message: string | undefined;
  readonly messages: readonly string[];
  readonly headers: Record<string, unknown>;
};

/** Adds the 5-byte gRPC prefix to a message. */
export function framed(message: string | Uint8Array): Buffer {
  const body = Buffer.from(message);
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(body.length, 1);
  return Buffer.concat([prefix, body]);
}

export function unframed(data: Buffer): readonly string[] {
  const messages: string[] = [];
  for (let at = 0; at < data.length;) {
    const end = at + 5 + data.readUInt32BE(at + 1);
    messages.push(data.toString('utf8', at + 5, end));
    at = end;
  }
  return messages;
}

/** Opens a disposable session with Node's HTTP/2 client. */
export function nodeClient(port: number): ClientHttp2Session & Disposable {
  const session = connect(`http://127.0.0.1:${port}`);
  return Object.assign(session, { [Symbol.dispose]: () => session.destroy() });
}

/** Makes one call with Node's HTTP/2 client. */
export async function call(
  session: ClientHttp2Session,
  path: string,
  body: Uint8Array,
  headers: Record<string, string> = {},
): Promise<Reply> {
  const request = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
    ...headers,
  });
  const seen: Record<string, unknown> = {};
  request.on('response', (fields) => void Object.assign(seen, fields));
  request.on('trailers', (fields) => void Object.assign(seen, fields));
  const parts: Buffer[] = [];
  request.on('data', (part: Buffer) => parts.push(part));
  request.end(body);
  await once(request, 'close');
  return {
    status: seen['grpc-status'] as string | undefined,
    message: seen['grpc-message'] as string | undefined,
    messages: unframed(Buffer.concat(parts)),
    headers: seen,
  };
}
