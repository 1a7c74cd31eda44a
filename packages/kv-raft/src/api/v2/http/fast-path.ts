// A fast path that serves simple /v2/keys requests without Node's HTTP parser (see `FastPathParser`
// in @corral/kit). On any other request, the connection is passed to Node's server. The responses
// come from keys-routes.ts, and fast-path.unit.gate.test.ts checks that their bytes match what Node would
// send.
//
// Compared with Node's parser, a GET takes 60% of the CPU time and a quorum GET 50%
// (`npm run bench -- get quorum-get --against`).
import { STATUS_CODES } from 'node:http';
import type { Socket } from 'node:net';
import { FastPathParser } from '@corral/kit';
import type { Clock, FastPathRequest } from '@corral/kit';
import { unchunkedBytesMax } from './responses.js';
import type { BufferedResponse } from './responses.js';
import { SocketSink } from './response-stream.js';
import type { ResponseSink } from './response-stream.js';

export interface FastPathHandler {
  /**
   * Handles a request. Returns the complete response, or 'pieces' if the response is streamed to
   * the sink that `createSink` returns. Returns undefined if Node's server must handle the request
   * instead. Never throws or rejects.
   */
  answer(
    request: FastPathRequest,
    createSink: () => ResponseSink,
  ): BufferedResponse | 'pieces' | Promise<BufferedResponse | 'pieces'> | undefined;
  /** True while the member is shutting down. Each connection is then closed after its current response. */
  readonly isDraining: boolean;
}

type Fallback = (bytes: Buffer) => void;

type FastPathOptions = {
  /**
   * Called when a connection becomes busy, because its response is still being computed or has not
   * been flushed.
   */
  readonly onBusy: (socket: Socket) => void;
  readonly onIdle: (socket: Socket) => void;
  readonly idleMs: number;
};

export class FastPath {
  readonly options: FastPathOptions;
  #handler: FastPathHandler | undefined;
  #clock: Clock | undefined;
  readonly #parser = new FastPathParser();
  #cachedDate = { second: 0, text: '' };

  constructor(options: FastPathOptions) {
    this.options = options;
  }

  /** Enables the fast path. Until then, every request goes to Node's server. */
  serve(handler: FastPathHandler, clock: Clock): void {
    this.#handler = handler;
    this.#clock = clock;
  }

  get handler(): FastPathHandler | undefined {
    return this.#handler;
  }

  /**
   * Serves a connection, from which `firstBytes` were already read. On the first request that the
   * fast path cannot handle, calls `fallback` with the unprocessed bytes.
   */
  accept(socket: Socket, fallback: Fallback, firstBytes?: Buffer): void {
    new FastPathConnection(this, socket, fallback).start(firstBytes);
  }

  /** Parses the request at the start of `bytes`. Returns undefined if it is not eligible for the fast path. */
  parseRequest(bytes: Buffer, socket: Socket): FastPathRequest | undefined {
    return this.#parser.read(bytes, socket);
  }

  /** The value of the Date header, cached for one second. */
  date(): string {
    const second = Math.floor((this.#clock?.wallTime() ?? 0) / 1000);
    if (second !== this.#cachedDate.second) {
      this.#cachedDate = { second, text: new Date(second * 1000).toUTCString() };
    }
    return this.#cachedDate.text;
  }
}

/**
 * Serves the requests of one connection, one at a time. Data that arrives while a response is
 * pending stays in the socket's buffer. The socket is paused only when such data arrives, because
 * pausing it for every request would cost 3% of a member's time.
 */
class FastPathConnection {
  readonly #fastPath: FastPath;
  readonly #socket: Socket;
  readonly #fallback: Fallback;
  #isAwaitingResponse = false;
  /** Set while a response is being streamed. */
  #sink: SocketSink | undefined;
  /**
   * True if the client pipelined a request after a watch. The socket is then paused until the watch
   * ends, so only the idle timeout can detect a disconnect. Node's server would keep reading, but
   * no known client pipelines like this.
   */
  #isBlockedByWatch = false;
  #hasClientEnded = false;

  constructor(fastPath: FastPath, socket: Socket, fallback: Fallback) {
    this.#fastPath = fastPath;
    this.#socket = socket;
    this.#fallback = fallback;
  }

  start(firstBytes: Buffer | undefined): void {
    const socket = this.#socket;
    socket.on('data', this.#onData);
    socket.on('end', this.#onEnd);
    socket.on('close', this.#onClose);
    socket.on('timeout', this.#onTimeout);
    socket.on('error', this.#onError);
    socket.on('drain', this.#onDrain);
    socket.setTimeout(this.#fastPath.options.idleMs);
    if (firstBytes !== undefined) this.#onData(firstBytes);
  }

  /**
   * Handles the requests in a chunk of input. Responses that are available synchronously are
   * batched into one write.
   */
  readonly #onData = (chunk: Buffer): void => {
    const socket = this.#socket;
    let rest = chunk;
    while (rest.length > 0 && !this.#isBusy()) {
      const request = this.#fastPath.parseRequest(rest, socket);
      const isLast = request === undefined || request.length === rest.length;
      if (!isLast && socket.writableCorked === 0) socket.cork();
      if (request === undefined || !this.#tryHandle(request)) {
        this.#fallBackToNode(rest);
        return;
      }
      rest = rest.subarray(request.length);
    }
    if (rest.length > 0) {
      this.#isBlockedByWatch = this.#sink !== undefined;
      socket.pause();
      socket.unshift(rest);
    }
    socket.uncork();
  };

  /** While the connection is busy, new data stays in the socket's buffer. */
  #isBusy(): boolean {
    return this.#isAwaitingResponse || this.#socket.isPaused() || !this.#socket.writable;
  }

  /** Handles the request, or returns false if Node's server must handle it. */
  #tryHandle(request: FastPathRequest): boolean {
    const response = this.#fastPath.handler?.answer(request, this.#createSink);
    if (response === undefined) return false;
    if (response instanceof Promise) {
      this.#isAwaitingResponse = true;
      this.#fastPath.options.onBusy(this.#socket);
      void response.then((resolved) => {
        if (resolved === 'pieces') return;
        this.#isAwaitingResponse = false;
        this.#write(resolved);
      });
    } else if (response !== 'pieces') {
      this.#resetResponseState();
      this.#write(response);
    }
    return true;
  }

  readonly #onEnd = (): void => {
    this.#hasClientEnded = true;
    if (this.#sink !== undefined) this.#sink.notifyDisconnect();
    else if (!this.#isAwaitingResponse) this.#socket.end();
  };

  readonly #onClose = (): void => {
    this.#sink?.notifyDisconnect();
  };

  readonly #onTimeout = (): void => {
    // Close an idle connection. Also close one that is paused until its watch ends, because a
    // disconnect cannot be detected while the socket is not read.
    if (!this.#isAwaitingResponse || this.#isBlockedByWatch) this.#socket.destroy();
  };

  readonly #onError = (): void => {
    this.#socket.destroy();
  };

  readonly #createSink = (): ResponseSink => {
    this.#isAwaitingResponse = true;
    this.#fastPath.options.onBusy(this.#socket);
    this.#sink = new SocketSink(this.#socket, {
      formatHead: (headers) => this.#formatHead(200, headers, false),
      onEnd: () => {
        this.#resetResponseState();
        // Keep the connection open even if the member is draining, because the headers already
        // promised keep-alive. The client's next request gets the shutdown error.
        this.#afterWrite(!this.#socket.writableNeedDrain, this.#hasClientEnded);
      },
    });
    return this.#sink;
  };

  #resetResponseState(): void {
    this.#isAwaitingResponse = false;
    this.#isBlockedByWatch = false;
    this.#sink = undefined;
  }

  readonly #onDrain = (): void => {
    if (this.#sink !== undefined) return;
    this.#fastPath.options.onIdle(this.#socket);
    if (this.#socket.isPaused()) this.#socket.resume();
  };

  #fallBackToNode(bytes: Buffer): void {
    const socket = this.#socket;
    socket.off('data', this.#onData);
    socket.off('end', this.#onEnd);
    socket.off('close', this.#onClose);
    socket.off('timeout', this.#onTimeout);
    socket.off('error', this.#onError);
    socket.off('drain', this.#onDrain);
    socket.setTimeout(0);
    socket.uncork();
    this.#fallback(bytes);
  }

  #write({ status, headers, body }: BufferedResponse): void {
    const socket = this.#socket;
    if (socket.destroyed) return;
    const isLast = this.#isLastResponse();
    const bodyBytes = Buffer.byteLength(body);
    const hasContentLength = bodyBytes <= unchunkedBytesMax;
    const text = hasContentLength
      ? this.#formatHead(status, headers, isLast, bodyBytes) + body
      : `${this.#formatHead(status, headers, isLast)}${bodyBytes.toString(16)}\r\n${body}\r\n0\r\n\r\n`;
    this.#afterWrite(socket.write(text, bodyBytes === body.length ? 'latin1' : 'utf8'), isLast);
  }

  /** Formats the status line and headers. If `bodyBytes` is undefined, they announce chunked encoding. */
  #formatHead(
    status: number,
    headers: readonly string[],
    isLast: boolean,
    bodyBytes?: number,
  ): string {
    let text = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n`;
    for (let i = 0; i + 1 < headers.length; i += 2) text += `${headers[i]}: ${headers[i + 1]}\r\n`;
    if (bodyBytes !== undefined) text += `Content-Length: ${bodyBytes}\r\n`;
    text += `Date: ${this.#fastPath.date()}\r\n`;
    text += isLast ? 'Connection: close\r\n' : keepAliveHeaders;
    return text + (bodyBytes === undefined ? 'Transfer-Encoding: chunked\r\n\r\n' : '\r\n');
  }

  #isLastResponse(): boolean {
    return this.#hasClientEnded || this.#fastPath.handler?.isDraining === true;
  }

  /**
   * Closes, resumes or pauses the connection after a response was written. `isFlushed` is false
   * under backpressure.
   */
  #afterWrite(isFlushed: boolean, isLast: boolean): void {
    const socket = this.#socket;
    if (isLast) {
      // Ignore any further requests.
      socket.off('data', this.#onData);
      socket.destroySoon();
    }
    if (isFlushed) {
      this.#onDrain();
    } else {
      socket.pause();
      this.#fastPath.options.onBusy(socket);
    }
  }
}

/** The headers that Node's server sends, with the keep-alive timeout from listeners.ts. */
const keepAliveHeaders = 'Connection: keep-alive\r\nKeep-Alive: timeout=300\r\n';
