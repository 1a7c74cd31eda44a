// Forwards one request to a member and streams the response back. Unreachable endpoints are
// skipped. Once any bytes of a write have been sent, its outcome is unknown and it is not retried
// (etcd's own proxy does retry it). Reads fail over to the next endpoint, even if a member accepts
// the connection and never responds.
import type { IncomingHttpHeaders } from 'node:http';
import { pathForLog } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { hopByHopHeaders, mayBeUnknownPath, parseConnectionHeader } from './response-parser.js';
import type { ResponseChunk } from './response-parser.js';
import type { Client, BufferedRequest } from './client.js';
import type { EndpointBalancer } from './endpoints.js';
import type { ResponseListener, MemberConnection, ConnectionPool } from './connection-pool.js';
import type { ProxySettings } from './flags.js';
import type { MemberProber } from './member-prober.js';
import type { ProxyMetrics, RequestLine } from './proxy-metrics.js';

export type ForwardOptions = {
  readonly settings?: Partial<ProxySettings>;
  readonly endpoints: EndpointBalancer;
  readonly onFailure: () => void;
  /** Called when a response suggests that an endpoint lacks the v2 API. */
  readonly onPathNotFound: (url: string) => void;
  readonly metrics: ProxyMetrics;
  readonly pool: ConnectionPool;
  readonly prober: Pick<
    MemberProber,
    'areAllServing' | 'sortServingFirst' | 'recheck' | 'registerStream'
  >;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Identifies this proxy in Via headers. A request that arrives with this token is in a forwarding loop. */
  readonly viaToken: string;
};

/**
 * Headers that the proxy replaces or drops. Expect is dropped because the proxy has already sent
 * 100 Continue, and forwards the body immediately.
 */
const rewrittenHeaders = new Set(['via', 'x-forwarded-for', 'content-length', 'expect']);
/** How long to wait for the response headers of a read that a member serves from its local store. */
const localReadTimeoutMs = 5_000;
/**
 * How long to wait for the response headers of a write or quorum read. It exceeds the member's own
 * timeout of 7 s (etcd: 5 s plus two election timeouts).
 */
const consensusTimeoutMs = 10_000;

/** The paths of the v3 JSON API that may block indefinitely, for example on events or a lock. */
const longRunningV3Pattern = /^\/v3[a-z]*\/(?:watch|lock|election|maintenance)/;

/** The path of reads in the v3 JSON API. They use POST, but are safe to retry. */
const v3RangePattern = /^\/v3[a-z]*\/kv\/range$/;

/** Forwards `request` and sends the response to `client`. Never rejects. */
export async function forward(
  options: ForwardOptions,
  request: BufferedRequest,
  client: Client,
): Promise<void> {
  const { endpoints, clock, logger, pool, metrics, prober } = options;
  const startedAt = clock.now();
  if ((request.headers.via ?? '').includes(options.viaToken)) {
    sendError(
      client,
      502,
      'proxy: forwarding loop: this request has already passed through this proxy',
    );
    return;
  }
  const isPipelined = isPipelinableRead(request);
  let urls = endpoints.available(startedAt, isPipelined ? pool.pipelined?.url : undefined);
  if (!prober.areAllServing(urls)) {
    urls = await prober.sortServingFirst(urls);
    if (client.isDisconnected) return;
  }
  if (urls.length === 0) {
    metrics.recordDropped(request, 'zero_endpoints');
    sendError(client, 503, errorMessages.noEndpoints);
    return;
  }
  const isSafeToRetry =
    request.method === 'GET' || request.method === 'HEAD' || v3RangePattern.test(request.url);
  let triedCount = 0;
  for (const url of urls) {
    triedCount += 1;
    const wireRequest = serializeRequest(request, url, client.address, options.viaToken);
    const context = { options, url, request, client, wireRequest, startedAt };
    const connection = isPipelined ? pool.acquirePipelined(url) : pool.acquire(url, true);
    let attempt = await tryEndpoint(context, connection);
    if (attempt.kind === 'failed' && attempt.stale && isSafeToRetry && !client.isDisconnected) {
      attempt = await tryEndpoint(context, pool.acquire(url, false));
    }
    if (attempt.kind === 'responded') return;
    if (client.isDisconnected) {
      prober.recheck(url);
      logger.info('proxy: a client closed request prematurely', { path: pathForLog(request.url) });
      return;
    }
    markFailed(options, request, { url, reason: attempt.reason });
    if (attempt.sent && !isSafeToRetry) {
      metrics.recordDropped(request, 'failed_getting_response');
      sendError(client, 502, errorMessages.unknownOutcome(triedCount));
      return;
    }
  }
  metrics.recordDropped(request, 'failed_getting_response');
  sendError(client, 502, errorMessages.noResponse(triedCount));
}

/** Logs an endpoint's failure and marks it unavailable for a while. */
export function markFailed(
  { logger, metrics, endpoints, clock, prober, onFailure }: ForwardOptions,
  request: RequestLine,
  { url, reason }: { readonly url: string; readonly reason: string },
): void {
  logger.warn(`failed to direct request to ${url}: ${reason}`);
  logger.info(`marked endpoint ${url} unavailable`);
  metrics.recordDropped(request, 'failed_sending_request');
  endpoints.markFailed(url, clock.now());
  prober.recheck(url);
  onFailure();
}

/** The error messages for clients. `triedCount` is the number of members that failed. */
const errorMessages = {
  noEndpoints: 'proxy: zero endpoints currently available',
  noResponse: (triedCount: number): string =>
    `proxy: unable to get response from ${triedCount} endpoint(s)`,
  unknownOutcome: (triedCount: number): string =>
    `${errorMessages.noResponse(triedCount)}: the outcome of this write is unknown, so it was not retried`,
};

type ForwardContext = {
  readonly options: ForwardOptions;
  readonly url: string;
  readonly request: BufferedRequest;
  readonly client: Client;
  /** The serialized request to send to the member. */
  readonly wireRequest: string;
  readonly startedAt: number;
};

type AttemptResult =
  | { readonly kind: 'responded' }
  | {
      readonly kind: 'failed';
      /** Whether any bytes of the request may have been sent. */
      readonly sent: boolean;
      /** Whether only the connection failed, which does not indicate that the member is down. */
      readonly stale: boolean;
      readonly reason: string;
    };

function tryEndpoint(
  context: ForwardContext,
  connection: MemberConnection,
): Promise<AttemptResult> {
  const { options, url, request, client, wireRequest, startedAt } = context;
  const { metrics, clock, prober, onPathNotFound } = options;
  return new Promise((resolve) => {
    const timeoutMs = responseTimeoutMs(request);
    const timer =
      timeoutMs === undefined
        ? undefined
        : clock.setTimer(timeoutMs, () =>
            connection.cancel(listener, `no response within ${timeoutMs} ms`),
          );
    const unregister =
      timeoutMs === undefined
        ? prober.registerStream(url, () =>
            connection.cancel(listener, 'it cannot write to its disk'),
          )
        : undefined;
    // Abandon the request if the client disconnects.
    client.onDisconnect = () =>
      connection.cancel(listener, 'the client closed the request prematurely');
    const resume = (): void => connection.resume();
    let hasResponseStarted = false;
    const onChunk = (chunk: ResponseChunk): void => {
      const { head, isLast } = chunk;
      if (isLast) {
        client.onDisconnect = undefined;
        unregister?.();
      }
      if (head !== undefined) {
        hasResponseStarted = true;
        timer?.cancel();
        metrics.recordHandled(request, head.status, clock.now() - startedAt);
        if (mayBeUnknownPath(head)) onPathNotFound(url);
      }
      if (!client.write(chunk, resume) && !isLast) connection.pause();
      // Resolve as soon as a watch has started, so that shutdown does not wait for it to end.
      if (isLast || (hasResponseStarted && timeoutMs === undefined)) resolve({ kind: 'responded' });
    };
    const onAbort = (reason: string, isStale: boolean): void => {
      timer?.cancel();
      unregister?.();
      client.onDisconnect = undefined;
      if (!hasResponseStarted) {
        resolve({ kind: 'failed', sent: connection.hasSent, stale: isStale, reason });
        return;
      }
      client.abort();
      resolve({ kind: 'responded' });
    };
    const listener: ResponseListener = { onChunk, onAbort };
    connection.send(listener, request.method, wireRequest);
  });
}

/**
 * Whether a request may be pipelined, which requires that the member can answer it immediately.
 * Requests with a password do not qualify, because checking one takes about 100 ms.
 */
function isPipelinableRead({ method, url, headers }: BufferedRequest): boolean {
  const isKeyRead = method === 'GET' && url.startsWith('/v2/keys') && !url.includes('?');
  return isKeyRead && headers.authorization === undefined;
}

/** Returns how long to wait for the response headers, or undefined for a long poll. */
function responseTimeoutMs({ method, url = '' }: RequestLine): number | undefined {
  if (longRunningV3Pattern.test(url)) return undefined;
  if (method !== 'GET' && method !== 'HEAD') return consensusTimeoutMs;
  const queryStart = url.indexOf('?');
  if (queryStart < 0) return localReadTimeoutMs;
  const query = new URLSearchParams(url.slice(queryStart + 1));
  const isOn = (name: string): boolean => /^(1|t|true)$/i.test(query.get(name) ?? '');
  if (isOn('quorum')) return consensusTimeoutMs;
  return isOn('wait') ? undefined : localReadTimeoutMs;
}

/** Serializes the request for a member, as a string with one character per byte. */
function serializeRequest(
  { method, url, headers, body }: BufferedRequest,
  memberUrl: string,
  address: string,
  viaToken: string,
) {
  let lines = headerLinesCache.get(headers);
  if (lines === undefined) {
    lines = serializeHeaders(headers, body);
    headerLinesCache.set(headers, lines);
  }
  const { via, 'x-forwarded-for': forwardedFor } = headers;
  const proxies = via === undefined ? `1.1 ${viaToken}` : `${via}, 1.1 ${viaToken}`;
  const clients = forwardedFor === undefined ? address : `${String(forwardedFor)}, ${address}`;
  const proxyHeaders = `via: ${proxies}\r\nx-forwarded-for: ${clients}\r\n`;
  // Add a Host header if it is missing, because HTTP/1.1 requires one. The health checks of load balancers use
  // HTTP/1.0, where it is optional.
  const hostLine = headers.host === undefined ? `host: ${new URL(memberUrl).host}\r\n` : '';
  const head = `${method} ${url} HTTP/1.1\r\n${proxyHeaders}${hostLine}${lines}\r\n`;
  return body.length === 0 ? head : head + body.toString('latin1');
}

/**
 * Caches the serialized header lines for each headers object. The cache is effective because
 * fast-path requests with identical headers share one object.
 */
const headerLinesCache = new WeakMap<IncomingHttpHeaders, string>();

function serializeHeaders(headers: IncomingHttpHeaders, body: Buffer): string {
  const { connection, 'content-length': length } = headers;
  let lines = 'connection: keep-alive\r\n';
  const connectionOptions = parseConnectionHeader(connection);
  for (const [name, value] of Object.entries(headers)) {
    if (hopByHopHeaders.has(name) || rewrittenHeaders.has(name) || connectionOptions.includes(name))
      continue;
    lines += `${name}: ${String(value)}\r\n`;
  }
  if (body.length > 0 || length !== undefined) lines += `content-length: ${body.length}\r\n`;
  return lines;
}

export function sendError(client: Client, status: number, message: string): void {
  const body = Buffer.from(JSON.stringify({ message }));
  const length = String(body.length);
  const lines = `Content-Type: application/json\r\nContent-Length: ${length}\r\n`;
  client.write({ head: { status, lines, length }, body, isLast: true }, () => undefined);
}
