// Sends one HTTP request to one endpoint and classifies any failure. A "not-sent" failure means
// that it is safe to try another endpoint. An "unknown" failure means that the request was sent but
// no response arrived.
import { Agent, request as httpRequest } from 'node:http';
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { Readable } from 'node:stream';
import type { SecureContext, SecureContextOptions } from 'node:tls';
import {
  createHttpsAgent,
  runAfterIo,
  serverIdentityOptions,
  systemClock,
  unbracketHost,
} from '@corral/kit';
import type { DialMap, Timer } from '@corral/kit';

export type HttpRequest = {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE' | 'HEAD';
  /** The path and query string, already percent-encoded. */
  readonly path: string;
  readonly body?: string | undefined;
  readonly contentType?: string | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** Timeout for the complete response. Undefined means no timeout, as for watches. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

export type HttpResponse = {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
};

export type HttpFailure = {
  /**
   * "not-sent": no connection was established.
   * "unusable": no request can ever be sent to this endpoint.
   * "unknown": the request was sent, but no complete response arrived.
   * "aborted": the caller's signal fired before anything was sent.
   */
  readonly kind: 'not-sent' | 'unusable' | 'unknown' | 'aborted';
  readonly error: Error;
};

/** On success, `answer` is the response. */
export type HttpResult =
  | { readonly ok: true; readonly answer: HttpResponse }
  | { readonly ok: false; readonly failure: HttpFailure };

export type ConnectionOptions = {
  readonly dialMap?: DialMap | undefined;
  readonly dialTimeoutMs?: number | undefined;
  /** PEM certificates of the CAs to trust for HTTPS, in place of Node's built-in list. A function is called only if HTTPS is used. */
  readonly ca?: readonly string[] | (() => readonly string[]) | undefined;
  /** The client certificate in PEM format. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** An OpenSSL cipher list. `legacyCipherOptions` in kit builds one that accepts SHA-1 certificates. */
  readonly ciphers?: string | undefined;
  /**
   * Supplies the TLS settings for each new connection. Use it instead of `ca`, `cert` and `key` if
   * they can change at run time.
   */
  readonly secureContext?: (() => SecureContext) | undefined;
  /** Skips verification of the server's certificate. */
  readonly takesAnyCertificate?: boolean | undefined;
  /** HTTP Basic credentials for every request. Without a user name, none are sent. */
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  readonly onRequest?: ((endpoint: string, request: HttpRequest) => void) | undefined;
  readonly onConnect?: ((endpoint: string) => void) | undefined;
};

export type ResponseStream = Readable & Pick<IncomingMessage, 'statusCode' | 'headers'>;

/**
 * A response whose headers have arrived and whose body is still streaming. The caller must call
 * `done` when it has finished reading.
 */
type StreamingResponse = {
  readonly response: ResponseStream;
  readonly done: () => void;
  /** Returns the timeout or abort error if the client canceled the request, and otherwise undefined. */
  readonly endedBy: () => Error | undefined;
};

export type OpenResult =
  | ({ readonly ok: true } & StreamingResponse)
  | { readonly ok: false; readonly failure: HttpFailure };

type OpenAttempt =
  | Extract<OpenResult, { ok: true }>
  | (Extract<OpenResult, { ok: false }> & StaleConnectionFlag);

/** `stale` is true if the request failed on a reused connection, which the server may already have closed. */
type StaleConnectionFlag = { readonly stale: boolean };

export interface Transport {
  /** Sends a request and reads the complete response. Never rejects, because failures are part of the result. */
  exchange(endpoint: string, request: HttpRequest): Promise<HttpResult>;
  /** Requests in flight fail. */
  close(): void;
}

/** The HTTP transport, which pools keep-alive connections for each endpoint. */
export class HttpTransport implements Transport {
  readonly #httpAgent = new Agent({ keepAlive: true, maxFreeSockets: 256 });
  /** Created on first use, because loading Node's TLS modules slows down the start of etcdctl. */
  #httpsAgent: Agent | undefined;
  readonly #getTlsOptions: () => SecureContextOptions;
  readonly #secureContext: (() => SecureContext) | undefined;
  readonly #skipsCertificateCheck: boolean | undefined;
  readonly #dialMap: DialMap;
  readonly #dialTimeoutMs: number;
  readonly #authorization: string | undefined;
  readonly #onRequest: ConnectionOptions['onRequest'];
  readonly #onConnect: ConnectionOptions['onConnect'];
  readonly #lastWriteAt = new Map<string, number>();

  constructor(options: ConnectionOptions = {}) {
    this.#dialMap = options.dialMap ?? ((host) => host);
    this.#dialTimeoutMs = options.dialTimeoutMs ?? 1_000;
    this.#authorization = basicAuthHeader(options);
    let tlsOptions: SecureContextOptions | undefined;
    this.#getTlsOptions = () => (tlsOptions ??= toTlsOptions(options));
    this.#secureContext = options.secureContext;
    this.#skipsCertificateCheck = options.takesAnyCertificate;
    this.#onRequest = options.onRequest;
    this.#onConnect = options.onConnect;
  }

  /**
   * Sends a request and reads the complete response. Never rejects. A read that fails because the
   * server had closed the pooled connection is retried once on a new connection.
   */
  async exchange(endpoint: string, request: HttpRequest): Promise<HttpResult> {
    this.#onRequest?.(endpoint, request);
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    if (!isRead && this.#recordWriteAndCheckIdle(endpoint)) await waitForCloseEvents();
    const firstAttempt = await this.#open(endpoint, request, 'pooled');
    const shouldRetry =
      !firstAttempt.ok && firstAttempt.stale && isRead && request.signal?.aborted !== true;
    const opened = shouldRetry ? await this.#open(endpoint, request, 'new') : firstAttempt;
    if (!opened.ok) return { ok: false, failure: opened.failure };
    const { response, done, endedBy } = opened;
    try {
      const chunks: Buffer[] = [];
      for await (const chunk of response) chunks.push(chunk as Buffer);
      const body = Buffer.concat(chunks).toString('utf8');
      const { statusCode, headers } = response;
      return { ok: true, answer: { status: statusCode ?? 0, headers, body } };
    } catch (error) {
      return { ok: false, failure: { kind: 'unknown', error: endedBy() ?? asError(error) } };
    } finally {
      done();
    }
  }

  /** Sends a request and returns the response as a stream. Never rejects. */
  async open(endpoint: string, request: HttpRequest): Promise<OpenResult> {
    this.#onRequest?.(endpoint, request);
    return this.#open(endpoint, request, 'pooled');
  }

  #open(
    endpoint: string,
    request: HttpRequest,
    connection: 'pooled' | 'new',
  ): Promise<OpenAttempt> {
    return new Promise((resolve) => {
      const { signal, timeoutMs } = request;
      const fail = (kind: HttpFailure['kind'], error: unknown, stale = false): void => {
        resolve({ ok: false, failure: { kind, error: asError(error) }, stale });
      };
      if (signal?.aborted === true) {
        fail('aborted', signal.reason);
        return;
      }
      let clientRequest: ClientRequest;
      try {
        clientRequest = this.#request(endpoint, request, connection);
      } catch (error) {
        const reason = error instanceof Error ? error.message : String(error);
        fail('unusable', new Error(`cannot send a request to ${endpoint}: ${reason}`));
        return;
      }
      let isSent = false;
      let abortReason: Error | undefined;
      const abort = (reason: unknown): void => {
        abortReason = asError(reason);
        clientRequest.destroy(abortReason);
      };
      const onAbort = (): void => abort(signal?.reason);
      const timer = startTimeout(timeoutMs, () =>
        abort(new Error(`no response within ${Math.round(timeoutMs ?? 0)} ms`)),
      );
      const dialTimer = startTimeout(this.#dialTimeoutMs, () => abort(new Error('dial timed out')));
      const done = (): void => {
        timer?.cancel();
        dialTimer?.cancel();
        signal?.removeEventListener('abort', onAbort);
      };
      signal?.addEventListener('abort', onAbort, { once: true });
      // No request bytes are sent until the connection is established, which includes the TLS
      // handshake.
      const onConnected = (): void => {
        isSent = true;
        dialTimer?.cancel();
      };
      clientRequest.on('socket', (socket) => {
        if (clientRequest.reusedSocket) {
          onConnected();
          return;
        }
        socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => {
          onConnected();
          this.#onConnect?.(endpoint);
        });
      });
      clientRequest.on('response', (response) => {
        resolve({ ok: true, response, done, endedBy: () => abortReason });
      });
      clientRequest.on('error', (error) => {
        done();
        if (isSent) fail('unknown', error, clientRequest.reusedSocket && abortReason === undefined);
        else fail(signal?.aborted === true ? 'aborted' : 'not-sent', error);
      });
      clientRequest.end(request.body);
    });
  }

  close(): void {
    this.#httpAgent.destroy();
    this.#httpsAgent?.destroy();
  }

  #recordWriteAndCheckIdle(endpoint: string): boolean {
    const now = systemClock.now();
    const lastWriteAt = this.#lastWriteAt.get(endpoint);
    this.#lastWriteAt.set(endpoint, now);
    return lastWriteAt !== undefined && now - lastWriteAt > idleThresholdMs;
  }

  #request(endpoint: string, request: HttpRequest, connection: 'pooled' | 'new'): ClientRequest {
    const url = new URL(endpoint);
    if (url.protocol !== 'http:' && url.protocol !== 'https:') {
      throw new Error('its URL must start with http:// or https://');
    }
    const headers: Record<string, string | number> = { Host: url.host };
    if (this.#authorization !== undefined) headers['Authorization'] = this.#authorization;
    Object.assign(headers, request.headers);
    if (request.body !== undefined) {
      headers['Content-Type'] = request.contentType ?? 'application/x-www-form-urlencoded';
      headers['Content-Length'] = Buffer.byteLength(request.body);
    }
    const isHttps = url.protocol === 'https:';
    const hostname = unbracketHost(url.hostname);
    const options: RequestOptions = {
      host: this.#dialMap(hostname),
      port: url.port === '' ? (isHttps ? 443 : 80) : Number(url.port),
      method: request.method,
      path: request.path,
      headers,
      agent: this.#selectAgent(isHttps, connection),
    };
    if (!isHttps) return httpRequest(options);
    const secureContext = this.#secureContext?.();
    const tlsOptions = secureContext === undefined ? this.#getTlsOptions() : { secureContext };
    const identity = serverIdentityOptions(hostname, this.#skipsCertificateCheck);
    return httpsRequest({ ...options, ...tlsOptions, ...identity });
  }

  #selectAgent(isHttps: boolean, connection: 'pooled' | 'new'): Agent {
    if (connection === 'new') return isHttps ? createHttpsAgent() : new Agent();
    if (!isHttps) return this.#httpAgent;
    return (this.#httpsAgent ??= createHttpsAgent({ keepAlive: true, ...this.#getTlsOptions() }));
  }
}

export function toTlsOptions({ ca, cert, key, ciphers }: ConnectionOptions): SecureContextOptions {
  return {
    minVersion: 'TLSv1.2',
    ...(ca === undefined ? {} : { ca: [...(typeof ca === 'function' ? ca() : ca)] }),
    ...(cert === undefined ? {} : { cert }),
    ...(key === undefined ? {} : { key }),
    ...(ciphers === undefined ? {} : { ciphers }),
  };
}

function basicAuthHeader({ username, password = '' }: ConnectionOptions): string | undefined {
  if (username === undefined || username === '') return undefined;
  return `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;
}

/** A pooled connection that has been idle for this long may have been closed by a member that is shutting down. */
const idleThresholdMs = 50;

/**
 * Waits a few event-loop iterations, so that Node can discard pooled connections that the server
 * closed while this process was busy. A write sent on such a connection would have an unknown
 * outcome.
 */
async function waitForCloseEvents(): Promise<void> {
  for (let iteration = 0; iteration < 3; iteration += 1)
    await new Promise<void>((resolve) => runAfterIo(resolve));
}

/**
 * Calls `onTimeout` after `delayMs`, but lets Node poll its sockets once more first. Node runs
 * timers before I/O, so a response that arrived in time while this process was busy would otherwise
 * time out.
 */
function startTimeout(delayMs: number | undefined, onTimeout: () => void): Timer | undefined {
  if (delayMs === undefined) return undefined;
  let immediate: Timer | undefined;
  const onTimer = (): void => void (immediate = runAfterIo(onTimeout));
  const timer = systemClock.setTimer(Math.max(0, delayMs), onTimer, { background: true });
  const cancel = (): void => {
    timer.cancel();
    immediate?.cancel();
  };
  return { cancel };
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
