// A `ResponseSink` is where a streamed response, such as a watch or a large listing, is written.
// `ServerResponseSink` writes through Node's server, and `SocketSink` writes directly to a
// fast-path socket. Both send the same bytes.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { onClientDisconnect } from './client-gone.js';

export interface ResponseSink {
  /** The underlying stream, for observing its events and state. To send data, use `write` and `end` instead. */
  readonly stream: Writable;
  /** Sends the response head with status 200. */
  begin(headers: string[]): void;
  write(chunk: Buffer): void;
  /** Ends the response, optionally with a final chunk. */
  end(chunk?: Buffer): void;
  /** Destroys the connection of a lagging client. */
  destroy(): void;
  /** Bytes that have been written but not yet flushed to the client. */
  readonly backlogBytes: number;
  /** Calls `callback`, possibly more than once, when the client disconnects or half-closes the connection. */
  onGone(callback: () => void): void;
}

const watchResponses = new WeakSet<ServerResponse>();

/** Returns whether the response belongs to a watch, even one that has ended. */
export function isWatchResponse(response: ServerResponse): boolean {
  return watchResponses.has(response);
}

export function markAsWatch(response: ServerResponse): void {
  watchResponses.add(response);
}

export class ServerResponseSink implements ResponseSink {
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

  write(chunk: Buffer): void {
    this.#response.write(chunk);
  }

  end(chunk?: Buffer): void {
    this.#response.end(chunk);
  }

  destroy(): void {
    this.#response.destroy();
  }

  get backlogBytes(): number {
    return this.#response.writableLength;
  }

  onGone(callback: () => void): void {
    onClientDisconnect(this.#request, this.#response, callback);
  }
}

const crlf = Buffer.from('\r\n');
const terminator = Buffer.from('0\r\n\r\n');
const finalChunkCache = new WeakMap<Buffer, Buffer>();

/**
 * Streams a response directly to the socket. This takes 60% of the CPU time of going through a
 * `ServerResponse` (`npm run bench -- watch`).
 */
export class SocketSink implements ResponseSink {
  readonly #socket: Socket;
  readonly #callbacks: SocketSinkCallbacks;
  #onDisconnect: (() => void) | undefined;

  constructor(socket: Socket, callbacks: SocketSinkCallbacks) {
    this.#socket = socket;
    this.#callbacks = callbacks;
  }

  get stream(): Writable {
    return this.#socket;
  }

  begin(headers: string[]): void {
    this.#socket.write(this.#callbacks.formatHead(headers), 'latin1');
  }

  write(chunk: Buffer): void {
    this.#socket.write(frameChunk(chunk));
  }

  end(chunk?: Buffer): void {
    if (this.#socket.destroyed) return;
    this.#socket.write(chunk === undefined ? terminator : frameFinalChunk(chunk));
    this.#callbacks.onEnd();
  }

  destroy(): void {
    this.#socket.destroy();
  }

  get backlogBytes(): number {
    return this.#socket.writableLength;
  }

  onGone(callback: () => void): void {
    this.#onDisconnect = callback;
  }

  notifyDisconnect(): void {
    this.#onDisconnect?.();
  }
}

type SocketSinkCallbacks = {
  readonly formatHead: (headers: readonly string[]) => string;
  /** Called after the final chunk has been written. */
  readonly onEnd: () => void;
};

function frameChunk(chunk: Buffer): Buffer {
  return Buffer.concat([Buffer.from(`${chunk.length.toString(16)}\r\n`), chunk, crlf]);
}

/**
 * Encodes the last chunk and the terminator. The result is cached, because thousands of watchers
 * may receive the same event.
 */
function frameFinalChunk(chunk: Buffer): Buffer {
  let bytes = finalChunkCache.get(chunk);
  if (bytes === undefined) {
    bytes = Buffer.concat([frameChunk(chunk), terminator]);
    finalChunkCache.set(chunk, bytes);
  }
  return bytes;
}
