// One request through the proxy. Answers stream as they come. An endpoint that cannot be reached is
// passed over; once bytes of a write have left, its outcome is unknown and it is not repeated (etcd's
// own proxy repeats it). Reads go on to the next endpoint, also when one accepts and never answers.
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
  /** An endpoint could not be used. */
  readonly onFailure: () => void;
  /** An endpoint may not know the v2 API. */
  readonly onMissingPath: (url: string) => void;
  readonly metrics: ProxyMetrics;
  readonly members: MemberConnections;
  readonly probes: Pick<Probes, 'allServe' | 'servingFirst'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** This proxy's mark in Via headers: a request that carries it has come round. */
  readonly mark: string;
};

/** Of these a member gets others. The proxy has told the client to go on, and sends the body at once. */
const rewritten = new Set(['via', 'x-forwarded-for', 'content-length', 'expect']);
/** Until an answer begins: a member reads its own tree at once ... */
const readLimitMs = 5_000;
/** ... and gives up on the cluster (writes, quorum reads) after 7 s (etcd: 5 s + two elections). */
const clusterLimitMs = 10_000;

/** Of the v3 API as JSON, these may wait for news, or for their turn. */
const waiting = /^\/v3[a-z]*\/(?:watch|lock|election|maintenance)/;

/** A read of that API. */
const range = /^\/v3[a-z]*\/kv\/range$/;

/** Answers `client`; never rejects. */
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

/** Sets an endpoint aside for a while. */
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

/** What clients are told. `triedCount` members have failed. */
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
  /** What the member is sent. */
  readonly text: string;
  readonly startedAt: number;
};

type Attempt =
  | { readonly kind: 'answered' }
  | {
      readonly kind: 'failed';
      /** Bytes may have left. */
      readonly sent: boolean;
      /** It is no sign that the member is down. */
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
    // Nobody waits for the answer any more.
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
      // A proxy that stops does not wait for the end of a watch.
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

/** Whether a member answers at once, from its own tree. A password takes it a tenth of a second. */
function isPlainRead({ method, url, headers }: WholeRequest): boolean {
  const isOfKeys = method === 'GET' && url.startsWith('/v2/keys') && !url.includes('?');
  return isOfKeys && headers.authorization === undefined;
}

/** How long an answer may take to begin; undefined for long polls. */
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

/** What members are sent, one character a byte. */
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

/** Of requests with the same head, which have one object of headers. */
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
