// The HTTP servers for client traffic. Their ports are bound early in startup, so that a port
// conflict is reported immediately. Requests that arrive before the member is ready are queued.
import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import type { Server as TlsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import {
  ConnectionTracker,
  ProtocolDetector,
  passToNodeServer,
  interceptConnections,
  listenBacklog,
} from '@corral/kit';
import type { Clock, TlsFiles } from '@corral/kit';
import type { ListenAddress } from '@corral/server-kit';
import { FastPath } from './v2/http/fast-path.js';
import type { FastPathHandler } from './v2/http/fast-path.js';
import type { V3Service } from './v2/http/v3-service.js';

type HttpResponse = ServerResponse & { req: IncomingMessage };

const headBytesMax = 1024 * 1024;
/** Idle timeout between two requests on a connection. etcd also allows five minutes. */
const keepAliveMs = 300_000;
/** Idle time before the first TCP keep-alive probe (30 s, as in etcd). */
const tcpKeepAliveMs = 30_000;
/** Limit on the pipelined requests that are queued on one connection. No real client reaches it. */
const pipelinedMax = 1_000;
const headersTimeoutMs = 30_000;
/** Time limit for receiving a complete request, as in etcd. Responses have no time limit. */
const requestTimeoutMs = 300_000;
const connectionsCheckIntervalMs = 5_000;

/**
 * Lets a client that has half-closed its connection still receive its responses, as Go's servers
 * do. Node has no constructor option for this.
 */
const allowHalfOpenOption = { httpAllowHalfOpen: true };

type ConnectionLimits = {
  /** The maximum number of connections, summed over all listen addresses. */
  readonly most: number;
  /** Maximum number of connections from one client address; 0 means no limit. */
  readonly mostPerAddress: number;
  /** Maximum size of the request line and headers; 0 means etcd's limit. */
  readonly headBytes: number;
  /** Whether to accept HTTP/2 connections as well. Default: false. */
  readonly http2?: boolean;
};

export class ClientListeners {
  readonly #servers: (Server | TlsServer)[] = [];
  readonly #limits: ConnectionLimits;
  readonly #connections: ConnectionTracker;
  readonly #fastPath: FastPath;
  /** Undefined if only HTTP/1.1 is served. */
  readonly #protocolDetector: ProtocolDetector | undefined;
  #handler: RequestListener | undefined;
  /**
   * Handlers by URL, registered with `serveEarly`. They take precedence over the main handler, and
   * work before `serve` is called.
   */
  readonly #earlyHandlers = new Map<string, RequestListener>();
  /** The requests that wait for `serve`, each with the function that removes it from this queue. */
  readonly #queuedRequests = new Map<HttpResponse, () => void>();
  /** The most recent response of each connection. */
  readonly #lastResponses = new WeakMap<Socket, HttpResponse>();
  /** For each connection, the number of pipelined requests that wait for an earlier response. */
  readonly #pipelinedCounts = new WeakMap<Socket, number>();
  #closed: Promise<unknown> | undefined;

  private constructor(limits: ConnectionLimits) {
    this.#limits = limits;
    this.#connections = new ConnectionTracker(limits);
    if (limits.http2 === true) {
      this.#protocolDetector = new ProtocolDetector(keepAliveMs, (socket) =>
        this.#connections.keep(socket),
      );
    }
    this.#fastPath = new FastPath({
      onBusy: (socket) => this.#connections.keep(socket),
      onIdle: (socket) => this.#connections.answered(socket),
      idleMs: keepAliveMs,
    });
  }

  /** Binds all addresses or none, using `tls` for the https ones. Rejects with the system error. */
  static async bind(
    addresses: readonly ListenAddress[],
    limits: ConnectionLimits,
    tls?: TlsFiles,
  ): Promise<ClientListeners> {
    const listeners = new ClientListeners(limits);
    try {
      for (const address of addresses) {
        if (address.secure && tls === undefined) {
          throw new Error('an https address needs certificates');
        }
        const server = await listeners.#createServer(address.secure ? tls : undefined);
        await listeners.#listen(server, address);
      }
      return listeners;
    } catch (error) {
      await listeners.close();
      throw error;
    }
  }

  get addresses(): readonly ListenAddress[] {
    return this.#servers.map((server) => {
      const { address, port } = server.address() as AddressInfo;
      return { host: address, port, secure: 'setSecureContext' in server };
    });
  }

  get isServing(): boolean {
    return this.#handler !== undefined;
  }

  /** Starts handling GET requests for `url`, even while other requests are still queued. */
  serveEarly(url: string, handler: RequestListener): void {
    this.#earlyHandlers.set(url, handler);
    this.#flushQueue();
  }

  /** Starts handling requests, beginning with the queued ones. */
  serve(
    handler: RequestListener,
    fastPath?: { readonly fastPathHandler: FastPathHandler; readonly clock: Clock },
    handleHttp2?: V3Service['take'],
  ): void {
    this.#handler = handler;
    if (handleHttp2 !== undefined) this.#protocolDetector?.serve(handleHttp2);
    if (fastPath !== undefined) this.#fastPath.serve(fastPath.fastPathHandler, fastPath.clock);
    this.#flushQueue();
  }

  /** Stops accepting connections, and closes each open one after its current request. */
  stopAccepting(): void {
    this.#closed ??= Promise.all(
      this.#servers.map((server) => new Promise((resolve) => server.close(resolve))),
    );
    this.#connections.endIdle();
  }

  /** Stops accepting connections and destroys all remaining ones. */
  async close(): Promise<void> {
    this.stopAccepting();
    for (const server of this.#servers) server.closeAllConnections();
    this.#connections.destroy();
    await this.#closed;
  }

  /** Executes the pipelined requests of a connection sequentially (RFC 9112, 9.3.2). */
  #onRequest(request: IncomingMessage, response: HttpResponse): void {
    const { socket } = request;
    this.#connections.asked(request, response);
    const previous = this.#lastResponses.get(socket);
    this.#lastResponses.set(socket, response);
    if (previous === undefined || previous.writableFinished || previous.destroyed) {
      this.#handle(request, response);
      return;
    }
    const pipelinedCount = (this.#pipelinedCounts.get(socket) ?? 0) + 1;
    if (pipelinedCount > pipelinedMax) {
      socket.destroy();
      return;
    }
    this.#pipelinedCounts.set(socket, pipelinedCount);
    previous.once('close', () => {
      this.#pipelinedCounts.set(socket, (this.#pipelinedCounts.get(socket) ?? 1) - 1);
      if (!socket.destroyed) this.#handle(request, response);
    });
  }

  #handle(request: IncomingMessage, response: HttpResponse): void {
    const earlyHandler =
      request.method === 'GET' ? this.#earlyHandlers.get(request.url ?? '') : undefined;
    const handler = earlyHandler ?? this.#handler;
    if (handler === undefined) this.#enqueue(response);
    else handler(request, response);
  }

  /**
   * Queues a request until `serve` is called. That may never happen if the member cannot reach quorum, so the
   * connection is closed when its client gives up. That looks like a half-close, which does not close `response`.
   */
  #enqueue(response: HttpResponse): void {
    const { socket } = response.req;
    const dequeue = (): void => {
      this.#queuedRequests.delete(response);
      socket.off('end', abandon).off('close', abandon);
    };
    const abandon = (): void => {
      dequeue();
      socket.destroy();
    };
    this.#queuedRequests.set(response, dequeue);
    socket.on('end', abandon).on('close', abandon);
    if (socket.readableEnded) abandon();
  }

  #flushQueue(): void {
    // Iterate over a copy, because a request that still has no handler is queued again.
    for (const [response, dequeue] of new Map(this.#queuedRequests)) {
      dequeue();
      this.#handle(response.req, response);
    }
  }

  async #createServer(tls: TlsFiles | undefined): Promise<Server | TlsServer> {
    const serverOptions = {
      maxHeaderSize: this.#limits.headBytes > 0 ? this.#limits.headBytes : headBytesMax,
      keepAliveTimeout: keepAliveMs,
      headersTimeout: headersTimeoutMs,
      requestTimeout: requestTimeoutMs,
      connectionsCheckingInterval: connectionsCheckIntervalMs,
      noDelay: true,
      // TCP keep-alive detects clients whose machine has crashed, so that their watches are closed.
      keepAlive: true,
      keepAliveInitialDelay: tcpKeepAliveMs,
    };
    if (tls === undefined) return Object.assign(createServer(serverOptions), allowHalfOpenOption);
    const { createServer: createTlsServer } = await import('node:https');
    const protocols =
      this.#protocolDetector === undefined ? {} : { ALPNProtocols: ['h2', 'http/1.1'] };
    const server = Object.assign(
      createTlsServer({ ...serverOptions, ...protocols, ...tls.serverOptions() }),
      allowHalfOpenOption,
    );
    tls.follow(server);
    server.on('secureConnection', (socket) => this.#connections.secured(socket));
    return server;
  }

  #listen(server: Server | TlsServer, { host, port }: ListenAddress): Promise<void> {
    const isSecure = 'setSecureContext' in server;
    if (isSecure) server.on('connection', (socket: Socket) => this.#connections.add(socket));
    interceptConnections(server, (socket, passToNode) => {
      if (!isSecure) this.#connections.add(socket);
      if (socket.destroyed) return;
      const serveHttp1 = (firstBytes?: Buffer): void =>
        this.#fastPath.accept(
          socket,
          (bytes) => passToNodeServer(socket, bytes, passToNode),
          firstBytes,
        );
      if (this.#protocolDetector === undefined) serveHttp1();
      else this.#protocolDetector.choose(socket, passToNode, serveHttp1);
    });
    server.on('request', (request: IncomingMessage, response: ServerResponse) =>
      this.#onRequest(request, response),
    );
    return new Promise((resolve, reject) => {
      server.once('error', reject);
      server.listen({ host, port, backlog: listenBacklog }, () => {
        server.off('error', reject);
        this.#servers.push(server);
        resolve();
      });
    });
  }
}
