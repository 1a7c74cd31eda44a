// Endpoint failover, shared by the v2 and v3 clients. A sender tries the next endpoint when a
// request was not accepted, and never retries a write whose outcome is unknown. A write that times
// out after it was sent has an unknown outcome.
import { backoff, errorMessage, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { EndpointList } from './endpoints.js';
import { ClientError, EtcdApiError } from './errors.js';
import type { ClientErrorCode } from './errors.js';
import { parseError, parseJson } from './responses.js';
import { HttpTransport } from './http-transport.js';
import type {
  ConnectionOptions,
  Transport,
  HttpResponse,
  HttpFailure,
  HttpRequest,
} from './http-transport.js';
import { isUnknownPath, v2Rules } from './api-rules.js';
import type { FailoverRules } from './api-rules.js';

/**
 * In a busy process, a timer may fire up to this much too early. A request that gives up this close
 * to its deadline counts as timed out.
 */
const timerSlackMs = 10;

export type EtcdClientOptions = ConnectionOptions & {
  /** Client URLs of members or proxies, in order of preference. */
  readonly endpoints: readonly string[];
  /** Timeout for one request, including all retries. Defaults to 10,000. */
  readonly timeoutMs?: number;
  /**
   * Timeout for the response of a single endpoint (default: none). After this time, a read is
   * retried on the next endpoint, and a write fails with an unknown outcome.
   */
  readonly headerTimeoutMs?: number;
  /**
   * The maximum number of passes over the endpoints. By default, the client retries until the
   * request times out. etcd's own client makes one pass (etcd 2.3, client/client.go).
   */
  readonly rounds?: number;
  /** Defaults to the system clock. */
  readonly clock?: Clock | undefined;
  /** A transport to use in place of HTTP connections, for example in a simulation. */
  readonly exchange?: Transport | undefined;
};

export type CallOptions = {
  readonly signal?: AbortSignal | undefined;
  /** Timeout for the whole call, including retries. */
  readonly timeoutMs?: number | undefined;
};

export type FailedAttempt = {
  readonly endpoint: string;
  readonly cause: unknown;
  /** True if the endpoint is an etcd that does not serve this API. */
  readonly lacksApi?: boolean | undefined;
};

/**
 * The most recent failure of an endpoint, which is either a transport failure or an error response
 * that allows a retry.
 */
type EndpointFailure = {
  readonly cause: unknown;
  readonly kind: HttpFailure['kind'] | 'rejected' | 'unsupported';
  readonly response?: EndpointResponse;
  readonly lacksApi?: boolean;
};

/**
 * The initial and maximum delay between two passes over the endpoints. The delay grows, because a
 * leader election is quick but a cluster that is starting takes longer.
 */
const [initialBackoffMs, backoffMaxMs] = [20, 500];

export type EndpointResponse = HttpResponse & { readonly endpoint: string };

/**
 * Sends each request to the first endpoint that accepts it. The keys, watch and members modules
 * build on `send`. Applications use `EtcdClient` instead.
 */
export class FailoverSender {
  readonly endpoints: EndpointList;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly timeoutMs: number;
  readonly #headerTimeoutMs: number;
  readonly #roundsMax: number;
  readonly #rules: FailoverRules;
  /** A request is not retried once `close` has been called since its start. */
  #closeCount = 0;

  constructor(options: EtcdClientOptions, rules: FailoverRules = v2Rules) {
    this.#rules = rules;
    this.endpoints = new EndpointList(options.endpoints);
    this.transport = options.exchange ?? new HttpTransport(options);
    this.clock = options.clock ?? systemClock;
    this.timeoutMs = options.timeoutMs ?? 10_000;
    this.#headerTimeoutMs = options.headerTimeoutMs ?? Infinity;
    this.#roundsMax = options.rounds ?? Infinity;
  }

  /**
   * Sends a request to one endpoint after another, and returns the response of the first that
   * accepts it. If none does, starts another round after a backoff.
   *
   * An `idempotent` request (a read) also moves on to the next endpoint after a lost response or a
   * server error, or when the endpoint has used up its share of the timeout. If all attempts fail
   * and an endpoint returned a server error, that response is returned.
   *
   * Rejects with E_NO_ENDPOINT if no endpoint accepted the request, and with E_UNKNOWN_OUTCOME if a
   * write was sent but no response arrived. If the signal aborts, rejects with its reason. An
   * aborted write may have been applied.
   */
  async send(
    request: Omit<HttpRequest, 'timeoutMs'>,
    options: { readonly idempotent: boolean; readonly timeoutMs?: number | undefined },
  ): Promise<EndpointResponse> {
    const deadline = this.clock.now() + (options.timeoutMs ?? this.timeoutMs);
    const failures = new Map<string, EndpointFailure>();
    const retryBackoff = backoff({ firstMs: initialBackoffMs, maxMs: backoffMaxMs });
    const closeCount = this.#closeCount;
    const isClosed = (): boolean => this.#closeCount !== closeCount;
    for (let round = 1; ; round += 1) {
      const roundStartedAt = this.clock.now();
      const response = await this.#tryEachEndpoint(request, {
        ...options,
        deadline,
        failures,
        isClosed,
      });
      if (response !== undefined) return response;
      const delayMs = retryBackoff.next();
      const remainingMs = deadline - this.clock.now() - delayMs;
      // Retry a write only if there is time for a full round. Otherwise the deadline could
      // interrupt it and leave its outcome unknown, which is worse for the caller than a definite
      // rejection.
      const neededMs = options.idempotent ? 0 : this.clock.now() - roundStartedAt;
      const isRetryFutile = [...failures.values()].every(
        ({ kind }) => kind === 'unusable' || kind === 'unsupported',
      );
      if (isClosed() || isRetryFutile || round >= this.#roundsMax || remainingMs <= neededMs) break;
      await this.clock.sleep(delayMs, { signal: request.signal }).catch(() => undefined);
      request.signal?.throwIfAborted();
    }
    const lastRejection = [...failures.values()].findLast(({ response }) => response !== undefined);
    const shouldReturnRejection = options.idempotent || lastRejection?.kind === 'unsupported';
    if (lastRejection?.response !== undefined && shouldReturnRejection)
      return lastRejection.response;
    const attempts: FailedAttempt[] = [...failures].map(([endpoint, { cause, lacksApi }]) => ({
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

  /** Tries each endpoint once. `failures` holds the latest failure of each endpoint, and is updated in place. */
  async #tryEachEndpoint(
    request: Omit<HttpRequest, 'timeoutMs'>,
    options: {
      readonly idempotent: boolean;
      readonly deadline: number;
      readonly failures: Map<string, EndpointFailure>;
      readonly isClosed: () => boolean;
    },
  ): Promise<EndpointResponse | undefined> {
    const { idempotent, deadline, failures, isClosed } = options;
    const urls = [...this.endpoints.list()];
    // A read splits its remaining time among the endpoints. Those that were unreachable on their
    // last attempt get no share.
    const getsTimeShare = (url: string): boolean =>
      !['not-sent', 'unusable'].includes(failures.get(url)?.kind ?? '');
    for (const [i, endpoint] of urls.entries()) {
      const remainingMs = deadline - this.clock.now();
      if (remainingMs <= 0 || isClosed()) break;
      const laterEndpointCount = urls.slice(i + 1).filter(getsTimeShare).length;
      const shareMs = idempotent ? remainingMs / (1 + laterEndpointCount) : remainingMs;
      const timeoutMs = Math.min(shareMs, this.#headerTimeoutMs);
      const result = await this.transport.exchange(endpoint, { ...request, timeoutMs });
      if (result.ok) {
        const response = { ...result.answer, endpoint };
        const missingApiReason = isUnknownPath(response)
          ? await this.#rules.explainMissingApi(this.transport, endpoint, request.signal)
          : undefined;
        if (missingApiReason !== undefined) {
          failures.set(endpoint, { kind: 'unusable', cause: missingApiReason, lacksApi: true });
          this.endpoints.failed(endpoint);
          continue;
        }
        const isUnsupported = this.#rules.isUnsupportedByMember(response);
        const isAccepted = idempotent
          ? isDefinitiveStatus(response.status)
          : !this.#rules.isSafeToRetry(response);
        if (isAccepted && !isUnsupported) {
          if (response.status < 500) this.endpoints.answered(endpoint);
          else this.endpoints.failed(endpoint);
          return response;
        }
        const cause = `${response.status}: ${response.body.trim().slice(0, 200)}`;
        failures.set(endpoint, {
          kind: isUnsupported ? 'unsupported' : 'rejected',
          cause,
          response,
        });
        this.endpoints.failed(endpoint);
        continue;
      }
      request.signal?.throwIfAborted();
      this.endpoints.failed(endpoint);
      const { kind, error } = result.failure;
      failures.set(endpoint, { kind, cause: error });
      if (kind === 'unknown' && !idempotent) throw unknownOutcomeError(request, endpoint, error);
    }
    return undefined;
  }

  close(): void {
    this.#closeCount += 1;
    this.transport.close();
  }
}

/**
 * Whether the status is definitive, so that trying another endpoint is pointless. This includes
 * 501, which means that the store does not implement the call.
 */
function isDefinitiveStatus(status: number): boolean {
  return status < 500 || status === 501;
}

function unknownOutcomeError(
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
 * Sends a JSON request to the members or auth API. If the server rejects it, throws a `ClientError`
 * with the given `code`. If a change may have been applied, throws E_UNKNOWN_OUTCOME with a message
 * that includes `checkHint`, which tells the user how to verify the change.
 */
export async function requestJson(
  sender: FailoverSender,
  { body, ...target }: Pick<HttpRequest, 'method' | 'path'> & { readonly body?: Json | undefined },
  { signal, timeoutMs }: CallOptions,
  { code, checkHint }: { readonly code: ClientErrorCode; readonly checkHint: string },
): Promise<Json> {
  const text = body === undefined ? undefined : JSON.stringify(body);
  const request = { ...target, signal, body: text, contentType: 'application/json' };
  const idempotent = target.method === 'GET';
  const response = await sender.send(request, { idempotent, timeoutMs });
  const json = parseJson(response.body) ?? {};
  if (response.status >= 200 && response.status < 300) return json;
  const message = json['message'];
  const reason = typeof message === 'string' ? message : response.body.trim();
  const summary = `${target.method} ${target.path}: ${response.status} ${reason}`;
  const details = { status: response.status, message: reason };
  if (idempotent || response.status < 500) throw new ClientError(code, summary, { details });
  const advice = `. The change may still be applied; ${checkHint} before you retry`;
  throw new ClientError('E_UNKNOWN_OUTCOME', summary + advice, { details });
}

/** Throws the error that corresponds to an unsuccessful response from the keys API. */
export function throwResponseError(response: EndpointResponse, isWrite: boolean): never {
  const error = parseError(response);
  if (error === undefined) {
    const code = isWrite && response.status >= 500 ? 'E_UNKNOWN_OUTCOME' : 'E_BAD_ANSWER';
    throw new ClientError(
      code,
      `${response.endpoint} responded with status ${response.status}: ${response.body.slice(0, 200)}`,
    );
  }
  if (isWrite && error.errorCode === 300) {
    throw new ClientError(
      'E_UNKNOWN_OUTCOME',
      `${response.endpoint} returned no result: ${error.cause}. The write may still be applied`,
      { details: { endpoint: response.endpoint } },
    );
  }
  throw new EtcdApiError({ ...error, status: response.status, endpoint: response.endpoint });
}
