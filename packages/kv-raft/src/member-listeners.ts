// A member's listeners. They are bound before the data is touched, so that a port conflict is
// detected immediately, and served once the member is ready.
import type { RequestListener } from 'node:http';
import type { Server, Socket } from 'node:net';
import {
  CodedError,
  fileDescriptorsMax,
  errorMessage,
  reservedDescriptors,
  systemErrorCode,
  memberProbePath,
  raftEventsPath,
} from '@corral/kit';
import type { Clock, DialOptions, TlsFiles } from '@corral/kit';
import { parseListenAddress, openClientTls, openPeerTls } from '@corral/server-kit';
import { ClientListeners } from './api/listeners.js';
import { ProbeSubscribers, handleProbe } from './api/probe.js';
import { sendPlainError, sendText } from './api/v2/http/responses.js';
import type { StartOptions } from './bootstrap/start-options.js';
import type { ServerConfig } from './config/config.js';
import type { MemberLifecycle } from './member-lifecycle.js';
import { bindPeerListeners } from './peer/peer-listeners.js';

type ServerErrorCode =
  /** An address could not be bound. */
  | 'E_LISTEN'
  /** The file descriptor limit is too low. */
  | 'E_DESCRIPTORS'
  /** The data directory contains both member/ and proxy/. */
  | 'E_DATA_DIR_BOTH';

export class ServerError extends CodedError<ServerErrorCode> {}

const metricsConnectionsMax = 20;
const metricsPathPattern = /^\/(metrics|health|livez|readyz)(?=[/?]|$)/;

/** Steps that undo a failed start. They run in reverse order. */
export type CleanupSteps = (() => Promise<void> | void)[];

export type MemberListeners = {
  readonly clients: ClientListeners;
  readonly dialOptions: DialOptions;
  /** Empty until `bindPeers` has resolved. */
  readonly peers: readonly Server[];
  /** Binds the peer addresses. Connections to them are dropped until `openToPeers` is called. */
  bindPeers(): Promise<void>;
  openToPeers(): void;
  /** Serves metrics and health checks on their dedicated addresses, even before the member is ready for clients. */
  serveMetrics(lifecycle: MemberLifecycle): void;
  /** Starts serving `memberProbePath` and `raftEventsPath` on the client addresses, even before the member is ready for clients. */
  serveProbes(lifecycle: MemberLifecycle): void;
  serveClients(lifecycle: MemberLifecycle, clock: Clock): void;
  /** Stops accepting client connections, and closes each open one after its current request. */
  stopAccepting(): void;
  close(): Promise<void>;
};

/** Binds the client and metrics addresses. Rejects with `ServerError`. */
export async function bindListeners(
  options: StartOptions,
  cleanup: CleanupSteps,
): Promise<MemberListeners> {
  const { config, dialMap, dialPorts } = options;
  const clientTls = openClientTls(options);
  cleanup.push(() => clientTls.close());
  const peerTls = openPeerTls(options);
  cleanup.push(() => peerTls.close());
  const clients = await bindClients(config, clientTls, 'listen-client-urls');
  cleanup.push(() => clients.close());
  // As in etcd, if there are dedicated HTTP addresses, the other client addresses serve only gRPC.
  const httpClients =
    config.listenClientHttpUrls.length === 0
      ? undefined
      : await bindClients(config, clientTls, 'listen-client-http-urls');
  cleanup.push(() => httpClients?.close());
  const metricsListeners = await bindMetrics(config, clientTls);
  cleanup.push(() => metricsListeners.close());
  let peers: readonly Server[] = [];
  return {
    clients,
    dialOptions: {
      dialMap,
      dialPorts,
      secureContext: () => peerTls.dialContext(),
      // Accept any peer certificate with automatic TLS, because each member generates a self-signed certificate
      // that its peers cannot verify.
      takesAnyCertificate: config.autoTls.peer && config.peerTls.certFile === undefined,
    },
    get peers() {
      return peers;
    },
    async bindPeers() {
      peers = await bindPeers(config, peerTls);
      for (const server of peers) {
        server.on('connection', dropConnection);
        cleanup.push(() => void server.close());
      }
    },
    openToPeers() {
      for (const server of peers) server.off('connection', dropConnection);
    },
    serveMetrics({ app }) {
      metricsListeners.serve(restrictToMetrics(app.handle));
    },
    serveProbes({ server, v3 }) {
      const httpListeners = httpClients ?? clients;
      const subscribers = new ProbeSubscribers();
      server.onShouldAvoidChange = () => subscribers.closeAll();
      httpListeners.serveEarly(raftEventsPath, (_request, response) => {
        const body = JSON.stringify(server.recorder.read());
        sendText(response, 200, ['Content-Type', 'application/json'], body);
      });
      httpListeners.serveEarly(memberProbePath, (request, response) => {
        subscribers.addIfRequested(request);
        handleProbe(
          {
            backend: server.backend,
            v3: v3?.routes,
            serves: httpListeners.isServing,
            disk: server.diskProblem,
            shouldAvoid: server.shouldAvoid,
            isCatchingUp: server.isCatchingUp,
          },
          response,
        );
      });
    },
    serveClients({ app, v3 }, clock) {
      const fastPath = { fastPathHandler: app, clock };
      if (httpClients === undefined) clients.serve(app.handle, fastPath, v3?.take);
      else {
        clients.serve(dropHttpRequest, undefined, v3?.take);
        httpClients.serve(app.handle, fastPath);
      }
    },
    stopAccepting() {
      clients.stopAccepting();
      httpClients?.stopAccepting();
    },
    async close() {
      await Promise.all([clients.close(), httpClients?.close()]);
      await metricsListeners.close();
      clientTls.close();
      peerTls.close();
    },
  };
}

/** Closes a peer connection that arrives before the member is running, so that the peer redials soon. */
function dropConnection(socket: Socket): void {
  socket.destroy();
}

/** Closes any HTTP/1 connection to an address that serves only gRPC. */
const dropHttpRequest: RequestListener = ({ socket }) => void socket.destroy();

/** Passes requests for metrics and health checks to `handle`, and responds to all others with 404. */
function restrictToMetrics(handle: RequestListener): RequestListener {
  return (request, response) => {
    if (metricsPathPattern.test(request.url ?? '')) handle(request, response);
    else sendPlainError(response, 404, '404 page not found\n');
  };
}

async function bindClients(
  config: ServerConfig,
  tls: TlsFiles,
  flag: 'listen-client-urls' | 'listen-client-http-urls',
): Promise<ClientListeners> {
  const isForHttp = flag === 'listen-client-http-urls';
  const urls = isForHttp ? config.listenClientHttpUrls : config.listenClientUrls;
  const { connectionsPerAddress, headBytes } = config.limits;
  const descriptors = fileDescriptorsMax();
  if (descriptors <= reservedDescriptors) {
    throw new ServerError(
      'E_DESCRIPTORS',
      `file descriptor limit[${descriptors}] of etcd process is too low, and should be set higher ` +
        `than ${reservedDescriptors} to ensure internal usage: raise it with "ulimit -n"`,
    );
  }
  const limits = {
    most: descriptors - reservedDescriptors,
    mostPerAddress: connectionsPerAddress,
    headBytes,
    http2: config.enableV3 && !isForHttp,
  };
  try {
    return await ClientListeners.bind(urls.map(parseListenAddress), limits, tls);
  } catch (error) {
    throw listenError(error, urls, flag);
  }
}

/**
 * Binds `--listen-metrics-urls`. These addresses are for monitoring tools, and may be reachable
 * from networks where clients are not allowed.
 */
async function bindMetrics(
  { listenMetricsUrls }: ServerConfig,
  tls: TlsFiles,
): Promise<ClientListeners> {
  const limits = { most: metricsConnectionsMax, mostPerAddress: 0, headBytes: 0 };
  try {
    return await ClientListeners.bind(listenMetricsUrls.map(parseListenAddress), limits, tls);
  } catch (error) {
    throw listenError(error, listenMetricsUrls, 'listen-metrics-urls');
  }
}

async function bindPeers(config: ServerConfig, tls: TlsFiles): Promise<Server[]> {
  try {
    return await bindPeerListeners(config.listenPeerUrls.map(parseListenAddress), tls);
  } catch (error) {
    throw listenError(error, config.listenPeerUrls, 'listen-peer-urls');
  }
}

const listenErrorMessages: ReadonlyMap<string, string> = new Map([
  ['EADDRINUSE', 'bind: address already in use. Stop the process that listens there'],
  ['EADDRNOTAVAIL', 'bind: cannot assign requested address. Assign the address to this machine'],
  ['EACCES', 'bind: permission denied. Allow the process to bind this port'],
  ['ENOTFOUND', 'lookup: no such host. Make the host name resolvable'],
]);

function listenError(error: unknown, urls: readonly string[], flag: string): ServerError {
  const { address, port } = error as { readonly address?: string; readonly port?: number };
  const location = address === undefined ? urls.join(',') : `${address}:${port ?? ''}`;
  const code = systemErrorCode(error);
  const reason = listenErrorMessages.get(code ?? '') ?? errorMessage(error);
  const alternative = `choose another address with -${flag}`;
  return new ServerError('E_LISTEN', `listen tcp ${location}: ${reason}, or ${alternative}`, {
    cause: error,
    details: { address: location, errno: code },
  });
}
