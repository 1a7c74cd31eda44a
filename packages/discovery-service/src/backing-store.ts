// The client for the etcd in which the service stores tokens. Responses to the service's own
// requests are buffered. Requests from bootstrapping members are forwarded unchanged, and their
// responses are streamed. Forwarded requests time out before the member would give up.
import { Agent, request as httpRequest } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { HttpTransport, isUnknownPath, explainMissingV2 } from '@corral/etcd-client';
import { createHttpsAgent, errorMessage, unbracketHost } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { DiscoveryServiceError } from './errors.js';

/**
 * How long to wait for the store before responding with 503. A bootstrapping etcd retries after a
 * 503, but gives up if it gets no response within 5 s.
 */
const responseTimeoutMs = 3_000;
/** An idle long poll ends with an empty body after this time, and the member polls again. */
const longPollTimeoutMs = 5 * 60_000;

type StoreResponse = { readonly status: number; readonly body: string };

export class BackingStore {
  readonly #url: URL;
  readonly #clock: Clock;
  readonly #agent: Agent;
  /** Sends the service's own requests. Forwarded requests use `#agent` instead. */
  readonly #connections: HttpTransport;

  /** `ca` returns the PEM certificates to trust if the URL is https. */
  constructor(options: {
    readonly url: string;
    readonly clock: Clock;
    readonly ca?: (() => readonly string[]) | undefined;
  }) {
    this.#url = new URL(options.url);
    this.#clock = options.clock;
    const ca = this.#isSecure ? options.ca?.() : undefined;
    const trust = ca === undefined ? {} : { ca: [...ca] };
    this.#connections = new HttpTransport({ ...trust, dialTimeoutMs: responseTimeoutMs });
    this.#agent = this.#isSecure
      ? createHttpsAgent({ keepAlive: true, ...trust })
      : new Agent({ keepAlive: true });
  }

  get #isSecure(): boolean {
    return this.#url.protocol === 'https:';
  }

  get url(): string {
    return this.#url.origin;
  }

  /** Rejects with `DiscoveryServiceError` if the store does not respond. */
  async request(
    method: 'GET' | 'PUT' | 'DELETE',
    path: string,
    value?: string,
  ): Promise<StoreResponse> {
    const body = value === undefined ? undefined : `value=${encodeURIComponent(value)}`;
    const request = { method, path: `/v2/keys${path}`, body, timeoutMs: responseTimeoutMs };
    const result = await this.#connections.exchange(this.url, request);
    if (result.ok) return result.answer;
    const { error } = result.failure;
    throw new DiscoveryServiceError(
      'E_DISCOVERY_STORE',
      `the store at ${this.url} is not responding: ${errorMessage(error)}. Is it running?`,
      { cause: error },
    );
  }

  /**
   * Checks that the store serves the v2 API, which is needed to store tokens. Rejects with
   * `DiscoveryServiceError` if it does not.
   */
  async checkV2Support(): Promise<void> {
    const storeResponse = await this.request('GET', '').catch(() => undefined);
    if (storeResponse === undefined || !isUnknownPath(storeResponse)) return;
    const reason =
      (await explainMissingV2(this.#connections, this.url)) ?? 'it does not serve the etcd v2 API';
    const message = `cannot save tokens in the store at ${this.url}: ${reason}`;
    throw new DiscoveryServiceError('E_DISCOVERY_STORE', message);
  }

  /** Forwards a request to `path` and streams the response back. Resolves with the status code. */
  forward(
    request: { readonly method: string; readonly body: string | undefined },
    path: string,
    response: ServerResponse,
  ): Promise<number> {
    const isLongPoll = /[?&]wait=(true|1|t)/i.test(path);
    return new Promise((resolve) => {
      const headers = request.body === undefined ? {} : formHeaders;
      const timeoutMs = isLongPoll ? undefined : responseTimeoutMs;
      const storeRequest = this.#openRequest(request.method, path, headers, timeoutMs);
      const onDisconnect = (): void =>
        void storeRequest.destroy(new Error('the client disconnected'));
      response.once('close', onDisconnect);
      storeRequest.on('response', (storeResponse) => {
        try {
          relayResponse(storeResponse, response, isLongPoll ? this.#clock : undefined);
          resolve(storeResponse.statusCode ?? 0);
        } catch (error) {
          storeRequest.destroy(error instanceof Error ? error : new Error(String(error)));
        }
      });
      storeRequest.on('error', () => {
        response.off('close', onDisconnect);
        if (!response.headersSent && !response.destroyed) {
          response.writeHead(503, { 'Content-Type': 'application/json' });
          response.end('{"message":"the discovery store is not responding; try again"}');
        }
        resolve(503);
      });
      storeRequest.end(request.body);
    });
  }

  close(): void {
    this.#connections.close();
    this.#agent.destroy();
  }

  #openRequest(
    method: string,
    path: string,
    headers: Readonly<Record<string, string>>,
    timeoutMs: number | undefined,
  ): ReturnType<typeof httpRequest> {
    return (this.#isSecure ? httpsRequest : httpRequest)({
      host: unbracketHost(this.#url.hostname),
      port: this.#url.port,
      method,
      path: `/v2/keys${path}`,
      headers,
      agent: this.#agent,
      ...(timeoutMs === undefined ? {} : { signal: AbortSignal.timeout(timeoutMs) }),
    });
  }
}

const formHeaders = { 'Content-Type': 'application/x-www-form-urlencoded' };

function relayResponse(
  storeResponse: IncomingMessage,
  response: ServerResponse,
  longPollClock: Clock | undefined,
): void {
  const headers = { ...storeResponse.headers };
  delete headers.connection;
  delete headers['keep-alive'];
  delete headers['transfer-encoding'];
  response.writeHead(storeResponse.statusCode ?? 502, headers);
  response.flushHeaders();
  const timer = longPollClock?.setTimer(
    longPollTimeoutMs,
    () => {
      response.end();
      storeResponse.destroy();
    },
    { background: true },
  );
  storeResponse.on('data', (chunk: Buffer) => {
    if (response.write(chunk)) return;
    storeResponse.pause();
    response.once('drain', () => storeResponse.resume());
  });
  storeResponse.on('end', () => response.end());
  storeResponse.on('error', () => response.destroy());
  response.on('close', () => {
    timer?.cancel();
    storeResponse.destroy();
  });
}
