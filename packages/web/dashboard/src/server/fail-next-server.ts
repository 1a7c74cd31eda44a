// Serves a cluster's HTTP API on a second port, for use with a separate fault proxy. The
// `fail-next` routes control that proxy instead of the one in front of the members. All other
// requests are forwarded to the dashboard.
import { request as httpRequest } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline } from 'node:stream';
import type { RequestFaultSpec } from '@corral/cluster';
import { noSchemaController } from '@corral/kit';
import fastify from 'fastify';
import type { FastifyInstance } from 'fastify';
import { failNextRoutes } from './fail-next.js';
import { addAccessControl, allowEmptyBodies } from './access-control.js';
import { bodyBytesMax } from './errors.js';
import type { ClusterSource } from './cluster-source.js';

/** Starts the server, and returns the URL that clients should use instead of the dashboard's. */
export async function startFailNextServer(options: {
  /** The URL of the cluster's dashboard, including the token. */
  readonly page: string;
  /** The client for the fault proxy that the `fail-next` routes control. */
  readonly requests: ClusterSource['requests'];
  readonly kinds: readonly RequestFaultSpec['kind'][];
}): Promise<{ readonly url: string; close(): Promise<void> }> {
  const { requests, kinds } = options;
  const dashboardUrl = new URL(options.page);
  const token = dashboardUrl.pathname.replaceAll('/', '');
  const settings = {
    schemaController: noSchemaController,
    forceCloseConnections: true,
    bodyLimit: bodyBytesMax,
  };
  const app = fastify(settings) as unknown as FastifyInstance;
  addAccessControl(app, { token });
  allowEmptyBodies(app);
  app.addHook('onRequest', (request, reply, done) => {
    if (request.is404) {
      const { method, url: path, headers } = request.raw;
      const upstreamRequest = httpRequest(
        dashboardUrl,
        { method, path, headers, agent: false },
        (response) => {
          reply.raw.writeHead(response.statusCode ?? 0, response.headers).flushHeaders();
          pipeline(response, reply.raw, () => undefined);
        },
      );
      upstreamRequest.on('error', () => reply.raw.destroy());
      request.raw.pipe(upstreamRequest);
      reply.hijack();
    }
    done();
  });
  app.register(
    (scope, _options, done) => {
      failNextRoutes(scope, { requests }, kinds);
      done();
    },
    { prefix: '/:token' },
  );
  await app.listen({ host: '127.0.0.1', port: 0 });
  const { port } = app.server.address() as AddressInfo;
  return { url: `http://127.0.0.1:${port}/${token}/`, close: () => app.close() };
}
