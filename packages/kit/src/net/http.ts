// An HTTP client for external services. It supports TLS, redirects and proxies (absolute form for
// http, CONNECT for https).
import type * as dns from 'node:dns';
import type * as http from 'node:http';
import type {
  ClientRequest,
  IncomingHttpHeaders,
  IncomingMessage,
  RequestOptions,
} from 'node:http';
import type * as https from 'node:https';
import type { LookupFunction, Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import { createSecureContext } from 'node:tls';
import type { SecureContext } from 'node:tls';
import { TooLargeError } from '../files/read-limited.js';
import { withoutPassword } from '../text/format.js';
import type { DialMap } from './dial.js';
import { serverIdentityOptions, unbracketHost } from './hosts.js';
import { createHttpsAgent } from './https-agent.js';

export type HttpOptions = {
  readonly dialMap: DialMap;
  /** Returns the certificates to trust for https. Called only once. */
  readonly trusted: () => readonly string[];
  /** Returns the proxy to use for a target, as host:port or a URL, optionally with a user and password. */
  readonly proxyFor: (target: URL) => string | undefined;
  /** Text for error messages: the name of the service, and the setting that configures the proxy. */
  readonly words: { readonly service: string; readonly proxySetting: string };
};

type HttpRequest = {
  readonly method: 'GET' | 'PUT' | 'DELETE';
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** The size limit for the response body. A larger body is an error. */
  readonly bytesMax: number;
};

export type HttpResponse = {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
};

/**
 * The client's options, plus Node's HTTP and DNS functions. The modules are loaded on first use,
 * because most programs that start at boot never send a request.
 */
type HttpContext = HttpOptions & {
  readonly httpRequest: typeof http.request;
  readonly httpsRequest: typeof https.request;
  readonly lookup: typeof dns.lookup;
};

async function loadHttpContext(options: HttpOptions): Promise<HttpContext> {
  const [httpModule, httpsModule, dnsModule] = await Promise.all([
    import('node:http'),
    import('node:https'),
    import('node:dns'),
  ]);
  const { lookup } = dnsModule;
  return { ...options, httpRequest: httpModule.request, httpsRequest: httpsModule.request, lookup };
}

/**
 * Caches the TLS context for each `trusted` function. A context is costly to build, because it
 * holds more than a hundred certificates.
 */
const secureContexts = new WeakMap<() => readonly string[], SecureContext>();

const redirectsMax = 10;

/** Sends a request and follows redirects. Rejects with the system error or the abort reason. */
export async function sendHttpRequest(
  httpOptions: HttpOptions,
  request: HttpRequest,
): Promise<HttpResponse> {
  const context = await loadHttpContext(httpOptions);
  let { url } = request;
  for (let hop = 0; hop <= redirectsMax; hop += 1) {
    const response = await openRequest(context, { ...request, url }, hop > 0);
    const { statusCode = 0, headers } = response;
    const body = await readBody(response, request.bytesMax, context);
    const { location } = headers;
    if (statusCode >= 300 && statusCode < 400 && location !== undefined) {
      url = resolveRedirect(location, url, context);
      continue;
    }
    return { status: statusCode, headers, body };
  }
  throw new Error(`more than ${redirectsMax} redirects`);
}

function resolveRedirect(location: string, from: string, options: HttpOptions): string {
  const target = new URL(location, from);
  if (!isAllowedRedirect(new URL(from), target)) throw forbiddenRedirectError(target.href, options);
  return target.href;
}

/**
 * Whether a redirect may be followed. Redirects to a link-local address on another host are
 * blocked, because cloud providers serve instance secrets there. URLs that the operator configures
 * are not checked.
 */
export function isAllowedRedirect(from: URL, to: URL): boolean {
  const isHttp = to.protocol === 'http:' || to.protocol === 'https:';
  return isHttp && (to.hostname === from.hostname || !isLinkLocal(unbracketHost(to.hostname)));
}

function forbiddenRedirectError(target: string, { words: labels }: HttpOptions): Error {
  return new Error(
    `${labels.service} redirects to ${withoutPassword(target)}, which is not followed`,
  );
}

function isLinkLocal(address: string): boolean {
  return /^(::ffff:)?(169\.254\.|a9fe:)|^fe[89ab][0-9a-f]:/i.test(address);
}

/**
 * Returns a DNS lookup function that rejects link-local addresses. The check happens in the lookup
 * that the connection itself uses, because a separate lookup could return a different address.
 */
function guardedLookup(context: HttpContext): LookupFunction {
  return (host, options, done) => {
    context.lookup(host, { ...options, all: true }, (error, addresses) => {
      // Despite its type, `addresses` is undefined after an error.
      if (error !== null) {
        done(error, '', 4);
        return;
      }
      const [first] = addresses;
      if (addresses.some(({ address }) => isLinkLocal(address)))
        done(forbiddenRedirectError(host, context), '', 4);
      else if (options.all === true) done(null, addresses);
      else done(null, first?.address ?? '', first?.family);
    });
  };
}

async function openRequest(
  options: HttpContext,
  { method, url, headers: extraHeaders = {}, body, signal }: HttpRequest,
  isRedirected: boolean,
): Promise<IncomingMessage> {
  const { httpRequest, httpsRequest } = options;
  const target = new URL(url);
  const authorization = basicAuthHeader(target);
  // Remove the credentials from the URL, which may be sent to a proxy. The Authorization header
  // carries them instead.
  target.username = target.password = '';
  const isHttps = target.protocol === 'https:';
  const headers: Record<string, string | number> = {
    ...extraHeaders,
    Host: target.host,
    Connection: 'close',
    ...(authorization === undefined ? {} : { Authorization: authorization }),
  };
  if (body !== undefined) headers['Content-Length'] = Buffer.byteLength(body);
  const base: RequestOptions = { method, headers, agent: false };
  if (signal !== undefined) base.signal = signal;
  if (isRedirected) base.lookup = guardedLookup(options);
  const path = target.pathname + target.search;
  const proxyText = options.proxyFor(target);
  const proxy = proxyText === undefined ? undefined : parseProxy(proxyText, options);
  const dialTarget = (url: URL): { host: string; port: number } => ({
    host: options.dialMap(unbracketHost(url.hostname)),
    port: Number(url.port === '' ? (url.protocol === 'https:' ? 443 : 80) : url.port),
  });
  if (isHttps) {
    const identity = serverIdentityOptions(unbracketHost(target.hostname));
    const tls = { secureContext: getSecureContext(options), ...identity };
    if (proxy === undefined) {
      const agent = createHttpsAgent();
      return send(httpsRequest({ ...base, ...dialTarget(target), ...tls, path, agent }), body);
    }
    const socket = await openTunnel(
      { ...proxy, ...dialTarget(proxy.url) },
      target,
      signal,
      options,
    );
    // Wrap the socket in a plain stream. Recent Node versions fail a request with "socket hang up" if a real
    // socket already has unread bytes, as it does after a quick TLS handshake response.
    // Node's types lack this form of the argument.
    const stream = Duplex.from({ readable: socket, writable: socket } as unknown as Duplex);
    const createConnection = (): Socket => connectTls({ socket: stream, ...tls });
    // Use no agent, because an agent would dial the target directly instead of using the tunnel.
    const tunnelOptions = { ...base, agent: undefined, path, createConnection };
    return send(httpsRequest(tunnelOptions), body);
  }
  if (proxy !== undefined) {
    Object.assign(headers, proxy.headers);
    const proxyOptions = { ...base, ...dialTarget(proxy.url), path: target.href };
    const response = await send(proxy.sendRequest(proxyOptions), body);
    if (response.statusCode === 407) throw proxyError(response, target.host, options);
    return response;
  }
  return send(httpRequest({ ...base, ...dialTarget(target), path }), body);
}

function getSecureContext({ trusted }: HttpOptions): SecureContext {
  return secureContexts.getOrInsertComputed(trusted, () =>
    createSecureContext({ ca: [...trusted()] }),
  );
}

function send(request: ClientRequest, body: string | undefined): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request.on('response', resolve);
    request.on('error', reject);
    request.end(body);
  });
}

function openTunnel(
  proxy: Proxy & { readonly host: string; readonly port: number },
  target: URL,
  signal: AbortSignal | undefined,
  options: HttpOptions,
): Promise<Socket> {
  const authority = `${target.hostname}:${target.port === '' ? '443' : target.port}`;
  const { host, port, sendRequest, headers } = proxy;
  return new Promise((resolve, reject) => {
    const request = sendRequest({
      host,
      port,
      method: 'CONNECT',
      path: authority,
      agent: false,
      headers: { Host: authority, ...headers },
      ...(signal === undefined ? {} : { signal }),
    });
    request.on('connect', (response, socket) => {
      if (response.statusCode === 200) {
        resolve(socket);
        return;
      }
      socket.destroy();
      reject(proxyError(response, authority, options));
    });
    request.on('error', reject);
    request.end();
  });
}

function proxyError(
  { statusCode = 0 }: IncomingMessage,
  target: string,
  options: HttpOptions,
): Error {
  const hint =
    statusCode === 407
      ? '. Specify its user and password: ' +
        `${options.words.proxySetting}http://USER:PASSWORD@HOST:PORT`
      : '';
  return new Error(
    `the proxy responded with status ${statusCode} to the request for ${target}${hint}`,
  );
}

type Proxy = {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly sendRequest: (options: RequestOptions) => ClientRequest;
};

/** Returns the Basic authorization header for a URL's credentials, or undefined if it has none. */
function basicAuthHeader({ username, password }: URL): string | undefined {
  const credentials = [username, password].map(decodeURIComponent).join(':');
  return credentials === ':' ? undefined : `Basic ${Buffer.from(credentials).toString('base64')}`;
}

/** The connection to the proxy itself is unencrypted unless the proxy's URL is https. */
function parseProxy(text: string, options: HttpContext): Proxy {
  const { httpRequest, httpsRequest } = options;
  const url = new URL(/^https?:\/\//i.test(text) ? text : `http://${text}`);
  const authorization = basicAuthHeader(url);
  const headers: Record<string, string> =
    authorization === undefined ? {} : { 'Proxy-Authorization': authorization };
  if (url.protocol === 'http:') return { url, headers, sendRequest: httpRequest };
  const identity = serverIdentityOptions(unbracketHost(url.hostname));
  const tls = { secureContext: getSecureContext(options), ...identity };
  return {
    url,
    headers,
    sendRequest: (requestOptions) =>
      httpsRequest({ ...requestOptions, ...tls, agent: createHttpsAgent() }),
  };
}

async function readBody(
  response: IncomingMessage,
  bytesMax: number,
  { words: labels }: HttpOptions,
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    bytes += (chunk as Buffer).length;
    if (bytes > bytesMax) {
      const cause = new TooLargeError(bytesMax);
      throw new Error(`the response from ${labels.service} is ${cause.message}`, { cause });
    }
    chunks.push(chunk as Buffer);
  }
  return Buffer.concat(chunks);
}
