// The options of a connection, and the handle that its owner gets.
import type { Socket } from 'node:net';
import type { Clock } from '@corral/kit';
import type { Metadata, Services } from './methods.js';

export const defaultMessageBytesMax = 2 * 1024 * 1024;

export type GrpcOptions = {
  readonly services: Services;
  readonly clock: Clock;
  /** Receives the errors that are not a `GrpcError`, which must not be shown to clients. */
  readonly onError: (error: unknown, path: string) => void;
  /**
   * Called for each call of a registered method. The observer that it returns is notified of the
   * call's messages and status.
   */
  readonly observe?: ((path: string, metadata: Pick<Metadata, 'get'>) => CallObserver) | undefined;
  /** Handles requests that are not gRPC. Without a handler, their streams are reset. */
  readonly http?: HttpHandler;
  /**
   * A larger request message is rejected with status 8 (RESOURCE_EXHAUSTED), and a non-gRPC body of
   * more than twice this size with 413. Default: 2 MiB.
   */
  readonly messageBytesMax?: number;
  /**
   * The limit on concurrent calls per connection. It is announced to clients, which queue further
   * calls. Default: 16,384. 4,294,967,295 means no limit.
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
   * As with Go's servers, clients that ping more often than this are disconnected. Default: 0,
   * which allows anything short of a flood.
   */
  readonly pingIntervalMinMs?: number;
};

export interface CallObserver {
  /** A message of this size has arrived. */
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

/** A connection that is being served. */
export interface GrpcConnection {
  /** Stops accepting calls, waits for those in progress, then closes. Resolves when the connection is closed. */
  drain(): Promise<void>;
  /** Closes immediately, and cancels the calls in progress. */
  close(): void;
}
