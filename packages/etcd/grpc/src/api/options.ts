// The options for serving a gRPC connection, and the handle that `serveGrpc` returns.
import type { Socket } from 'node:net';
import type { Clock } from '@corral/kit';
import type { Metadata, MethodsByPath } from './methods.js';

export const defaultMessageBytesMax = 2 * 1024 * 1024;

export type GrpcOptions = {
  readonly services: MethodsByPath;
  readonly clock: Clock;
  /** Called with any error that is not a `GrpcError`. The text of such errors is never sent to clients. */
  readonly onError: (error: unknown, path: string) => void;
  /**
   * Called for each call of a registered method. The observer that it returns is notified of the
   * call's messages and status.
   */
  readonly observe?: ((path: string, metadata: Pick<Metadata, 'get'>) => CallObserver) | undefined;
  /** Handles requests that are not gRPC. Without a handler, their streams are reset. */
  readonly http?: HttpHandler;
  /**
   * The size limit for a request message. A larger one is rejected with status 8
   * (RESOURCE_EXHAUSTED). A non-gRPC body may be twice as large before it is rejected with 413.
   * Default: 2 MiB.
   */
  readonly messageBytesMax?: number;
  /**
   * The limit on concurrent calls per connection (default 16,384). It is announced to clients,
   * which queue further calls. 2^32 - 1 means no limit.
   */
  readonly streamsMax?: number;
  /** The client is pinged after this much silence. Default: 2 hours. */
  readonly keepaliveIntervalMs?: number;
  /**
   * How long the client may take to answer a keepalive ping, or to close a finished connection.
   * Default: 20 seconds.
   */
  readonly keepaliveTimeoutMs?: number;
  /**
   * The minimum interval between a client's pings. As with Go's servers, a client that keeps
   * pinging more often is disconnected. Default: 0, which leaves only the flood limit.
   */
  readonly pingIntervalMinMs?: number;
};

export interface CallObserver {
  received(bytes: number): void;
  sent(bytes: number): void;
  /** Called once, with the status that the client received. */
  ended(code: number): void;
}

/** A non-gRPC request that arrived over HTTP/2. */
export type HttpRequest = {
  readonly method: string;
  /** Includes the query string. */
  readonly path: string;
  readonly authority: string;
  readonly headers: Metadata;
  readonly body: Buffer;
  readonly socket: Socket;
  /** Aborted when the client cancels or disconnects. */
  readonly signal: AbortSignal;
};

export type HttpResponse = {
  readonly status: number;
  /** The names must be lowercase. */
  readonly headers: Readonly<Record<string, string>>;
  /**
   * The chunks of an iterable are sent as they are produced. If the client cancels, the iteration
   * ends at the next chunk.
   */
  readonly body: Uint8Array | AsyncIterable<Uint8Array>;
};

export type HttpHandler = (request: HttpRequest) => HttpResponse | Promise<HttpResponse>;

export interface GrpcConnection {
  /** Stops accepting calls, waits for those in progress, then closes. Resolves when the connection is closed. */
  drain(): Promise<void>;
  /** Closes immediately, and cancels the calls in progress. */
  close(): void;
}
