// The two kinds of client. `NodeClient` goes through Node's server, which can parse any request.
// `FastPathClient` bypasses that server, at lower cost, for the complete and simple key requests
// that make up nearly all load. forward.ts treats both alike.
import { STATUS_CODES } from 'node:http';
import type { IncomingHttpHeaders, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { WholeRequests, giveToNode } from '@corral/kit';
import type { Connections } from '@corral/kit';
import type { AnswerHead, Piece } from './answer-reader.js';

export type WholeRequest = {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
};

/** The sender of one request. */
export interface Client {
  readonly address: string;
  readonly isGone: boolean;
  /** Called if the client disconnects before it has received its response. */
  onGone: (() => void) | undefined;
  /** Writes a chunk of the response. If it returns false, the next chunk must wait until `onDrain` is called. */
  pass(piece: Piece, go: () => void): boolean;
  /** Closes the connection because the response cannot be completed. */
  breakOff(): void;
}

export class NodeClient implements Client {
  readonly address: string;
  onGone: (() => void) | undefined;
  readonly #response: ServerResponse;

  constructor(response: ServerResponse) {
    this.address = response.req.socket.remoteAddress ?? '';
    this.#response = response;
    response.once('close', () => this.onGone?.());
  }

  get isGone(): boolean {
    return this.#response.destroyed;
  }

  pass({ head, body, isOver }: Piece, go: () => void): boolean {
    const response = this.#response;
    if (head !== undefined) response.writeHead(head.status, pairsOf(head.lines));
    if (isOver) {
      // Passing a string makes Node send the body in the same write as the head.
      response.end(body.toString('latin1'), 'latin1');
      return true;
    }
    if (body.length === 0) {
      if (head !== undefined) response.flushHeaders();
      return true;
    }
    const isRead = response.write(body);
    if (!isRead) response.once('drain', go);
    return isRead;
  }

  breakOff(): void {
    this.#response.destroy();
  }
}

/** Converts header lines to a flat list of alternating names and values. */
function pairsOf(lines: string): string[] {
  return lines.split('\r\n').flatMap((line) => {
    const colon = line.indexOf(':');
    return colon < 0 ? [] : [line.slice(0, colon), line.slice(colon + 1).trim()];
  });
}

export type PlainService = {
  readonly clients: Connections;
  /** If set, writes skip the fast path, and are rejected by the regular handler. */
  readonly isReadonly: boolean;
  /** If set, each connection closes after its current response. */
  isClosing: boolean;
  readonly answer: (request: WholeRequest, client: Client) => void;
};

const requests = new WholeRequests();

/**
 * A client connection on the fast path. Data that arrives while a request is in flight stays in the
 * socket's buffer.
 */
export class PlainClient implements Client {
  readonly address: string;
  isGone = false;
  onGone: (() => void) | undefined;
  readonly #service: PlainService;
  readonly #socket: Socket;
  readonly #toNode: (socket: Socket) => void;
  #isAsking = false;
  #isChunked = false;
  #isLast = false;

  /** Serves `socket`, starting with `firstBytes`, until a request arrives that must go to `toNodeServer`. */
  constructor(
    service: PlainService,
    socket: Socket,
    toNode: (socket: Socket) => void,
    firstBytes: Buffer,
  ) {
    this.address = socket.remoteAddress ?? '';
    this.#service = service;
    this.#socket = socket;
    this.#toNode = toNode;
    socket.on('data', this.#onData);
    socket.on('end', this.#onEnd);
    socket.on('error', this.#onError);
    socket.on('close', this.#onLeft);
    this.#onData(firstBytes);
  }

  readonly #onData = (bytes: Buffer): void => {
    const socket = this.#socket;
    if (this.#isAsking) {
      socket.pause();
      socket.unshift(bytes);
      return;
    }
    const { isReadonly, clients, answer } = this.#service;
    const request = requests.read(bytes, socket);
    const isRefused = isReadonly && request?.method !== 'GET';
    if (request === undefined || request.length < bytes.length || isRefused) {
      this.#leave(bytes);
      return;
    }
    this.#isAsking = true;
    clients.keep(socket);
    answer(request, this);
  };

  pass({ head, body, isOver }: Piece, go: () => void): boolean {
    const socket = this.#socket;
    let before = head === undefined ? '' : this.#headOf(head);
    let behind = '';
    if (this.#isChunked) {
      if (body.length > 0) [before, behind] = [`${before}${body.length.toString(16)}\r\n`, '\r\n'];
      if (isOver) behind += '0\r\n\r\n';
    }
    const isRead = socket.write(before + body.toString('latin1') + behind, 'latin1');
    if (isOver) this.#goOn(isRead);
    else if (!isRead) socket.once('drain', go);
    return isRead;
  }

  #headOf({ status, lines, length }: AnswerHead): string {
    this.#isLast = this.#service.isClosing;
    this.#isChunked = length === undefined && status !== 204 && status !== 304;
    let text = `HTTP/1.1 ${status} ${STATUS_CODES[status] ?? ''}\r\n${lines}`;
    if (this.#isChunked) text += 'Transfer-Encoding: chunked\r\n';
    return `${text}Connection: ${this.#isLast ? 'close' : 'keep-alive'}\r\n\r\n`;
  }

  /**
   * Called after a response has been written. `isFlushed` says whether the socket accepted it
   * without backpressure.
   */
  #goOn(isRead: boolean): void {
    const socket = this.#socket;
    this.#isAsking = false;
    if (this.#isLast) {
      // Ignore any further requests.
      socket.off('data', this.#onData);
      socket.destroySoon();
    }
    if (isRead) this.#onRead();
    else {
      socket.pause();
      socket.once('drain', this.#onRead);
    }
  }

  readonly #onRead = (): void => {
    this.#service.clients.answered(this.#socket);
    this.#socket.resume();
  };

  breakOff(): void {
    this.#socket.destroy();
  }

  readonly #onEnd = (): void => {
    // Like Node's server, treat a client that half-closes as disconnected.
    this.#onLeft();
    this.#socket.end();
  };

  readonly #onError = (): void => {
    this.#socket.destroy();
  };

  readonly #onLeft = (): void => {
    this.isGone = true;
    this.onGone?.();
  };

  #leave(bytes: Buffer): void {
    const socket = this.#socket;
    socket.off('data', this.#onData);
    socket.off('end', this.#onEnd);
    socket.off('error', this.#onError);
    socket.off('close', this.#onLeft);
    giveToNode(socket, bytes, this.#toNode);
  }
}
