// The part that clients of both APIs share: a sender knows all endpoints of a cluster, asks the next one when
// a request was not taken, and never repeats a write whose outcome is unknown (a time-out is "unknown", never
// "failed").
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

/** Timers of a busy process may end so much too early by its clock. */
const timerSlackMs = 10;

export type EtcdClientOptions = ConnectionOptions & {
  /** Client URLs of members or proxies, in order of preference. */
  readonly endpoints: readonly string[];
  /** For one request over all its attempts; default 10,000. */
  readonly timeoutMs?: number;
  /**
   * For the answer of one endpoint; default none. A read goes on to the next endpoint after it, the
   * outcome of a write is unknown.
   */
  readonly headerTimeoutMs?: number;
  /**
   * How often each endpoint is asked while nobody takes a request; default: again and again, until its
   * time is over. etcd's own client asks once. (etcd 2.3, client/client.go)
   */
  readonly rounds?: number;
  /** Default: that of the system. */
  readonly clock?: Clock | undefined;
  /** Carries requests instead of HTTP connections, as in a simulation. */
  readonly exchange?: Exchange | undefined;
};

export type CallOptions = {
  readonly signal?: AbortSignal | undefined;
  /** Milliseconds for the whole call. */
  readonly timeoutMs?: number | undefined;
};

/** A request that an endpoint did not take, and why. */
export type Attempt = {
  readonly endpoint: string;
  readonly cause: unknown;
  /** It is an etcd that does not serve this API. */
  readonly lacksApi?: boolean | undefined;
};

/** The last of an endpoint: how it failed, or a server error that was no answer to the request. */
type Failed = {
  readonly cause: unknown;
  readonly kind: HttpFailure['kind'] | 'refused' | 'unserved';
  readonly answer?: Answered;
  readonly lacksApi?: boolean;
};

/** Between two rounds: a cluster that elects a leader needs a moment, one that starts some more. */
const [pauseFirstMs, pauseMaxMs] = [20, 500];

/** An answer and where it came from. */
export type Answered = HttpAnswer & { readonly endpoint: string };

/**
 * Sends requests to whichever endpoint takes them. The keys, watch and members modules build on
 * `send`; programs use EtcdClient.
 */
export class EtcdSender {
  readonly endpoints: Endpoints;
  readonly connections: Exchange;
  readonly clock: Clock;
  /** For a request that names no other time. */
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
   * The answer of the first endpoint that takes the request; they are asked one after the other, and
   * after a pause again. `idempotent` requests (reads) are also repeated elsewhere when an answer got
   * lost, was a server error, or takes longer than a fair share of the time; when no endpoint does
   * better, the last server error is the answer. Rejects with ClientError E_NO_ENDPOINT (nobody took
   * it) or E_UNKNOWN_OUTCOME (a write was sent and no answer came), or with the reason of the signal: a
   * write that was aborted may have happened.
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
      // A write that is cut off has an unknown fate; that it was refused is the better answer.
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

  /** One round; `failed` is what the last one has left, and what this one leaves. */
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
    // Who could not even be reached the last time needs no share of the time.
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

/** No other endpoint would say anything else; 501 is for calls that the API has and the store lacks. */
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
 * Asks one of the APIs for members and users. Rejects with ClientError: the `code` of a refusal, or
 * E_UNKNOWN_OUTCOME; `checkHint` says how to find out what became of a change.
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

/** Throws what a key request's unsuccessful answer means. */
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
