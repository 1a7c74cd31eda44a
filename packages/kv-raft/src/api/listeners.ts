// The client listeners: bound before anything else, so that a taken port is found at once; requests
// that come before the server is ready wait for it.
import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import type { Server as TlsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { Connections, Protocols, giveToNode, inFrontOfNode, listenBacklog } from '@corral/kit';
import type { Clock, TlsFiles } from '@corral/kit';
import type { ListenAddress } from '@corral/server-kit';
import { FastPath } from './v2/fast-path.js';
import type { Answerer } from './v2/fast-path.js';
import type { V3Service } from './v2/v3-service.js';

type Answering = ServerResponse & { req: IncomingMessage };

const headBytesMax = 1024 * 1024;
/** Between two requests on one connection (etcd: five minutes to read the next). */
const keepAliveMs = 300_000;
/** Silence before TCP asks whether the other side lives (etcd: 30 s). */
const tcpKeepAliveMs = 30_000;
/** Requests of one connection behind one that has no answer yet: more than any client sends. */
const pipelinedMax = 1_000;
const headersTimeoutMs = 30_000;
/** Until a whole request is there (etcd: the same; answers may take as long as they like). */
const requestTimeoutMs = 300_000;
const checkEveryMs = 5_000;

/** A client that has said all still gets its answers, as from Go's servers. No option sets it. */
const lastAnswers = { httpAllowHalfOpen: true };

export type ConnectionLimits = {
  /** Connections on all addresses together. */
  readonly most: number;
  /** 0 = no limit. */
  readonly mostPerAddress: number;
  /** Of request line and headers; 0 = etcd's. */
  readonly headBytes: number;
  /** Take connections of HTTP/2, too; default no. */
  readonly http2?: boolean;
};

export class ClientListeners {
  readonly #servers: (Server | TlsServer)[] = [];
  readonly #limits: ConnectionLimits;
  readonly #connections: Connections;
  readonly #fastPath: FastPath;
  /** Undefined: only HTTP/1.1 is spoken. */
  readonly #protocols: Protocols | undefined;
  #handler: RequestListener | undefined;
  /** By URL: handlers that come before all others, and do not wait for `serve`. */
  readonly #early = new Map<string, RequestListener>();
  readonly #waiting = new Set<readonly [IncomingMessage, Answering]>();
  /** The last answer of each connection. */
  readonly #last = new WeakMap<Socket, Answering>();
  /** Requests of each connection that wait for the answer before theirs. */
  readonly #behind = new WeakMap<Socket, number>();
  #closed: Promise<unknown> | undefined;

  private constructor(limits: ConnectionLimits) {
    this.#limits = limits;
    this.#connections = new Connections(limits);
    if (limits.http2 === true) {
      this.#protocols = new Protocols(keepAliveMs, (socket) => this.#connections.keep(socket));
    }
    this.#fastPath = new FastPath({
      onAsked: (socket) => this.#connections.keep(socket),
      onAnswered: (socket) => this.#connections.answered(socket),
      idleMs: keepAliveMs,
    });
  }

  /** Binds all addresses or none; the secure ones with `tls`. Rejects with the system's error. */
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
        const server = await listeners.#create(address.secure ? tls : undefined);
        await listeners.#bind(server, address);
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

  /** From now on a GET of `url` is handled, also while other requests wait. */
  serveEarly(url: string, handler: RequestListener): void {
    this.#early.set(url, handler);
    this.#release();
  }

  /** From now on requests are handled; those that waited come first. */
  serve(
    handler: RequestListener,
    fast?: { readonly answerer: Answerer; readonly clock: Clock },
    takeHttp2?: V3Service['take'],
  ): void {
    this.#handler = handler;
    if (takeHttp2 !== undefined) this.#protocols?.serve(takeHttp2);
    if (fast !== undefined) this.#fastPath.serve(fast.answerer, fast.clock);
    this.#release();
  }

  /** Takes no new connections, and ends each behind the request that it has. */
  refuse(): void {
    this.#closed ??= Promise.all(
      this.#servers.map((server) => new Promise((resolve) => server.close(resolve))),
    );
    this.#connections.endIdle();
  }

  /** Ends all that is left, too. */
  async close(): Promise<void> {
    this.refuse();
    for (const server of this.#servers) server.closeAllConnections();
    this.#connections.destroy();
    await this.#closed;
  }

  /** Requests on one connection are executed one after the other (RFC 9112, 9.3.2). */
  #onRequest(request: IncomingMessage, response: Answering): void {
    const { socket } = request;
    this.#connections.asked(request, response);
    const before = this.#last.get(socket);
    this.#last.set(socket, response);
    if (before === undefined || before.writableFinished || before.destroyed) {
      this.#handle(request, response);
      return;
    }
    const waiting = (this.#behind.get(socket) ?? 0) + 1;
    if (waiting > pipelinedMax) {
      socket.destroy();
      return;
    }
    this.#behind.set(socket, waiting);
    before.once('close', () => {
      this.#behind.set(socket, (this.#behind.get(socket) ?? 1) - 1);
      // Nobody is there for the answers of those that are left.
      if (!socket.destroyed) this.#handle(request, response);
    });
  }

  #handle(request: IncomingMessage, response: Answering): void {
    const early = request.method === 'GET' ? this.#early.get(request.url ?? '') : undefined;
    const handler = early ?? this.#handler;
    if (handler !== undefined) {
      handler(request, response);
      return;
    }
    // A quorum may never come: the requests of clients that gave up must not pile up.
    const held = [request, response] as const;
    this.#waiting.add(held);
    response.once('close', () => this.#waiting.delete(held));
  }

  #release(): void {
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const [request, response] of waiting) this.#handle(request, response);
  }

  async #create(tls: TlsFiles | undefined): Promise<Server | TlsServer> {
    const limits = {
      maxHeaderSize: this.#limits.headBytes > 0 ? this.#limits.headBytes : headBytesMax,
      keepAliveTimeout: keepAliveMs,
      headersTimeout: headersTimeoutMs,
      requestTimeout: requestTimeoutMs,
      connectionsCheckingInterval: checkEveryMs,
      noDelay: true,
      // A client whose machine is gone ends its watches this way.
      keepAlive: true,
      keepAliveInitialDelay: tcpKeepAliveMs,
    };
    if (tls === undefined) return Object.assign(createServer(limits), lastAnswers);
    const { createServer: createTlsServer } = await import('node:https');
    const protocols = this.#protocols === undefined ? {} : { ALPNProtocols: ['h2', 'http/1.1'] };
    const server = Object.assign(
      createTlsServer({ ...limits, ...protocols, ...tls.serverOptions() }),
      lastAnswers,
    );
    tls.follow(server);
    server.on('secureConnection', (socket) => this.#connections.secured(socket));
    return server;
  }

  #bind(server: Server | TlsServer, { host, port }: ListenAddress): Promise<void> {
    const isSecure = 'setSecureContext' in server;
    if (isSecure) server.on('connection', (socket: Socket) => this.#connections.add(socket));
    inFrontOfNode(server, (socket, toNode) => {
      if (!isSecure) this.#connections.add(socket);
      if (socket.destroyed) return;
      const toHttp1 = (firstBytes?: Buffer): void =>
        this.#fastPath.take(socket, (bytes) => giveToNode(socket, bytes, toNode), firstBytes);
      if (this.#protocols === undefined) toHttp1();
      else this.#protocols.choose(socket, toNode, toHttp1);
    });
    server.on('request', (request, response) => this.#onRequest(request, response));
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
