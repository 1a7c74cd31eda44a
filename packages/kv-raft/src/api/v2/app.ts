// Dispatch: method and path to a handler. Paths are decoded once, and a path that is not clean is
// answered with a redirect and executes nothing (Go's ServeMux).
import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http';
import { errorMessage, pathForLog } from '@corral/kit';
import type { Clock, Logger, WholeRequest } from '@corral/kit';
import { AuthChanges } from './auth-changes.js';
import { Gate, rootOfBoth } from '../../auth/gate.js';
import { BcryptHasher } from '../../auth/hasher.js';
import type { PasswordHasher } from '../../auth/hasher.js';
import { Passwords } from '../../auth/passwords.js';
import type { Backend } from '../../member/backend.js';
import type { MemberMetrics } from '../../member/member-metrics.js';
import { handleAuth } from './auth-routes.js';
import { Doubts } from './doubts.js';
import { unescape } from './form.js';
import { HttpMetrics } from './http-metrics.js';
import type { Answerer } from './fast-path.js';
import { answerKeys, formBytesOf, giveInPieces, handleKeys } from './keys-routes.js';
import type { KeysOptions, Told } from './keys-routes.js';
import { LongAnswers } from './long-answers.js';
import { handleMembers } from './members-routes.js';
import { failedAnswer, plainType, send, sendApiError, sendPlain, sendText } from './reply.js';
import type { Answer } from './reply.js';
import { handleStatus } from './status-routes.js';
import type { V3Routes } from './v3-service.js';
import { refuseHead } from './request-limits.js';
import { noLimits } from '../../config/limits.js';
import { isWatch } from './watch-reader.js';
import { Watches } from './watches.js';
import type { RequestLimits } from '../../config/limits.js';
import type { AuthRoutes } from './auth-routes.js';
import type { StatusOptions } from './status-routes.js';
import type { Profiling } from './pprof-routes.js';
import type { WatchReader } from './watch-reader.js';

export type AppOptions = {
  readonly backend: Backend;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly corsOrigins: readonly string[];
  readonly commandLine: readonly string[];
  /** Answer below /debug/pprof (-enable-pprof); default no. */
  readonly profiling?: boolean;
  /** Runs a function behind the input that is there; setImmediate unless told. */
  readonly defer?: (run: () => void) => void;
  /** bcrypt in a worker unless told. */
  readonly hasher?: PasswordHasher;
  /** What the other parts of the member count. */
  readonly metrics?: MemberMetrics | undefined;
  /** Default none but etcd's own. */
  readonly limits?: RequestLimits;
  /** Refuse what etcd takes for something else than was meant (-strict-requests); default no. */
  readonly strictRequests?: boolean;
  /** False: there is nothing below /v2/. */
  readonly servesV2?: boolean;
  /** The routes of another API; default none. */
  readonly v3?: V3Routes | undefined;
};

export function createApp(options: AppOptions): App {
  return new App(options);
}

export class App implements Answerer {
  readonly #options: AppOptions;
  readonly #passwords: Passwords;
  readonly #keys: KeysOptions;
  readonly #auth: AuthRoutes;
  readonly #status: StatusOptions;
  /** Nothing in the head of a request has a say in what is answered. */
  readonly #isPlain: boolean;
  readonly #open = new Set<ServerResponse>();
  #profiling: Promise<Profiling> | undefined;
  /** Answers that the fast path waits for. */
  #waiting = 0;
  #isDraining = false;
  #turnedAway = 0;

  constructor(options: AppOptions) {
    const { backend, clock, defer, logger, limits = noLimits, commandLine, v3 } = options;
    this.#options = options;
    const metrics = new HttpMetrics(options.metrics);
    const onOpen = (): void => metrics.watchOpened();
    const watches = new Watches({ backend, clock, defer, openMax: limits.watches, onOpen });
    const hasher = options.hasher ?? new BcryptHasher();
    const passwords = new Passwords(hasher, () => backend.auth.revision);
    const gate = new Gate(backend.auth, passwords);
    const doubts = new Doubts({ strict: options.strictRequests === true, clock, logger });
    this.#passwords = passwords;
    const longAnswers = new LongAnswers({ clock, defer });
    this.#keys = { backend, clock, watches, longAnswers, gate, limits, doubts };
    this.#auth = { backend, gate, changes: new AuthChanges(backend, passwords), logger };
    this.#status = { backend, gate: rootOfBoth(gate, v3?.root), clock, commandLine, metrics, v3 };
    const headLimits = limits.headBytes + limits.urlBytes + limits.headers;
    this.#isPlain = options.servesV2 !== false && headLimits + options.corsOrigins.length === 0;
  }

  get isDraining(): boolean {
    return this.#isDraining;
  }

  /** Requests that have no answer yet (watches do not count). */
  get pending(): number {
    return this.#open.size + this.#waiting + this.#keys.longAnswers.size;
  }

  /** Requests that were refused since `drain`. */
  get turnedAway(): number {
    return this.#turnedAway;
  }

  answer(
    request: WholeRequest,
    makeReader: () => WatchReader,
  ): Answer | 'pieces' | Promise<Answer | 'pieces'> | undefined {
    if (!this.#isPlain || this.#isDraining || this.#keys.gate.enabled) return undefined;
    const { method, url, body } = request;
    const target = readTarget(url);
    if (target === undefined || cleanUrlPath(target.path) !== target.path) return undefined;
    const { path, query } = target;
    // "/v2/keysX" is no key.
    if (path.length > 8 && path[8] !== '/') return undefined;
    if (body.length > formBytesOf(this.#keys.limits)) return undefined;
    const { clock } = this.#options;
    const receivedAt = clock.now();
    this.#status.metrics.received(method);
    const tell = (told: Told): Answer | 'pieces' => {
      const whole = giveInPieces(this.#keys, told, makeReader);
      // How long a watch waits says nothing about the server.
      if ('watch' in told && whole === undefined) return 'pieces';
      const { status = 200 } = whole ?? {};
      this.#status.metrics.answered(method, status, clock.now() - receivedAt);
      return whole ?? 'pieces';
    };
    try {
      const told = answerKeys(this.#keys, request, { method, path, query, body });
      if (!(told instanceof Promise)) return tell(told);
      this.#waiting += 1;
      return told
        .catch((error: unknown) => this.#failed(url, error))
        .then((answer) => {
          this.#waiting -= 1;
          return tell(answer);
        });
    } catch (error) {
      return tell(this.#failed(url, error));
    }
  }

  readonly handle: RequestListener = (request, response) => {
    const { backend, corsOrigins } = this.#options;
    this.#count(request, response);
    const target = isHttp1(request) ? readTarget(request.url ?? '/') : undefined;
    if (target === undefined) {
      response.shouldKeepAlive = false;
      sendText(response, 400, ['Content-Type', plainType], '400 Bad Request');
      return;
    }
    addCors(corsOrigins, request, response);
    if (request.method === 'OPTIONS') {
      response.writeHead(200, ['Content-Length', '0']);
      response.end();
    } else if (this.#isDraining) {
      this.#turnAway(request, response, target.path);
    } else if (!refuseHead(this.#keys.limits, backend, request, response)) {
      this.#open.add(response);
      this.#route(request, response, target)
        .catch((error: unknown) => this.#onError(request, response, error))
        .finally(() => this.#open.delete(response));
    }
  };

  /** From now on requests are refused in a way that says they were not taken. */
  drain(): void {
    this.#isDraining = true;
    // Their connections end with the answer: the next request must not race with the end.
    for (const response of this.#open) response.shouldKeepAlive = false;
  }

  endWatches(): void {
    this.#keys.watches.close();
  }

  /** Ends what works beside the event loop. */
  close(): Promise<void> {
    return this.#passwords.close();
  }

  #count({ method = '' }: IncomingMessage, response: ServerResponse): void {
    const { clock } = this.#options;
    const receivedAt = clock.now();
    this.#status.metrics.received(method);
    response.once('finish', () => {
      // How long a watch waits says nothing about the server.
      if (isWatch(response)) return;
      this.#status.metrics.answered(method, response.statusCode, clock.now() - receivedAt);
    });
  }

  async #route(
    request: IncomingMessage,
    response: ServerResponse,
    { path, query }: Target,
  ): Promise<void> {
    const { v3, servesV2 = true, profiling = false } = this.#options;
    const clean = cleanUrlPath(path);
    if (clean !== path) {
      redirect(request, response, clean, query);
    } else if (!servesV2 && path.startsWith('/v2/')) {
      sendPlain(response, 404, '404 page not found\n');
    } else if (path === '/v2/keys' || path.startsWith('/v2/keys/')) {
      await handleKeys(this.#keys, request, response, path, query);
    } else if (path === '/v2/members' || path.startsWith('/v2/members/')) {
      await handleMembers(this.#status, request, response, path);
    } else if (
      path.startsWith('/v2/auth/') &&
      (await handleAuth(this.#auth, request, response, path))
    ) {
      return;
    } else if (v3?.gateway !== undefined && /^\/v3(beta)?\//.test(path)) {
      await v3.gateway(request, response, path);
    } else if (profiling && path.startsWith('/debug/pprof/')) {
      this.#profiling ??= this.#makeProfiling();
      await (await this.#profiling).handle(request, response, path, query);
    } else if (!(await handleStatus(this.#status, request, response, path, query))) {
      sendPlain(response, 404, '404 page not found\n');
    }
  }

  /** Loaded when somebody asks: it is not needed to serve. */
  async #makeProfiling(): Promise<Profiling> {
    const { Profiling } = await import('./pprof-routes.js');
    return new Profiling(this.#status);
  }

  #turnAway({ method }: IncomingMessage, response: ServerResponse, path: string): void {
    const { backend, v3 } = this.#options;
    this.#turnedAway += 1;
    // Nothing of it was proposed: a client that knows other endpoints goes there.
    response.setHeader('Connection', 'close');
    if (v3?.turnAway(response, path) === true) return;
    const stopped = { code: 300, cause: 'etcdserver: server stopped', index: 0 };
    sendApiError(response, backend, stopped, method === 'HEAD', 503);
  }

  #onError(request: IncomingMessage, response: ServerResponse, error: unknown): void {
    if (request.destroyed && !request.complete) {
      const path = pathForLog(request.url);
      this.#options.logger.debug('a client disconnected in the middle of a request', { path });
      return;
    }
    const answer = this.#failed(request.url, error);
    if (!response.headersSent) send(response, answer);
    else response.destroy();
  }

  #failed(url: string | undefined, error: unknown): Answer {
    const { logger } = this.#options;
    logger.error('a request failed', { path: pathForLog(url), error: errorMessage(error) });
    return failedAnswer();
  }
}

/** Node also takes a line without a version, one with HTTP/2.0, and two hosts; Go does not. */
function isHttp1(request: IncomingMessage): boolean {
  if (request.httpVersionMajor !== 1) return false;
  // Of every request: Node's own view without merging would make a list of each header.
  const { rawHeaders } = request;
  let hosts = 0;
  for (let i = 0; i < rawHeaders.length; i += 2) {
    const name = rawHeaders[i] ?? '';
    if (name.length === 4 && name.toLowerCase() === 'host') hosts += 1;
  }
  return hosts < 2;
}

/** The path decoded, the query as it came. */
type Target = { readonly path: string; readonly query: string };

/** Undefined for an escape that is none. */
function readTarget(asked: string): Target | undefined {
  const url = originForm(asked);
  const question = url.indexOf('?');
  const path = unescape(question < 0 ? url : url.slice(0, question), false);
  if (typeof path === 'object') return undefined;
  return { path, query: question < 0 ? '' : url.slice(question + 1) };
}

/** A request to a proxy names the whole URL; path and query are what counts here. */
function originForm(url: string): string {
  if (url.startsWith('/')) return url;
  const rest = url.replace(/^https?:\/\/[^/?]*/i, '');
  return rest.startsWith('/') ? rest : `/${rest}`;
}

/** Go's path.Clean with the trailing slash kept. */
export function cleanUrlPath(path: string): string {
  if (!path.includes('//') && !path.includes('/.')) return path === '' ? '/' : path;
  const parts: string[] = [];
  for (const part of path.split('/')) {
    if (part === '' || part === '.') continue;
    if (part === '..') parts.pop();
    else parts.push(part);
  }
  const clean = `/${parts.join('/')}`;
  return path.endsWith('/') && clean !== '/' ? `${clean}/` : clean;
}

/** Go's html.EscapeString. */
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
  clean: string,
  query: string,
): void {
  const encoded = encodePath(clean);
  const location = query === '' ? encoded : `${encoded}?${query}`;
  const isRead = request.method === 'GET' || request.method === 'HEAD';
  const href = location.replace(/[&<>"']/g, (found) => htmlEscapes[found] ?? found);
  const body = isRead ? `<a href="${href}">Moved Permanently</a>.\n\n` : '';
  response.statusCode = 301;
  response.setHeader('Location', location);
  if (isRead) response.setHeader('Content-Type', 'text/html; charset=utf-8');
  response.end(request.method === 'HEAD' ? undefined : body);
}

/** Go's (*URL).EscapedPath. */
function encodePath(path: string): string {
  return encodeURI(path).replace(/[!*'()?#]/g, (found) => {
    return `%${found.charCodeAt(0).toString(16).toUpperCase()}`;
  });
}

function addCors(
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
