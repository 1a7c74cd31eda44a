// Calls etcd's v3 API through its JSON gateway, which also works through proxies. `FailoverSender`
// handles failover and unknown outcomes. If the auth token has expired, `Etcd3Caller` logs in
// again.
import { failures, readJson, readJsonResult, rpcs, writeJson } from '@corral/v3-protocol';
import type { MessageOf, Rpc, RpcName, Sparse } from '@corral/v3-protocol';
import { parseJson } from '../responses.js';
import { isUnknownPath, v3Rules } from '../api-rules.js';
import { FailoverSender } from '../sender.js';
import type { EndpointResponse, CallOptions, EtcdClientOptions } from '../sender.js';
import { ClientError } from '../errors.js';
import { HttpTransport } from '../http-transport.js';
import type { ResponseStream, Transport } from '../http-transport.js';
import {
  Etcd3ApiError,
  isEtcd3Failure,
  staleTokenMessages,
  unknownOutcomeError,
} from './errors.js';
import { GrpcTransport } from './grpc-transport.js';
import { AuthTokenCache } from './auth-token-cache.js';

export type Etcd3Options = Omit<EtcdClientOptions, 'exchange' | 'rounds'> & {
  readonly rounds?: number | undefined;
  /**
   * Whether a member ends this client's streams when it has no leader, so that they move to another member.
   * Defaults to true.
   */
  readonly requiresLeader?: boolean;
};

export type RequestOf<Name extends RpcName> = Sparse<MessageOf<(typeof rpcs)[Name]['request']>>;
export type ResponseOf<Name extends RpcName> = MessageOf<(typeof rpcs)[Name]['response']>;
export type CallResult<Name extends RpcName> = ResponseOf<Name> & { readonly endpoint: string };

/** A handle for a background task. `signal` aborts when the handle is disposed or the client closes. */
export type BackgroundTask = Disposable & { readonly signal: AbortSignal };

/** Calls that are read-only or idempotent, and can be retried on any endpoint. */
const idempotentRpcs: ReadonlySet<RpcName> = new Set<RpcName>([
  ...(['range', 'leaseKeepAlive', 'leaseTimeToLive', 'leaseLeases', 'memberList'] as const),
  ...(['status', 'hash', 'hashKv', 'authenticate', 'authStatus'] as const),
  ...(['userGet', 'userList', 'roleGet', 'roleList'] as const),
]);

export class Etcd3Caller {
  readonly #transport: HttpTransport | GrpcTransport;
  readonly #sender: FailoverSender;
  readonly #tasks = new Set<AbortController>();
  readonly #requiresLeader: boolean;
  #isClosed = false;
  readonly #tokenCache: AuthTokenCache | undefined;

  constructor({
    username = '',
    password = '',
    rounds,
    requiresLeader = true,
    ...options
  }: Etcd3Options) {
    this.#requiresLeader = requiresLeader;
    // Use gRPC if there is a client certificate. etcd derives the user from the certificate only
    // over gRPC, and not at its JSON gateway.
    const hasCertificate = options.cert !== undefined;
    this.#transport = hasCertificate ? new GrpcTransport(options) : new HttpTransport(options);
    const roundsOption = rounds === undefined ? {} : { rounds };
    const guardedTransport: Transport = {
      exchange: (endpoint, request) =>
        this.#isClosed
          ? Promise.resolve({ ok: false, failure: { kind: 'unusable', error: closedError() } })
          : this.#transport.exchange(endpoint, request),
      close: () => this.#transport.close(),
    };
    this.#sender = new FailoverSender(
      { ...options, ...roundsOption, exchange: guardedTransport },
      v3Rules,
    );
    const authenticate = (): Promise<string | undefined> => this.#authenticate(username, password);
    this.#tokenCache = username === '' ? undefined : new AuthTokenCache(this.clock, authenticate);
  }

  get endpoints(): FailoverSender['endpoints'] {
    return this.#sender.endpoints;
  }

  get clock(): FailoverSender['clock'] {
    return this.#sender.clock;
  }

  /** Registers a background task, such as a watch or a lease's keep-alive loop. */
  begin(): BackgroundTask {
    // Each task gets its own controller, because a shared signal would keep a reference to every
    // task forever.
    const controller = new AbortController();
    if (this.#isClosed) controller.abort(closedError());
    else this.#tasks.add(controller);
    const dispose = (): void => {
      this.#tasks.delete(controller);
      controller.abort();
    };
    return { signal: controller.signal, [Symbol.dispose]: dispose };
  }

  /**
   * Makes a call with a single response. Throws an `Etcd3ApiError` if the cluster rejects it.
   * Throws a `ClientError` with E_NO_ENDPOINT if no endpoint accepted it, or with E_UNKNOWN_OUTCOME
   * if a write may have been applied.
   *
   * `options.repeats` overrides whether the request is treated as idempotent, and therefore safe to
   * retry.
   */
  async call<Name extends RpcName>(
    name: Name,
    request: RequestOf<Name>,
    options: CallOptions & { readonly repeats?: boolean } = {},
  ): Promise<CallResult<Name>> {
    const rpc = lookUpRpc(name);
    const body = writeJson(rpc.request, request);
    if (body.includes('\\udc') && rawBytePattern.test(body))
      throw Object.assign(new TypeError('names and passwords must be valid UTF-8'), {
        // The code marks this as bad input, which is reported without a stack.
        code: 'EILSEQ',
      });
    const idempotent = options.repeats ?? idempotentRpcs.has(name);
    const { signal, timeoutMs = this.#sender.timeoutMs } = options;
    const deadline = this.clock.now() + timeoutMs;
    const send = (path: string): Promise<EndpointResponse> => {
      const sendWith = (headers: Readonly<Record<string, string>>): Promise<EndpointResponse> => {
        const message = { ...postDefaults, path, body, headers, signal };
        return this.#sender.send(message, { idempotent, timeoutMs: deadline - this.clock.now() });
      };
      return name === 'authenticate'
        ? sendWith({})
        : this.#sendAuthenticated(sendWith, { signal, deadline });
    };
    let response = await send(rpc.gatewayPaths[0] ?? '');
    // etcd 3.4 serves this call at a different path.
    if (name === 'hashKv' && isUnknownPath(response)) response = await send('/v3/maintenance/hash');
    if (response.status === 429) {
      // The gateway's "too large" error reports the size of the JSON, but the limit applies to the
      // protobuf encoding. Substitute that size.
      const size = (): string => String(rpc.request.encode(request).length);
      response = { ...response, body: response.body.replace(/(?<=larger than max \()\d+/, size) };
    }
    if (response.status !== 200) throw toCallError(response, idempotent);
    return { ...decodeResponse(rpc, response, idempotent), endpoint: response.endpoint };
  }

  /** Opens a stream on one endpoint and yields its messages until it ends. Throws the same errors as `call`. */
  async *stream<Name extends RpcName>(
    endpoint: string,
    name: Name,
    request: RequestOf<Name>,
    signal?: AbortSignal,
  ): AsyncGenerator<ResponseOf<Name>, void, undefined> {
    const rpc = lookUpRpc(name);
    const [path = ''] = rpc.gatewayPaths;
    const body = writeJson(rpc.request, request);
    const token = await this.#tokenCache?.token(signal);
    // Do not require a leader for a snapshot, which is needed most when there is none.
    const requireLeaderHeader =
      name === 'snapshot' || !this.#requiresLeader ? {} : { 'Grpc-Metadata-hasleader': 'true' };
    const headers = { ...requireLeaderHeader, ...authorizationHeader(token) };
    const opened = await this.#transport.open(endpoint, {
      ...postDefaults,
      path,
      body,
      headers,
      signal,
    });
    if (!opened.ok) throw noResponseError(endpoint, path, opened.failure.error);
    const { response, done, endedBy } = opened;
    try {
      if (response.statusCode !== 200) throw await readStreamError(response, endpoint);
      for await (const line of readLines(response)) yield decodeStreamLine(rpc, line, endpoint);
    } catch (error) {
      signal?.throwIfAborted();
      if (error instanceof Etcd3ApiError || error instanceof ClientError) throw error;
      throw noResponseError(endpoint, path, endedBy() ?? error);
    } finally {
      done();
      response.destroy();
    }
  }

  /** Discards the token so that the next call logs in again. Returns false if the client has no credentials. */
  renewLogin(): boolean {
    this.#tokenCache?.invalidate();
    return this.#tokenCache !== undefined;
  }

  /** Whether the endpoint sends any response within `timeoutMs`. */
  async isAnswering(endpoint: string, timeoutMs: number, signal?: AbortSignal): Promise<boolean> {
    const [path = ''] = rpcs.status.gatewayPaths;
    const request = { ...postDefaults, path, body: '{}', timeoutMs, signal };
    return (await this.#transport.exchange(endpoint, request)).ok;
  }

  /** Requests in flight and later requests fail. */
  close(): void {
    this.#isClosed = true;
    for (const controller of this.#tasks) controller.abort(closedError());
    this.#tasks.clear();
    this.#sender.close();
  }

  async #sendAuthenticated(
    sendWith: (headers: Readonly<Record<string, string>>) => Promise<EndpointResponse>,
    { signal, deadline }: { readonly signal: AbortSignal | undefined; readonly deadline: number },
  ): Promise<EndpointResponse> {
    const tokenCache = this.#tokenCache;
    if (tokenCache === undefined) return sendWith({});
    const token = await tokenCache.token(signal, deadline - this.clock.now());
    const response = await sendWith(authorizationHeader(token));
    if (!isTokenRejected(response)) return response;
    tokenCache.invalidate(token);
    return sendWith(
      authorizationHeader(await tokenCache.token(signal, deadline - this.clock.now())),
    );
  }

  async #authenticate(name: string, password: string): Promise<string | undefined> {
    try {
      return (await this.call('authenticate', { name, password })).token;
    } catch (error) {
      // Continue without a token if the cluster has auth disabled, so that a client with credentials still
      // works.
      if (isEtcd3Failure(error, failures.authNotEnabled)) return undefined;
      throw error;
    }
  }
}

/**
 * Matches the JSON escape of a byte that is not valid UTF-8. The server's JSON decoder would
 * replace it with U+FFFD.
 */
const rawBytePattern = /(?<!\\)(?:\\\\)*\\udc[89a-f]/;

const postDefaults = { method: 'POST', contentType: 'application/json' } as const;

function lookUpRpc<Name extends RpcName>(name: Name): Rpc<object, ResponseOf<Name>> {
  return rpcs[name] as unknown as Rpc<object, ResponseOf<Name>>;
}

function authorizationHeader(token: string | undefined): Readonly<Record<string, string>> {
  return token === undefined ? {} : { Authorization: token };
}

/** Whether the server rejected the auth token. In that case the request was not executed, so a retry is safe. */
function isTokenRejected({ status, body }: EndpointResponse): boolean {
  if (status !== 400 && status !== 401) return false;
  const message = parseJson(body)?.['message'];
  return staleTokenMessages.some((rejection) => rejection === message);
}

function decodeResponse<T extends object>(
  rpc: Rpc<object, T>,
  { body, endpoint }: EndpointResponse,
  isRead: boolean,
): T {
  try {
    return rpc.streams === 'none'
      ? readJson(rpc.response, body)
      : decodeStreamLine(rpc, body.split('\n')[0] ?? '', endpoint);
  } catch (error) {
    if (error instanceof Etcd3ApiError) throw error;
    const message = `${endpoint} sent a response that is not an etcd response: ${body.slice(0, 200)}`;
    const code = isRead ? 'E_BAD_ANSWER' : 'E_UNKNOWN_OUTCOME';
    throw new ClientError(code, message, { cause: error, details: { endpoint } });
  }
}

function closedError(): Error {
  return new Error('the client is closed');
}

function decodeStreamLine<T extends object>(
  rpc: Rpc<object, T>,
  line: string,
  endpoint: string,
): T {
  const parsed = readJsonResult(rpc.response, line);
  if ('result' in parsed) return parsed.result;
  throw new Etcd3ApiError(parsed.failure.code, parsed.failure.message, endpoint);
}

/**
 * Converts an error response to an error. Most 4xx statuses mean that a write was rejected before
 * it reached the Raft log. The outcome of a write is unknown if the server failed (5xx) or gave up
 * waiting (408, or 499 since etcd 3.6). See HTTPStatusFromCode in grpc-gateway.
 */
function toCallError({ status, body, endpoint }: EndpointResponse, isRead: boolean): Error {
  const json = parseJson(body);
  const message = json?.['message'] ?? json?.['error'];
  const text = typeof message === 'string' ? message : `${status}: ${body.trim().slice(0, 200)}`;
  const code = typeof json?.['code'] === 'number' ? json['code'] : fallbackGrpcCode(status);
  const isDefiniteRejection = status >= 400 && status < 500 && status !== 408 && status !== 499;
  if (isRead || isDefiniteRejection || message === failures.notForLearners.message)
    return new Etcd3ApiError(code, text, endpoint);
  return unknownOutcomeError(endpoint, code, text);
}

/**
 * The gRPC code for a response that does not come from etcd. An unknown path maps to Unimplemented,
 * and anything else to Unknown.
 */
function fallbackGrpcCode(status: number): number {
  return status === 404 ? 12 : 2;
}

async function readStreamError(response: ResponseStream, endpoint: string): Promise<Error> {
  let body = '';
  for await (const chunk of response.setEncoding('utf8')) body += String(chunk);
  const { statusCode: status = 0, headers } = response;
  return toCallError({ status, headers, body, endpoint }, true);
}

async function* readLines(response: ResponseStream): AsyncGenerator<string, void, undefined> {
  // A message can span many chunks, so collect its parts and join them only once.
  let lineParts: string[] = [];
  for await (const chunk of response.setEncoding('utf8') as AsyncIterable<string>) {
    const [first = '', ...otherLines] = chunk.split('\n');
    lineParts.push(first);
    for (const lineStart of otherLines) {
      yield lineParts.join('');
      lineParts = [lineStart];
    }
  }
  const rest = lineParts.join('');
  if (rest !== '') yield rest;
}

function noResponseError(endpoint: string, path: string, cause: unknown): ClientError {
  const reason = cause instanceof Error ? cause.message : String(cause);
  const details = { endpoint };
  return new ClientError('E_NO_ENDPOINT', `${path} at ${endpoint}: ${reason}`, { cause, details });
}
