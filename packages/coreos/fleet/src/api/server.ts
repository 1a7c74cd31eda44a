// Serves fleet's HTTP API v1 and Corral's extensions on top of a registry. The caller chooses where
// the server listens, usually on a Unix socket.
import type { ServerResponse } from 'node:http';
import type { Clock, Logger } from '@corral/kit';
import { describeLimit, errorFields, errorMessage, noSchemaController } from '@corral/kit';
import fastify from 'fastify';
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Registry } from '../registry/registry.js';
import { discoveryResource } from './discovery.js';
import { explainResource, reportResources, startResources } from './extensions.js';
import type { UnitReports } from './extensions.js';
import { machineResources } from './machines.js';
import { RecentStops } from './recent-stops.js';
import { errorResponse } from './resource.js';
import type { ApiResponse, ApiRequest, Method, Resource } from './resource.js';
import { SnapshotProvider, isUnavailable } from './snapshot-provider.js';
import { stateResources } from './states.js';
import { unitResources } from './units.js';

export type FleetApiOptions = {
  readonly registry: Pick<
    Registry,
    | 'snapshot'
    | 'createUnit'
    | 'setTargetState'
    | 'startUnit'
    | 'destroyUnit'
    | 'setMachineMetadata'
  >;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly version: string;
  /** The number of items per page. Defaults to 100. */
  readonly pageLimit?: number;
  /** Renders /metrics. If omitted, that path does not exist. */
  readonly metrics?: () => string | Promise<string>;
  /** If omitted, the status and log endpoints do not exist. */
  readonly reports?: UnitReports;
};

export function createFleetApi(options: FleetApiOptions): FastifyInstance {
  const { registry, clock, metrics, reports, pageLimit = 100 } = options;
  const app = createApp(options);
  const snapshots = new SnapshotProvider({ registry, clock });
  const resources = [
    { path: '', methods: {}, unsupportedMethod: errorResponse(405) },
    ...unitResources(registry, snapshots, new RecentStops(clock), pageLimit),
    ...stateResources(snapshots, pageLimit),
    ...machineResources(registry, snapshots, pageLimit),
    discoveryResource,
  ];
  for (const prefix of ['/fleet/v1', '/v1-alpha']) registerResources(app, prefix, resources);
  registerResources(app, '/ext/v1', [
    ...startResources(registry),
    explainResource(snapshots),
    ...(reports === undefined ? [] : reportResources(reports, snapshots)),
  ]);
  app.all('/', (_request, reply) => send(reply, errorResponse(405)));
  if (metrics !== undefined) {
    app.get('/metrics', async (_request, reply) =>
      reply.type('text/plain; version=0.0.4').send(await metrics()),
    );
  }
  return app;
}

/** Creates the API that the daemons of other machines call. It serves only unit status and logs. */
export function createReportsApi(
  options: Pick<FleetApiOptions, 'clock' | 'logger' | 'version'> & {
    readonly registry: Pick<Registry, 'snapshot'>;
    readonly reports: UnitReports;
  },
): FastifyInstance {
  const app = createApp(options);
  registerResources(
    app,
    '/ext/v1',
    reportResources(options.reports, new SnapshotProvider(options)),
  );
  return app;
}

const bodyBytesMax = 1024 * 1024;
const tooLargeMessage = `the request body is larger than the limit of ${describeLimit(bodyBytesMax)}`;

function createApp({
  version,
  logger,
}: Pick<FleetApiOptions, 'version' | 'logger'>): FastifyInstance {
  const app = fastify({
    schemaController: noSchemaController,
    bodyLimit: bodyBytesMax,
    exposeHeadRoutes: false,
    forceCloseConnections: true,
    // Raise the router's limit, so that an overlong unit name reaches the handler and gets a proper
    // validation error.
    routerOptions: { maxParamLength: 16_384 },
    frameworkErrors: (error, _request, reply) =>
      void send(reply, errorResponse(400, error.message)),
  });
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', { parseAs: 'string' }, (_request, body, done) => done(null, body));
  app.addHook('onRequest', (_request, reply, done) => {
    reply.header('Server', `fleetd/${version}`);
    done();
  });
  app.setNotFoundHandler((_request, reply) => send(reply, errorResponse(404)));
  app.setErrorHandler((error: FastifyError, request, reply) => {
    if (error.statusCode === 413) return send(reply, errorResponse(413, tooLargeMessage));
    if (error.statusCode !== undefined && error.statusCode < 500) {
      return send(reply, errorResponse(error.statusCode, error.message));
    }
    const { method, url } = request;
    logger.warn('could not handle a request', { method, url, ...errorFields(error) });
    if (!isUnavailable(error)) return send(reply, errorResponse(500));
    const reason = errorMessage(error);
    return send(
      reply,
      errorResponse(503, `fleet server unable to communicate with etcd: ${reason}`),
    );
  });
  return app;
}

function registerResources(
  app: FastifyInstance,
  prefix: string,
  resources: readonly Resource[],
): void {
  for (const { path, methods, unsupportedMethod } of resources) {
    app.all(`${prefix}${path}`, async (request, reply) => {
      const handler = methods[request.method as Method];
      // Respond with 404 to an empty unit name, which the router produces for a path with a trailing slash.
      if ((request.params as { unit?: string }).unit === '') return send(reply, errorResponse(404));
      return send(
        reply,
        handler === undefined ? unsupportedMethod : await handler(toApiRequest(request, reply)),
      );
    });
  }
}

function toApiRequest(request: FastifyRequest, reply: FastifyReply): ApiRequest {
  const { params, body, headers, raw } = request;
  return {
    unit: (params as { readonly unit?: string }).unit ?? '',
    query: new URLSearchParams(request.url.split(/\?(.*)/s)[1] ?? ''),
    body: typeof body === 'string' ? body : '',
    contentTypes: raw.headersDistinct['content-type'] ?? [],
    acceptsStale: /\bmax-stale\b/.test(headers['cache-control'] ?? ''),
    signal: abortOnClose(reply.raw),
  };
}

function abortOnClose(response: ServerResponse): AbortSignal {
  const controller = new AbortController();
  response.once('close', () => controller.abort());
  return controller.signal;
}

function send(
  reply: FastifyReply,
  { status, json, text, headers = {} }: ApiResponse,
): FastifyReply {
  reply.code(status).headers(headers);
  if (text !== undefined) return reply.type('text/plain; charset=utf-8').send(text);
  if (json === undefined) return reply.send();
  // Send a Buffer, because for a string Fastify would add a charset to Content-Type, and the
  // original fleet sends none.
  return reply.type('application/json').send(Buffer.from(JSON.stringify(json)));
}
