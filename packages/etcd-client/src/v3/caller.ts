// Calls of etcd's v3 API over its JSON gateway, which proxies pass on as well. The rules for endpoints and
// unknown outcomes are those of the sender; a log-in is renewed when its token has ended.
import { failures, readJson, readJsonResult, rpcs, writeJson } from '@corral/etcd3';
import type { MessageOf, Rpc, RpcName, Sparse } from '@corral/etcd3';
import { parseJson } from '../answers.js';
import { isUnknownPath, v3Rules } from '../api-rules.js';
import { EtcdSender } from '../client.js';
import type { Answered, CallOptions, EtcdClientOptions } from '../client.js';
import { ClientError } from '../errors.js';
import { Connections } from '../request.js';
import type { AnswerStream, Exchange } from '../request.js';
import { Etcd3ApiError, isEtcd3Failure, tokenRefusals, unknownOutcome } from './errors.js';
import { GrpcConnections } from './grpc-connections.js';
import { Login } from './login.js';

export type Etcd3Options = Omit<EtcdClientOptions, 'exchange' | 'rounds'> & {
  readonly rounds?: number | undefined;
};

export type RequestOf<Name extends RpcName> = Sparse<MessageOf<(typeof rpcs)[Name]['request']>>;
export type ResponseOf<Name extends RpcName> = MessageOf<(typeof rpcs)[Name]['response']>;
/** The answer of a call, and who gave it. */
export type AnswerOf<Name extends RpcName> = ResponseOf<Name> & { readonly endpoint: string };

/** Something that goes on by itself: `signal` aborts when it is disposed, and when its client closes. */
export type Work = Disposable & { readonly signal: AbortSignal };

/** Calls that change nothing, or the same thing again, may be asked anywhere, any number of times. */
const repeatable: ReadonlySet<RpcName> = new Set<RpcName>([
  ...(['range', 'leaseKeepAlive', 'leaseTimeToLive', 'leaseLeases', 'memberList'] as const),
  ...(['status', 'hash', 'hashKv', 'authenticate', 'authStatus'] as const),
  ...(['userGet', 'userList', 'roleGet', 'roleList'] as const),
]);

export class Etcd3Caller {
  readonly #connections: Connections | GrpcConnections;
  readonly #sender: EtcdSender;
  readonly #works = new Set<AbortController>();
  #isClosed = false;
  readonly #login: Login | undefined;

  constructor({ username = '', password = '', rounds, ...options }: Etcd3Options) {
    // An etcd with users knows clients by their certificates, but not at its gateway.
    const hasCertificate = options.cert !== undefined;
    this.#connections = hasCertificate ? new GrpcConnections(options) : new Connections(options);
    const limits = rounds === undefined ? {} : { rounds };
    const exchange: Exchange = {
      exchange: (endpoint, request) =>
        this.#isClosed
          ? Promise.resolve({ ok: false, failure: { kind: 'unusable', error: closedError() } })
          : this.#connections.exchange(endpoint, request),
      close: () => this.#connections.close(),
    };
    this.#sender = new EtcdSender({ ...options, ...limits, exchange }, v3Rules);
    const ask = (): Promise<string | undefined> => this.#authenticate(username, password);
    this.#login = username === '' ? undefined : new Login(this.clock, ask);
  }

  get endpoints(): EtcdSender['endpoints'] {
    return this.#sender.endpoints;
  }

  get clock(): EtcdSender['clock'] {
    return this.#sender.clock;
  }

  begin(): Work {
    // Not one signal for all: it would keep a trace of each work for good.
    const end = new AbortController();
    if (this.#isClosed) end.abort(closedError());
    else this.#works.add(end);
    const dispose = (): void => {
      this.#works.delete(end);
      end.abort();
    };
    return { signal: end.signal, [Symbol.dispose]: dispose };
  }

  /**
   * Throws Etcd3ApiError when the cluster refuses, and ClientError: E_NO_ENDPOINT when nobody took the request,
   * E_UNKNOWN_OUTCOME for a write that may have happened. `repeats`: this one may be asked again all the same.
   */
  async call<Name extends RpcName>(
    name: Name,
    request: RequestOf<Name>,
    options: CallOptions & { readonly repeats?: boolean } = {},
  ): Promise<AnswerOf<Name>> {
    const rpc = rpcOf(name);
    const body = writeJson(rpc.request, request);
    if (body.includes('\\udc') && lostBytes.test(body))
      throw new TypeError('names and passwords must be valid UTF-8');
    const idempotent = options.repeats ?? repeatable.has(name);
    const { signal, timeoutMs = this.#sender.timeoutMs } = options;
    const deadline = this.clock.now() + timeoutMs;
    const send = (path: string): Promise<Answered> => {
      const sendWith = (headers: Readonly<Record<string, string>>): Promise<Answered> => {
        const message = { ...post, path, body, headers, signal };
        return this.#sender.send(message, { idempotent, timeoutMs: deadline - this.clock.now() });
      };
      return name === 'authenticate'
        ? sendWith({})
        : this.#loggedIn(sendWith, { signal, deadline });
    };
    let answer = await send(rpc.gatewayPaths[0] ?? '');
    // etcd 3.4 has it under another name.
    if (name === 'hashKv' && isUnknownPath(answer)) answer = await send('/v3/maintenance/hash');
    if (answer.status === 429) {
      // The gateway knows only the size of the JSON, and its limit applies to the encoded message.
      const size = (): string => String(rpc.request.encode(request).length);
      answer = { ...answer, body: answer.body.replace(/(?<=larger than max \()\d+/, size) };
    }
    if (answer.status !== 200) throw refusalOf(answer, idempotent);
    return { ...messageOf(rpc, answer, idempotent), endpoint: answer.endpoint };
  }

  /** The messages of one endpoint, from when it answers to when the stream ends. Throws as `call` does. */
  async *stream<Name extends RpcName>(
    endpoint: string,
    name: Name,
    request: RequestOf<Name>,
    signal?: AbortSignal,
  ): AsyncGenerator<ResponseOf<Name>, void, undefined> {
    const rpc = rpcOf(name);
    const [path = ''] = rpc.gatewayPaths;
    const body = writeJson(rpc.request, request);
    const token = await this.#login?.token(signal);
    // A snapshot is needed most when there is no leader.
    const leader = name === 'snapshot' ? {} : { 'Grpc-Metadata-hasleader': 'true' };
    const headers = { ...leader, ...authorization(token) };
    const opened = await this.#connections.open(endpoint, { ...post, path, body, headers, signal });
    if (!opened.ok) throw noAnswer(endpoint, path, opened.failure.error);
    const { response, done, endedBy } = opened;
    try {
      if (response.statusCode !== 200) throw await streamRefusal(response, endpoint);
      for await (const line of linesOf(response)) yield resultOf(rpc, line, endpoint);
    } catch (error) {
      signal?.throwIfAborted();
      if (error instanceof Etcd3ApiError || error instanceof ClientError) throw error;
      throw noAnswer(endpoint, path, endedBy() ?? error);
    } finally {
      done();
      response.destroy();
    }
  }

  /** The next call logs in anew; false where nobody does. */
  renewLogin(): boolean {
    this.#login?.renew();
    return this.#login !== undefined;
  }

  /** Whether the endpoint answers anything within `timeoutMs`. */
  async isAnswering(endpoint: string, timeoutMs: number, signal?: AbortSignal): Promise<boolean> {
    const [path = ''] = rpcs.status.gatewayPaths;
    const request = { ...post, path, body: '{}', timeoutMs, signal };
    return (await this.#connections.exchange(endpoint, request)).ok;
  }

  /** Requests on their way fail, and so do later ones. */
  close(): void {
    this.#isClosed = true;
    for (const end of this.#works) end.abort(closedError());
    this.#works.clear();
    this.#sender.close();
  }

  async #loggedIn(
    sendWith: (headers: Readonly<Record<string, string>>) => Promise<Answered>,
    { signal, deadline }: { readonly signal: AbortSignal | undefined; readonly deadline: number },
  ): Promise<Answered> {
    const login = this.#login;
    if (login === undefined) return sendWith({});
    const token = await login.token(signal, deadline - this.clock.now());
    const answer = await sendWith(authorization(token));
    if (!isTokenRefused(answer)) return answer;
    login.renew(token);
    return sendWith(authorization(await login.token(signal, deadline - this.clock.now())));
  }

  async #authenticate(name: string, password: string): Promise<string | undefined> {
    try {
      return (await this.call('authenticate', { name, password })).token;
    } catch (error) {
      // Clients that name a user work on a cluster without users, too.
      if (isEtcd3Failure(error, failures.authNotEnabled)) return undefined;
      throw error;
    }
  }
}

/** Raw text where a message has text: in JSON it would become U+FFFD. */
const lostBytes = /(?<!\\)(?:\\\\)*\\udc[89a-f]/;

const post = { method: 'POST', contentType: 'application/json' } as const;

function rpcOf<Name extends RpcName>(name: Name): Rpc<object, ResponseOf<Name>> {
  return rpcs[name] as unknown as Rpc<object, ResponseOf<Name>>;
}

function authorization(token: string | undefined): Readonly<Record<string, string>> {
  return token === undefined ? {} : { Authorization: token };
}

/** Such requests went no further. */
function isTokenRefused({ status, body }: Answered): boolean {
  if (status !== 400 && status !== 401) return false;
  const message = parseJson(body)?.['message'];
  return tokenRefusals.some((one) => one === message);
}

function messageOf<T extends object>(
  rpc: Rpc<object, T>,
  { body, endpoint }: Answered,
  isRead: boolean,
): T {
  try {
    return rpc.streams === 'none'
      ? readJson(rpc.response, body)
      : resultOf(rpc, body.split('\n')[0] ?? '', endpoint);
  } catch (error) {
    if (error instanceof Etcd3ApiError) throw error;
    const said = `${endpoint} sent a response that is not an etcd response: ${body.slice(0, 200)}`;
    const code = isRead ? 'E_BAD_ANSWER' : 'E_UNKNOWN_OUTCOME';
    throw new ClientError(code, said, { cause: error, details: { endpoint } });
  }
}

function closedError(): Error {
  return new Error('the client is closed');
}

function resultOf<T extends object>(rpc: Rpc<object, T>, line: string, endpoint: string): T {
  const read = readJsonResult(rpc.response, line);
  if ('result' in read) return read.result;
  throw new Etcd3ApiError(read.failure.code, read.failure.message, endpoint);
}

/**
 * A write was judged before it went into the log, or may still happen: then the server gave it up, which is
 * 408, or 499 from etcd 3.6 on, or has failed. (grpc-gateway, HTTPStatusFromCode)
 */
function refusalOf({ status, body, endpoint }: Answered, isRead: boolean): Error {
  const json = parseJson(body);
  const message = json?.['message'] ?? json?.['error'];
  const words = typeof message === 'string' ? message : `${status}: ${body.trim().slice(0, 200)}`;
  const code = typeof json?.['code'] === 'number' ? json['code'] : codeOf(status);
  const isJudged = status >= 400 && status < 500 && status !== 408 && status !== 499;
  if (isRead || isJudged || message === failures.notForLearners.message)
    return new Etcd3ApiError(code, words, endpoint);
  return unknownOutcome(endpoint, code, words);
}

/** For answers of others than etcd: an unknown path is an unknown call. */
function codeOf(status: number): number {
  return status === 404 ? 12 : 2;
}

async function streamRefusal(response: AnswerStream, endpoint: string): Promise<Error> {
  let body = '';
  for await (const piece of response.setEncoding('utf8')) body += String(piece);
  const { statusCode: status = 0, headers } = response;
  return refusalOf({ status, headers, body, endpoint }, true);
}

async function* linesOf(response: AnswerStream): AsyncGenerator<string, void, undefined> {
  // A message may be long: what has come of it is joined once.
  let begun: string[] = [];
  for await (const piece of response.setEncoding('utf8') as AsyncIterable<string>) {
    const [first = '', ...more] = piece.split('\n');
    begun.push(first);
    for (const next of more) {
      yield begun.join('');
      begun = [next];
    }
  }
  const rest = begun.join('');
  if (rest !== '') yield rest;
}

function noAnswer(endpoint: string, path: string, cause: unknown): ClientError {
  const why = cause instanceof Error ? cause.message : String(cause);
  const details = { endpoint };
  return new ClientError('E_NO_ENDPOINT', `${path} at ${endpoint}: ${why}`, { cause, details });
}
