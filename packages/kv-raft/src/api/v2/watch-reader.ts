// The client side of a streamed response: the events of a watch, or a large listing.
// `ResponseReader` writes through Node's server and `SocketReader` through the fast path. Both send
// the same bytes.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { onGone } from './client-gone.js';

export interface WatchReader {
  /** Only for observing events and state. Data must be written with `write` and `end`. */
  readonly stream: Writable;
  /** Sends the response head with status 200. */
  begin(headers: string[]): void;
  write(piece: Buffer): void;
  /** Ends the response, optionally with a final chunk. */
  end(piece?: Buffer): void;
  /** Destroys the connection of a lagging client. */
  destroy(): void;
  /** Bytes that have been written but not yet flushed to the client. */
  readonly backlogBytes: number;
  /** Calls `callback`, possibly more than once, when the client disconnects or half-closes the connection. */
  onGone(tell: () => void): void;
}

const watched = new WeakSet<ServerResponse>();

/** Remains true after the watch has ended. */
export function isWatch(response: ServerResponse): boolean {
  return watched.has(response);
}

export function beginsWatch(response: ServerResponse): void {
  watched.add(response);
}

export class ResponseReader implements WatchReader {
  readonly #request: IncomingMessage;
  readonly #response: ServerResponse;

  constructor(request: IncomingMessage, response: ServerResponse) {
    this.#request = request;
    this.#response = response;
  }

  get stream(): Writable {
    return this.#response;
  }

  begin(headers: string[]): void {
    this.#response.writeHead(200, headers);
    this.#response.flushHeaders();
  }

  write(piece: Buffer): void {
    this.#response.write(piece);
  }

  end(piece?: Buffer): void {
    this.#response.end(piece);
  }

  destroy(): void {
    this.#response.destroy();
  }

  get backlogBytes(): number {
    return this.#response.writableLength;
  }

  onGone(tell: () => void): void {
    onGone(this.#request, this.#response, tell);
  }
}

const chunkEnd = Buffer.from('\r\n');
const lastChunk = Buffer.from('0\r\n\r\n');
const lastPieces = new WeakMap<Buffer, Buffer>();

/**
 * Writes directly to the socket, which takes 60% of the CPU time of a `ServerResponse`
 * (`npm run bench -- watch`).
 */
export class SocketReader implements WatchReader {
  readonly #socket: Socket;
  readonly #events: SocketReaderEvents;
  #gone: (() => void) | undefined;

  constructor(socket: Socket, events: SocketReaderEvents) {
    this.#socket = socket;
    this.#events = events;
  }

  get stream(): Writable {
    return this.#socket;
  }

  begin(headers: string[]): void {
    this.#socket.write(this.#events.headOf(headers), 'latin1');
  }

  write(piece: Buffer): void {
    this.#socket.write(chunkOf(piece));
  }

  end(piece?: Buffer): void {
    if (this.#socket.destroyed) return;
    this.#socket.write(piece === undefined ? lastChunk : lastPieceOf(piece));
    this.#events.onEnd();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  get backlogBytes(): number {
    return this.#socket.writableLength;
  }

  onGone(tell: () => void): void {
    this.#gone = tell;
  }

  /** Reports that the client has disconnected or half-closed the connection. */
  isOver(): void {
    this.#gone?.();
  }
}

export type SocketReaderEvents = {
  readonly headOf: (headers: readonly string[]) => string;
  /** Called after the final chunk has been written. */
  readonly onEnd: () => void;
};

function chunkOf(piece: Buffer): Buffer {
  return Buffer.concat([Buffer.from(`${piece.length.toString(16)}\r\n`), piece, chunkEnd]);
}

/** Caches the framed bytes, because thousands of watchers may wait for the same event. */
function lastPieceOf(piece: Buffer): Buffer {
  let bytes = lastPieces.get(piece);
  if (bytes === undefined) {
    bytes = Buffer.concat([chunkOf(piece), lastChunk]);
    lastPieces.set(piece, bytes);
  }
  return bytes;
}
