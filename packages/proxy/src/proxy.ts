// The proxy server. It opens the listeners, serves a few paths locally, and forwards everything else.
import { createServer } from 'node:http';
import type { IncomingMessage, Server, ServerOptions, ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import type { TlsOptions } from 'node:tls';
import { networkInterfaces } from 'node:os';
import {
  ConnectionTracker,
  ProtocolDetector,
  bracketHost,
  errorFields,
  hijackConnection,
  interceptConnections,
  isWebSocketRequest,
  listenBacklog,
  passToNodeServer,
  systemErrorCode,
  unbracketHost,
} from '@corral/kit';
import type { Clock, DialOptions, Logger, Prng, TlsFiles } from '@corral/kit';
import { parseListenAddress, readBody } from '@corral/server-kit';
import { NodeClient, FastPathClient } from './client.js';
import type { Client, FastPathContext } from './client.js';
import { MemberDirectory } from './member-directory.js';
import { EndpointBalancer } from './endpoints.js';
import type { ProxySettings } from './flags.js';
import { forward, sendError } from './forward.js';
import type { ForwardOptions } from './forward.js';
import { ConnectionPool } from './connection-pool.js';
import { MemberProber } from './member-prober.js';
import { ProxyMetrics } from './proxy-metrics.js';
import { ProxyError } from './saved-cluster.js';
import { serializeRequestHead, tunnelToMember } from './tunnel.js';

export type ProxyOptions = {
  readonly mode: 'readwrite' | 'readonly';
  readonly listenClientUrls: readonly string[];
  readonly dataDir: string;
  readonly peerUrls: readonly string[];
  /** Looks up the configured peers again, for when no known peer responds. */
  readonly findConfiguredPeers?: ((signal: AbortSignal) => Promise<readonly string[]>) | undefined;
  readonly failureWaitMs: number;
  readonly refreshIntervalMs: number;
  readonly dialTimeoutMs: number;
  readonly writeTimeoutMs: number;
  readonly readTimeoutMs: number;
  /** The values of the `--proxy*` flags. Read only for flags that have no field above. */
  readonly settings?: Partial<ProxySettings>;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  /** The maximum number of connected clients. Each may also need a connection to a member. */
  readonly clientsMax: number;
  /** The address mapping and certificates for all connections to members. */
  readonly dialling: DialOptions;
  /** The certificates for https listen URLs. */
  readonly tls?: TlsFiles | undefined;
};

export type RunningProxy = {
  readonly urls: readonly string[];
  endpoints(): readonly string[];
  /** Stops accepting connections, waits briefly for requests in flight, then closes everything. */
  close(): Promise<void>;
};

const drainTimeoutMs = 2_000;
const headBytesMax = 1024 * 1024;
/** Only these paths support WebSockets. Others ignore the Upgrade header. */
const gatewayPathPattern = /^\/v3[a-z]*\//;
/** The largest request body that a member accepts: a 10 MiB form plus its encoding overhead. */
const bodyBytesMax = 11 * 1024 * 1024;

/** Rejects with `ProxyError` if a listen address or the data directory cannot be used. */
export async function startProxy(options: ProxyOptions): Promise<RunningProxy> {
  const { clock, logger } = options;
  const servers: Server[] = [];
  const endpoints = new EndpointBalancer(options.failureWaitMs);
  const isSelf = (url: string): boolean => servers.some((server) => pointsToServer(url, server));
  const onRefresh = (): void => prober.connect(endpoints.list(clock.now()));
  const directory = new MemberDirectory({ ...options, endpoints, isSelf, onRefresh });
  const clients = new ConnectionTracker({ most: options.clientsMax, mostPerAddress: 0 });
  const pool = new ConnectionPool(options);
  const prober = new MemberProber({
    ...options,
    onMemberDisconnect: () => directory.refreshSoon(),
    onUnresponsive(url) {
      logger.warn('proxy: a member does not respond, and is tried last until it does', { url });
      directory.refreshSoon();
    },
    onAvoided(url) {
      logger.warn('proxy: a member cannot write to its disk, and is tried last until it can', {
        url,
      });
    },
  });
  const handler = new RequestHandler(options, { directory, endpoints, clients, pool, prober });
  try {
    for (const url of options.listenClientUrls) {
      const server = await listen(url, handler.handle, options);
      servers.push(server);
      attachConnectionHandlers(server, clients, handler);
    }
    await directory.start();
  } catch (error) {
    for (const server of servers) server.close();
    throw error;
  }
  logger.info('proxy: listening for client requests', { urls: servers.map(serverUrl) });
  return {
    urls: servers.map(serverUrl),
    endpoints: () => endpoints.list(clock.now()),
    async close() {
      directory.close();
      handler.fastPath.isClosing = true;
      const closed = servers.map(
        (server) => new Promise<void>((resolve) => server.close(() => resolve())),
      );
      await handler.drain();
      clients.destroy();
      pool.close();
      prober.close();
      await Promise.all(closed);
    },
  };
}

/** Counts each connection, and parses its requests before Node's HTTP server sees them. */
function attachConnectionHandlers(
  server: Server,
  clients: ConnectionTracker,
  { fastPath, protocolDetector }: RequestHandler,
): void {
  const isTls = isSecure(server);
  if (isTls) server.on('connection', (socket: Socket) => clients.add(socket));
  interceptConnections(server, (socket, toNodeServer) => {
    if (isTls) clients.secured(socket);
    else clients.add(socket);
    if (socket.destroyed) return;
    protocolDetector.choose(socket, toNodeServer, (firstBytes) => {
      new FastPathClient(fastPath, socket, toNodeServer, firstBytes);
    });
  });
}

type Dependencies = {
  readonly directory: MemberDirectory;
  readonly endpoints: EndpointBalancer;
  readonly clients: ConnectionTracker;
  readonly pool: ConnectionPool;
  readonly prober: MemberProber;
};

class RequestHandler {
  readonly #options: ProxyOptions;
  readonly #dependencies: Dependencies;
  readonly #metrics = new ProxyMetrics();
  readonly #forwardOptions: ForwardOptions;
  readonly fastPath: FastPathContext;
  readonly protocolDetector: ProtocolDetector;
  #inFlightCount = 0;

  constructor(options: ProxyOptions, dependencies: Dependencies) {
    const { directory } = dependencies;
    this.#options = options;
    this.#dependencies = dependencies;
    this.#forwardOptions = {
      ...options,
      ...dependencies,
      metrics: this.#metrics,
      viaToken: `corral-proxy-${randomHexId(options.prng)}`,
      onFailure: () => directory.refreshSoon(),
      onPathNotFound: (url) => void directory.diagnoseMissingV2(url),
    };
    this.fastPath = {
      clients: dependencies.clients,
      isReadonly: options.mode === 'readonly',
      isClosing: false,
      handleRequest: (request, client) => {
        this.#metrics.recordReceived(request);
        void this.#serve(client, () => forward(this.#forwardOptions, request, client));
      },
    };
    this.protocolDetector = new ProtocolDetector(0, (socket) => dependencies.clients.keep(socket));
    this.protocolDetector.serve((socket, firstBytes, toNodeServer) => {
      // A read-only proxy cannot tunnel HTTP/2, because it cannot tell reads from writes in a tunnel.
      if (options.mode === 'readonly') passToNodeServer(socket, firstBytes, toNodeServer);
      else void tunnelToMember(this.#forwardOptions, socket, firstBytes);
    });
  }

  readonly handle = (request: IncomingMessage, response: ServerResponse): void => {
    this.#dependencies.clients.asked(request, response);
    if (isWebSocketRequest(request) && gatewayPathPattern.test(request.url ?? '')) {
      this.#tunnelWebSocket(request, response);
      return;
    }
    this.#metrics.recordReceived(request);
    if (this.#handleLocally(request, response)) return;
    const client = new NodeClient(response);
    void this.#serve(client, async () => {
      const body = await readBody(request, bodyBytesMax).catch(() => 'broken' as const);
      if (body === 'broken') return;
      if (body === undefined) {
        sendError(client, 413, `proxy: the body is larger than ${bodyBytesMax} bytes`);
        return;
      }
      const { method = '', url = '', headers } = request;
      await forward(this.#forwardOptions, { method, url, headers, body }, client);
    });
  };

  /** Tunnels the handshake to a member, which accepts or rejects it. */
  #tunnelWebSocket(request: IncomingMessage, response: ServerResponse): void {
    if (this.#options.mode === 'readonly') {
      // A read-only proxy rejects WebSockets, because it cannot tell reads from writes in a tunnel.
      response.writeHead(501, { 'Content-Length': 0 });
      response.end();
      return;
    }
    const socket = hijackConnection(request, response);
    void tunnelToMember(this.#forwardOptions, socket, serializeRequestHead(request), request);
  }

  async #serve(client: Client, respond: () => Promise<void>): Promise<void> {
    this.#inFlightCount += 1;
    try {
      await respond();
    } catch (error) {
      this.#options.logger.error('a request failed in the proxy', errorFields(error));
      client.abort();
    } finally {
      this.#inFlightCount -= 1;
    }
  }

  /**
   * Handles the requests that are not forwarded: /metrics, the endpoint list, and writes to a
   * read-only proxy. Returns false for any other request.
   */
  #handleLocally(request: IncomingMessage, response: ServerResponse): boolean {
    const path = (request.url ?? '/').split('?')[0];
    if (path === '/metrics') {
      void this.#metrics.render().then((text) => sendText(response, 200, text));
      return true;
    }
    if (this.#options.mode === 'readonly' && request.method !== 'GET') {
      response.writeHead(501, { 'Content-Length': 0 });
      response.end();
      return true;
    }
    if (path !== '/v2/config/local/proxy') return false;
    if (request.method !== 'GET') {
      response.setHeader('Allow', 'GET');
      sendText(response, 405, 'Method Not Allowed\n');
      return true;
    }
    const list = this.#dependencies.endpoints.list(this.#options.clock.now());
    sendText(response, 200, `${JSON.stringify({ endpoints: list })}\n`);
    return true;
  }

  /** Resolves when all forwarded requests have their responses, or after `drainTimeoutMs`. */
  async drain(): Promise<void> {
    const { clock } = this.#options;
    const deadline = clock.now() + drainTimeoutMs;
    while (this.#inFlightCount > 0 && clock.now() < deadline) await clock.sleep(10);
  }
}

function sendText(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, {
    'Content-Type': 'text/plain; charset=utf-8',
    'Content-Length': Buffer.byteLength(text),
  });
  response.end(text);
}

function listen(
  url: string,
  handle: (request: IncomingMessage, response: ServerResponse) => void,
  { tls, mode }: ProxyOptions,
): Promise<Server> {
  const { host, port, secure } = parseListenAddress(url);
  // Like Go's server, never time out idle connections. If a connection closed just as its client
  // sent a write, the client could not know whether the write was applied.
  const limits = { maxHeaderSize: headBytesMax, requestTimeout: 0, keepAliveTimeout: 0 };
  const server = secure
    ? createHttpsServer({ ...limits, ...alpnOptionsByMode[mode], noDelay: true }, handle, tls)
    : createServer({ ...limits, noDelay: true }, handle);
  return new Promise((resolve, reject) => {
    server.once('error', (error) => {
      const isInUse = systemErrorCode(error) === 'EADDRINUSE';
      const reason = isInUse ? 'bind: address already in use' : error.message;
      const hostPort = `${bracketHost(host)}:${port}`;
      reject(
        new ProxyError('E_PROXY_LISTEN', `listen tcp ${hostPort}: ${reason}`, { cause: error }),
      );
    });
    server.listen({ host, port, backlog: listenBacklog }, () => {
      server.removeAllListeners('error');
      resolve(server);
    });
  });
}

/** The protocols that each mode offers over TLS. */
const alpnOptionsByMode = {
  readwrite: { ALPNProtocols: ['h2', 'http/1.1'] },
  readonly: {},
};

function createHttpsServer(
  limits: ServerOptions & TlsOptions,
  handle: (request: IncomingMessage, response: ServerResponse) => void,
  tls: TlsFiles | undefined,
): Server {
  if (tls === undefined) throw new Error('an https address needs certificates');
  const server = createTlsServer({ ...limits, ...tls.serverOptions() }, handle);
  tls.follow(server);
  return server;
}

function isSecure(server: Server): boolean {
  return 'setSecureContext' in server;
}

function serverUrl(server: Server): string {
  const { address, port } = server.address() as AddressInfo;
  return `${isSecure(server) ? 'https' : 'http'}://${bracketHost(address)}:${port}`;
}

/** Whether `url` points to this listener. Forwarding to such a URL would make the proxy call itself. */
function pointsToServer(url: string, server: Server): boolean {
  const { address, port } = server.address() as AddressInfo;
  const target = new URL(url);
  const defaultPort = target.protocol === 'https:' ? 443 : 80;
  if (Number(target.port === '' ? defaultPort : target.port) !== port) return false;
  const host = unbracketHost(target.hostname);
  if (host === address) return true;
  const isWildcard = address === '0.0.0.0' || address === '::';
  if (host === 'localhost') return isWildcard || address === '127.0.0.1' || address === '::1';
  if (!isWildcard) return false;
  const localAddresses = Object.values(networkInterfaces()).flatMap((list) => list ?? []);
  const isLoopback = host.startsWith('127.') || host === '0.0.0.0' || host === '::';
  return isLoopback || localAddresses.some((info) => info.address === host);
}

function randomHexId(prng: Prng): string {
  return [0, 1]
    .map(() =>
      prng
        .below(2 ** 32)
        .toString(16)
        .padStart(8, '0'),
    )
    .join('');
}
