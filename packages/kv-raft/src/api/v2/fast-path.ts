// Serves whole, plain requests on keys (kit's whole-requests.ts) in front of Node's own parser; every other
// one goes to Node's server with its connection. The answers are those of keys-routes.ts, in the bytes that
// Node would send (fast-path.test.ts compares both).
//
// A GET needs 0.6 of the CPU time that Node's parser takes with it, a quorum GET half: measured beside
// the commit before with `npm run bench -- get quorum-get --against`.
import { STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import { WholeRequests } from '@corral/kit';
import type { Clock, WholeRequest } from '@corral/kit';
import { countedBytesMax } from './reply.js';
import type { Answer } from './reply.js';
import { SocketReader } from './watch-reader.js';
import type { WatchReader } from './watch-reader.js';

export interface Answerer {
  /**
   * Undefined: this one is for Node's server. 'pieces': the reader that was made for it gets the answer,
   * piece by piece. Never throws or rejects.
   */
  answer(
    request: WholeRequest,
    makeReader: () => WatchReader,
  ): Answer | 'pieces' | Promise<Answer | 'pieces'> | undefined;
  /** Connections end with their answer. */
  readonly isDraining: boolean;
}

type Leave = (bytes: Buffer) => void;

export type FastPathOptions = {
  /** A connection's request waits for its answer, or that for its reader. */
  readonly onAsked: (socket: Socket) => void;
  /** A connection has its answer. */
  readonly onAnswered: (socket: Socket) => void;
  /** Connections without a request end after this time. */
  readonly idleMs: number;
};

export class FastPath {
  readonly options: FastPathOptions;
  #answerer: Answerer | undefined;
  #clock: Clock | undefined;
  readonly #requests = new WholeRequests();
  #date = { second: 0, text: '' };

  constructor(options: FastPathOptions) {
    this.options = options;
  }

  /** Until this is called every request is for Node's server. */
  serve(answerer: Answerer, clock: Clock): void {
    this.#answerer = answerer;
    this.#clock = clock;
  }

  get answerer(): Answerer | undefined {
    return this.#answerer;
  }

  /**
   * Serves a connection, of which `firstBytes` were read, until something comes that `fallback` has to take over,
   * with what was read of it.
   */
  take(socket: Socket, leave: Leave, firstBytes?: Buffer): void {
    new Conversation(this, socket, leave).begin(firstBytes);
  }

  /** The request in `bytes`, if this is for it. */
  read(bytes: Buffer, socket: Socket): WholeRequest | undefined {
    return this.#requests.read(bytes, socket);
  }

  /** Of the Date header. */
  date(): string {
    const second = Math.floor((this.#clock?.wallTime() ?? 0) / 1000);
    if (second !== this.#date.second) {
      this.#date = { second, text: new Date(second * 1000).toUTCString() };
    }
    return this.#date.text;
  }
}

/**
 * One connection. Its requests are answered one after the other. What comes while one waits for its answer,
 * or while an answer waits for its reader, stays in the socket, in order. The connection is paused only when
 * there is something: to pause and resume it for each request takes 3 percent of a member's time.
 */
class Conversation {
  readonly #path: FastPath;
  readonly #socket: Socket;
  readonly #leaveTo: Leave;
  #waits = false;
  /** It reads an answer in pieces. */
  #reader: SocketReader | undefined;
  /**
   * Something came behind a watch. Until that ends the connection is not read, and whoever left it is
   * noticed by the silence only. (Node's server reads on; no client that we know does this.)
   */
  #isHeldUp = false;
  /** The client will say no more. */
  #isOver = false;

  constructor(path: FastPath, socket: Socket, leave: Leave) {
    this.#path = path;
    this.#socket = socket;
    this.#leaveTo = leave;
  }

  begin(firstBytes: Buffer | undefined): void {
    const socket = this.#socket;
    socket.on('data', this.#onData);
    socket.on('end', this.#onEnd);
    socket.on('close', this.#onClose);
    socket.on('timeout', this.#onTimeout);
    socket.on('error', this.#onError);
    socket.on('drain', this.#onRead);
    socket.setTimeout(this.#path.options.idleMs);
    if (firstBytes !== undefined) this.#onData(firstBytes);
  }

  /** Requests that come in one piece are answered in one, as far as their answers are there at once. */
  readonly #onData = (chunk: Buffer): void => {
    const socket = this.#socket;
    let rest = chunk;
    while (rest.length > 0 && !this.#isBusy()) {
      const request = this.#path.read(rest, socket);
      const isLast = request === undefined || request.length === rest.length;
      if (!isLast && socket.writableCorked === 0) socket.cork();
      if (request === undefined || !this.#take(request)) {
        this.#leave(rest);
        return;
      }
      rest = rest.subarray(request.length);
    }
    if (rest.length > 0) {
      this.#isHeldUp = this.#reader !== undefined;
      socket.pause();
      socket.unshift(rest);
    }
    socket.uncork();
  };

  /** What comes now waits in the socket. */
  #isBusy(): boolean {
    return this.#waits || this.#socket.isPaused() || !this.#socket.writable;
  }

  /** False: this one is for Node's server. */
  #take(request: WholeRequest): boolean {
    const answer = this.#path.answerer?.answer(request, this.#makeReader);
    if (answer === undefined) return false;
    if (answer instanceof Promise) {
      this.#waits = true;
      this.#path.options.onAsked(this.#socket);
      void answer.then((told) => {
        if (told === 'pieces') return;
        this.#waits = false;
        this.#write(told);
      });
    } else if (answer !== 'pieces') {
      this.#endWatch();
      this.#write(answer);
    }
    return true;
  }

  readonly #onEnd = (): void => {
    this.#isOver = true;
    if (this.#reader !== undefined) this.#reader.isOver();
    else if (!this.#waits) this.#socket.end();
  };

  readonly #onClose = (): void => {
    this.#reader?.isOver();
  };

  readonly #onTimeout = (): void => {
    // Of who is held up behind a watch nobody sees whether it is still there.
    if (!this.#waits || this.#isHeldUp) this.#socket.destroy();
  };

  readonly #onError = (): void => {
    this.#socket.destroy();
  };

  readonly #makeReader = (): WatchReader => {
    this.#waits = true;
    this.#path.options.onAsked(this.#socket);
    this.#reader = new SocketReader(this.#socket, {
      headOf: (headers) => this.#headOf(200, headers, false),
      onEnd: () => {
        this.#endWatch();
        // Its head said that the connection stays. What it carries next is told when the member drains.
        this.#goOn(!this.#socket.writableNeedDrain, this.#isOver);
      },
    });
    return this.#reader;
  };

  #endWatch(): void {
    this.#waits = false;
    this.#isHeldUp = false;
    this.#reader = undefined;
  }

  /** The answer has left. */
  readonly #onRead = (): void => {
    if (this.#reader !== undefined) return;
    this.#path.options.onAnswered(this.#socket);
    if (this.#socket.isPaused()) this.#socket.resume();
  };

  #leave(bytes: Buffer): void {
    const socket = this.#socket;
    socket.off('data', this.#onData);
    socket.off('end', this.#onEnd);
    socket.off('close', this.#onClose);
    socket.off('timeout', this.#onTimeout);
    socket.off('error', this.#onError);
    socket.off('drain', this.#onRead);
    socket.setTimeout(0);
    socket.uncork();
    this.#leaveTo(bytes);
  }

  #write({ status, headers, body }: Answer): void {
    const socket = this.#socket;
    if (socket.destroyed) return;
    const isLast = this.#isLast();
    const bytes = Buffer.byteLength(body);
    const isCounted = bytes <= countedBytesMax;
    const text = isCounted
      ? this.#headOf(status, headers, isLast, bytes) + body
      : `${this.#headOf(status, headers, isLast)}${bytes.toString(16)}\r\n${body}\r\n0\r\n\r\n`;
    this.#goOn(socket.write(text, bytes === body.length ? 'latin1' : 'utf8'), isLast);
  }

  /** Without `bytes` the body comes in chunks. */
  #headOf(status: number, headers: readonly string[], isLast: boolean, bytes?: number): string {
    let text = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n`;
    for (let i = 0; i + 1 < headers.length; i += 2) text += `${headers[i]}: ${headers[i + 1]}\r\n`;
    if (bytes !== undefined) text += `Content-Length: ${bytes}\r\n`;
    text += `Date: ${this.#path.date()}\r\n`;
    text += isLast ? 'Connection: close\r\n' : keepAliveLines;
    return text + (bytes === undefined ? 'Transfer-Encoding: chunked\r\n\r\n' : '\r\n');
  }

  #isLast(): boolean {
    return this.#isOver || this.#path.answerer?.isDraining === true;
  }

  /** An answer is written; `isFlushed`: the system has taken all of it. */
  #goOn(isRead: boolean, isLast: boolean): void {
    const socket = this.#socket;
    if (isLast) {
      // Whatever else was asked is not taken.
      socket.off('data', this.#onData);
      socket.destroySoon();
    }
    if (isRead) {
      this.#onRead();
    } else {
      socket.pause();
      this.#path.options.onAsked(socket);
    }
  }
}

/** As Node's server says it, with the time-out of listeners.ts. */
const keepAliveLines = 'Connection: keep-alive\r\nKeep-Alive: timeout=300\r\n';
