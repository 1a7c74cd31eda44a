// A pool of keep-alive connections from the proxy to members. Reads that a member can answer
// immediately are pipelined: all such reads from one event-loop iteration are batched, so that many
// share one connection and one socket write. This matters because socket writes are most of a
// proxy's work. Every other request gets its own connection.
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { errorMessage, serverIdentityOptions, unbracketHost } from '@corral/kit';
import type { Clock, DialOptions, Timer } from '@corral/kit';
import { ResponseParser } from './response-parser.js';
import type { ResponseChunk } from './response-parser.js';

export interface ResponseListener {
  onChunk(chunk: ResponseChunk): void;
  /**
   * Called if the response does not arrive completely. `isStale` means that only this connection is
   * at fault, so the member should not be considered down.
   */
  onAbort(reason: string, isStale: boolean): void;
}

export type ConnectionPoolOptions = {
  readonly clock: Clock;
  readonly dialling: DialOptions;
  /** The timeout for establishing a connection, or 0 for none. */
  readonly dialTimeoutMs: number;
  /** The longest stall while writing a request, or 0 for no limit. */
  readonly writeTimeoutMs: number;
  /** The longest stall while reading a response, or 0 for no limit, which long polls need. */
  readonly readTimeoutMs: number;
  /** Called when a member closes or resets a connection on which it had responded. */
  readonly onMemberDisconnect?: () => void;
};

/** The maximum number of idle connections per member. Any more are closed. */
const idleConnectionsMax = 128;
/** The maximum number of requests that are pipelined on one connection. */
const pipelineDepthMax = 16;
/** If a pipelined response stalls for this long, the requests queued after it are retried on new connections. */
const pipelineStallMs = 100;
/**
 * Enables TCP keep-alive, because an idle connection would not otherwise notice that a member's
 * machine is gone.
 */
const socketOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 1_000 };

export class ConnectionPool {
  readonly options: ConnectionPoolOptions;
  readonly #idle = new Map<string, MemberConnection[]>();
  #pipelined: MemberConnection | undefined;
  #isClosed = false;

  constructor(options: ConnectionPoolOptions) {
    this.options = options;
  }

  /**
   * Returns a connection for one request. Reuses an idle connection if `canReuse` is set, and
   * otherwise opens a new one.
   */
  acquire(url: string, canReuse: boolean): MemberConnection {
    const idle = canReuse ? this.#idle.get(url) : undefined;
    for (let connection = idle?.pop(); connection !== undefined; connection = idle?.pop()) {
      // A connection may already be dead before its 'close' event fires.
      if (connection.isAlive) return connection;
    }
    return new MemberConnection(url, this);
  }

  /** The connection whose current batch can take another pipelined read, if there is one. */
  get pipelined(): MemberConnection | undefined {
    return this.#pipelined?.isBatching === true ? this.#pipelined : undefined;
  }

  /** Returns a connection for a read that may be pipelined. */
  acquirePipelined(url: string): MemberConnection {
    if (this.pipelined?.url === url) return this.pipelined;
    this.#pipelined = this.acquire(url, true);
    this.#pipelined.startBatch();
    return this.#pipelined;
  }

  release(connection: MemberConnection): void {
    const idle = this.#idle.get(connection.url) ?? [];
    this.#idle.set(connection.url, idle);
    if (this.#isClosed || idle.length >= idleConnectionsMax) connection.close('not needed');
    else idle.push(connection);
  }

  remove(connection: MemberConnection): void {
    const idle = this.#idle.get(connection.url) ?? [];
    const index = idle.indexOf(connection);
    if (index >= 0) idle.splice(index, 1);
  }

  close(): void {
    this.#isClosed = true;
    for (const idle of this.#idle.values()) {
      for (const connection of [...idle]) connection.close('this proxy is shutting down');
    }
  }
}

export class MemberConnection {
  readonly url: string;
  readonly #pool: ConnectionPool;
  readonly #socket: Socket;
  /** The requests in flight, in response order. `listener` is undefined if the request was canceled. */
  readonly #pending: { listener: ResponseListener | undefined; readonly parser: ResponseParser }[] =
    [];
  #stallTimer: Timer | undefined;
  #isConnected = false;
  #hasResponded = false;
  /** Why the proxy closed the connection, or undefined if it did not. */
  #closeReason: string | undefined;
  #error: string | undefined;

  constructor(url: string, pool: ConnectionPool) {
    this.url = url;
    this.#pool = pool;
    const { clock, dialling: dialOptions, dialTimeoutMs } = pool.options;
    const socket = dial(url, dialOptions);
    this.#socket = socket;
    const dialTimer =
      dialTimeoutMs === 0
        ? undefined
        : clock.setTimer(dialTimeoutMs, () => this.close('dial timed out'));
    socket.once(url.startsWith('https:') ? 'secureConnect' : 'connect', () => {
      this.#isConnected = true;
      dialTimer?.cancel();
      this.#updateTimeout();
    });
    socket.on('data', this.#onData);
    socket.on('error', (error) => {
      this.#error = error.message;
    });
    socket.on('timeout', () => {
      this.close(socket.writableLength > 0 ? 'write timed out' : 'read timed out');
    });
    socket.on('close', (hadError) => {
      dialTimer?.cancel();
      this.#onClose(hadError);
    });
  }

  get isAlive(): boolean {
    return this.#socket.writable;
  }

  /** Whether any bytes of a request may have been sent. */
  get hasSent(): boolean {
    return this.#isConnected;
  }

  /** Whether the current batch can take another request. */
  get isBatching(): boolean {
    return (
      this.isAlive && this.#socket.writableCorked > 0 && this.#pending.length < pipelineDepthMax
    );
  }

  /** Buffers the requests of this event-loop iteration, and sends them together at its end. */
  startBatch(): void {
    this.#socket.cork();
    setImmediate(() => {
      this.#socket.uncork();
      this.#updateTimeout();
    });
  }

  /** Sends `request`, which is a string with one character per byte. */
  send(listener: ResponseListener, method: string, request: string): void {
    this.#pending.push({ listener, parser: new ResponseParser(method) });
    this.#socket.write(request, 'latin1');
    if (this.#socket.writableCorked === 0) this.#updateTimeout();
  }

  /** Cancels the request of `listener`. Closes the connection if no other request is waiting on it. */
  cancel(listener: ResponseListener, reason: string, isStale = false): void {
    const pending = this.#pending.find((entry) => entry.listener === listener);
    if (pending === undefined) return;
    pending.listener = undefined;
    if (this.#pending.every((entry) => entry.listener === undefined)) this.close(reason);
    listener.onAbort(reason, isStale);
  }

  /**
   * Sets the socket's inactivity timeout: the write timeout while data is unsent, and the read
   * timeout afterwards. A socket has only one timeout for both directions.
   */
  #updateTimeout(): void {
    const socket = this.#socket;
    if (!this.#isConnected) return;
    const { writeTimeoutMs, readTimeoutMs } = this.#pool.options;
    if (socket.writableLength === 0) {
      if (readTimeoutMs > 0) socket.setTimeout(readTimeoutMs);
      return;
    }
    socket.setTimeout(writeTimeoutMs);
    socket.write('', () => socket.setTimeout(readTimeoutMs));
  }

  /** Stops reading while the listener cannot accept more data. */
  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  close(reason: string): void {
    this.#closeReason ??= reason;
    this.#socket.destroy();
  }

  readonly #onData = (bytes: Buffer): void => {
    let isLast = true;
    for (let rest = bytes; rest.length > 0 && !this.#socket.destroyed;) {
      const pending = this.#pending[0];
      if (pending === undefined) {
        this.close('the member sent unsolicited data');
        return;
      }
      let chunk: ResponseChunk;
      try {
        chunk = pending.parser.read(rest);
      } catch (error) {
        this.close(errorMessage(error));
        return;
      }
      ({ rest } = pending.parser);
      ({ isLast } = chunk);
      if (isLast) this.#onResponseComplete(pending.parser);
      pending.listener?.onChunk(chunk);
    }
    if (isLast || this.#pending.length < 2) return;
    this.#stallTimer ??= this.#pool.options.clock.setTimer(pipelineStallMs, () => {
      for (const { listener } of this.#pending.slice(1)) {
        if (listener !== undefined)
          this.cancel(listener, 'an earlier response on the connection is slow', true);
      }
    });
  };

  #onResponseComplete({ isKeepAlive, rest }: ResponseParser): void {
    this.#pending.shift();
    this.#hasResponded = true;
    this.#stallTimer?.cancel();
    this.#stallTimer = undefined;
    const isIdle = this.#pending.length === 0;
    // Do not reuse an idle connection that has extra response bytes or unsent request bytes. Bytes can remain
    // unsent because a member may respond before it has read the whole request.
    const isClean = rest.length === 0 && this.#socket.writableLength === 0;
    if (!isKeepAlive || (isIdle && !isClean)) this.#socket.destroy();
    else if (isIdle) {
      if (this.#pool.options.readTimeoutMs > 0) this.#socket.setTimeout(0);
      this.#pool.release(this);
    }
  }

  #onClose(hadError: boolean): void {
    this.#pool.remove(this);
    this.#stallTimer?.cancel();
    const isCleanClose = !hadError && this.#closeReason === undefined;
    if (isCleanClose && this.#pending[0]?.parser.endsAtClose === true) {
      this.#hasResponded = true;
      this.#pending
        .shift()
        ?.listener?.onChunk({ head: undefined, body: Buffer.alloc(0), isLast: true });
    }
    const reason =
      this.#closeReason ?? this.#error ?? 'the connection was closed without a response';
    const isStale = this.#hasResponded && this.#closeReason === undefined;
    if (isStale && (hadError || this.#socket.readableEnded))
      this.#pool.options.onMemberDisconnect?.();
    for (const { listener } of this.#pending.splice(0)) listener?.onAbort(reason, isStale);
  }
}

/** `protocols` are the ALPN names to offer over TLS. */
export function dial(
  url: string,
  dialOptions: DialOptions,
  protocols: readonly string[] = [],
): Socket {
  const { protocol, hostname, port } = new URL(url);
  const { dialMap, secureContext } = dialOptions;
  const name = unbracketHost(hostname);
  const isSecure = protocol === 'https:';
  const host = dialMap(name);
  const target = {
    ...socketOptions,
    host,
    port: Number(port === '' ? (isSecure ? 443 : 80) : port),
  };
  if (!isSecure) return connect(target);
  return connectTls({
    ...target,
    ...(secureContext === undefined ? {} : { secureContext: secureContext() }),
    ...serverIdentityOptions(name),
    ALPNProtocols: [...protocols],
  });
}
