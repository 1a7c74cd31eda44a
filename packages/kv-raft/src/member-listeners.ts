// The addresses that a member listens on: bound before its data are touched, so that a taken port is found at once,
// and served when it is ready.
import type { RequestListener } from 'node:http';
import type { Server, Socket } from 'node:net';
import {
  CodedError,
  descriptorsMax,
  errorMessage,
  ownDescriptors,
  systemErrorCode,
  memberProbePath,
} from '@corral/kit';
import type { Clock, Dialling, TlsFiles } from '@corral/kit';
import { listenAddress, openClientTls, openPeerTls } from '@corral/server-kit';
import { ClientListeners } from './api/listeners.js';
import { answerProbe } from './api/probe.js';
import { sendPlain } from './api/v2/reply.js';
import type { StartOptions } from './bootstrap/start-options.js';
import type { ServerConfig } from './config/config.js';
import type { MemberLife } from './member-life.js';
import { bindPeerListeners } from './peer/peer-listeners.js';

export type ServerErrorCode =
  /** An address cannot be listened on. */
  | 'E_LISTEN'
  /** The process may open too few files. */
  | 'E_DESCRIPTORS'
  /** member/ and proxy/ in one data directory. */
  | 'E_DATA_DIR_BOTH';

export class ServerError extends CodedError<ServerErrorCode> {}

/** On the addresses for figures alone. */
const figuresConnectionsMax = 20;
const figurePaths = /^\/(metrics|health|livez|readyz)(?=[/?]|$)/;

/** Steps that undo a start which fails, the last first. */
export type CleanUp = (() => Promise<void> | void)[];

export type MemberListeners = {
  readonly clients: ClientListeners;
  readonly dialling: Dialling;
  /** Empty until they are bound. */
  readonly peers: readonly Server[];
  /** Peers are turned away until `openToPeers`. */
  bindPeers(): Promise<void>;
  openToPeers(): void;
  /** Figures and health checks, on addresses of their own. */
  serveFigures(life: MemberLife): void;
  /** On the addresses for clients, before these are served. */
  serveProbes(life: MemberLife): void;
  serveClients(life: MemberLife, clock: Clock): void;
  /** Takes no new connections of clients, and ends each behind the request that it has. */
  refuse(): void;
  close(): Promise<void>;
};

/** Binds all that clients dial. Rejects with ServerError. */
export async function bindListeners(
  options: StartOptions,
  cleanUp: CleanUp,
): Promise<MemberListeners> {
  const { config, dialMap } = options;
  const clientTls = openClientTls(options);
  cleanUp.push(() => clientTls.close());
  const peerTls = openPeerTls(options);
  cleanUp.push(() => peerTls.close());
  const clients = await bindClients(config, clientTls, 'listen-client-urls');
  cleanUp.push(() => clients.close());
  // With addresses for HTTP alone, the others speak gRPC alone, as in etcd.
  const webClients =
    config.listenClientHttpUrls.length === 0
      ? undefined
      : await bindClients(config, clientTls, 'listen-client-http-urls');
  cleanUp.push(() => webClients?.close());
  const figures = await bindFigures(config, clientTls);
  cleanUp.push(() => figures.close());
  let peers: readonly Server[] = [];
  return {
    clients,
    dialling: {
      dialMap,
      secureContext: () => peerTls.dialContext(),
      // Others cannot know certificates that each member made for itself.
      takesAnyCertificate: config.autoTls.peer && config.peerTls.certFile === undefined,
    },
    get peers() {
      return peers;
    },
    async bindPeers() {
      peers = await bindPeers(config, peerTls);
      for (const server of peers) {
        server.on('connection', turnAway);
        cleanUp.push(() => void server.close());
      }
    },
    openToPeers() {
      for (const server of peers) server.off('connection', turnAway);
    },
    serveFigures({ app }) {
      figures.serve(figuresOnly(app.handle));
    },
    serveProbes({ server: { backend }, v3 }) {
      const web = webClients ?? clients;
      web.serveEarly(memberProbePath, (_request, response) =>
        answerProbe({ backend, v3: v3?.routes, serves: web.isServing }, response),
      );
    },
    serveClients({ app, v3 }, clock) {
      const fast = { answerer: app, clock };
      if (webClients === undefined) clients.serve(app.handle, fast, v3?.take);
      else {
        clients.serve(hangUp, undefined, v3?.take);
        webClients.serve(app.handle, fast);
      }
    },
    refuse() {
      clients.refuse();
      webClients?.refuse();
    },
    async close() {
      await Promise.all([clients.close(), webClients?.close()]);
      await figures.close();
      clientTls.close();
      peerTls.close();
    },
  };
}

/** Nobody is at home yet: an immediate end makes the other side dial again soon. */
function turnAway(socket: Socket): void {
  socket.destroy();
}

/** HTTP is not spoken here. */
const hangUp: RequestListener = ({ socket }) => void socket.destroy();

/** Lets requests for figures and health checks through to `handle`; others get 404. */
function figuresOnly(handle: RequestListener): RequestListener {
  return (request, response) => {
    if (figurePaths.test(request.url ?? '')) handle(request, response);
    else sendPlain(response, 404, '404 page not found\n');
  };
}

async function bindClients(
  config: ServerConfig,
  tls: TlsFiles,
  flag: 'listen-client-urls' | 'listen-client-http-urls',
): Promise<ClientListeners> {
  const isForHttp = flag === 'listen-client-http-urls';
  const urls = isForHttp ? config.listenClientHttpUrls : config.listenClientUrls;
  const { connectionsPerAddress: mostPerAddress, headBytes } = config.limits;
  const descriptors = descriptorsMax();
  if (descriptors <= ownDescriptors) {
    throw new ServerError(
      'E_DESCRIPTORS',
      `file descriptor limit[${descriptors}] of etcd process is too low, and should be set higher ` +
        `than ${ownDescriptors} to ensure internal usage: raise it with "ulimit -n"`,
    );
  }
  const limits = {
    most: descriptors - ownDescriptors,
    mostPerAddress,
    headBytes,
    http2: config.enableV3 && !isForHttp,
  };
  try {
    return await ClientListeners.bind(urls.map(listenAddress), limits, tls);
  } catch (error) {
    throw listenError(error, urls, flag);
  }
}

/** For programs that watch over members, and may come where clients may not. */
async function bindFigures(
  { listenMetricsUrls }: ServerConfig,
  tls: TlsFiles,
): Promise<ClientListeners> {
  const limits = { most: figuresConnectionsMax, mostPerAddress: 0, headBytes: 0 };
  try {
    return await ClientListeners.bind(listenMetricsUrls.map(listenAddress), limits, tls);
  } catch (error) {
    throw listenError(error, listenMetricsUrls, 'listen-metrics-urls');
  }
}

async function bindPeers(config: ServerConfig, tls: TlsFiles): Promise<Server[]> {
  try {
    return await bindPeerListeners(config.listenPeerUrls.map(listenAddress), tls);
  } catch (error) {
    throw listenError(error, config.listenPeerUrls, 'listen-peer-urls');
  }
}

const listenRefusals: ReadonlyMap<string, string> = new Map([
  ['EADDRINUSE', 'bind: address already in use. Stop the process that listens there'],
  ['EADDRNOTAVAIL', 'bind: cannot assign requested address. Assign the address to this machine'],
  ['EACCES', 'bind: permission denied. Allow the process to bind this port'],
  ['ENOTFOUND', 'lookup: no such host. Make the host name resolvable'],
]);

function listenError(error: unknown, urls: readonly string[], flag: string): ServerError {
  const { address, port } = error as { readonly address?: string; readonly port?: number };
  const where = address === undefined ? urls.join(',') : `${address}:${port ?? ''}`;
  const code = systemErrorCode(error);
  const why = listenRefusals.get(code ?? '') ?? errorMessage(error);
  const instead = `choose another address with -${flag}`;
  return new ServerError('E_LISTEN', `listen tcp ${where}: ${why}, or ${instead}`, {
    cause: error,
    details: { address: where, errno: code },
  });
}
