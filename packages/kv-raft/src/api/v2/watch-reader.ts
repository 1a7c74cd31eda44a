// Who reads an answer in pieces: the events of a watch, or a long listing. One reader has its connection from
// Node's server, the other from the fast path; both get the same bytes.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { onGone } from './client-gone.js';

export interface WatchReader {
  /** For its events and its state; what is written goes through the reader. */
  readonly stream: Writable;
  begin(headers: string[]): void;
  write(piece: Buffer): void;
  /** With the last piece, if there is one. */
  end(piece?: Buffer): void;
  /** Ends the connection of one that lags. */
  destroy(): void;
  /** What has been written and not read. */
  readonly backlogBytes: number;
  /** Calls `callback`, maybe more than once, when nobody reads any more or will ever say more. */
  onGone(tell: () => void): void;
}

const watched = new WeakSet<ServerResponse>();

/** Also of one that has ended. */
export function isWatch(response: ServerResponse): boolean {
  return watched.has(response);
}

/** Says it of one that begins. */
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

/** Writes to the connection itself: 0.6 of the CPU time of a ServerResponse (`npm run bench -- watch`). */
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

  /** The client has gone, or will say no more. */
  isOver(): void {
    this.#gone?.();
  }
}

export type SocketReaderEvents = {
  readonly headOf: (headers: readonly string[]) => string;
  /** The last piece is written. */
  readonly onEnd: () => void;
};

function chunkOf(piece: Buffer): Buffer {
  return Buffer.concat([Buffer.from(`${piece.length.toString(16)}\r\n`), piece, chunkEnd]);
}

/** Thousands wait for one event: what each of them gets is put together once. */
function lastPieceOf(piece: Buffer): Buffer {
  let bytes = lastPieces.get(piece);
  if (bytes === undefined) {
    bytes = Buffer.concat([chunkOf(piece), lastChunk]);
    lastPieces.set(piece, bytes);
  }
  return bytes;
}
