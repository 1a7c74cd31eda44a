// Builds an HTTP API on its first request. Most machines never get one, and loading fastify would be
// a large part of their fleetd's startup time and memory.
import type { RequestListener } from 'node:http';
import type { Logger } from '@corral/kit';
import { errorFields } from '@corral/kit';
import type { FastifyInstance } from 'fastify';
import type * as server from './server.js';

export function createLazyApi(
  create: (factories: typeof server) => FastifyInstance,
  logger: Logger,
): RequestListener {
  let loading: Promise<RequestListener> | undefined;
  const load = async (): Promise<RequestListener> => {
    const app = create(await import('./server.js'));
    await app.ready();
    return (request, response) => app.routing(request, response);
  };
  return (request, response) => {
    (loading ??= load()).then(
      (route) => route(request, response),
      (error: unknown) => {
        loading = undefined;
        logger.error('cannot load the API; restart fleetd', errorFields(error));
        response.writeHead(500).end();
      },
    );
  };
}
