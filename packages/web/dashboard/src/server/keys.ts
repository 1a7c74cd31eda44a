// Proxies v2 and v3 key requests to a member. Request and response bodies pass through unchanged.
import { request as httpRequest } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { isCentral } from '@corral/cluster/status';
import { ClusterError, errorMessage, systemErrorCode } from '@corral/kit';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { ClusterSource } from './cluster-source.js';

const forwardedHeaders = [
  'accept',
  'authorization',
  'content-length',
  'content-type',
  'transfer-encoding',
];
/** These headers apply to a single connection, so they are not copied from the member's response. */
const hopByHopHeaders = ['connection', 'keep-alive', 'transfer-encoding'];

export function keyRoutes(app: FastifyInstance, source: ClusterSource): void {
  app.register((scope, _options, done) => {
    // Leave the body unparsed, so that it can be streamed to the member.
    scope.removeAllContentTypeParsers();
    scope.addContentTypeParser('*', (_request, _body, onParsed) => onParsed(null));
    const proxyTo = (root: string) => (request: FastifyRequest, reply: FastifyReply) =>
      forward(source, root, request, reply);
    const method = ['GET', 'PUT', 'POST', 'DELETE'];
    scope.route({ method, url: '/api/v1/keys', handler: proxyTo('/v2/keys') });
    scope.route({ method, url: '/api/v1/keys/*', handler: proxyTo('/v2/keys') });
    scope.post('/api/v1/v3/kv/*', proxyTo('/v3/kv'));
    scope.post('/api/v1/v3/watch', proxyTo('/v3/watch'));
    done();
  });
}

async function forward(
  source: ClusterSource,
  root: string,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const path = request.url.replace(/^\/[^/]*\/api\/v1\/(keys|v3\/kv|v3\/watch)/, root);
  // Reject a path in which `..` escapes from the keys API.
  if (!new URL(path, 'http://store').pathname.startsWith(root)) {
    reply.callNotFound();
    return reply;
  }
  const response = await sendToFirstReachable(
    await listEndpoints(source),
    path,
    request.raw,
    reply,
  );
  const { statusCode = 502, headers } = response;
  reply.hijack();
  for (const [name, value] of Object.entries({ ...reply.getHeaders(), ...headers })) {
    if (value !== undefined && !hopByHopHeaders.includes(name)) reply.raw.setHeader(name, value);
  }
  reply.raw.writeHead(statusCode);
  // Send the headers now, so that a watcher learns its starting index before the first event.
  reply.raw.flushHeaders();
  response.on('error', () => reply.raw.destroy());
  response.pipe(reply.raw);
  return reply;
}

/**
 * Returns the client URLs of the running nodes, best first: the leader (which need not forward
 * requests), then the other members, then the workers' proxies.
 */
async function listEndpoints(source: ClusterSource): Promise<readonly string[]> {
  const { nodes, leader } = await source.status({ units: false });
  const priority = (node: (typeof nodes)[number]): number =>
    node.name === leader ? 0 : isCentral(node) ? 1 : 2;
  const running = nodes.filter(({ state, removed }) => state === 'running' && removed !== true);
  return running
    .sort((a, b) => priority(a) - priority(b))
    .flatMap(({ clientUrls }) => clientUrls.find((url) => url.startsWith('http:')) ?? []);
}

/**
 * Tries the endpoints in order, but moves on only after "connection refused". After any other
 * error, the member may already have applied the request.
 */
async function sendToFirstReachable(
  endpoints: readonly string[],
  path: string,
  raw: IncomingMessage,
  reply: FastifyReply,
): Promise<IncomingMessage> {
  let reason = 'no running node serves etcd over plain HTTP';
  for (const endpoint of endpoints) {
    try {
      return await sendToEndpoint(`${endpoint}${path}`, raw, reply);
    } catch (error) {
      reason = `${endpoint}: ${errorMessage(error)}`;
      if (systemErrorCode(error) !== 'ECONNREFUSED') break;
    }
  }
  throw new ClusterError('E_NO_QUORUM', `no etcd member is responding: ${reason}`, {
    remedies: ['corral status  # shows which nodes are unavailable'],
  });
}

function sendToEndpoint(
  url: string,
  raw: IncomingMessage,
  reply: FastifyReply,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const headers = Object.fromEntries(
      Object.entries(raw.headers).filter(([name]) => forwardedHeaders.includes(name)),
    );
    const upstreamRequest = httpRequest(
      url,
      { method: raw.method, headers, agent: false },
      resolve,
    );
    upstreamRequest.on('error', reject);
    reply.raw.once('close', () => upstreamRequest.destroy());
    // Do not consume the body until a connection is established, so that it is still available for
    // the next endpoint.
    upstreamRequest.on('socket', (socket) =>
      socket.once('connect', () => raw.pipe(upstreamRequest)),
    );
  });
}
