// Detects from its first bytes whether a new connection speaks HTTP/1.1 or HTTP/2, and passes it to
// the matching handler.
import type { Socket } from 'node:net';

type Http1Handler = (socket: Socket) => void;
/**
 * Serves an HTTP/2 connection from which `firstBytes` have been read. `toNodeServer` passes an
 * HTTP/1.1 connection to Node's server.
 */
export type Http2Handler = (socket: Socket, firstBytes: Buffer, toNodeServer: Http1Handler) => void;

/** The start of the HTTP/2 connection preface. No HTTP/1.1 method starts with these bytes. */
const http2Prefix = Buffer.from('PRI');
/** How long to wait for the rest of `http2Prefix` after part of it has arrived. */
const prefixTimeoutMs = 30_000;
/** How much is read from a connection that waits for the HTTP/2 handler. Flow control keeps real clients far below it. */
const waitingBytesMax = 256 * 1024;
const noBytes = Buffer.alloc(0);

export class ProtocolDetector {
  readonly #idleMs: number;
  readonly #onHttp2: (socket: Socket) => void;
  #http2Handler: Http2Handler | undefined;
  /** For each HTTP/2 connection that arrived before a handler was set, the function that passes it on. */
  readonly #waiting = new Set<() => void>();

  /**
   * A connection that sends nothing for `idleMs` is closed, unless `idleMs` is 0. `onHttp2` is
   * notified of each HTTP/2 connection when the handler gets it.
   */
  constructor(idleMs: number, onHttp2: (socket: Socket) => void) {
    this.#idleMs = idleMs;
    this.#onHttp2 = onHttp2;
  }

  /** Sets the handler for HTTP/2 connections, and passes it those that were waiting. */
  serve(handler: Http2Handler): void {
    this.#http2Handler = handler;
    for (const dispatch of this.#waiting) dispatch();
  }

  /** Detects a connection's protocol. For HTTP/1.1, calls `onHttp1` with the bytes read so far. */
  choose(
    socket: Socket,
    toNodeServer: Http1Handler,
    onHttp1: (firstBytes: Buffer) => void,
    buffered: Buffer = noBytes,
  ): void {
    waitForData(socket, buffered.length === 0 ? this.#idleMs : prefixTimeoutMs, (chunk) => {
      const bytes = buffered.length === 0 ? chunk : Buffer.concat([buffered, chunk]);
      const comparedLength = Math.min(bytes.length, http2Prefix.length);
      if (bytes.compare(http2Prefix, 0, comparedLength, 0, comparedLength) !== 0) onHttp1(bytes);
      else if (comparedLength < http2Prefix.length)
        this.choose(socket, toNodeServer, onHttp1, bytes);
      else this.#dispatchHttp2(socket, bytes, toNodeServer);
    });
  }

  #dispatchHttp2(...connection: Parameters<Http2Handler>): void {
    if (this.#http2Handler === undefined) {
      this.#waitForHandler(...connection);
      return;
    }
    this.#onHttp2(connection[0]);
    this.#http2Handler(...connection);
  }

  /** Keeps reading, because a paused socket would not report that its client has given up. */
  #waitForHandler(socket: Socket, firstBytes: Buffer, toNodeServer: Http1Handler): void {
    const chunks = [firstBytes];
    const onData = (chunk: Buffer): void => {
      chunks.push(chunk);
      if (socket.bytesRead > waitingBytesMax) socket.pause();
    };
    const destroySocket = (): void => void socket.destroy();
    const dispatch = (): void => {
      this.#waiting.delete(dispatch);
      if (socket.destroyed) return;
      socket.pause().off('data', onData).off('end', destroySocket).off('close', dispatch);
      this.#dispatchHttp2(socket, Buffer.concat(chunks), toNodeServer);
    };
    socket
      .on('data', onData)
      .on('end', destroySocket)
      .on('error', destroySocket)
      .on('close', dispatch);
    this.#waiting.add(dispatch);
  }
}

function waitForData(socket: Socket, timeoutMs: number, onData: (chunk: Buffer) => void): void {
  const destroySocket = (): void => void socket.destroy();
  const events = ['timeout', 'error', 'end'];
  for (const event of events) socket.on(event, destroySocket);
  socket.setTimeout(timeoutMs);
  socket.once('data', (chunk: Buffer) => {
    for (const event of events) socket.off(event, destroySocket);
    socket.setTimeout(0);
    onData(chunk);
  });
}
