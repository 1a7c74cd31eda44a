// A proxy port that acts as an API server to clients. It serves HTTP/1.1 and HTTP/2 over TLS, and
// accepts client certificates.
import { once } from 'node:events';
import { createServer as createHttp1 } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer as createHttp2 } from 'node:http2';
import type { Duplex } from 'node:stream';
import { createServer } from 'node:tls';
import type { Server, TLSSocket } from 'node:tls';
import { tryOrUndefined } from '@corral/kit';
import type { Certificate, Clock, Timer } from '@corral/kit';
import { trackConnection } from '../../host/processes.js';
import type { Connection } from '../../injection/client-registry.js';
import { outageMs } from '../../injection/run.js';
import type { KubernetesRun } from '../injection/kubernetes-run.js';
import { ApiServerClient } from './api-server-client.js';
import type { ApiServerAddress, ForwardedRequest, User } from './api-server-client.js';
import { Exchange } from './exchange.js';
import { getFirstHeader, getEndToEndHeaders } from './headers.js';
import { sendStatus, unauthorizedStatus } from './statuses.js';
import { createHttpTransport } from './transport.js';
import { tunnel, createUpgrade } from './tunnel.js';
import type { Upgrade } from './tunnel.js';
import { isWebSocketWatch, createWebSocketTransport, findProtocolToken } from './web-socket.js';

export type ProxyPortOptions = {
  readonly server: ApiServerAddress;
  readonly host: string;
  readonly port: number;
  /** The server certificate that clients expect. */
  readonly certificate: Certificate;
  /** The CA that signed the users' client certificates, in PEM format. */
  readonly clientCa?: string | undefined;
  /** If true, no faults are injected on this port. */
  readonly isDirect?: boolean;
};

/** The maximum number of concurrent HTTP/2 streams. It equals the default of an aggregated API server. */
const streamsMax = 1_000;

export class ProxyPort {
  readonly #options: ProxyPortOptions;
  readonly #clock: Clock;
  readonly #getRun: () => KubernetesRun;
  readonly #onRequest: () => void;
  readonly #server: ApiServerClient;
  readonly #listener: Server;
  readonly #sockets = new Set<Duplex>();
  /** The exchanges in flight, each with a promise that resolves when it finishes. */
  readonly #exchanges = new Map<Exchange, Promise<unknown>>();
  #restartTimer: Timer | undefined;

  constructor(
    options: ProxyPortOptions,
    clock: Clock,
    getRun: () => KubernetesRun,
    onRequest: () => void,
  ) {
    this.#options = options;
    this.#clock = clock;
    this.#getRun = getRun;
    this.#onRequest = onRequest;
    this.#server = new ApiServerClient(options.server);
    const { certificate, clientCa: ca = [] } = options;
    const tls = { ...certificate, ca, requestCert: true, rejectUnauthorized: false };
    this.#listener = createServer({ ...tls, ALPNProtocols: ['h2', 'http/1.1'], noDelay: true });
    this.#listener.on('secureConnection', (socket) => this.#onConnection(socket));
    this.#listener.on('connection', (socket: Duplex) => {
      this.#sockets.add(socket);
      socket.once('close', () => this.#sockets.delete(socket));
    });
  }

  get url(): string {
    return `https://${this.#options.host}:${this.#options.port}`;
  }

  /** Opens the port. If a simulated restart has closed the port, this ends the restart early. */
  async listen(): Promise<void> {
    this.#restartTimer?.cancel();
    const { host, port } = this.#options;
    if (!this.#listener.listening) await once(this.#listener.listen({ host, port }), 'listening');
  }

  closeConnections(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Resolves once the server has responded to all writes in flight, even those whose clients have disconnected. */
  async drain(): Promise<void> {
    await Promise.all(this.#exchanges.values());
  }

  close(): void {
    this.#stopListening();
    this.#server.close();
  }

  #stopListening(): void {
    this.#restartTimer?.cancel();
    this.#listener.close();
    this.closeConnections();
  }

  /**
   * Simulates an API server restart by refusing connections for `outageMs`. If the test shares this
   * port, the port stays open and only the operator's requests are aborted.
   */
  #restart(run: KubernetesRun): void {
    if (run.sharesPortWithTest) {
      for (const exchange of this.#exchanges.keys()) if (exchange.abortsOnRestart) exchange.abort();
      return;
    }
    this.#stopListening();
    // Listen again after the outage. Ignore a failure: if another process has taken the port in the meantime,
    // the next run reports that.
    this.#restartTimer = this.#clock.setTimer(
      outageMs,
      () => void this.listen().catch(() => undefined),
    );
  }

  #onConnection(socket: TLSSocket): void {
    socket.on('error', () => socket.destroy());
    // Turn off the warning about too many listeners. Each fault adds a listener, and one connection can last
    // for all the tests of a process.
    socket.setMaxListeners(0);
    const connection: Connection = {
      url: this.url,
      ports: trackConnection(socket),
      onClientClose: (callback) => void socket.once('close', callback),
    };
    const user = getCertificateUser(socket);
    const onRequest = (
      request: IncomingMessage,
      response: ServerResponse,
      upgrade?: Upgrade,
    ): void => {
      this.#onRequest();
      const forwarded = toForwardedRequest(request, user);
      if (user === 'unknown' && getCredentials(forwarded) === undefined)
        sendStatus(response, unauthorizedStatus);
      else if (upgrade && !isWebSocketWatch(request, forwarded))
        tunnel(upgrade, forwarded, this.#server);
      else this.#serve(forwarded, request, response, connection, upgrade);
    };
    if (socket.alpnProtocol === 'h2') {
      // Node's HTTP/2 compatibility API lets the HTTP/1.1 handler serve these requests too.
      const settings = { maxConcurrentStreams: streamsMax };
      createHttp2({ settings })
        .on('request', onRequest as () => void)
        .emit('connection', socket);
      return;
    }
    const http1 = createHttp1({ keepAliveTimeout: 0, requestTimeout: 0 }, onRequest);
    http1.on('upgrade', (request: IncomingMessage, _socket, head: Buffer) => {
      const upgrade = createUpgrade(request, head);
      onRequest(request, upgrade.response, upgrade);
    });
    http1.emit('connection', socket);
  }

  #serve(
    forwarded: ForwardedRequest,
    request: IncomingMessage,
    response: ServerResponse,
    connection: Connection,
    upgrade: Upgrade | undefined,
  ): void {
    const run = this.#getRun();
    const exchange = new Exchange(forwarded, response, {
      run,
      server: this.#server,
      transport: upgrade
        ? createWebSocketTransport(upgrade, forwarded, this.#server)
        : createHttpTransport(response, forwarded, this.#server),
      connection,
      user: getUserName(forwarded),
      isDirect: this.#options.isDirect ?? false,
      restart: () => this.#restart(run),
    });
    const finished = exchange.forward(request).then(() => this.#exchanges.delete(exchange));
    this.#exchanges.set(exchange, finished);
  }
}

/**
 * Returns the user named in the client's certificate. Returns `unknown` if the CA did not sign the certificate
 * or it names no user, and undefined if there is no certificate.
 */
function getCertificateUser(socket: TLSSocket): User | 'unknown' | undefined {
  const { subject } = socket.getPeerCertificate() as {
    subject?: { CN?: string; O?: string | string[] };
  };
  if (subject === undefined) return undefined;
  if (!socket.authorized || subject.CN === undefined) return 'unknown';
  return { name: subject.CN, groups: [subject.O ?? []].flat() };
}

function toForwardedRequest(
  request: IncomingMessage,
  user: User | 'unknown' | undefined,
): ForwardedRequest {
  const { method = '', url = '' } = request;
  const headers = getEndToEndHeaders(request);
  return { method, target: url, headers, user: user === 'unknown' ? undefined : user };
}

function getCredentials({ headers }: ForwardedRequest): string | undefined {
  return getFirstHeader(headers, 'authorization') ?? findProtocolToken(headers);
}

/**
 * Returns the name of the request's user, from its impersonation header, certificate or token. The name only
 * serves to tell callers apart, so verifying the token is left to the API server.
 */
function getUserName(forwarded: ForwardedRequest): string | undefined {
  const [, claims = ''] = getCredentials(forwarded)?.split('.') ?? [];
  const account = tryOrUndefined(
    () => (JSON.parse(Buffer.from(claims, 'base64url').toString()) as { sub?: string }).sub,
  );
  return getFirstHeader(forwarded.headers, 'impersonate-user') ?? forwarded.user?.name ?? account;
}
