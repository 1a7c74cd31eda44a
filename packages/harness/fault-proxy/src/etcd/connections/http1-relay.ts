// Relays an HTTP/1.1 connection. Bytes are forwarded unchanged, but the last part of each message
// waits until the proxy has decided whether to inject a fault.
import type { Failure } from '@corral/v3-protocol';
import type { MemberUrlRewriter } from '../calls/member-url-rewriter.js';
import type { Exchange, RequestHead } from '../calls/exchange.js';
import { GatewayExchange } from '../calls/gateway-exchange.js';
import { V2Exchange } from '../calls/v2-exchange.js';
import { V2MembersExchange } from '../calls/v2-members-exchange.js';
import type { FaultAction } from '../../injection/run.js';
import type { EtcdRun } from '../injection/etcd-run.js';
import { Http1Reader } from './http1-reader.js';
import type { MessageHead, MessagePart } from './http1-reader.js';
import type { ProxiedConnection } from './proxied-connection.js';

/** A request whose response is not complete yet. */
type PendingRequest = {
  readonly method: string;
  /** The observer of the request and its response. Undefined if the request is forwarded without inspection. */
  readonly exchange: Exchange | undefined;
  /** Whether any part of the request has been forwarded to the member. */
  isSent: boolean;
  dropsResponse: boolean;
  status: number;
  /** The parts of a response that is buffered for rewriting. */
  readonly responseParts: MessagePart[];
};

export class Http1Relay {
  readonly #connection: ProxiedConnection;
  readonly #run: EtcdRun;
  readonly #urlRewriter: MemberUrlRewriter;
  /** The requests that await their response, in arrival order. The responses come in the same order. */
  readonly #pending: PendingRequest[] = [];
  /** Client data that is queued behind a request that a fault is delaying. Undefined if no request is delayed. */
  #queuedParts: MessagePart[] | undefined;
  /** Once true, nothing more is forwarded to the client. */
  #isClosing = false;
  /** Whether the connection has switched to another protocol (status 101). */
  #isUpgraded = false;

  constructor(connection: ProxiedConnection, run: EtcdRun, urlRewriter: MemberUrlRewriter) {
    this.#connection = connection;
    this.#run = run;
    this.#urlRewriter = urlRewriter;
    const requests = new Http1Reader(() => true, 0);
    const responses = new Http1Reader((head) => this.#hasBody(head), Infinity);
    const { client, member } = connection;
    client.on('data', (chunk: Buffer) => {
      if (this.#isUpgraded) connection.send(member, chunk);
      else this.#read(requests, chunk, (part) => this.#onClientPart(part));
    });
    member.on('data', (chunk: Buffer) => {
      if (this.#isUpgraded) connection.send(client, chunk);
      else this.#read(responses, chunk, (part) => this.#onMemberPart(part));
    });
  }

  #read(reader: Http1Reader, chunk: Buffer, onPart: (part: MessagePart) => void): void {
    try {
      for (const part of reader.read(chunk)) {
        if (!this.#runGuarded(() => onPart(part))) return;
        if (!this.#isUpgraded) continue;
        this.#connection.send(this.#connection.client, part.rest);
        return;
      }
    } catch {
      // The data is not valid HTTP, so close the connection, as etcd itself would.
      this.#connection.destroy();
    }
  }

  #runGuarded(handle: () => void): boolean {
    try {
      handle();
      return true;
    } catch (error) {
      this.#run.reportInternalError(error);
      this.#connection.destroy();
      return false;
    }
  }

  #onClientPart(part: MessagePart): void {
    if (this.#queuedParts !== undefined) {
      this.#queuedParts.push(part);
      return;
    }
    if (part.head !== undefined) this.#pending.push(this.#createPendingRequest(part.head));
    const current = this.#pending.at(-1);
    const action = current?.exchange?.onRequest(part.body, part.isLast);
    if (current === undefined || action === undefined) this.#forward(part, current);
    else this.#injectFault(part, current, action);
  }

  #createPendingRequest({ startLine, headers }: MessageHead): PendingRequest {
    const [method = '', target = ''] = startLine.split(' ');
    const url = URL.parse(target, 'http://member') ?? undefined;
    const head = url && {
      method,
      url,
      token: headers.get('authorization'),
      connection: this.#connection,
      isPooled: true,
      requiresLeader: headers.get('grpc-metadata-hasleader') === 'true',
    };
    const exchange = head && createExchange(head, this.#run, this.#urlRewriter);
    return { method, exchange, isSent: false, dropsResponse: false, status: 0, responseParts: [] };
  }

  #forward(part: MessagePart, request: PendingRequest | undefined): void {
    if (request !== undefined) request.isSent = true;
    this.#connection.send(this.#connection.member, part.raw);
  }

  #injectFault(
    part: MessagePart,
    request: PendingRequest,
    { kind, ready, error }: FaultAction,
  ): void {
    if (ready === undefined) this.#interruptWatches();
    if (kind === 'answer-lost') {
      request.dropsResponse = true;
      this.#forward(part, request);
    } else if (ready !== undefined) {
      this.#queuedParts = [];
      const resume = (): void => {
        const queuedParts = this.#queuedParts ?? [];
        this.#queuedParts = undefined;
        if (error === undefined) this.#forward(part, request);
        else this.#reject(part, request, error);
        for (const next of queuedParts) this.#onClientPart(next);
      };
      void ready.then(() => this.#runGuarded(resume));
    } else if (error !== undefined) {
      this.#reject(part, request, error);
    } else {
      this.#connection.destroy();
    }
  }

  /**
   * Responds with 503 in place of the member. Also closes the connection, unless this is the only
   * pending request, it is complete, and none of it was forwarded.
   */
  #reject(part: MessagePart, request: PendingRequest, error: Failure): void {
    this.#interruptWatches();
    const body = request.exchange?.formatError?.(error) ?? '';
    const canKeepAlive = part.isLast && !request.isSent && this.#pending.length === 1;
    const head = [
      'HTTP/1.1 503 Service Unavailable',
      'Content-Type: application/json',
      `Content-Length: ${Buffer.byteLength(body)}`,
      ...(canKeepAlive ? [] : ['Connection: close']),
    ];
    this.#connection.send(
      this.#connection.client,
      Buffer.from(`${head.join('\r\n')}\r\n\r\n${body}`),
    );
    if (canKeepAlive) {
      this.#pending.pop();
      return;
    }
    this.#connection.end();
  }

  #interruptWatches(): void {
    this.#run.details?.endWatchesOn(this.#connection, true);
  }

  #hasBody({ startLine }: MessageHead): boolean {
    const status = parseStatus(startLine);
    return this.#pending[0]?.method !== 'HEAD' && status >= 200 && status !== 204 && status !== 304;
  }

  #onMemberPart(part: MessagePart): void {
    if (this.#isClosing) return;
    const [request] = this.#pending;
    const { client } = this.#connection;
    if (request === undefined) {
      this.#connection.send(client, part.raw);
      return;
    }
    if (part.head !== undefined) request.status = parseStatus(part.head.startLine);
    if (request.status < 200) {
      this.#isUpgraded = request.status === 101;
      if (this.#isUpgraded)
        this.#run.unrecordedStream = 'a client used a WebSocket, whose messages are not recorded';
      this.#connection.send(client, part.raw);
      return;
    }
    const action = request.exchange?.onResponse(
      request.status,
      part.body,
      part.isLast,
      part.head?.headers,
    );
    if (part.isLast) this.#pending.shift();
    if (request.dropsResponse) {
      if (part.isLast) this.#connection.destroy();
    } else if (action !== undefined) {
      this.#isClosing = true;
      this.#interruptWatches();
      void (action.ready ?? Promise.resolve()).then(() => this.#connection.destroy());
    } else if (request.exchange?.rewrite !== undefined && request.status === 200) {
      request.responseParts.push(part);
      if (part.isLast)
        this.#connection.send(
          client,
          rewriteResponse(request.responseParts, request.exchange.rewrite),
        );
    } else {
      this.#connection.send(client, part.raw);
    }
  }
}

function createExchange(
  head: RequestHead,
  run: EtcdRun,
  urlRewriter: MemberUrlRewriter,
): Exchange | undefined {
  const { pathname } = head.url;
  if (pathname === '/v2/members' || pathname === '/v2/machines') {
    return head.method === 'GET' ? new V2MembersExchange(pathname, urlRewriter) : undefined;
  }
  if (/^\/v2\/keys(\/|$)/.test(pathname)) return new V2Exchange(head, run);
  return GatewayExchange.create(head, run, urlRewriter);
}

function parseStatus(startLine: string): number {
  return Number(startLine.split(' ')[1]);
}

function rewriteResponse(parts: readonly MessagePart[], rewrite: (body: string) => string): Buffer {
  const body = rewrite(Buffer.concat(parts.map((part) => part.body)).toString());
  const [head = ''] = parts[0]?.raw.toString('latin1').split('\r\n\r\n') ?? [];
  const lines = head
    .split('\r\n')
    .filter((line) => !/^(content-length|transfer-encoding|trailer):/i.test(line));
  const length = `Content-Length: ${Buffer.byteLength(body)}`;
  return Buffer.concat([
    Buffer.from(`${[...lines, length].join('\r\n')}\r\n\r\n`, 'latin1'),
    Buffer.from(body),
  ]);
}
