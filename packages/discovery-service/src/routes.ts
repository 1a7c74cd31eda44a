// The routes of discovery.etcd.io, on top of a backing store (github.com/coreos/discovery.etcd.io).
import { randomBytes } from 'node:crypto';
import fastify from 'fastify';
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { errorFields, noSchemaController } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { BackingStore } from './backing-store.js';
import type { ServiceOptions } from './config.js';
import { DiscoveryServiceError } from './errors.js';
import { renderTokenPage } from './token-page.js';
import {
  isMemberId,
  isValidRegistration,
  isSafePathSegment,
  isToken,
  parseSize,
  registryPath,
} from './tokens.js';
import type { Registration } from './tokens.js';

export type AppOptions = Omit<ServiceOptions, 'host'> & {
  readonly store: BackingStore;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Returns the base of the URLs that /new issues. */
  readonly host: (request: FastifyRequest) => string;
};

type TokenParams = { Params: { token: string; machine?: string } };

export function createApp(options: AppOptions): FastifyInstance {
  const { store, strict } = options;
  const counts = new Map<string, number>();
  const countRequest = (route: string, code: number, method: string): void => {
    const key = `endpoint_${route}_requests_total{code="${code}",method="${method.toLowerCase()}"}`;
    counts.set(key, (counts.get(key) ?? 0) + 1);
  };
  const app = fastify({
    schemaController: noSchemaController,
    bodyLimit: 1024 * 1024,
    exposeHeadRoutes: false,
    forceCloseConnections: true,
    ...(options.tls === undefined ? {} : { https: options.tls }),
  }) as unknown as FastifyInstance;
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', { parseAs: 'string' }, (_request, body, done) => done(null, body));
  app.setNotFoundHandler((_request, reply) => notFound(reply));
  app.setErrorHandler((error: FastifyError, request, reply) => {
    // Report a store failure as 503, so that the bootstrapping etcd retries. Other errors carry
    // their own status, such as 413 or 400.
    const code = error instanceof DiscoveryServiceError ? 503 : (error.statusCode ?? 500);
    // Log the route's pattern instead of the path, because the path contains the discovery token.
    const route = request.routeOptions.url;
    if (code === 500) options.logger.error('a request failed', { route, ...errorFields(error) });
    return reply
      .code(code)
      .type('application/json')
      .send(JSON.stringify({ message: error.message }));
  });

  app.all('/', (_request, reply) =>
    reply
      .code(301)
      .header('Location', 'https://coreos.com/docs/cluster-management/setup/cluster-discovery/')
      .send(),
  );
  app.all('/robots.txt', (_request, reply) => reply.send('User-agent: *\nDisallow: /'));
  app.all('/metrics', (_request, reply) => {
    const lines = [...counts].map(([key, value]) => `${key} ${value}`);
    return reply.type('text/plain; version=0.0.4').send(`${lines.join('\n')}\n`);
  });
  app.all('/health', async (request, reply) => {
    const healthy = await checkHealth(store);
    const code = healthy ? 200 : strict ? 400 : 503;
    countRequest('health', code, request.method);
    return reply.code(code).send(healthy ? 'OK' : 'health failed to setupToken\n');
  });
  app.all('/new', async (request, reply) => {
    const result = await createToken(options, request);
    countRequest('new', result.code, request.method);
    if (result.warning !== undefined) reply.header('Warning', `299 - "${result.warning}"`);
    return reply.code(result.code).type('text/plain; charset=utf-8').send(result.text);
  });
  const tokenRouteHandler = async (
    request: FastifyRequest<TokenParams>,
    reply: FastifyReply,
  ): Promise<void> => {
    await handleTokenRequest(store, strict, request, reply);
    countRequest('token', reply.raw.statusCode, request.method);
  };
  for (const path of ['/:token', '/:token/']) {
    app.route<TokenParams>({ method: ['GET', 'PUT'], url: path, handler: tokenRouteHandler });
    rejectMethods(app, path, ['POST', 'HEAD', 'OPTIONS', 'DELETE', 'PATCH']);
  }
  app.route<TokenParams>({
    method: ['GET'],
    url: '/:token/_config/size',
    handler: tokenRouteHandler,
  });
  rejectMethods(app, '/:token/_config/size', ['POST', 'HEAD', 'OPTIONS', 'DELETE', 'PATCH', 'PUT']);
  app.route<TokenParams>({
    method: ['GET', 'PUT', 'DELETE'],
    url: '/:token/:machine',
    handler: tokenRouteHandler,
  });
  rejectMethods(app, '/:token/:machine', ['POST', 'HEAD', 'OPTIONS', 'PATCH']);
  return app;
}

/**
 * Creates a token with the given name. Succeeds if it already exists with the same size, and throws
 * if the size differs.
 */
export async function issueNamedToken(
  store: BackingStore,
  token: string,
  size: number,
): Promise<void> {
  const path = `${registryPath}/${token}/_config/size`;
  const put = await store.request('PUT', `${path}?prevExist=false`, String(size));
  if (put.status === 201) return;
  if (put.status === 404) await store.checkV2Support();
  if (put.status !== 412) {
    throw new DiscoveryServiceError(
      'E_DISCOVERY_STORE',
      `the store at ${store.url} rejected token ${token}: ${put.status} ${put.body.trim()}`,
    );
  }
  const existingSize = parseNode((await store.request('GET', path)).body)?.value;
  if (existingSize === String(size)) return;
  throw new DiscoveryServiceError(
    'E_DISCOVERY_FLAGS',
    `token ${token} exists with size ${existingSize ?? '?'}; it cannot be issued again with size ${size}. ` +
      'Use another name',
  );
}

async function createToken(
  options: AppOptions,
  request: FastifyRequest,
): Promise<{ readonly code: number; readonly text: string; readonly warning?: string }> {
  const { strict, store, host } = options;
  const query = new URLSearchParams(request.url.split('?')[1] ?? '');
  const form = new URLSearchParams(typeof request.body === 'string' ? request.body : '');
  const size = parseSize(form.get('size') ?? query.get('size') ?? undefined, strict);
  if (!size.ok) return { code: 400, text: `${size.message}\n` };
  const token = randomBytes(16).toString('hex');
  const path = `${registryPath}/${token}/_config/size?prevExist=false`;
  const put = await store.request('PUT', path, String(size.size)).catch(() => undefined);
  if (put?.status !== 201) {
    return { code: strict ? 400 : 503, text: 'Unable to generate token\n' };
  }
  const text = `${host(request).replace(/\/+$/, '')}/${token}`;
  if (size.size % 2n !== 0n) return { code: 200, text };
  const warning = `an even size tolerates no more failures than ${size.size - 1n}`;
  return { code: 200, text, warning };
}

async function handleTokenRequest(
  store: BackingStore,
  strict: boolean,
  request: FastifyRequest<TokenParams>,
  reply: FastifyReply,
): Promise<void> {
  const { token, machine } = request.params;
  if (!isToken(token, strict)) {
    await notFound(reply);
    return;
  }
  if (machine !== undefined && !isSafePathSegment(machine)) {
    await notFound(reply);
    return;
  }
  const { method, url } = request;
  const [path = '', query] = url.split(/\?(.*)/s);
  const isSizeRequest = machine === undefined && path.endsWith('/_config/size');
  const accepts = request.headers.accept ?? '';
  if (
    !strict &&
    method === 'GET' &&
    machine === undefined &&
    !isSizeRequest &&
    accepts.includes('text/html')
  ) {
    await sendTokenPage(store, token, reply);
    return;
  }
  const body = typeof request.body === 'string' ? request.body : undefined;
  let forwarded = { query: query === undefined ? '' : `?${query}`, body };
  if (method !== 'GET' && !strict) {
    const validation = await validateWrite(store, { method, token, machine, body });
    if (!validation.ok) {
      await reply.code(validation.code).type('application/json').send(validation.body);
      return;
    }
    forwarded = validation;
  }
  // Build the path from validated parts only, so that no request can reach keys outside its token.
  const subpath = isSizeRequest
    ? '/_config/size'
    : machine === undefined
      ? ''
      : `/${encodeURIComponent(machine)}`;
  reply.hijack();
  const target = `${registryPath}/${token}${subpath}${forwarded.query}`;
  await store.forward({ method, body: forwarded.body }, target, reply.raw);
}

type WriteValidation =
  | { readonly ok: true; readonly query: string; readonly body: string | undefined }
  | { readonly ok: false; readonly code: number; readonly body: string };

/**
 * Validates a member's PUT or DELETE, unless --strict-compat is set. A PUT needs an existing token,
 * a member ID and a value that other members can parse. It is rewritten so that it cannot overwrite
 * a registration. A DELETE may remove only a registration.
 */
async function validateWrite(
  store: BackingStore,
  write: {
    readonly method: string;
    readonly token: string;
    readonly machine: string | undefined;
    readonly body: string | undefined;
  },
): Promise<WriteValidation> {
  const { method, token, machine, body } = write;
  const reject = (code: number, message: string): WriteValidation => ({
    ok: false,
    code,
    body: JSON.stringify({ message }),
  });
  const isMember = machine !== undefined && isMemberId(machine);
  if (method === 'DELETE') {
    if (isMember) return { ok: true, query: '', body: undefined };
    return reject(403, 'only a registration (/TOKEN/MEMBER-ID) can be deleted');
  }
  const size = await store.request('GET', `${registryPath}/${token}/_config/size`);
  if (size.status !== 200) {
    return { ok: false, code: size.status === 404 ? 404 : 503, body: size.body };
  }
  const form = new URLSearchParams(body ?? '');
  const value = form.get('value') ?? '';
  if (!isMember || !isValidRegistration(value)) {
    return reject(
      400,
      'to register, send PUT /TOKEN/MEMBER-ID with value=NAME=PEER-URL[,NAME=PEER-URL]',
    );
  }
  const allowedForm = new URLSearchParams({ value });
  const ttl = form.get('ttl');
  if (ttl !== null) allowedForm.set('ttl', ttl);
  return { ok: true, query: '?prevExist=false', body: allowedForm.toString() };
}

async function sendTokenPage(
  store: BackingStore,
  token: string,
  reply: FastifyReply,
): Promise<void> {
  const size = await readNode(store, `${registryPath}/${token}/_config/size`);
  if (size === undefined) {
    const text =
      '<!doctype html><title>Unknown token</title><p>This token does not exist or has ' +
      'expired. Create a new one: <a href="/new?size=3">/new?size=3</a></p>';
    await reply.code(404).type('text/html; charset=utf-8').send(text);
    return;
  }
  const nodes = (await readNode(store, `${registryPath}/${token}`))?.nodes ?? [];
  const registrations: Registration[] = nodes.map(({ key, value, createdIndex }) => ({
    id: key.slice(key.lastIndexOf('/') + 1),
    value: value ?? '',
    createdIndex: createdIndex ?? 0,
  }));
  const html = renderTokenPage({
    token,
    size: Number(size.value ?? 0),
    registrations,
  });
  await reply.code(200).type('text/html; charset=utf-8').send(html);
}

/** Returns undefined if the key does not exist. Rejects with `DiscoveryServiceError` if the store fails. */
async function readNode(store: BackingStore, path: string): Promise<EtcdNode | undefined> {
  const { status, body } = await store.request('GET', path);
  if (status === 200 || status === 404) return parseNode(body);
  throw new DiscoveryServiceError(
    'E_DISCOVERY_STORE',
    `the store at ${store.url} cannot read the token: ${status} ${body.trim()}`,
  );
}

async function checkHealth(store: BackingStore): Promise<boolean> {
  const token = randomBytes(16).toString('hex');
  const path = `${registryPath}/${token}`;
  try {
    const put = await store.request('PUT', `${path}/_config/size?prevExist=false`, '0');
    const deletion = await store.request('DELETE', `${path}?recursive=true`);
    return put.status === 201 && deletion.status === 200;
  } catch {
    return false;
  }
}

function rejectMethods(
  app: FastifyInstance,
  url: string,
  method: ('POST' | 'HEAD' | 'OPTIONS' | 'DELETE' | 'PATCH' | 'PUT')[],
): void {
  app.route({ method, url, handler: (_request, reply) => reply.code(405).send() });
}

function notFound(reply: FastifyReply): FastifyReply {
  return reply
    .code(404)
    .header('X-Content-Type-Options', 'nosniff')
    .type('text/plain; charset=utf-8')
    .send('404 page not found\n');
}

type EtcdNode = {
  readonly key: string;
  readonly value?: string;
  readonly createdIndex?: number;
  readonly nodes?: readonly EtcdNode[];
};

function parseNode(body: string): EtcdNode | undefined {
  try {
    return (JSON.parse(body) as { readonly node?: EtcdNode }).node;
  } catch {
    return undefined;
  }
}
