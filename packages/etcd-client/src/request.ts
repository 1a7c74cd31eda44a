// One HTTP exchange with one endpoint, and what its failure means: "not sent" (safe to try
// elsewhere), or "unknown" (bytes left, no answer came).
import { Agent, request as httpRequest } from 'node:http';
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import { Agent as TlsAgent, request as httpsRequest } from 'node:https';
import type { Readable } from 'node:stream';
import { TLSSocket } from 'node:tls';
import type { SecureContext, SecureContextOptions } from 'node:tls';
import { serverIdentity, systemClock, unbracketed } from '@corral/kit';
import type { DialMap, Timer } from '@corral/kit';

export type HttpRequest = {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE' | 'HEAD';
  /** Path and query, encoded. */
  readonly path: string;
  readonly body?: string | undefined;
  readonly contentType?: string | undefined;
  /** More of them. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** Milliseconds until the answer must be complete; undefined = none (watches). */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
};

export type HttpAnswer = {
  readonly status: number;
  readonly headers: IncomingMessage['headers'];
  readonly body: string;
};

export type HttpFailure = {
  /**
   * "unusable": no request can ever be sent to such an endpoint. "aborted": by the caller's signal,
   * before anything was sent.
   */
  readonly kind: 'not-sent' | 'unusable' | 'unknown' | 'aborted';
  readonly error: Error;
};

export type HttpResult =
  | { readonly ok: true; readonly answer: HttpAnswer }
  | { readonly ok: false; readonly failure: HttpFailure };

export type ConnectionOptions = {
  readonly dialMap?: DialMap | undefined;
  /** Milliseconds until a connection must be up. */
  readonly dialTimeoutMs?: number | undefined;
  /** For https: PEM of whom to trust instead of Node's own list. */
  readonly ca?: readonly string[] | undefined;
  /** PEM of the certificate to show, and of its key. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  /** OpenSSL's list; where certificates are old, see `leniency` of kit. */
  readonly ciphers?: string | undefined;
  /** Instead of the three above, where they change: asked at every new connection. */
  readonly secureContext?: (() => SecureContext) | undefined;
  /** Takes any certificate of a server. */
  readonly takesAnyCertificate?: boolean | undefined;
  /** HTTP Basic credentials for every request; none without a name. */
  readonly username?: string | undefined;
  readonly password?: string | undefined;
  /** Told of every request before it goes out. */
  readonly onRequest?: ((endpoint: string, request: HttpRequest) => void) | undefined;
  /** Told of every new connection when it is up. */
  readonly onConnect?: ((endpoint: string) => void) | undefined;
};

export type AnswerStream = Readable & Pick<IncomingMessage, 'statusCode' | 'headers'>;

/** An answer whose head is there; the body streams. `done` must be called when it is over. */
export type OpenAnswer = {
  readonly response: AnswerStream;
  readonly done: () => void;
  /** Why we ended the exchange ourselves (time over, signal), if we did. */
  readonly endedBy: () => Error | undefined;
};

export type OpenResult =
  | ({ readonly ok: true } & OpenAnswer)
  | { readonly ok: false; readonly failure: HttpFailure };

type Opened = Extract<OpenResult, { ok: true }> | (Extract<OpenResult, { ok: false }> & Stale);

/** The server had closed the connection before. */
type Stale = { readonly stale: boolean };

/** How requests travel. */
export interface Exchange {
  /** Never rejects. */
  exchange(endpoint: string, request: HttpRequest): Promise<HttpResult>;
  /** Requests on their way fail. */
  close(): void;
}

/** Keeps connections alive per endpoint. */
export class Connections implements Exchange {
  readonly #plain = new Agent({ keepAlive: true, maxFreeSockets: 256 });
  readonly #tls: TlsAgent;
  readonly #pem: SecureContextOptions;
  readonly #secureContext: (() => SecureContext) | undefined;
  readonly #takesAnyCertificate: boolean | undefined;
  readonly #dialMap: DialMap;
  readonly #dialTimeoutMs: number;
  readonly #authorization: string | undefined;
  readonly #onRequest: ConnectionOptions['onRequest'];
  readonly #onConnect: ConnectionOptions['onConnect'];
  /** When each endpoint was last asked. */
  readonly #askedAt = new Map<string, number>();

  constructor(options: ConnectionOptions = {}) {
    this.#dialMap = options.dialMap ?? ((host) => host);
    this.#dialTimeoutMs = options.dialTimeoutMs ?? 1_000;
    this.#authorization = basicHeader(options);
    const { ca, cert, key, ciphers } = options;
    this.#pem = {
      minVersion: 'TLSv1.2',
      ...(ca === undefined ? {} : { ca: [...ca] }),
      ...(cert === undefined ? {} : { cert }),
      ...(key === undefined ? {} : { key }),
      ...(ciphers === undefined ? {} : { ciphers }),
    };
    this.#secureContext = options.secureContext;
    this.#takesAnyCertificate = options.takesAnyCertificate;
    this.#tls = new TlsAgent({ keepAlive: true, ...this.#pem });
    this.#onRequest = options.onRequest;
    this.#onConnect = options.onConnect;
  }

  /**
   * Sends a request and collects the answer; never rejects. A read that fails on a connection which
   * the server had closed meanwhile is sent again, once, on a new one.
   */
  async exchange(endpoint: string, request: HttpRequest): Promise<HttpResult> {
    this.#onRequest?.(endpoint, request);
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    if (!isRead && this.#hasRested(endpoint)) await noticeEnds();
    const first = await this.#open(endpoint, request, 'kept');
    const again = !first.ok && first.stale && isRead && request.signal?.aborted !== true;
    const opened = again ? await this.#open(endpoint, request, 'new') : first;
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

  /** Sends a request whose answer is read while it comes; never rejects. */
  async open(endpoint: string, request: HttpRequest): Promise<OpenResult> {
    this.#onRequest?.(endpoint, request);
    return this.#open(endpoint, request, 'kept');
  }

  #open(endpoint: string, request: HttpRequest, connection: 'kept' | 'new'): Promise<Opened> {
    return new Promise((resolve) => {
      const { signal, timeoutMs } = request;
      const fail = (kind: HttpFailure['kind'], error: unknown, stale = false): void => {
        resolve({ ok: false, failure: { kind, error: asError(error) }, stale });
      };
      if (signal?.aborted === true) {
        fail('aborted', signal.reason);
        return;
      }
      let client: ClientRequest;
      try {
        client = this.#request(endpoint, request, connection);
      } catch (error) {
        const why = error instanceof Error ? error.message : String(error);
        fail('unusable', new Error(`cannot send a request to ${endpoint}: ${why}`));
        return;
      }
      let sent = false;
      let ended: Error | undefined;
      const end = (reason: unknown): void => {
        ended = asError(reason);
        client.destroy(ended);
      };
      const onAbort = (): void => end(signal?.reason);
      const timer = limit(timeoutMs, () =>
        end(new Error(`no response within ${Math.round(timeoutMs ?? 0)} ms`)),
      );
      const dial = limit(this.#dialTimeoutMs, () => end(new Error('dial timed out')));
      const done = (): void => {
        timer?.cancel();
        dial?.cancel();
        signal?.removeEventListener('abort', onAbort);
      };
      signal?.addEventListener('abort', onAbort, { once: true });
      // Bytes can leave only after the connection is up; a TLS handshake is part of that.
      const onUp = (): void => {
        sent = true;
        dial?.cancel();
      };
      client.on('socket', (socket) => {
        if (client.reusedSocket) {
          onUp();
          return;
        }
        socket.once(socket instanceof TLSSocket ? 'secureConnect' : 'connect', () => {
          onUp();
          this.#onConnect?.(endpoint);
        });
      });
      client.on('response', (response) => {
        resolve({ ok: true, response, done, endedBy: () => ended });
      });
      client.on('error', (error) => {
        done();
        if (sent) fail('unknown', error, client.reusedSocket && ended === undefined);
        else fail(signal?.aborted === true ? 'aborted' : 'not-sent', error);
      });
      client.end(request.body);
    });
  }

  close(): void {
    this.#plain.destroy();
    this.#tls.destroy();
  }

  #hasRested(endpoint: string): boolean {
    const now = systemClock.now();
    const askedAt = this.#askedAt.get(endpoint);
    this.#askedAt.set(endpoint, now);
    return askedAt !== undefined && now - askedAt > restMs;
  }

  #request(endpoint: string, request: HttpRequest, connection: 'kept' | 'new'): ClientRequest {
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
    const secure = url.protocol === 'https:';
    const hostname = unbracketed(url.hostname);
    const kept = secure ? this.#tls : this.#plain;
    const options: RequestOptions = {
      host: this.#dialMap(hostname),
      port: url.port === '' ? (secure ? 443 : 80) : Number(url.port),
      method: request.method,
      path: request.path,
      headers,
      agent: connection === 'kept' ? kept : false,
    };
    if (!secure) return httpRequest(options);
    const secureContext = this.#secureContext?.();
    const trust = secureContext === undefined ? this.#pem : { secureContext };
    const identity = serverIdentity(hostname, this.#takesAnyCertificate);
    return httpsRequest({ ...options, ...trust, ...identity });
  }
}

function basicHeader({ username, password = '' }: ConnectionOptions): string | undefined {
  if (username === undefined || username === '') return undefined;
  return `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;
}

/** A member that stops closes connections that have rested for longer than this. */
const restMs = 50;

/**
 * A server may have closed a connection while this process was busy. Nobody could tell what became of a write on
 * it, so Node gets the time to read the end and to put the connection away.
 */
async function noticeEnds(): Promise<void> {
  for (let turn = 0; turn < 3; turn += 1) await new Promise((resolve) => setImmediate(resolve));
}

/**
 * Node runs its timers before it looks at its sockets. What came while this process was busy is in time,
 * so there is one more look before it is `onTimeout`.
 */
function limit(delayMs: number | undefined, onOver: () => void): Timer | undefined {
  if (delayMs === undefined) return undefined;
  let last: NodeJS.Immediate | undefined;
  const onDue = (): void => void (last = setImmediate(onOver));
  const timer = systemClock.setTimer(Math.max(0, delayMs), onDue, { background: true });
  const cancel = (): void => {
    timer.cancel();
    clearImmediate(last);
  };
  return { cancel };
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
