// The two implementations of `Client`, through which forward.ts sends responses. `NodeClient` uses
// Node's HTTP server, which can parse any request. `FastPathClient` bypasses that server to save
// time on simple /v2/keys requests, which make up nearly all load.
import { STATUS_CODES } from 'node:http';
import type { IncomingHttpHeaders, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { FastPathParser, passToNodeServer } from '@corral/kit';
import type { ConnectionTracker } from '@corral/kit';
import type { ResponseHead, ResponseChunk } from './response-parser.js';

export type BufferedRequest = {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
};

/** The sender of one request. */
export interface Client {
  readonly address: string;
  readonly isDisconnected: boolean;
  /** Called if the client disconnects before it has received its response. */
  onDisconnect: (() => void) | undefined;
  /** Writes a chunk of the response. If it returns false, the next chunk must wait until `onDrain` is called. */
  write(chunk: ResponseChunk, onDrain: () => void): boolean;
  /** Closes the connection because the response cannot be completed. */
  abort(): void;
}

export class NodeClient implements Client {
  readonly address: string;
  onDisconnect: (() => void) | undefined;
  readonly #response: ServerResponse;

  constructor(response: ServerResponse) {
    this.address = response.req.socket.remoteAddress ?? '';
    this.#response = response;
    response.once('close', () => this.onDisconnect?.());
  }

  get isDisconnected(): boolean {
    return this.#response.destroyed;
  }

  write({ head, body, isLast }: ResponseChunk, onDrain: () => void): boolean {
    const response = this.#response;
    if (head !== undefined) response.writeHead(head.status, toRawHeaders(head.lines));
    if (isLast) {
      // Pass the body as a string, so that Node joins it with the headers in a single write.
      response.end(body.toString('latin1'), 'latin1');
      return true;
    }
    if (body.length === 0) {
      if (head !== undefined) response.flushHeaders();
      return true;
    }
    const isFlushed = response.write(body);
    if (!isFlushed) response.once('drain', onDrain);
    return isFlushed;
  }

  abort(): void {
    this.#response.destroy();
  }
}

/** Converts header lines to a flat list of alternating names and values. */
function toRawHeaders(lines: string): string[] {
  return lines.split('\r\n').flatMap((line) => {
    const colon = line.indexOf(':');
    return colon < 0 ? [] : [line.slice(0, colon), line.slice(colon + 1).trim()];
  });
}

export type FastPathContext = {
  readonly clients: ConnectionTracker;
  /** Whether the proxy is read-only. Write requests then go to Node's server, whose handler rejects them. */
  readonly isReadonly: boolean;
  /** If set, each connection closes after its current response. */
  isClosing: boolean;
  readonly handleRequest: (request: BufferedRequest, client: Client) => void;
};

const fastPathParser = new FastPathParser();

/**
 * A client connection on the fast path. Data that arrives while a request is in flight stays in the
 * socket's buffer.
 */
export class FastPathClient implements Client {
  readonly address: string;
  isDisconnected = false;
  onDisconnect: (() => void) | undefined;
  readonly #context: FastPathContext;
  readonly #socket: Socket;
  readonly #toNodeServer: (socket: Socket) => void;
  #isRequestPending = false;
  #isChunked = false;
  #isLastResponse = false;

  /**
   * Serves `socket`, from which `firstBytes` have already been read. At the first request that the
   * fast path cannot handle, passes the socket to `toNodeServer`.
   */
  constructor(
    context: FastPathContext,
    socket: Socket,
    toNodeServer: (socket: Socket) => void,
    firstBytes: Buffer,
  ) {
    this.address = socket.remoteAddress ?? '';
    this.#context = context;
    this.#socket = socket;
    this.#toNodeServer = toNodeServer;
    socket.on('data', this.#onData);
    socket.on('end', this.#onEnd);
    socket.on('error', this.#onError);
    socket.on('close', this.#onDisconnect);
    this.#onData(firstBytes);
  }

  readonly #onData = (bytes: Buffer): void => {
    const socket = this.#socket;
    if (this.#isRequestPending) {
      socket.pause();
      socket.unshift(bytes);
      return;
    }
    const { isReadonly, clients, handleRequest } = this.#context;
    const request = fastPathParser.read(bytes, socket);
    const isRejected = isReadonly && request?.method !== 'GET';
    if (request === undefined || request.length < bytes.length || isRejected) {
      this.#fallBackToNode(bytes);
      return;
    }
    this.#isRequestPending = true;
    clients.keep(socket);
    handleRequest(request, this);
  };

  write({ head, body, isLast }: ResponseChunk, onDrain: () => void): boolean {
    const socket = this.#socket;
    let prefix = head === undefined ? '' : this.#formatHead(head);
    let suffix = '';
    if (this.#isChunked) {
      if (body.length > 0) [prefix, suffix] = [`${prefix}${body.length.toString(16)}\r\n`, '\r\n'];
      if (isLast) suffix += '0\r\n\r\n';
    }
    const isFlushed = socket.write(prefix + body.toString('latin1') + suffix, 'latin1');
    if (isLast) this.#finishResponse(isFlushed);
    else if (!isFlushed) socket.once('drain', onDrain);
    return isFlushed;
  }

  #formatHead({ status, lines, length }: ResponseHead): string {
    this.#isLastResponse = this.#context.isClosing;
    this.#isChunked = length === undefined && status !== 204 && status !== 304;
    let text = `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\n${lines}`;
    if (this.#isChunked) text += 'Transfer-Encoding: chunked\r\n';
    return `${text}Connection: ${this.#isLastResponse ? 'close' : 'keep-alive'}\r\n\r\n`;
  }

  /**
   * Called after a response has been written. `isFlushed` says whether the socket accepted it
   * without backpressure.
   */
  #finishResponse(isFlushed: boolean): void {
    const socket = this.#socket;
    this.#isRequestPending = false;
    if (this.#isLastResponse) {
      // Ignore any further requests.
      socket.off('data', this.#onData);
      socket.destroySoon();
    }
    if (isFlushed) this.#onFlushed();
    else {
      socket.pause();
      socket.once('drain', this.#onFlushed);
    }
  }

  readonly #onFlushed = (): void => {
    this.#context.clients.answered(this.#socket);
    this.#socket.resume();
  };

  abort(): void {
    this.#socket.destroy();
  }

  readonly #onEnd = (): void => {
    // Like Node's server, treat a client that half-closes as disconnected.
    this.#onDisconnect();
    this.#socket.end();
  };

  readonly #onError = (): void => {
    this.#socket.destroy();
  };

  readonly #onDisconnect = (): void => {
    this.isDisconnected = true;
    this.onDisconnect?.();
  };

  #fallBackToNode(bytes: Buffer): void {
    const socket = this.#socket;
    socket.off('data', this.#onData);
    socket.off('end', this.#onEnd);
    socket.off('error', this.#onError);
    socket.off('close', this.#onDisconnect);
    passToNodeServer(socket, bytes, this.#toNodeServer);
  }
}
