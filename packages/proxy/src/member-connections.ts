// A pool of keep-alive connections to members. Reads that a member answers immediately may be
// pipelined on one connection. Those that arrive in the same event-loop iteration are sent in one
// write, and so are their responses. This matters because socket writes are most of a proxy's work.
// Every other request has a connection to itself.
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as tlsConnect } from 'node:tls';
import { errorMessage, serverIdentity, unbracketed } from '@corral/kit';
import type { Clock, Dialling, Timer } from '@corral/kit';
import { AnswerReader } from './answer-reader.js';
import type { Piece } from './answer-reader.js';

/** Receives the response to one request. */
export interface Asker {
  onPiece(piece: Piece): void;
  /**
   * The response will not arrive, or not completely. `isStale` means that the failure does not
   * indicate that the member is down.
   */
  onGone(reason: string, isStale: boolean): void;
}

export type MemberConnectionsOptions = {
  readonly clock: Clock;
  readonly dialling: Dialling;
  /** The timeout for establishing a connection, or 0 for none. */
  readonly dialTimeoutMs: number;
  /** The longest stall while writing a request, or 0 for no limit. */
  readonly writeTimeoutMs: number;
  /** The longest stall while reading a response, or 0 for no limit, which long polls need. */
  readonly readTimeoutMs: number;
};

/** The maximum number of idle connections per member. Any more are closed. */
const idleMax = 128;
/** The maximum number of requests that are pipelined on one connection. */
const sharedMax = 16;
/** If a pipelined response stalls for this long, the requests queued after it are retried on new connections. */
const patienceMs = 100;
/**
 * Enables TCP keep-alive, because an idle connection would not otherwise notice that a member's
 * machine is gone.
 */
const lasting = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 1_000 };

export class MemberConnections {
  readonly options: MemberConnectionsOptions;
  readonly #idle = new Map<string, MemberConnection[]>();
  #shared: MemberConnection | undefined;
  #isClosed = false;

  constructor(options: MemberConnectionsOptions) {
    this.options = options;
  }

  /** Returns an unused connection: an idle one if `canReuse` is set and there is one, otherwise a new one. */
  take(url: string, isKept: boolean): MemberConnection {
    const idle = isKept ? this.#idle.get(url) : undefined;
    for (let kept = idle?.pop(); kept !== undefined; kept = idle?.pop()) {
      // A connection may already be dead before its 'close' event fires.
      if (kept.isAlive) return kept;
    }
    return new MemberConnection(url, this);
  }

  /** The connection whose current batch can take another pipelined read, if there is one. */
  get shared(): MemberConnection | undefined {
    return this.#shared?.isGathering === true ? this.#shared : undefined;
  }

  /** Returns a connection for a read that may be pipelined. */
  share(url: string): MemberConnection {
    if (this.shared?.url === url) return this.shared;
    this.#shared = this.take(url, true);
    this.#shared.gather();
    return this.#shared;
  }

  keep(connection: MemberConnection): void {
    const idle = this.#idle.get(connection.url) ?? [];
    this.#idle.set(connection.url, idle);
    if (this.#isClosed || idle.length >= idleMax) connection.end('not needed');
    else idle.push(connection);
  }

  forget(connection: MemberConnection): void {
    const idle = this.#idle.get(connection.url) ?? [];
    const at = idle.indexOf(connection);
    if (at >= 0) idle.splice(at, 1);
  }

  close(): void {
    this.#isClosed = true;
    for (const idle of this.#idle.values()) {
      for (const connection of [...idle]) connection.end('this proxy is shutting down');
    }
  }
}

export class MemberConnection {
  readonly url: string;
  readonly #all: MemberConnections;
  readonly #socket: Socket;
  /** The requests in flight, in response order. `listener` is undefined if the request was canceled. */
  readonly #asked: { asker: Asker | undefined; readonly answer: AnswerReader }[] = [];
  #patience: Timer | undefined;
  #isUp = false;
  #hasAnswered = false;
  /** The reason, if this side closed the connection. */
  #ended: string | undefined;
  #error: string | undefined;

  constructor(url: string, all: MemberConnections) {
    this.url = url;
    this.#all = all;
    const { clock, dialling, dialTimeoutMs } = all.options;
    const socket = dial(url, dialling);
    this.#socket = socket;
    const limit =
      dialTimeoutMs === 0
        ? undefined
        : clock.setTimer(dialTimeoutMs, () => this.end('dial timed out'));
    socket.once(url.startsWith('https:') ? 'secureConnect' : 'connect', () => {
      this.#isUp = true;
      limit?.cancel();
      this.#limitSilence();
    });
    socket.on('data', this.#onData);
    socket.on('error', (error) => {
      this.#error = error.message;
    });
    socket.on('timeout', () => {
      this.end(socket.writableLength > 0 ? 'write timed out' : 'read timed out');
    });
    socket.on('close', (isBroken) => {
      limit?.cancel();
      this.#onClose(isBroken);
    });
  }

  get isAlive(): boolean {
    return this.#socket.writable;
  }

  /** Whether any bytes of a request may have been sent. */
  get hasSent(): boolean {
    return this.#isUp;
  }

  /** Whether the current batch can take another request. */
  get isGathering(): boolean {
    return this.isAlive && this.#socket.writableCorked > 0 && this.#asked.length < sharedMax;
  }

  /** Buffers the requests of this event-loop iteration, and sends them together at its end. */
  gather(): void {
    this.#socket.cork();
    setImmediate(() => {
      this.#socket.uncork();
      this.#limitSilence();
    });
  }

  /** Sends `request`, which is a string with one character per byte. */
  ask(asker: Asker, method: string, request: string): void {
    this.#asked.push({ asker, answer: new AnswerReader(method) });
    this.#socket.write(request, 'latin1');
    if (this.#socket.writableCorked === 0) this.#limitSilence();
  }

  /** Cancels the request of `listener`. Closes the connection if no other request is waiting on it. */
  leave(asker: Asker, reason: string, isStale = false): void {
    const asked = this.#asked.find((one) => one.asker === asker);
    if (asked === undefined) return;
    asked.asker = undefined;
    if (this.#asked.every((one) => one.asker === undefined)) this.end(reason);
    asker.onGone(reason, isStale);
  }

  /**
   * Selects the write or the read timeout, because a socket has only one inactivity timeout for
   * both directions.
   */
  #limitSilence(): void {
    const socket = this.#socket;
    if (!this.#isUp) return;
    const { writeTimeoutMs, readTimeoutMs } = this.#all.options;
    if (socket.writableLength === 0) {
      if (readTimeoutMs > 0) socket.setTimeout(readTimeoutMs);
      return;
    }
    socket.setTimeout(writeTimeoutMs);
    socket.write('', () => socket.setTimeout(readTimeoutMs));
  }

  /** Stops reading while the listener cannot accept more data. */
  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  end(reason: string): void {
    this.#ended ??= reason;
    this.#socket.destroy();
  }

  readonly #onData = (bytes: Buffer): void => {
    let isOver = true;
    for (let rest = bytes; rest.length > 0 && !this.#socket.destroyed;) {
      const asked = this.#asked[0];
      if (asked === undefined) {
        this.end('the member sent unsolicited data');
        return;
      }
      let piece: Piece;
      try {
        piece = asked.answer.read(rest);
      } catch (error) {
        this.end(errorMessage(error));
        return;
      }
      ({ rest } = asked.answer);
      ({ isOver } = piece);
      if (isOver) this.#onAnswered(asked.answer);
      asked.asker?.onPiece(piece);
    }
    if (isOver || this.#asked.length < 2) return;
    this.#patience ??= this.#all.options.clock.setTimer(patienceMs, () => {
      for (const { asker } of this.#asked.slice(1)) {
        if (asker !== undefined)
          this.leave(asker, 'an earlier response on the connection is slow', true);
      }
    });
  };

  #onAnswered({ keeps, rest }: AnswerReader): void {
    this.#asked.shift();
    this.#hasAnswered = true;
    this.#patience?.cancel();
    this.#patience = undefined;
    const isFree = this.#asked.length === 0;
    // A response may arrive before the member has read the whole request.
    const isClean = rest.length === 0 && this.#socket.writableLength === 0;
    if (!keeps || (isFree && !isClean)) this.#socket.destroy();
    else if (isFree) {
      if (this.#all.options.readTimeoutMs > 0) this.#socket.setTimeout(0);
      this.#all.keep(this);
    }
  }

  #onClose(isBroken: boolean): void {
    this.#all.forget(this);
    this.#patience?.cancel();
    const isEnd = !isBroken && this.#ended === undefined;
    if (isEnd && this.#asked[0]?.answer.isEndless === true) {
      this.#hasAnswered = true;
      this.#asked.shift()?.asker?.onPiece({ head: undefined, body: Buffer.alloc(0), isOver: true });
    }
    const reason = this.#ended ?? this.#error ?? 'the connection was closed without a response';
    const isStale = this.#hasAnswered && this.#ended === undefined;
    for (const { asker } of this.#asked.splice(0)) asker?.onGone(reason, isStale);
  }
}

/** Connects to a member. `protocols` are the ALPN names to offer over TLS. */
export function dial(url: string, dialling: Dialling, protocols: readonly string[] = []): Socket {
  const { protocol, hostname, port } = new URL(url);
  const { dialMap, secureContext } = dialling;
  const name = unbracketed(hostname);
  const isSecure = protocol === 'https:';
  const host = dialMap(name);
  const to = { ...lasting, host, port: Number(port === '' ? (isSecure ? 443 : 80) : port) };
  if (!isSecure) return connect(to);
  return tlsConnect({
    ...to,
    ...(secureContext === undefined ? {} : { secureContext: secureContext() }),
    ...serverIdentity(name),
    ALPNProtocols: [...protocols],
  });
}
