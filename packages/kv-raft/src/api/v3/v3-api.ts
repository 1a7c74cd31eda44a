// Assembles a member's v3 API, which is served over gRPC and through the JSON gateway.
import { serveGrpc } from '@corral/grpc';
import type {
  GrpcConnection,
  GrpcOptions,
  HttpHandler,
  HttpResponse,
  HttpRequest,
} from '@corral/grpc';
import { createMemoryConnection, errorFields } from '@corral/kit';
import type { Clock, Logger, Prng } from '@corral/kit';
import { request as httpRequest } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { PasswordHasher } from '../../auth/hasher.js';
import { PasswordVerifier } from '../../auth/passwords.js';
import type { Backend } from '../../member/common/backend.js';
import type { V3Service } from '../v2/http/v3-service.js';
import type { FailoverMode } from '../../config/failover.js';
import type { V3Settings } from '../../config/v3-settings.js';
import { AutoCompactor, compactionTargetOf } from './auto-compaction.js';
import { createCallTable } from './call-table.js';
import { Admission } from './calls/admission.js';
import { JwtProvider } from './calls/jwt.js';
import { CallMetrics } from './call-metrics.js';
import { healthMethods } from './grpc-health.js';
import { createGateway, rejectWhileDraining } from './gateway.js';
import { grpcServices } from './grpc-services.js';
import { JsonBodyWriter } from './json-body-writer.js';
import { MessageEncoder } from './message-encoder.js';
import { HealthChecker } from './health.js';
import { LeaseManager } from './calls/lease-manager.js';
import { createSlowRequestLogger } from './calls/store-durations.js';
import { renderFeatures, renderStoreMetrics } from './store-metrics.js';
import { alarmName } from './machine/alarms.js';
import { V3RootGate } from './root-gate.js';
import { V3Machine } from './machine/v3-machine.js';
import type { V3MachineOptions } from './machine/v3-machine.js';
import { V3Member } from './calls/v3-member.js';
import { WatchRegistry } from './calls/watches.js';

/** Headroom above the request size limit, because a message can be larger than the log entry it produces. */
const grpcOverheadBytes = 512 * 1024;

type V3ApiOptions = {
  readonly backend: Backend;
  readonly machine: V3Machine;
  /** Undefined if simple tokens are used instead. */
  readonly jwtProvider: JwtProvider | undefined;
  readonly settings: V3Settings;
  readonly electionMs: number;
  /** The password hasher. The API does not close it, because it may be shared. */
  readonly hasher: PasswordHasher;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
};

/**
 * Creates the v3 state machine and a factory for the API. The API cannot be created yet, because it
 * needs the member, and the member needs the state machine.
 */
export function createV3Components(
  options: Omit<V3ApiOptions, 'backend' | 'machine' | 'jwtProvider'> &
    Pick<V3MachineOptions, 'defer'>,
): { readonly machine: V3Machine; readonly makeApi: (backend: Backend) => V3Api } {
  const { clock, logger, settings } = options;
  const machine = new V3Machine({ ...options, ...settings.auth });
  const { webTokens: jwtSettings } = settings.auth;
  if (jwtSettings !== undefined && jwtSettings.unknown.length > 0) {
    logger.warn(`unknown JWT options: ${jwtSettings.unknown.join(', ')}`);
  }
  const jwtProvider = jwtSettings && new JwtProvider(jwtSettings, clock);
  return {
    machine,
    makeApi: (backend) => new V3Api({ backend, machine, jwtProvider, ...options }),
  };
}

export class V3Api implements V3Service {
  readonly routes: V3Service['routes'];
  readonly #grpcOptions: GrpcOptions;
  readonly #connections = new Set<GrpcConnection>();
  readonly #leaseManager: LeaseManager;
  readonly #watches: WatchRegistry;
  readonly #admission: Admission;
  readonly #machine: V3Machine;
  readonly #createCompactor: () => AutoCompactor | undefined;
  #compactor: AutoCompactor | undefined;
  readonly #failover: FailoverMode;
  readonly #metrics: CallMetrics;
  #isShuttingDown = false;

  constructor(options: V3ApiOptions) {
    const { backend, machine, jwtProvider, settings } = options;
    const { electionMs, hasher, clock, prng, logger } = options;
    const { limits, compaction, grpc, auth } = settings;
    const passwords = new PasswordVerifier(hasher, () => machine.auth.revision, auth.bcryptCost);
    this.#machine = machine;
    this.#failover = backend.failover;
    const metrics = new CallMetrics(settings.timesCalls ? clock : undefined);
    this.#metrics = metrics;
    const member = new V3Member(backend, machine, clock, limits, jwtProvider);
    member.durations.onSlow = createSlowRequestLogger(logger, clock);
    this.#createCompactor = () =>
      compaction && new AutoCompactor(compactionTargetOf(member), compaction, clock, logger);
    this.#leaseManager = new LeaseManager(member, clock, electionMs);
    this.#watches = new WatchRegistry(member, clock, 3 * electionMs);
    const [leaseManager, watches] = [this.#leaseManager, this.#watches];
    const calls = createCallTable({
      member,
      watches,
      leaseManager,
      passwords,
      jwtProvider,
      prng,
      electionMs,
    });
    const admission = new Admission(member, clock, electionMs);
    this.#admission = admission;
    const onError = (error: unknown, path: string): void => {
      logger.error('a call failed', { call: path, ...errorFields(error) });
    };
    const health = healthMethods((client) => this.#watches.register(client));
    const messageBytesMax = member.limits.requestBytes + grpcOverheadBytes;
    const encoder = new MessageEncoder(machine.scheduler);
    this.#grpcOptions = {
      ...grpc,
      observe: metrics.observe,
      services: grpcServices({ calls, admission, encoder, onError }, health),
      clock,
      onError,
      messageBytesMax,
    };
    const healthChecks = new HealthChecker(member);
    this.routes = {
      gateway: settings.gateway
        ? createGateway(
            { calls, admission },
            new JsonBodyWriter(machine.scheduler),
            onError,
            messageBytesMax,
            metrics.observe,
          )
        : undefined,
      turnAway: (response, path) => settings.gateway && rejectWhileDraining(response, path),
      health: (path, query) => healthChecks.handle(path, query),
      root: new V3RootGate(machine.auth, passwords),
      alarms: () =>
        machine.alarms.all.map(({ memberId, alarm }) => ({
          memberId: memberId.toString(16),
          alarm: alarmName(alarm),
        })),
      metrics: () => [
        ...renderStoreMetrics(member, this.#watches.stats),
        ...renderFeatures(settings.features),
        ...healthChecks.render(),
        ...metrics.render(),
      ],
    };
  }

  /** Takes over a new HTTP/2 connection and serves gRPC on it. */
  readonly take: V3Service['take'] = (socket, firstBytes, toNode) => {
    if (this.#isShuttingDown) {
      // Refuse the connection, so that the client tries another member. Clients reconnect at once,
      // and would otherwise delay the shutdown.
      socket.destroy();
      return;
    }
    // Forward non-gRPC requests to Node's HTTP/1.1 server, which accepts any duplex stream as a connection.
    // Such requests arrive over HTTP/2 only with TLS.
    const http: HttpHandler = (request) =>
      forwardToHttp1(request, (connection) => void Reflect.apply(toNode, undefined, [connection]));
    // Do not limit the rate of pings over TLS, because etcd then uses Go's HTTP server, which has no such
    // limit.
    const tlsOptions = 'encrypted' in socket ? { http, pingIntervalMinMs: 0 } : {};
    const connection = serveGrpc(socket, firstBytes, { ...this.#grpcOptions, ...tlsOptions });
    this.#connections.add(connection);
    socket.once('close', () => this.#connections.delete(connection));
  };

  start(): void {
    // Discard the tokens that were replayed from the log, which may have expired long ago.
    this.#machine.tokens.clear();
    // The compactor starts only now, because a revision sampled during the log replay would be stale.
    if (!this.#isShuttingDown) this.#compactor = this.#createCompactor();
  }

  /** The number of open connections plus unfinished calls. */
  get pending(): number {
    return this.#connections.size + this.#metrics.activeCount;
  }

  /** Starts a graceful shutdown: refuses new connections, and tells connected clients to move to another member. */
  retire(): void {
    this.#isShuttingDown = true;
    for (const connection of this.#connections) void connection.drain();
  }

  drain(): void {
    this.#isShuttingDown = true;
    this.#leaseManager.close();
    this.#compactor?.close();
    this.#watches.close();
    this.#admission.close();
    for (const connection of this.#connections) this.#closeConnection(connection);
  }

  /**
   * In the 'etcd' failover mode, closes the connection abruptly, as etcd does when it stops.
   * Otherwise drains it.
   */
  #closeConnection(connection: GrpcConnection): void {
    if (this.#failover === 'etcd') connection.close();
    else void connection.drain();
  }
}

/** Headers that are specific to an HTTP/1.1 connection. */
const hopByHopHeaders = new Set(['connection', 'keep-alive', 'transfer-encoding']);

/**
 * Forwards a non-gRPC HTTP/2 request to Node's HTTP/1.1 server, so that both protocols have the
 * same routes. For example, curl sends such requests over TLS. `connect` passes an in-memory
 * connection to the HTTP/1.1 server.
 */
async function forwardToHttp1(
  { method, path, authority, headers, body, signal }: HttpRequest,
  connect: (connection: Duplex) => void,
): Promise<HttpResponse> {
  const [clientSide, serverSide] = createMemoryConnection();
  connect(serverSide);
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const request = httpRequest({
      createConnection: () => clientSide,
      method,
      path,
      headers: { ...Object.fromEntries(headers), host: authority, connection: 'close' },
      signal,
    });
    request.on('response', resolve);
    request.on('error', reject);
    request.end(body);
  });
  const responseHeaders = Object.entries(response.headers).flatMap(([name, value]) =>
    hopByHopHeaders.has(name) || value === undefined ? [] : [[name, String(value)] as const],
  );
  return {
    status: response.statusCode ?? 500,
    headers: Object.fromEntries(responseHeaders),
    body: response,
  };
}
