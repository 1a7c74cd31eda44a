// Routes HTTP requests to handlers by method and path. The path is decoded once. As in Go's
// ServeMux, a request with a non-canonical path is redirected, not executed.
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { errorFields, pathForLog } from '@corral/kit';
import type { Clock, Logger, FastPathRequest } from '@corral/kit';
import { AuthManager } from './auth/auth-changes.js';
import { Authorizer, combineRootAuthorizers } from '../../auth/authorizer.js';
import { BcryptHasher } from '../../auth/hasher.js';
import type { PasswordHasher } from '../../auth/hasher.js';
import { PasswordVerifier } from '../../auth/passwords.js';
import type { Backend } from '../../member/common/backend.js';
import type { MemberMetrics } from '../../member/common/member-metrics.js';
import { handleAuth } from './auth/auth-routes.js';
import { RequestLinter } from './keys/request-linter.js';
import { unescape } from './encoding/form.js';
import { HttpMetrics } from './http/http-metrics.js';
import type { FastPathHandler } from './http/fast-path.js';
import {
  executeKeysRequest,
  formBytesLimit,
  startStreaming,
  handleKeys,
} from './keys/keys-routes.js';
import type { KeysOptions, KeysResult } from './keys/keys-routes.js';
import { LargeResponses } from './keys/large-responses.js';
import { handleMembers } from './admin/members-routes.js';
import {
  internalErrorResponse,
  plainTextType,
  send,
  sendApiError,
  sendPlainError,
  sendText,
} from './http/responses.js';
import type { BufferedResponse } from './http/responses.js';
import { handleStatus } from './admin/status-routes.js';
import type { V3Routes } from './http/v3-service.js';
import { rejectOversizedHead } from './http/request-limits.js';
import { noLimits } from '../../config/limits.js';
import { isWatchResponse } from './http/response-stream.js';
import { WatchManager } from './keys/watches.js';
import type { RequestLimits } from '../../config/limits.js';
import type { AuthRouteOptions } from './auth/auth-routes.js';
import type { StatusOptions } from './admin/status-routes.js';
import type { PprofHandler } from './admin/pprof-routes.js';
import type { ResponseSink } from './http/response-stream.js';
import { ReadPacer } from './keys/read-pacer.js';

export type AppOptions = {
  readonly backend: Backend;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly corsOrigins: readonly string[];
  readonly commandLine: readonly string[];
  /** Whether to serve /debug/pprof (-enable-pprof). Default: false. */
  readonly profiling?: boolean;
  /** Schedules a function to run after pending I/O has been processed. Default: `setImmediate`. */
  readonly defer?: (run: () => void) => void;
  /** The password hasher. Default: bcrypt in a worker thread. */
  readonly hasher?: PasswordHasher;
  readonly metrics?: MemberMetrics | undefined;
  /** Limits on client requests. By default, only etcd's built-in limits apply. */
  readonly limits?: RequestLimits;
  /** Whether to reject requests that etcd would silently misinterpret (-strict-requests). Default: false. */
  readonly strictRequests?: boolean;
  /** If false, all paths under /v2/ return 404. */
  readonly servesV2?: boolean;
  /** The routes of the v3 API. Default: none. */
  readonly v3?: V3Routes | undefined;
};

export function createApp(options: AppOptions): App {
  return new App(options);
}

export class App implements FastPathHandler {
  readonly #options: AppOptions;
  readonly #passwords: PasswordVerifier;
  readonly #keysOptions: KeysOptions;
  readonly #authOptions: AuthRouteOptions;
  readonly #statusOptions: StatusOptions;
  /**
   * Whether requests may use the fast path, which does not check headers. It is allowed only if v2
   * is served, CORS is off, and there is no limit on headers or URLs.
   */
  readonly #allowsFastPath: boolean;
  readonly #openResponses = new Set<ServerResponse>();
  #profiling: Promise<PprofHandler> | undefined;
  #pendingFastPathCount = 0;
  #isDraining = false;
  #drainRejectionCount = 0;

  constructor(options: AppOptions) {
    const { backend, clock, defer, logger, limits = noLimits, commandLine, v3 } = options;
    this.#options = options;
    const metrics = new HttpMetrics(options.metrics);
    const onOpen = (): void => metrics.recordWatch();
    const watches = new WatchManager({ backend, clock, defer, openMax: limits.watches, onOpen });
    const hasher = options.hasher ?? new BcryptHasher();
    const passwords = new PasswordVerifier(hasher, () => backend.auth.revision);
    const gate = new Authorizer(backend.auth, passwords);
    const requestLinter = new RequestLinter({
      strict: options.strictRequests === true,
      clock,
      logger,
    });
    this.#passwords = passwords;
    const largeResponses = new LargeResponses({ clock, defer });
    this.#keysOptions = {
      backend,
      clock,
      watches,
      largeResponses,
      readPacer: new ReadPacer(defer),
      gate,
      limits,
      requestLinter,
    };
    this.#authOptions = { backend, gate, changes: new AuthManager(backend, passwords), logger };
    this.#statusOptions = {
      backend,
      gate: combineRootAuthorizers(gate, v3?.root),
      clock,
      commandLine,
      metrics,
      v3,
    };
    const headLimitsSum = limits.headBytes + limits.urlBytes + limits.headers;
    this.#allowsFastPath =
      options.servesV2 !== false && headLimitsSum + options.corsOrigins.length === 0;
  }

  get isDraining(): boolean {
    return this.#isDraining;
  }

  /** The number of requests that await a response, excluding watches. */
  get pending(): number {
    return (
      this.#openResponses.size + this.#pendingFastPathCount + this.#keysOptions.largeResponses.size
    );
  }

  get turnedAway(): number {
    return this.#drainRejectionCount;
  }

  /**
   * Handles a /v2/keys request from the fast path. Returns the complete response, or 'pieces' if
   * the response is streamed instead. Returns undefined if Node's HTTP server must handle the
   * request.
   */
  answer(
    request: FastPathRequest,
    createSink: () => ResponseSink,
  ): BufferedResponse | 'pieces' | Promise<BufferedResponse | 'pieces'> | undefined {
    if (!this.#allowsFastPath || this.#isDraining || this.#keysOptions.gate.enabled)
      return undefined;
    const { method, url, body } = request;
    const target = parseTarget(url);
    if (target === undefined || cleanUrlPath(target.path) !== target.path) return undefined;
    const { path, query } = target;
    // A path such as "/v2/keysX" does not name a key.
    if (path.length > 8 && path[8] !== '/') return undefined;
    if (body.length > formBytesLimit(this.#keysOptions.limits)) return undefined;
    const { clock } = this.#options;
    const receivedAt = clock.now();
    this.#statusOptions.metrics.recordRequest(method);
    const deliver = (result: KeysResult): BufferedResponse | 'pieces' => {
      const response = startStreaming(this.#keysOptions, result, createSink);
      // Exclude watches from the latency metrics: their duration does not reflect the server's speed.
      if ('watch' in result && response === undefined) return 'pieces';
      const { status = 200 } = response ?? {};
      this.#statusOptions.metrics.recordResponse(method, status, clock.now() - receivedAt);
      return response ?? 'pieces';
    };
    try {
      const result = executeKeysRequest(this.#keysOptions, request, { method, path, query, body });
      if (!(result instanceof Promise)) return deliver(result);
      this.#pendingFastPathCount += 1;
      return result
        .catch((error: unknown) => this.#toInternalError(url, error))
        .then((resolved) => {
          this.#pendingFastPathCount -= 1;
          return deliver(resolved);
        });
    } catch (error) {
      return deliver(this.#toInternalError(url, error));
    }
  }

  readonly handle: RequestListener = (request, response) => {
    const { backend, corsOrigins } = this.#options;
    this.#recordMetrics(request, response);
    const target = isHttp1(request) ? parseTarget(request.url ?? '/') : undefined;
    if (target === undefined) {
      response.shouldKeepAlive = false;
      sendText(response, 400, ['Content-Type', plainTextType], '400 Bad Request');
      return;
    }
    addCorsHeaders(corsOrigins, request, response);
    if (request.method === 'OPTIONS') {
      response.writeHead(200, ['Content-Length', '0']);
      response.end();
    } else if (this.#isDraining) {
      this.#rejectWhileDraining(request, response, target.path);
    } else if (!rejectOversizedHead(this.#keysOptions.limits, backend, request, response)) {
      this.#openResponses.add(response);
      this.#route(request, response, target)
        .catch((error: unknown) => this.#onError(request, response, error))
        .finally(() => this.#openResponses.delete(response));
    }
  };

  /** Starts rejecting new requests with an error that tells the client that they were not executed. */
  drain(): void {
    this.#isDraining = true;
    // Disable keep-alive for requests in flight, so that their clients do not send another request
    // while the server is shutting down.
    for (const response of this.#openResponses) response.shouldKeepAlive = false;
  }

  endWatches(): void {
    this.#keysOptions.watches.close();
  }

  /** Stops the password hashing worker. */
  close(): Promise<void> {
    return this.#passwords.close();
  }

  #recordMetrics({ method = '' }: IncomingMessage, response: ServerResponse): void {
    const { clock } = this.#options;
    const receivedAt = clock.now();
    this.#statusOptions.metrics.recordRequest(method);
    response.once('finish', () => {
      // Exclude watches from the latency metrics: their duration does not reflect the server's speed.
      if (isWatchResponse(response)) return;
      this.#statusOptions.metrics.recordResponse(
        method,
        response.statusCode,
        clock.now() - receivedAt,
      );
    });
  }

  async #route(
    request: IncomingMessage,
    response: ServerResponse,
    { path, query }: RequestTarget,
  ): Promise<void> {
    const { v3, servesV2 = true, profiling = false } = this.#options;
    const cleanPath = cleanUrlPath(path);
    if (cleanPath !== path) {
      redirect(request, response, cleanPath, query);
    } else if (!servesV2 && path.startsWith('/v2/')) {
      sendPlainError(response, 404, '404 page not found\n');
    } else if (path === '/v2/keys' || path.startsWith('/v2/keys/')) {
      await handleKeys(this.#keysOptions, request, response, path, query);
    } else if (path === '/v2/members' || path.startsWith('/v2/members/')) {
      await handleMembers(this.#statusOptions, request, response, path);
    } else if (
      path.startsWith('/v2/auth/') &&
      (await handleAuth(this.#authOptions, request, response, path))
    ) {
      return;
    } else if (v3?.gateway !== undefined && /^\/v3(beta)?\//.test(path)) {
      await v3.gateway(request, response, path);
    } else if (profiling && path.startsWith('/debug/pprof/')) {
      this.#profiling ??= this.#loadProfiling();
      await (await this.#profiling).handle(request, response, path, query);
    } else if (!(await handleStatus(this.#statusOptions, request, response, path, query))) {
      sendPlainError(response, 404, '404 page not found\n');
    }
  }

  /** Imports the profiling routes on first use, because normal operation does not need them. */
  async #loadProfiling(): Promise<PprofHandler> {
    const { PprofHandler } = await import('./admin/pprof-routes.js');
    return new PprofHandler(this.#statusOptions);
  }

  #rejectWhileDraining({ method }: IncomingMessage, response: ServerResponse, path: string): void {
    const { backend, v3 } = this.#options;
    this.#drainRejectionCount += 1;
    // Reject the request and close the connection. The client can safely retry on another endpoint, because the
    // request was never proposed to Raft.
    response.setHeader('Connection', 'close');
    if (v3?.turnAway(response, path) === true) return;
    const stoppedError = { code: 300, cause: 'etcdserver: server stopped', index: 0 };
    sendApiError(response, backend, stoppedError, method === 'HEAD', 503);
  }

  #onError(request: IncomingMessage, response: ServerResponse, error: unknown): void {
    if (request.destroyed && !request.complete) {
      const path = pathForLog(request.url);
      this.#options.logger.debug('a client disconnected in the middle of a request', { path });
      return;
    }
    const errorResponse = this.#toInternalError(request.url, error);
    if (!response.headersSent) send(response, errorResponse);
    else response.destroy();
  }

  #toInternalError(url: string | undefined, error: unknown): BufferedResponse {
    const { logger } = this.#options;
    logger.error('a request failed', { path: pathForLog(url), ...errorFields(error) });
    return internalErrorResponse();
  }
}

/**
 * Returns whether Go's server would accept the request as HTTP/1.x. Go is stricter than Node: it
 * rejects a request line that has no version or says HTTP/2.0, and a request with two Host headers.
 */
function isHttp1(request: IncomingMessage): boolean {
  if (request.httpVersionMajor !== 1) return false;
  // This runs for every request, so avoid `headersDistinct`, which allocates an array per header.
  const { rawHeaders } = request;
  let hostHeaderCount = 0;
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const name = rawHeaders[i] ?? '';
    if (name.length === 4 && name.toLowerCase() === 'host') hostHeaderCount += 1;
  }
  return hostHeaderCount < 2;
}

/** `path` is percent-decoded, `query` is raw. */
type RequestTarget = { readonly path: string; readonly query: string };

/** Returns undefined if the path has an invalid percent escape. */
function parseTarget(requestTarget: string): RequestTarget | undefined {
  const url = toOriginForm(requestTarget);
  const queryStart = url.indexOf('?');
  const path = unescape(queryStart < 0 ? url : url.slice(0, queryStart), false);
  if (typeof path === 'object') return undefined;
  return { path, query: queryStart < 0 ? '' : url.slice(queryStart + 1) };
}

/** Strips the scheme and host from an absolute URL, which is what clients send to a proxy. */
function toOriginForm(url: string): string {
  if (url.startsWith('/')) return url;
  const rest = url.replace(/^https?:\/\/[^/?]*/i, '');
  return rest.startsWith('/') ? rest : `/${rest}`;
}

/** Like Go's path.Clean, but keeps a trailing slash. */
function cleanUrlPath(path: string): string {
  if (!path.includes('//') && !path.includes('/.')) return path === '' ? '/' : path;
  const parts: string[] = [];
  for (const part of path.split('/')) {
    if (part === '' || part === '.') continue;
    if (part === '..') parts.pop();
    else parts.push(part);
  }
  const cleanPath = `/${parts.join('/')}`;
  return path.endsWith('/') && cleanPath !== '/' ? `${cleanPath}/` : cleanPath;
}

/** The replacements of Go's html.EscapeString. */
const htmlEscapes: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&#34;',
  "'": '&#39;',
};

function redirect(
  request: IncomingMessage,
  response: ServerResponse,
  cleanPath: string,
  query: string,
): void {
  const encoded = encodePath(cleanPath);
  const location = query === '' ? encoded : `${encoded}?${query}`;
  const isRead = request.method === 'GET' || request.method === 'HEAD';
  const href = location.replace(/[&<>"']/g, (char) => htmlEscapes[char] ?? char);
  const body = isRead ? `<a href="${href}">Moved Permanently</a>.\n\n` : '';
  response.statusCode = 301;
  response.setHeader('Location', location);
  if (isRead) response.setHeader('Content-Type', 'text/html; charset=utf-8');
  response.end(request.method === 'HEAD' ? undefined : body);
}

/** Escapes a path like Go's (*URL).EscapedPath. */
function encodePath(path: string): string {
  return encodeURI(path).replace(/[!*'()?#]/g, (char) => {
    return `%${char.charCodeAt(0).toString(16).toUpperCase()}`;
  });
}

function addCorsHeaders(
  origins: readonly string[],
  request: IncomingMessage,
  response: ServerResponse,
): void {
  if (origins.length === 0) return;
  const { origin } = request.headers;
  const allowed = origins.includes('*')
    ? '*'
    : origin !== undefined && origins.includes(origin)
      ? origin
      : undefined;
  if (allowed === undefined) return;
  response.setHeader('Access-Control-Allow-Methods', 'POST, GET, OPTIONS, PUT, DELETE');
  response.setHeader('Access-Control-Allow-Origin', allowed);
  response.setHeader('Access-Control-Allow-Headers', 'accept, content-type, authorization');
}
