// Endpoint failover, shared by the v2 and v3 clients. A sender tries the next endpoint when a
// request was not accepted, and never retries a write whose outcome is unknown. A timeout counts as
// an unknown outcome, never as a failure.
import { backoff, errorMessage, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { Endpoints } from './endpoints.js';
import { ClientError, EtcdApiError } from './errors.js';
import type { ClientErrorCode } from './errors.js';
import { parseError, parseJson } from './answers.js';
import { Connections } from './request.js';
import type {
  ConnectionOptions,
  Exchange,
  HttpAnswer,
  HttpFailure,
  HttpRequest,
} from './request.js';
import { isUnknownPath, v2Rules } from './api-rules.js';
import type { ApiRules } from './api-rules.js';

/** In a busy process, a timer may fire this much earlier than the clock says it should. */
const timerSlackMs = 10;

export type EtcdClientOptions = ConnectionOptions & {
  /** Client URLs of members or proxies, in order of preference. */
  readonly endpoints: readonly string[];
  /** Timeout for one request, including all retries. Defaults to 10,000. */
  readonly timeoutMs?: number;
  /**
   * Timeout for the response of a single endpoint (default: none). When it expires, a read moves on
   * to the next endpoint, and a write has an unknown outcome.
   */
  readonly headerTimeoutMs?: number;
  /**
   * How many times each endpoint is tried while none accepts the request. By default, retries
   * continue until the request times out. etcd's own client tries each once (etcd 2.3,
   * client/client.go).
   */
  readonly rounds?: number;
  /** Defaults to the system clock. */
  readonly clock?: Clock | undefined;
  /** A transport to use in place of HTTP connections, for example in a simulation. */
  readonly exchange?: Exchange | undefined;
};

export type CallOptions = {
  readonly signal?: AbortSignal | undefined;
  /** Timeout for the whole call, including retries. */
  readonly timeoutMs?: number | undefined;
};

/** An endpoint that did not accept a request, and the cause. */
export type Attempt = {
  readonly endpoint: string;
  readonly cause: unknown;
  /** True if the endpoint is an etcd that does not serve this API. */
  readonly lacksApi?: boolean | undefined;
};

/**
 * The most recent failure of an endpoint, which is either a transport failure or an error response
 * that allows a retry.
 */
type Failed = {
  readonly cause: unknown;
  readonly kind: HttpFailure['kind'] | 'refused' | 'unserved';
  readonly answer?: Answered;
  readonly lacksApi?: boolean;
};

/** Backoff between rounds. A leader election takes a moment, and a cluster that is starting takes longer. */
const [pauseFirstMs, pauseMaxMs] = [20, 500];

/** A response and the endpoint that sent it. */
export type Answered = HttpAnswer & { readonly endpoint: string };

/**
 * Sends each request to the first endpoint that accepts it. The keys, watch and members modules
 * build on `send`. Applications use `EtcdClient` instead.
 */
export class EtcdSender {
  readonly endpoints: Endpoints;
  readonly connections: Exchange;
  readonly clock: Clock;
  /** The default timeout of a request. */
  readonly timeoutMs: number;
  readonly #headerTimeoutMs: number;
  readonly #rounds: number;
  readonly #rules: ApiRules;

  constructor(options: EtcdClientOptions, rules: ApiRules = v2Rules) {
    this.#rules = rules;
    this.endpoints = new Endpoints(options.endpoints);
    this.connections = options.exchange ?? new Connections(options);
    this.clock = options.clock ?? systemClock;
    this.timeoutMs = options.timeoutMs ?? 10_000;
    this.#headerTimeoutMs = options.headerTimeoutMs ?? Infinity;
    this.#rounds = options.rounds ?? Infinity;
  }

  /**
   * Tries the endpoints in order, with a backoff between rounds, and returns the response of the
   * first one that accepts the request. An `idempotent` request (a read) is also retried on the
   * next endpoint if its response is lost, is a server error, or takes longer than the endpoint's
   * share of the timeout. If no endpoint does better, the last server error is returned.
   * Rejects with a `ClientError`: E_NO_ENDPOINT if no endpoint accepted the request, or
   * E_UNKNOWN_OUTCOME if a write was sent and no response arrived. If the signal aborts, rejects
   * with its reason. An aborted write may have been applied.
   */
  async send(
    request: Omit<HttpRequest, 'timeoutMs'>,
    options: { readonly idempotent: boolean; readonly timeoutMs?: number | undefined },
  ): Promise<Answered> {
    const deadline = this.clock.now() + (options.timeoutMs ?? this.timeoutMs);
    const failed = new Map<string, Failed>();
    const pauses = backoff({ firstMs: pauseFirstMs, maxMs: pauseMaxMs });
    for (let round = 1; ; round += 1) {
      const begun = this.clock.now();
      const answer = await this.#askAll(request, { ...options, deadline, failed });
      if (answer !== undefined) return answer;
      const pauseMs = pauses.next();
      const leftMs = deadline - this.clock.now() - pauseMs;
      // Retry a write only if there is time for a full round. A write that is cut off has an
      // unknown outcome, which is less useful to the caller than a definite rejection.
      const neededMs = options.idempotent ? 0 : this.clock.now() - begun;
      const isHopeless = [...failed.values()].every(
        ({ kind }) => kind === 'unusable' || kind === 'unserved',
      );
      if (isHopeless || round >= this.#rounds || leftMs <= neededMs) break;
      await this.clock.sleep(pauseMs, { signal: request.signal }).catch(() => undefined);
      request.signal?.throwIfAborted();
    }
    const refusal = [...failed.values()].findLast(({ answer }) => answer !== undefined);
    const isAnswer = options.idempotent || refusal?.kind === 'unserved';
    if (refusal?.answer !== undefined && isAnswer) return refusal.answer;
    const attempts: Attempt[] = [...failed].map(([endpoint, { cause, lacksApi }]) => ({
      endpoint,
      cause,
      lacksApi,
    }));
    const tried = attempts.map(({ endpoint, cause }) => `${endpoint} (${errorMessage(cause)})`);
    throw new ClientError(
      'E_NO_ENDPOINT',
      `no endpoint accepted ${request.method} ${request.path}: ` +
        (tried.join(', ') || 'none given'),
      { details: { tried, attempts, timedOut: deadline - this.clock.now() < timerSlackMs } },
    );
  }

  /** Runs one round. `failures` holds the failures of earlier rounds and is updated with those of this round. */
  async #askAll(
    request: Omit<HttpRequest, 'timeoutMs'>,
    options: {
      readonly idempotent: boolean;
      readonly deadline: number;
      readonly failed: Map<string, Failed>;
    },
  ): Promise<Answered | undefined> {
    const { idempotent, deadline, failed } = options;
    const urls = [...this.endpoints.list()];
    // Reserve no share of the timeout for an endpoint that was unreachable on its last attempt.
    const needsTime = (url: string): boolean =>
      !['not-sent', 'unusable'].includes(failed.get(url)?.kind ?? '');
    for (const [i, endpoint] of urls.entries()) {
      const leftMs = deadline - this.clock.now();
      if (leftMs <= 0) break;
      const others = urls.slice(i + 1).filter(needsTime).length;
      const shareMs = idempotent ? leftMs / (1 + others) : leftMs;
      const timeoutMs = Math.min(shareMs, this.#headerTimeoutMs);
      const result = await this.connections.exchange(endpoint, { ...request, timeoutMs });
      if (result.ok) {
        const answer = { ...result.answer, endpoint };
        const unfit = isUnknownPath(answer)
          ? await this.#rules.whyUnfit(this.connections, endpoint, request.signal)
          : undefined;
        if (unfit !== undefined) {
          failed.set(endpoint, { kind: 'unusable', cause: unfit, lacksApi: true });
          this.endpoints.failed(endpoint);
          continue;
        }
        const isUnserved = this.#rules.isUnserved(answer);
        const isTaken = idempotent ? isFinal(answer.status) : !this.#rules.isUntaken(answer);
        if (isTaken && !isUnserved) {
          if (answer.status < 500) this.endpoints.answered(endpoint);
          else this.endpoints.failed(endpoint);
          return answer;
        }
        const cause = `${answer.status}: ${answer.body.trim().slice(0, 200)}`;
        failed.set(endpoint, { kind: isUnserved ? 'unserved' : 'refused', cause, answer });
        this.endpoints.failed(endpoint);
        continue;
      }
      request.signal?.throwIfAborted();
      this.endpoints.failed(endpoint);
      const { kind, error } = result.failure;
      failed.set(endpoint, { kind, cause: error });
      if (kind === 'unknown' && !idempotent) throw unknownOutcome(request, endpoint, error);
    }
    return undefined;
  }

  close(): void {
    this.connections.close();
  }
}

/**
 * Whether every other endpoint would return the same status. 501 means that the call is part of the
 * API but the store does not implement it.
 */
function isFinal(status: number): boolean {
  return status < 500 || status === 501;
}

function unknownOutcome(
  request: Pick<HttpRequest, 'method' | 'path'>,
  endpoint: string,
  error: Error,
): ClientError {
  return new ClientError(
    'E_UNKNOWN_OUTCOME',
    `${request.method} ${request.path} was sent to ${endpoint}, but no response arrived: ` +
      `${errorMessage(error)}. It may or may not have been applied; check before ` +
      'you retry',
    { cause: error, details: { endpoint } },
  );
}

type Json = Readonly<Record<string, unknown>>;

/**
 * Sends a JSON request to the members or auth API. Rejects with a `ClientError` that has `code` if
 * the server rejects the request, or E_UNKNOWN_OUTCOME if a change may have been applied.
 * `checkHint` tells the user how to find out whether it was.
 */
export async function askJson(
  sender: EtcdSender,
  { body, ...asked }: Pick<HttpRequest, 'method' | 'path'> & { readonly body?: Json | undefined },
  { signal, timeoutMs }: CallOptions,
  { code, look }: { readonly code: ClientErrorCode; readonly look: string },
): Promise<Json> {
  const text = body === undefined ? undefined : JSON.stringify(body);
  const request = { ...asked, signal, body: text, contentType: 'application/json' };
  const idempotent = asked.method === 'GET';
  const answer = await sender.send(request, { idempotent, timeoutMs });
  const json = parseJson(answer.body) ?? {};
  if (answer.status >= 200 && answer.status < 300) return json;
  const message = json['message'];
  const reason = typeof message === 'string' ? message : answer.body.trim();
  const said = `${asked.method} ${asked.path}: ${answer.status} ${reason}`;
  const details = { status: answer.status, message: reason };
  if (idempotent || answer.status < 500) throw new ClientError(code, said, { details });
  const cure = `. The change may still be applied; ${look} before you retry`;
  throw new ClientError('E_UNKNOWN_OUTCOME', said + cure, { details });
}

/** Throws the error that corresponds to an unsuccessful response from the keys API. */
export function throwAnswer(answer: Answered, write: boolean): never {
  const error = parseError(answer);
  if (error === undefined) {
    const code = write && answer.status >= 500 ? 'E_UNKNOWN_OUTCOME' : 'E_BAD_ANSWER';
    throw new ClientError(
      code,
      `${answer.endpoint} responded with status ${answer.status}: ${answer.body.slice(0, 200)}`,
    );
  }
  if (write && error.errorCode === 300) {
    throw new ClientError(
      'E_UNKNOWN_OUTCOME',
      `${answer.endpoint} returned no result: ${error.cause}. The write may still be applied`,
      { details: { endpoint: answer.endpoint } },
    );
  }
  throw new EtcdApiError({ ...error, status: answer.status, endpoint: answer.endpoint });
}
