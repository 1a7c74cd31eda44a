// Detects from its first bytes whether a new connection speaks HTTP/1.1 or HTTP/2, and passes it to
// the matching handler.
import type { Socket } from 'node:net';

type ToNode = (socket: Socket) => void;
/**
 * Serves an HTTP/2 connection from which `firstBytes` have been read. `toNodeServer` passes an
 * HTTP/1.1 connection to Node's server.
 */
export type TakeHttp2 = (socket: Socket, firstBytes: Buffer, toNode: ToNode) => void;

/** The start of the HTTP/2 connection preface. No HTTP/1.1 method starts with these bytes. */
const beginning = Buffer.from('PRI');
/** How long to wait for the rest of `http2Prefix` after part of it has arrived. */
const restMs = 30_000;
const noBytes = Buffer.alloc(0);

export class Protocols {
  readonly #idleMs: number;
  readonly #onHttp2: (socket: Socket) => void;
  #take: TakeHttp2 | undefined;
  /** HTTP/2 connections that arrived before a handler was set. */
  #waiting: Parameters<TakeHttp2>[] = [];

  /**
   * A connection that sends nothing for `idleMs` is closed, unless `idleMs` is 0. `onHttp2` is
   * notified of each HTTP/2 connection.
   */
  constructor(idleMs: number, onHttp2: (socket: Socket) => void) {
    this.#idleMs = idleMs;
    this.#onHttp2 = onHttp2;
  }

  /** Sets the handler for HTTP/2 connections, and passes it those that were waiting. */
  serve(take: TakeHttp2): void {
    this.#take = take;
    for (const [socket, ...rest] of this.#waiting.splice(0)) {
      if (!socket.destroyed) take(socket, ...rest);
    }
  }

  /** Detects a connection's protocol. For HTTP/1.1, calls `onHttp1` with the bytes read so far. */
  choose(
    socket: Socket,
    toNode: ToNode,
    toHttp1: (firstBytes: Buffer) => void,
    before: Buffer = noBytes,
  ): void {
    waitForMore(socket, before.length === 0 ? this.#idleMs : restMs, (more) => {
      const bytes = before.length === 0 ? more : Buffer.concat([before, more]);
      const known = Math.min(bytes.length, beginning.length);
      if (bytes.compare(beginning, 0, known, 0, known) !== 0) toHttp1(bytes);
      else if (known < beginning.length) this.choose(socket, toNode, toHttp1, bytes);
      else this.#begin(socket, bytes, toNode);
    });
  }

  #begin(...connection: Parameters<TakeHttp2>): void {
    const [socket] = connection;
    this.#onHttp2(socket);
    if (this.#take !== undefined) {
      this.#take(...connection);
      return;
    }
    socket.on('error', () => undefined);
    socket.pause();
    this.#waiting.push(connection);
  }
}

function waitForMore(socket: Socket, patienceMs: number, onMore: (more: Buffer) => void): void {
  const giveUp = (): void => void socket.destroy();
  const events = ['timeout', 'error', 'end'];
  for (const event of events) socket.on(event, giveUp);
  socket.setTimeout(patienceMs);
  socket.once('data', (more: Buffer) => {
    for (const event of events) socket.off(event, giveUp);
    socket.setTimeout(0);
    onMore(more);
  });
}
