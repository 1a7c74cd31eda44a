// Proxies v2 and v3 key requests to a member. Requests and responses pass through unchanged.
import { request as httpRequest } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { ClusterError, errorMessage, systemErrorCode } from '@corral/kit';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import type { Source } from './source.js';

/** The only request headers that a member needs. */
const sent = ['accept', 'authorization', 'content-length', 'content-type', 'transfer-encoding'];
/** Hop-by-hop headers, which apply to a single connection and are not forwarded. */
const ownHeaders = ['connection', 'keep-alive', 'transfer-encoding'];

export function keyRoutes(app: FastifyInstance, source: Source): void {
  app.register((keys, _options, done) => {
    // Leave the body unparsed, so that it can be streamed to the member.
    keys.removeAllContentTypeParsers();
    keys.addContentTypeParser('*', (_request, _body, end) => end(null));
    const to = (root: string) => (request: FastifyRequest, reply: FastifyReply) =>
      forward(source, root, request, reply);
    const method = ['GET', 'PUT', 'POST', 'DELETE'];
    keys.route({ method, url: '/api/v1/keys', handler: to('/v2/keys') });
    keys.route({ method, url: '/api/v1/keys/*', handler: to('/v2/keys') });
    keys.post('/api/v1/v3/kv/*', to('/v3/kv'));
    keys.post('/api/v1/v3/watch', to('/v3/watch'));
    done();
  });
}

async function forward(
  source: Source,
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
  const answer = await askFirst(await storesOf(source), path, request.raw, reply);
  const { statusCode = 502, headers } = answer;
  reply.hijack();
  for (const [name, value] of Object.entries({ ...reply.getHeaders(), ...headers })) {
    if (value !== undefined && !ownHeaders.includes(name)) reply.raw.setHeader(name, value);
  }
  reply.raw.writeHead(statusCode);
  // Send the headers now, so that a watcher learns its starting index before the first event.
  reply.raw.flushHeaders();
  answer.on('error', () => reply.raw.destroy());
  answer.pipe(reply.raw);
  return reply;
}

/**
 * Returns the client URLs of the running nodes. The leader comes first, because it needs no other
 * member to respond, and the workers' proxies come last.
 */
async function storesOf(source: Source): Promise<readonly string[]> {
  const { nodes, leader } = await source.status({ units: false });
  const rank = ({ name, role }: (typeof nodes)[number]): number =>
    name === leader ? 0 : role === 'central' ? 1 : 2;
  const running = nodes.filter(({ state }) => state === 'running');
  return running
    .sort((a, b) => rank(a) - rank(b))
    .flatMap(({ clientUrls }) => clientUrls.find((url) => url.startsWith('http:')) ?? []);
}

/**
 * Tries the endpoints in order, but moves on only after "connection refused". After any other
 * error, the member may already have applied the request.
 */
async function askFirst(
  stores: readonly string[],
  path: string,
  raw: IncomingMessage,
  reply: FastifyReply,
): Promise<IncomingMessage> {
  let why = 'no running node serves etcd over plain HTTP';
  for (const store of stores) {
    try {
      return await askStore(`${store}${path}`, raw, reply);
    } catch (error) {
      why = `${store}: ${errorMessage(error)}`;
      if (systemErrorCode(error) !== 'ECONNREFUSED') break;
    }
  }
  throw new ClusterError('E_NO_QUORUM', `no etcd member is responding: ${why}`, {
    remedies: ['corral status  # shows which nodes are unavailable'],
  });
}

function askStore(
  url: string,
  raw: IncomingMessage,
  reply: FastifyReply,
): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const headers = Object.fromEntries(
      Object.entries(raw.headers).filter(([name]) => sent.includes(name)),
    );
    const asked = httpRequest(url, { method: raw.method, headers, agent: false }, resolve);
    asked.on('error', reject);
    reply.raw.once('close', () => asked.destroy());
    // Do not consume the body until a connection is established, so that it is still available for
    // the next endpoint.
    asked.on('socket', (socket) => socket.once('connect', () => raw.pipe(asked)));
  });
}
