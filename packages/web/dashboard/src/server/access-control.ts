// Access control. Requests must carry the token, and must not come from another origin. Any website
// can make a browser send requests to localhost, so writes are accepted only from the dashboard
// itself or from non-browser clients.
import { createHash, timingSafeEqual } from 'node:crypto';
import { checkHostAndOrigin } from '@corral/kit';
import { securityHeaders } from '@corral/validator';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { sendError, sendUsageError } from './errors.js';

const safeMethods = ['GET', 'HEAD'];

export function addAccessControl(
  app: FastifyInstance,
  {
    token,
    hasAnyName: allowsAnyHost = false,
  }: { readonly token: string; readonly hasAnyName?: boolean },
): void {
  const expectedDigest = digest(token);
  // The command that prints the URL with the token. `allowsAnyHost` means that this is the
  // all-in-one container, which has no `corral` CLI.
  const remedy = allowsAnyHost ? 'docker logs CONTAINER' : 'corral open';
  const staleUrlMessage = `this URL does not contain the cluster's current token: run ${remedy} to get the correct URL`;
  const getAdvice = (): string => `use the URL that ${remedy} prints`;
  app.addHook('onRequest', async (request, reply) => {
    reply.headers(securityHeaders);
    const allowedHosts = allowsAnyHost ? [request.hostname] : [];
    const rejection =
      checkHostAndOrigin(request.headers, allowedHosts, getAdvice) ?? checkFetchSite(request);
    if (rejection !== undefined) {
      await sendUsageError(reply, 403, rejection);
      return;
    }
    const [, requestToken = ''] = request.url.split(/[/?]/, 2);
    // Compare digests, which have a fixed length, so that the comparison takes constant time.
    if (timingSafeEqual(digest(requestToken), expectedDigest)) return;
    if (request.headers.accept?.includes('text/html') === true) {
      await reply.code(404).type('text/plain; charset=utf-8').send(`${staleUrlMessage}\n`);
    } else await sendUsageError(reply, 404, staleUrlMessage, [remedy]);
  });
  app.setNotFoundHandler((request, reply) => {
    const path = request.url.replace(/^\/[^/?]*|\?.*/g, '');
    const message = `unknown route ${request.method} ${path}: api/v1/openapi.json lists all routes`;
    return sendUsageError(reply, 404, message);
  });
  app.setErrorHandler((error, _request, reply) => sendError(reply, error));
}

/** Ignores the content type of a request without a body, since many clients set one anyway. */
export function allowEmptyBodies(app: FastifyInstance): void {
  app.addHook('onRequest', ({ headers }, _reply, done) => {
    const { 'content-length': length = '0', 'transfer-encoding': encoding } = headers;
    if (length === '0' && encoding === undefined) delete headers['content-type'];
    done();
  });
}

/**
 * Returns an error message for a cross-origin write. Browsers send `Sec-Fetch-Site` even when they
 * omit `Origin` (see Fetch Metadata).
 */
function checkFetchSite({ method, headers }: FastifyRequest): string | undefined {
  const site = headers['sec-fetch-site'];
  if (safeMethods.includes(method) || site === undefined) return undefined;
  return ['same-origin', 'none'].includes(site)
    ? undefined
    : 'cross-origin requests are not allowed';
}

function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}
