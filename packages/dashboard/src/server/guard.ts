// Lets in those who know the token, and no page of another origin. Any page that a browser shows may send
// requests to this machine, so a POST must come from our own page or from no page at all.
import { createHash, timingSafeEqual } from 'node:crypto';
import { checkHostAndOrigin } from '@corral/kit';
import { securityHeaders } from '@corral/validator';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { refuse, refuseRequest } from './refusals.js';

const reading = ['GET', 'HEAD'];

export function guard(
  app: FastifyInstance,
  { token, hasAnyName = false }: { readonly token: string; readonly hasAnyName?: boolean },
): void {
  const expected = digest(token);
  // Prints the address with the token. A container has a page alone, and no commands.
  const remedy = hasAnyName ? 'docker logs CONTAINER' : 'corral open';
  const lost = `this URL does not contain the cluster's current token: run ${remedy} to get the correct URL`;
  const cure = (): string => `use the URL that ${remedy} prints`;
  app.addHook('onRequest', async (request, reply) => {
    reply.headers(securityHeaders);
    const names = hasAnyName ? [request.hostname] : [];
    const foreign = checkHostAndOrigin(request.headers, names, cure) ?? foreignWrite(request);
    if (foreign !== undefined) {
      await refuseRequest(reply, 403, foreign);
      return;
    }
    const [, given = ''] = request.url.split(/[/?]/, 2);
    // Digests have one length, and the comparison takes one time.
    if (timingSafeEqual(digest(given), expected)) return;
    if (request.headers.accept?.includes('text/html') === true) {
      await reply.code(404).type('text/plain; charset=utf-8').send(`${lost}\n`);
    } else await refuseRequest(reply, 404, lost, [remedy]);
  });
  app.setNotFoundHandler((request, reply) => {
    const path = request.url.replace(/^\/[^/?]*|\?.*/g, '');
    const message = `unknown route ${request.method} ${path}: api/v1/openapi.json lists all routes`;
    return refuseRequest(reply, 404, message);
  });
  app.setErrorHandler((error, _request, reply) => refuse(reply, error));
}

/** Many clients name a content type for a request without a body. */
export function takeEmptyBodies(app: FastifyInstance): void {
  app.addHook('onRequest', ({ headers }, _reply, done) => {
    const { 'content-length': length = '0', 'transfer-encoding': encoding } = headers;
    if (length === '0' && encoding === undefined) delete headers['content-type'];
    done();
  });
}

/** Browsers say where a request comes from, also where they leave out its origin. (Fetch Metadata) */
function foreignWrite({ method, headers }: FastifyRequest): string | undefined {
  const site = headers['sec-fetch-site'];
  if (reading.includes(method) || site === undefined) return undefined;
  return ['same-origin', 'none'].includes(site)
    ? undefined
    : 'cross-origin requests are not allowed';
}

function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
