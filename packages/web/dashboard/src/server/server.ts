// The server for the dashboard, its HTTP API and the cloud-config validator. All routes are under
// the cluster's access token.
import type { AddressInfo } from 'node:net';
import { bracketHost, noSchemaController, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { buildContentSecurityPolicy, validatorRoutes } from '@corral/validator';
import fastify from 'fastify';
import type { FastifyInstance, RouteOptions } from 'fastify';
import { page } from '#page';
import { failNextRoutes } from './fail-next.js';
import { addAccessControl, allowEmptyBodies } from './access-control.js';
import { keyRoutes } from './keys.js';
import { logRoutes } from './logs.js';
import { metricRoutes } from './metrics.js';
import { statusRoutes } from './status.js';
import { openapiRoutes } from './openapi.js';
import { actionRoutes } from './actions.js';
import { panelRoutes } from './panels.js';
import { raftRoutes } from './raft.js';
import { bodyBytesMax } from './errors.js';
import type { ClusterSource } from './cluster-source.js';

type DashboardOptions = {
  readonly source: ClusterSource;
  /** The access token, which may contain letters, digits, `-` and `_`. */
  readonly token: string;
  /**
   * Accept any Host header. The token and the origin are still checked. A container needs this,
   * because it can be reached under any hostname that its networks assign.
   */
  readonly hasAnyName?: boolean;
  readonly clock?: Clock;
  /**
   * The environment variables for the subprocesses that read node logs. Pass those of the user who
   * opens the dashboard.
   */
  readonly environment?: Readonly<Record<string, string | undefined>>;
};

export type RunningDashboard = {
  /** The dashboard's URL, including the token and a trailing slash. */
  readonly url: string;
  close(): Promise<void>;
};

// The dashboard embeds the validator in an iframe.
const contentSecurityPolicy = buildContentSecurityPolicy(page, ["frame-src 'self'"]);

/** Listens on its own socket, unlike main.ts, which gets its connections from the daemon over IPC. */
export async function startDashboard(
  options: DashboardOptions & { readonly host?: string; readonly port?: number },
): Promise<RunningDashboard> {
  const { token, host = '127.0.0.1', port = 0 } = options;
  const app = createDashboardServer(options);
  await app.listen({ host, port });
  const { port: boundPort } = app.server.address() as AddressInfo;
  return {
    url: `http://${bracketHost(host)}:${boundPort}/${token}/`,
    close: () => app.close(),
  };
}

/** Does not listen. The server can handle requests once its `ready()` resolves. */
export function createDashboardServer(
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
  // Reject text/plain bodies, because another origin can send them without a CORS preflight. JSON
  // bodies always need one.
  app.removeContentTypeParser('text/plain');
  app.addHook('onRoute', onRoute);
  addAccessControl(app, options);
  allowEmptyBodies(app);
  app.get('/:token', (_request, reply) => reply.redirect(`/${token}/`, 308));
  app.register(
    (scope, _options, done) => {
      scope.get('/', { prefixTrailingSlash: 'slash' }, (_request, reply) =>
        reply
          .type('text/html; charset=utf-8')
          .header('Content-Security-Policy', contentSecurityPolicy)
          .send(page.html),
      );
      statusRoutes(scope, source, clock);
      actionRoutes(scope, source);
      failNextRoutes(scope, source);
      keyRoutes(scope, source);
      logRoutes(scope, { source, clock, environment });
      panelRoutes(scope, source, clock);
      metricRoutes(scope, source);
      raftRoutes(scope, source);
      openapiRoutes(scope, token);
      scope.register(validatorRoutes, { prefix: '/cloud-config' });
      done();
    },
    { prefix: '/:token' },
  );
  return app;
}
