// Kept connections to members. What a member reads at once may share one: requests that come within one turn
// of the event loop leave in one piece, and so do their answers. Writing to sockets is most of what a proxy
// does. Every other request has a connection to itself.
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as tlsConnect } from 'node:tls';
import { errorMessage, serverIdentity, unbracketed } from '@corral/kit';
import type { Clock, Dialling, Timer } from '@corral/kit';
import { AnswerReader } from './answer-reader.js';
import type { Piece } from './answer-reader.js';

/** Waits for an answer. */
export interface Asker {
  onPiece(piece: Piece): void;
  /** No answer comes, or not to its end. `isStale`: that is no sign that the member is down. */
  onGone(reason: string, isStale: boolean): void;
}

export type MemberConnectionsOptions = {
  readonly clock: Clock;
  readonly dialling: Dialling;
  /** Longest wait for a connection; 0 = none. */
  readonly dialTimeoutMs: number;
  /** Longest stall while a request is written; 0 = none. */
  readonly writeTimeoutMs: number;
  /** Longest stall while an answer is read; 0 = none, as long polls need it. */
  readonly readTimeoutMs: number;
};

/** More than so many idle ones to a member are ended. */
const idleMax = 128;
/** So many requests share a connection. */
const sharedMax = 16;
/** An answer that takes longer has its connection to itself: the others are asked for on new ones. */
const patienceMs = 100;
/** Of a member whose machine is gone an idle connection hears nothing; the system asks. */
const lasting = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 1_000 };

export class MemberConnections {
  readonly options: MemberConnectionsOptions;
  readonly #idle = new Map<string, MemberConnection[]>();
  #shared: MemberConnection | undefined;
  #isClosed = false;

  constructor(options: MemberConnectionsOptions) {
    this.options = options;
  }

  /** A connection that nobody uses: a kept one if that is allowed and there is one. */
  take(url: string, isKept: boolean): MemberConnection {
    const idle = isKept ? this.#idle.get(url) : undefined;
    for (let kept = idle?.pop(); kept !== undefined; kept = idle?.pop()) {
      // Its end may be known before it is told.
      if (kept.isAlive) return kept;
    }
    return new MemberConnection(url, this);
  }

  /** The one that takes another read which its member answers at once. */
  get shared(): MemberConnection | undefined {
    return this.#shared?.isGathering === true ? this.#shared : undefined;
  }

  /** A connection for such a read. */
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
  /** In the order of the answers. Without an asker: it has left since. */
  readonly #asked: { asker: Asker | undefined; readonly answer: AnswerReader }[] = [];
  #patience: Timer | undefined;
  #isUp = false;
  #hasAnswered = false;
  /** Why this side has ended it. */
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

  /** Bytes of a request may have left. */
  get hasSent(): boolean {
    return this.#isUp;
  }

  /** Takes another request that shares it. */
  get isGathering(): boolean {
    return this.isAlive && this.#socket.writableCorked > 0 && this.#asked.length < sharedMax;
  }

  /** What is asked within this turn of the event loop leaves at its end. */
  gather(): void {
    this.#socket.cork();
    setImmediate(() => {
      this.#socket.uncork();
      this.#limitSilence();
    });
  }

  /** `request`: one character a byte. */
  ask(asker: Asker, method: string, request: string): void {
    this.#asked.push({ asker, answer: new AnswerReader(method) });
    this.#socket.write(request, 'latin1');
    if (this.#socket.writableCorked === 0) this.#limitSilence();
  }

  /** `listener` waits no more. If nobody else does, the connection ends. */
  leave(asker: Asker, reason: string, isStale = false): void {
    const asked = this.#asked.find((one) => one.asker === asker);
    if (asked === undefined) return;
    asked.asker = undefined;
    if (this.#asked.every((one) => one.asker === undefined)) this.end(reason);
    asker.onGone(reason, isStale);
  }

  /** A socket's time-out is that of its silence, whichever direction. */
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

  /** The asker takes no more now. */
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
    // An answer may come before the member has read all.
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

/** `protocols`: those that are offered over TLS, by their names there. */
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
