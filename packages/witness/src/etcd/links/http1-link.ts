// Relays an HTTP/1.1 connection. Bytes are forwarded unchanged, but the last part of each message
// waits until the proxy has decided whether to inject a fault.
import type { Failure } from '@corral/etcd3';
import type { Disguise } from '../calls/disguise.js';
import type { Exchange, RequestLine } from '../calls/exchange.js';
import { GatewayExchange } from '../calls/gateway-exchange.js';
import { V2Exchange } from '../calls/v2-exchange.js';
import { V2Members } from '../calls/v2-members.js';
import type { Verdict } from '../../run/run.js';
import type { EtcdRun } from '../run/run.js';
import { Http1Reader } from './http1-reader.js';
import type { Head, Piece } from './http1-reader.js';
import type { Pair } from './pair.js';

/** A request whose response is not complete yet. */
type Open = {
  readonly method: string;
  /** Undefined if the request is forwarded without inspection. */
  readonly exchange: Exchange | undefined;
  /** Whether any part of the request has been forwarded to the member. */
  isSent: boolean;
  /** Whether the response is being dropped instead of forwarded to the client. */
  isLosing: boolean;
  status: number;
  /** The parts of a response that is buffered for rewriting. */
  readonly answer: Piece[];
};

export class Http1Link {
  readonly #pair: Pair;
  readonly #run: EtcdRun;
  readonly #disguise: Disguise;
  /** Pending requests in arrival order, which is also the order of their responses. */
  readonly #open: Open[] = [];
  /** Data that the client sent while a fault was holding an earlier request. */
  #waiting: Piece[] | undefined;
  /** Once true, nothing more is forwarded to the client. */
  #isOver = false;
  /** Whether the connection has switched to another protocol (status 101). */
  #isUpgraded = false;

  constructor(pair: Pair, run: EtcdRun, disguise: Disguise) {
    this.#pair = pair;
    this.#run = run;
    this.#disguise = disguise;
    const requests = new Http1Reader(() => true, 0);
    const answers = new Http1Reader((head) => this.#hasBody(head), Infinity);
    const { client, member } = pair;
    client.on('data', (chunk: Buffer) => {
      if (this.#isUpgraded) pair.send(member, chunk);
      else this.#read(requests, chunk, (piece) => this.#clientSends(piece));
    });
    member.on('data', (chunk: Buffer) => {
      if (this.#isUpgraded) pair.send(client, chunk);
      else this.#read(answers, chunk, (piece) => this.#memberSends(piece));
    });
  }

  #read(reader: Http1Reader, chunk: Buffer, take: (piece: Piece) => void): void {
    try {
      for (const piece of reader.read(chunk)) {
        if (!this.#step(() => take(piece))) return;
        if (!this.#isUpgraded) continue;
        this.#pair.send(this.#pair.client, piece.rest);
        return;
      }
    } catch {
      // The data is not valid HTTP. A member would close the connection too.
      this.#pair.destroy();
    }
  }

  /** Runs `handle`. If it throws, reports the error, destroys the connection and returns false. */
  #step(handle: () => void): boolean {
    try {
      handle();
      return true;
    } catch (error) {
      this.#run.broke(error);
      this.#pair.destroy();
      return false;
    }
  }

  #clientSends(piece: Piece): void {
    if (this.#waiting !== undefined) {
      this.#waiting.push(piece);
      return;
    }
    if (piece.head !== undefined) this.#open.push(this.#openFor(piece.head));
    const current = this.#open.at(-1);
    const verdict = current?.exchange?.request(piece.body, piece.isLast);
    if (current === undefined || verdict === undefined) this.#pass(piece, current);
    else this.#failRequest(piece, current, verdict);
  }

  #openFor({ first, headers }: Head): Open {
    const [method = '', target = ''] = first.split(' ');
    const url = URL.canParse(target, 'http://member')
      ? new URL(target, 'http://member')
      : undefined;
    const line = url && {
      method,
      url,
      token: headers.get('authorization'),
      connection: this.#pair,
      isPooled: true,
      wantsLeader: headers.get('grpc-metadata-hasleader') === 'true',
    };
    const exchange = line && exchangeOf(line, this.#run, this.#disguise);
    return { method, exchange, isSent: false, isLosing: false, status: 0, answer: [] };
  }

  #pass(piece: Piece, open: Open | undefined): void {
    if (open !== undefined) open.isSent = true;
    this.#pair.send(this.#pair.member, piece.raw);
  }

  /** Injects a fault into the request that `part` completes. */
  #failRequest(piece: Piece, open: Open, { kind, ready, error }: Verdict): void {
    if (kind === 'answer-lost') {
      open.isLosing = true;
      this.#pass(piece, open);
    } else if (ready !== undefined) {
      this.#waiting = [];
      const goOn = (): void => {
        const waiting = this.#waiting ?? [];
        this.#waiting = undefined;
        if (error === undefined) this.#pass(piece, open);
        else this.#refuse(piece, open, error);
        for (const next of waiting) this.#clientSends(next);
      };
      void ready.then(() => this.#step(goOn));
    } else if (error !== undefined) {
      this.#refuse(piece, open, error);
    } else {
      this.#pair.destroy();
    }
  }

  /**
   * Sends a 503 response on behalf of the member. If the member has received part of the request,
   * the connection cannot be reused and is closed.
   */
  #refuse(piece: Piece, open: Open, error: Failure): void {
    const body = open.exchange?.bodyOf?.(error) ?? '';
    const keeps = piece.isLast && !open.isSent && this.#open.length === 1;
    const head = [
      'HTTP/1.1 503 Service Unavailable',
      'Content-Type: application/json',
      `Content-Length: ${Buffer.byteLength(body)}`,
      ...(keeps ? [] : ['Connection: close']),
    ];
    this.#pair.send(this.#pair.client, Buffer.from(`${head.join('\r\n')}\r\n\r\n${body}`));
    if (keeps) {
      this.#open.pop();
      return;
    }
    this.#pair.end();
  }

  #hasBody({ first }: Head): boolean {
    const status = statusOf(first);
    return this.#open[0]?.method !== 'HEAD' && status >= 200 && status !== 204 && status !== 304;
  }

  #memberSends(piece: Piece): void {
    if (this.#isOver) return;
    const [open] = this.#open;
    const { client } = this.#pair;
    if (open === undefined) {
      this.#pair.send(client, piece.raw);
      return;
    }
    if (piece.head !== undefined) open.status = statusOf(piece.head.first);
    if (open.status < 200) {
      this.#isUpgraded = open.status === 101;
      this.#pair.send(client, piece.raw);
      return;
    }
    const verdict = open.exchange?.response(open.status, piece.body, piece.isLast);
    if (piece.isLast) this.#open.shift();
    if (open.isLosing) {
      if (piece.isLast) this.#pair.destroy();
    } else if (verdict !== undefined) {
      this.#isOver = true;
      void (verdict.ready ?? Promise.resolve()).then(() => this.#pair.destroy());
    } else if (open.exchange?.rewrite !== undefined && open.status === 200) {
      open.answer.push(piece);
      if (piece.isLast) this.#pair.send(client, rewritten(open.answer, open.exchange.rewrite));
    } else {
      this.#pair.send(client, piece.raw);
    }
  }
}

function exchangeOf(line: RequestLine, run: EtcdRun, disguise: Disguise): Exchange | undefined {
  const { pathname } = line.url;
  if (pathname === '/v2/members' || pathname === '/v2/machines') {
    return line.method === 'GET' ? new V2Members(pathname, disguise) : undefined;
  }
  if (/^\/v2\/keys(\/|$)/.test(pathname)) return new V2Exchange(line, run);
  return GatewayExchange.of(line, run, disguise);
}

function statusOf(first: string): number {
  return Number(first.split(' ')[1]);
}

/** Reassembles a complete response with a rewritten body and a matching Content-Length. */
function rewritten(pieces: readonly Piece[], rewrite: (body: string) => string): Buffer {
  const body = rewrite(Buffer.concat(pieces.map((piece) => piece.body)).toString());
  const [head = ''] = pieces[0]?.raw.toString('latin1').split('\r\n\r\n') ?? [];
  const lines = head
    .split('\r\n')
    .filter((line) => !/^(content-length|transfer-encoding|trailer):/i.test(line));
  const length = `Content-Length: ${Buffer.byteLength(body)}`;
  return Buffer.concat([
    Buffer.from(`${[...lines, length].join('\r\n')}\r\n\r\n`, 'latin1'),
    Buffer.from(body),
  ]);
}
