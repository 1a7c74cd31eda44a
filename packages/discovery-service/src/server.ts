// Starts the service: the store (embedded, or any etcd), the routes and the listeners.
import { createServer } from 'node:http';
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import { bracketHost, errorMessage, systemErrorCode, acceptRawRequestLines } from '@corral/kit';
import type { AddressInfo } from 'node:net';
import type { Clock, Logger, Prng } from '@corral/kit';
import { startEmbeddedStore } from '@corral/kv-raft';
import { BackingStore } from './backing-store.js';
import type { ServiceOptions } from './config.js';
import { DiscoveryServiceError } from './errors.js';
import { requestOrigin } from './request-origin.js';
import { createApp, issueNamedToken } from './routes.js';
import type { AppOptions } from './routes.js';
import type { FastifyInstance, FastifyRequest } from 'fastify';

export type DiscoveryServiceOptions = ServiceOptions & {
  /** Certificates (PEM) to trust when `etcd` is https. */
  readonly ca?: (() => readonly string[]) | undefined;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  readonly pid: number;
  readonly onFatal: (error: unknown) => void;
};

export type RunningDiscoveryService = {
  readonly url: string;
  /** The URL of the `plain` address, if there is one. */
  readonly plainUrl: string | undefined;
  /**
   * Handles a request that another server has accepted, such as a proxy or a TLS listener that uses
   * the cluster's CA.
   */
  readonly handle: RequestListener;
  issue(token: string, size: number): Promise<void>;
  close(): Promise<void>;
};

/** Rejects with `DiscoveryServiceError`, or with the embedded store's error. */
export async function startDiscoveryService(
  options: DiscoveryServiceOptions,
): Promise<RunningDiscoveryService> {
  const { listen, clock, logger, tokens, tls, ca } = options;
  // The service is idle after a boot, and each tick wakes its process.
  const embedded =
    options.etcd === undefined ? await startEmbeddedStore({ ...options, tickMs: 500 }) : undefined;
  const store = new BackingStore({ url: embedded?.clientUrl ?? options.etcd ?? '', clock, ca });
  const scheme = tls === undefined ? 'http' : 'https';
  let url = `${scheme}://${bracketHost(listen.host)}:${listen.port}`;
  const tokenBaseUrl = (request: FastifyRequest): string =>
    options.host ?? requestOrigin(request.raw);
  let app: FastifyInstance | undefined;
  let plainServer: Server | undefined;
  const close = async (): Promise<void> => {
    plainServer?.closeAllConnections();
    plainServer?.close();
    await app?.close();
    store.close();
    await embedded?.close();
  };
  try {
    app = createAppOrThrow({ ...options, store, host: tokenBaseUrl });
    acceptRawRequestLines(app.server);
    // Create the tokens before listening, because a booting node does not retry if its token is
    // unknown.
    for (const { name, size } of tokens) await issueNamedToken(store, name, size);
    await app
      .listen({ host: listen.host, port: listen.port })
      .catch((error: unknown) => throwListenError(url, '--addr', error));
    const address: AddressInfo | string | undefined = app.addresses()[0];
    if (typeof address === 'object')
      url = `${scheme}://${bracketHost(listen.host)}:${address.port}`;
    if (options.plain !== undefined) plainServer = await listenWithoutTls(app, options.plain);
    // Check the store only after listening, so that a slow store does not block clients.
    if (embedded === undefined && tokens.length === 0) await store.checkV2Support();
  } catch (error) {
    await close();
    throw error;
  }
  const startedApp = app;
  logger.info('discovery service is ready', {
    url,
    store: store.url,
    embedded: embedded !== undefined,
  });
  return {
    url,
    plainUrl: plainServer === undefined ? undefined : plainServerUrl(plainServer),
    handle: (request: IncomingMessage, response: ServerResponse) => {
      startedApp.routing(request, response);
    },
    issue: (token, size) => issueNamedToken(store, token, size),
    close,
  };
}

function throwListenError(url: string, flag: string, error: unknown): never {
  const isInUse = systemErrorCode(error) === 'EADDRINUSE';
  const reason = isInUse
    ? `the address is in use; choose another with ${flag}`
    : errorMessage(error);
  throw new DiscoveryServiceError('E_DISCOVERY_LISTEN', `cannot listen on ${url}: ${reason}`, {
    cause: error,
  });
}

async function listenWithoutTls(
  app: FastifyInstance,
  { host, port }: { readonly host: string; readonly port: number },
): Promise<Server> {
  const server = createServer((request, response) => app.routing(request, response));
  acceptRawRequestLines(server);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen({ host, port }, resolve);
  }).catch((error: unknown) => throwListenError(`http://${host}:${port}`, '--plain-addr', error));
  return server;
}

function plainServerUrl(server: Server): string {
  const { address, port } = server.address() as AddressInfo;
  return `http://${bracketHost(address)}:${port}`;
}

/** Throws `DiscoveryServiceError` with E_DISCOVERY_FLAGS if the certificate and key do not match. */
function createAppOrThrow(options: AppOptions): FastifyInstance {
  try {
    return createApp(options);
  } catch (error) {
    if (options.tls === undefined) throw error;
    throw new DiscoveryServiceError(
      'E_DISCOVERY_FLAGS',
      `cannot serve TLS with this --cert-file and --key-file: ${errorMessage(error)}`,
      { cause: error },
    );
  }
}
