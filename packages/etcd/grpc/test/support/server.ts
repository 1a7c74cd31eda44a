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
import type { GrpcConnection, GrpcOptions, MethodsByPath } from '../../src/index.js';

export type TestServer = AsyncDisposable & {
  readonly port: number;
  readonly connections: GrpcConnection[];
  readonly errors: unknown[];
};

/** Starts a server on an ephemeral port. Dispose it with `await using`. */
export async function startServer(
  methods: Record<string, NonNullable<ReturnType<MethodsByPath['get']>>>,
  options: Partial<GrpcOptions> = {},
  tls?: TlsOptions,
): Promise<TestServer> {
  const connections: GrpcConnection[] = [];
  const errors: unknown[] = [];
  const accept = (socket: Socket): void => {
    socket.once('data', (firstBytes: Buffer) => {
      socket.pause();
      connections.push(
        serveGrpc(socket, firstBytes, {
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

export type CallResult = {
  readonly status: string | undefined;
  readonly message: string | undefined;
  readonly messages: readonly string[];
  readonly headers: Record<string, unknown>;
};

/** Adds the 5-byte gRPC prefix to a message. */
export function withPrefix(message: string | Uint8Array): Buffer {
  const body = Buffer.from(message);
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(body.length, 1);
  return Buffer.concat([prefix, body]);
}

export function splitMessages(data: Buffer): readonly string[] {
  const messages: string[] = [];
  for (let offset = 0; offset < data.length;) {
    const end = offset + 5 + data.readUInt32BE(offset + 1);
    messages.push(data.toString('utf8', offset + 5, end));
    offset = end;
  }
  return messages;
}

export function connectNodeClient(port: number): ClientHttp2Session & Disposable {
  const session = connect(`http://127.0.0.1:${port}`);
  return Object.assign(session, { [Symbol.dispose]: () => session.destroy() });
}

export async function sendGrpcCall(
  session: ClientHttp2Session,
  path: string,
  body: Uint8Array,
  headers: Record<string, string> = {},
): Promise<CallResult> {
  const request = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
    ...headers,
  });
  const responseFields: Record<string, unknown> = {};
  request.on('response', (fields) => void Object.assign(responseFields, fields));
  request.on('trailers', (fields) => void Object.assign(responseFields, fields));
  const chunks: Buffer[] = [];
  request.on('data', (chunk: Buffer) => chunks.push(chunk));
  request.end(body);
  await once(request, 'close');
  return {
    status: responseFields['grpc-status'] as string | undefined,
    message: responseFields['grpc-message'] as string | undefined,
    messages: splitMessages(Buffer.concat(chunks)),
    headers: responseFields,
  };
}
