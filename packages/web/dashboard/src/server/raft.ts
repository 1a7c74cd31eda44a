// Serves the page of the cluster's Raft trace, which the Raft view embeds.
import { collectRaftTrace, explainMissingRaftTrace } from '@corral/cluster';
import { renderTracePage } from '@corral/raft/trace';
import type { FastifyInstance } from 'fastify';
import type { ClusterSource } from './cluster-source.js';

/** The page has inline styles, but no script. */
const contentSecurityPolicy =
  "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'; frame-ancestors 'self'";

export function raftRoutes(app: FastifyInstance, source: ClusterSource): void {
  app.get('/raft', async (_request, reply) => {
    reply.header('Content-Security-Policy', contentSecurityPolicy);
    const reason = explainMissingRaftTrace(source.plan);
    if (reason !== undefined) return reply.type('text/plain; charset=utf-8').send(reason);
    const page = renderTracePage(await collectRaftTrace(source));
    return reply.type('text/html; charset=utf-8').send(page);
  });
}
