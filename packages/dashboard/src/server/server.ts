// The page, the HTTP API behind it and the validator as one server, below the token of the cluster.
import type { AddressInfo } from 'node:net';
import { bracketHost, noSchemaController, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { buildContentSecurityPolicy, validatorRoutes } from '@corral/validator';
import fastify from 'fastify';
import type { FastifyInstance, RouteOptions } from 'fastify';
import { page } from '#page';
import { failNextRoutes } from './fail-next.js';
import { guard, takeEmptyBodies } from './guard.js';
import { keyRoutes } from './keys.js';
import { logRoutes } from './logs.js';
import { metricRoutes } from './metrics.js';
import { newsRoutes } from './news.js';
import { openapiRoutes } from './openapi.js';
import { orderRoutes } from './orders.js';
import { panelRoutes } from './panels.js';
import { bodyBytesMax } from './refusals.js';
import type { Source } from './source.js';

export type DashboardOptions = {
  readonly source: Source;
  /** Lets in; letters, digits, `-` and `_`. */
  readonly token: string;
  /** Answers by every name, as a container does, whose networks name it. The token alone lets in. */
  readonly hasAnyName?: boolean;
  readonly clock?: Clock;
  /** For programs that read a node's log: that of the person who looks. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
};

export type RunningDashboard = {
  /** With the token, and a slash at its end. */
  readonly url: string;
  close(): Promise<void>;
};

// The page shows the validator within itself.
const policy = buildContentSecurityPolicy(page, ["frame-src 'self'"]);

/** Listens itself. The keeper's child gets its connections otherwise: main.ts. */
export async function startDashboard(
  options: DashboardOptions & { readonly host?: string; readonly port?: number },
): Promise<RunningDashboard> {
  const { token, host = '127.0.0.1', port = 0 } = options;
  const app = dashboardServer(options);
  await app.listen({ host, port });
  const { port: listening } = app.server.address() as AddressInfo;
  return {
    url: `http://${bracketHost(host)}:${listening}/${token}/`,
    close: () => app.close(),
  };
}

/** Ready when its `ready()` has resolved. `onRoute` is told of all that it answers. */
export function dashboardServer(
  options: DashboardOptions,
  onRoute: (route: RouteOptions) => void = () => undefined,
): FastifyInstance {
  const { source, token, clock = systemClock, environment = {} } = options;
  const app = fastify({
    schemaController: noSchemaController,
    forceCloseConnections: true,
    bodyLimit: bodyBytesMax,
    exposeHeadRoutes: false,
  }) as unknown as FastifyInstance;
  // A page of another origin can send text without asking first, but no JSON.
  app.removeContentTypeParser('text/plain');
  app.addHook('onRoute', onRoute);
  guard(app, options);
  takeEmptyBodies(app);
  app.get('/:token', (_request, reply) => reply.redirect(`/${token}/`, 308));
  app.register(
    (below, _options, done) => {
      below.get('/', { prefixTrailingSlash: 'slash' }, (_request, reply) =>
        reply
          .type('text/html; charset=utf-8')
          .header('Content-Security-Policy', policy)
          .send(page.html),
      );
      newsRoutes(below, source, clock);
      orderRoutes(below, source);
      failNextRoutes(below, source);
      keyRoutes(below, source);
      logRoutes(below, { source, clock, environment });
      panelRoutes(below, source, clock);
      metricRoutes(below, source);
      openapiRoutes(below, token);
      below.register(validatorRoutes, { prefix: '/cloud-config' });
      done();
    },
    { prefix: '/:token' },
  );
  return app;
}
