// Forwards one request to a member and streams the response back. Unreachable endpoints are
// skipped. Once any bytes of a write have been sent, its outcome is unknown and it is not retried
// (etcd's own proxy does retry it). Reads fail over to the next endpoint, even if a member accepts
// the connection and never responds.
import type { IncomingHttpHeaders } from 'node:http';
import { pathForLog } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { hopByHop, mayLackPath, namesIn } from './answer-reader.js';
import type { Piece } from './answer-reader.js';
import type { Client, WholeRequest } from './client.js';
import type { Endpoints } from './endpoints.js';
import type { Asker, MemberConnection, MemberConnections } from './member-connections.js';
import type { Probes } from './probes.js';
import type { ProxyMetrics, RequestLine } from './proxy-metrics.js';

export type ForwardOptions = {
  readonly endpoints: Endpoints;
  /** Called when an endpoint has failed. */
  readonly onFailure: () => void;
  /** Called when a response suggests that an endpoint lacks the v2 API. */
  readonly onMissingPath: (url: string) => void;
  readonly metrics: ProxyMetrics;
  readonly members: MemberConnections;
  readonly probes: Pick<Probes, 'allServe' | 'servingFirst'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Identifies this proxy in Via headers. A request that already contains it is in a forwarding loop. */
  readonly mark: string;
};

/**
 * Headers that the proxy replaces or drops. Expect is dropped because the proxy has already sent
 * 100 Continue, and forwards the body immediately.
 */
const rewritten = new Set(['via', 'x-forwarded-for', 'content-length', 'expect']);
/** The timeout until a response starts, for reads that a member serves immediately from its local store. */
const readLimitMs = 5_000;
/**
 * The same timeout for writes and quorum reads, which a member abandons after 7 s (etcd: 5 s plus
 * two election timeouts).
 */
const clusterLimitMs = 10_000;

/** The paths of the v3 JSON API that may block indefinitely, for example on events or a lock. */
const waiting = /^\/v3[a-z]*\/(?:watch|lock|election|maintenance)/;

/** The read request of the v3 JSON API. */
const range = /^\/v3[a-z]*\/kv\/range$/;

/** Forwards `request` and sends the response to `client`. Never rejects. */
export async function forward(
  options: ForwardOptions,
  request: WholeRequest,
  client: Client,
): Promise<void> {
  const { endpoints, clock, logger, members, metrics, probes } = options;
  const startedAt = clock.now();
  if ((request.headers.via ?? '').includes(options.mark)) {
    refuse(
      client,
      502,
      'proxy: forwarding loop: this request has already passed through this proxy',
    );
    return;
  }
  const isShared = isPlainRead(request);
  let urls = endpoints.available(startedAt, isShared ? members.shared?.url : undefined);
  if (!probes.allServe(urls)) {
    urls = await probes.servingFirst(urls);
    if (client.isGone) return;
  }
  if (urls.length === 0) {
    metrics.dropped(request, 'zero_endpoints');
    refuse(client, 503, refusals.nobody);
    return;
  }
  const safe = request.method === 'GET' || request.method === 'HEAD' || range.test(request.url);
  const text = textOf(request, client.address, options.mark);
  let tried = 0;
  for (const url of urls) {
    tried += 1;
    const exchange = { options, url, request, client, text, startedAt };
    const member = isShared ? members.share(url) : members.take(url, true);
    let attempt = await tryEndpoint(exchange, member);
    if (attempt.kind === 'failed' && attempt.stale && safe && !client.isGone) {
      attempt = await tryEndpoint(exchange, members.take(url, false));
    }
    if (attempt.kind === 'answered') return;
    if (client.isGone) {
      logger.info('proxy: a client closed request prematurely', { path: pathForLog(request.url) });
      return;
    }
    markFailed(options, request, { url, reason: attempt.reason });
    if (attempt.sent && !safe) {
      metrics.dropped(request, 'failed_getting_response');
      refuse(client, 502, refusals.unknown(tried));
      return;
    }
  }
  metrics.dropped(request, 'failed_getting_response');
  refuse(client, 502, refusals.noAnswer(tried));
}

/** Logs an endpoint's failure and marks it unavailable for a while. */
export function markFailed(
  { logger, metrics, endpoints, clock, onFailure }: ForwardOptions,
  request: RequestLine,
  { url, reason }: { readonly url: string; readonly reason: string },
): void {
  logger.warn(`failed to direct request to ${url}: ${reason}`);
  logger.info(`marked endpoint ${url} unavailable`);
  metrics.dropped(request, 'failed_sending_request');
  endpoints.failed(url, clock.now());
  onFailure();
}

/** The error messages for clients. `triedCount` is the number of members that failed. */
const refusals = {
  nobody: 'proxy: zero endpoints currently available',
  noAnswer: (tried: number): string => `proxy: unable to get response from ${tried} endpoint(s)`,
  unknown: (tried: number): string =>
    `${refusals.noAnswer(tried)}: the outcome of this write is unknown, so it was not retried`,
};

type Exchange = {
  readonly options: ForwardOptions;
  readonly url: string;
  readonly request: WholeRequest;
  readonly client: Client;
  /** The serialized request to send to the member. */
  readonly text: string;
  readonly startedAt: number;
};

type Attempt =
  | { readonly kind: 'answered' }
  | {
      readonly kind: 'failed';
      /** Whether any bytes of the request may have been sent. */
      readonly sent: boolean;
      /** Whether only the connection failed, which does not indicate that the member is down. */
      readonly stale: boolean;
      readonly reason: string;
    };

function tryEndpoint(exchange: Exchange, member: MemberConnection): Promise<Attempt> {
  const { options, url, request, client, text, startedAt } = exchange;
  const { metrics, clock, onMissingPath } = options;
  return new Promise((resolve) => {
    const limitMs = answerLimitMs(request);
    const limit =
      limitMs === undefined
        ? undefined
        : clock.setTimer(limitMs, () => member.leave(asker, `no response within ${limitMs} ms`));
    // Abandon the request if the client disconnects.
    client.onGone = () => member.leave(asker, 'the client closed the request prematurely');
    const goOn = (): void => member.resume();
    let isBegun = false;
    const onPiece = (piece: Piece): void => {
      const { head, isOver } = piece;
      if (isOver) client.onGone = undefined;
      if (head !== undefined) {
        isBegun = true;
        limit?.cancel();
        metrics.handled(request, head.status, clock.now() - startedAt);
        if (mayLackPath(head)) onMissingPath(url);
      }
      if (!client.pass(piece, goOn) && !isOver) member.pause();
      // Resolve as soon as a watch has started, so that shutdown does not wait for it to end.
      if (isOver || (isBegun && limitMs === undefined)) resolve({ kind: 'answered' });
    };
    const onGone = (reason: string, stale: boolean): void => {
      limit?.cancel();
      client.onGone = undefined;
      if (!isBegun) {
        resolve({ kind: 'failed', sent: member.hasSent, stale, reason });
        return;
      }
      client.breakOff();
      resolve({ kind: 'answered' });
    };
    const asker: Asker = { onPiece, onGone };
    member.ask(asker, request.method, text);
  });
}

/**
 * Whether a member can answer immediately from its local store. Requests with a password are
 * excluded, because checking one takes about 100 ms.
 */
function isPlainRead({ method, url, headers }: WholeRequest): boolean {
  const isOfKeys = method === 'GET' && url.startsWith('/v2/keys') && !url.includes('?');
  return isOfKeys && headers.authorization === undefined;
}

/** The timeout for a response to start, or undefined for long polls. */
function answerLimitMs({ method, url = '' }: RequestLine): number | undefined {
  if (waiting.test(url)) return undefined;
  if (method !== 'GET' && method !== 'HEAD') return clusterLimitMs;
  const queryAt = url.indexOf('?');
  if (queryAt < 0) return readLimitMs;
  const query = new URLSearchParams(url.slice(queryAt + 1));
  const isOn = (name: string): boolean => /^(1|t|true)$/i.test(query.get(name) ?? '');
  if (isOn('quorum')) return clusterLimitMs;
  return isOn('wait') ? undefined : readLimitMs;
}

/** Serializes the request for a member, as a string with one character per byte. */
function textOf({ method, url, headers, body }: WholeRequest, address: string, mark: string) {
  let lines = known.get(headers);
  if (lines === undefined) {
    lines = linesOf(headers, body);
    known.set(headers, lines);
  }
  const { via, 'x-forwarded-for': before } = headers;
  const proxies = via === undefined ? `1.1 ${mark}` : `${via}, 1.1 ${mark}`;
  const clients = before === undefined ? address : `${String(before)}, ${address}`;
  const own = `via: ${proxies}\r\nx-forwarded-for: ${clients}\r\n`;
  const head = `${method} ${url} HTTP/1.1\r\n${own}${lines}\r\n`;
  return body.length === 0 ? head : head + body.toString('latin1');
}

/**
 * Serialized header lines. Fast-path requests with identical headers share one headers object,
 * which serves as the key.
 */
const known = new WeakMap<IncomingHttpHeaders, string>();

function linesOf(headers: IncomingHttpHeaders, body: Buffer): string {
  const { connection, 'content-length': length } = headers;
  let lines = 'connection: keep-alive\r\n';
  const named = namesIn(connection);
  for (const [name, value] of Object.entries(headers)) {
    if (hopByHop.has(name) || rewritten.has(name) || named.includes(name)) continue;
    lines += `${name}: ${String(value)}\r\n`;
  }
  if (body.length > 0 || length !== undefined) lines += `content-length: ${body.length}\r\n`;
  return lines;
}

export function refuse(client: Client, status: number, message: string): void {
  const body = Buffer.from(JSON.stringify({ message }));
  const length = String(body.length);
  const lines = `Content-Type: application/json\r\nContent-Length: ${length}\r\n`;
  client.pass({ head: { status, lines, length }, body, isOver: true }, () => undefined);
}
