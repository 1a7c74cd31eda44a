// Serves simple, complete key requests (see `FastPathParser` in @corral/kit) without Node's HTTP
// parser. On any other request, the connection is passed to Node's server. The responses come from
// keys-routes.ts and are byte for byte what Node would send, which fast-path.test.ts checks.
//
// A GET takes 60% of the CPU time that it takes through Node's parser, and a quorum GET 50%. This
// was measured against the preceding commit with `npm run bench -- get quorum-get --against`.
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
   * Returns the response, or undefined to leave the request to Node's server. 'pieces' means that
   * the response is streamed to the reader from `createReader`. Never throws or rejects.
   */
  answer(
    request: WholeRequest,
    makeReader: () => WatchReader,
  ): Answer | 'pieces' | Promise<Answer | 'pieces'> | undefined;
  /** If true, each connection is closed after its current response. */
  readonly isDraining: boolean;
}

type Leave = (bytes: Buffer) => void;

export type FastPathOptions = {
  /** Called when a connection becomes busy: it awaits a response, or the client has yet to read one. */
  readonly onAsked: (socket: Socket) => void;
  /** Called when a connection's response has been flushed. */
  readonly onAnswered: (socket: Socket) => void;
  /** Idle connections are closed after this time. */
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

  /** Enables the fast path. Until then, every request goes to Node's server. */
  serve(answerer: Answerer, clock: Clock): void {
    this.#answerer = answerer;
    this.#clock = clock;
  }

  get answerer(): Answerer | undefined {
    return this.#answerer;
  }

  /**
   * Serves a connection, from which `firstBytes` were already read. On the first request that the
   * fast path cannot handle, calls `fallback` with the unprocessed bytes.
   */
  take(socket: Socket, leave: Leave, firstBytes?: Buffer): void {
    new Conversation(this, socket, leave).begin(firstBytes);
  }

  /** Parses the request at the start of `bytes`. Returns undefined if it is not eligible for the fast path. */
  read(bytes: Buffer, socket: Socket): WholeRequest | undefined {
    return this.#requests.read(bytes, socket);
  }

  /** The value of the Date header, cached for one second. */
  date(): string {
    const second = Math.floor((this.#clock?.wallTime() ?? 0) / 1000);
    if (second !== this.#date.second) {
      this.#date = { second, text: new Date(second * 1000).toUTCString() };
    }
    return this.#date.text;
  }
}

/**
 * Serves the requests of one connection sequentially. Data that arrives while a response is pending
 * or unflushed stays in the socket's buffer, in order. The socket is paused only if there is such
 * data, because pausing and resuming it for every request costs 3% of a member's time.
 */
class Conversation {
  readonly #path: FastPath;
  readonly #socket: Socket;
  readonly #leaveTo: Leave;
  #waits = false;
  /** Set while a response is being streamed. */
  #reader: SocketReader | undefined;
  /**
   * True if a request was pipelined after a watch. The socket is not read until the watch ends, so
   * only the idle timeout can detect a disconnect. (Node's server keeps reading. No known client
   * pipelines after a watch.)
   */
  #isHeldUp = false;
  /** True once the client has half-closed the connection. */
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

  /**
   * Requests that arrive in one chunk get their responses in one write, as far as those are
   * available synchronously.
   */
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

  /** While the connection is busy, new data stays in the socket's buffer. */
  #isBusy(): boolean {
    return this.#waits || this.#socket.isPaused() || !this.#socket.writable;
  }

  /** Returns false if the request must go to Node's server. */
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
    // A socket that is blocked by a watch is not read, so a disconnect would go unnoticed.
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
        // The response head promised keep-alive. If the member is draining, the next request on
        // this connection is told so.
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

  /** Called when the response has been flushed. */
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

  /** Without `bodyBytes`, the response uses chunked encoding. */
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

  /** Continues after a response was written. `isFlushed` is false if the socket applies backpressure. */
  #goOn(isRead: boolean, isLast: boolean): void {
    const socket = this.#socket;
    if (isLast) {
      // Ignore any further requests.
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

/** The headers that Node's server sends, with the keep-alive timeout from listeners.ts. */
const keepAliveLines = 'Connection: keep-alive\r\nKeep-Alive: timeout=300\r\n';
