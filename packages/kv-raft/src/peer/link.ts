// An established peer connection. Writes all frames of one event-loop iteration together, splits
// incoming bytes into frames, and detects silence. The transport interprets the frames.
import type { Socket } from 'node:net';
import { errorMessage } from '@corral/kit';
import type { Clock, Timer } from '@corral/kit';
import type { EncodedFrame } from './codec.js';
import { frameType } from './codec.js';
import { FrameReader, encodeFrameHeader } from './frame.js';
import { handshakeTimeoutMs, discardSocket } from './handshake.js';
import type { PeerMetrics } from './peer-metrics.js';

type LinkOptions = {
  readonly socket: Socket;
  readonly clock: Clock;
  /** The link is closed if nothing is received for this long. */
  readonly silenceMs: number;
  /** A ping is sent if nothing else has been sent for this long. */
  readonly pingMs: number;
  readonly metrics?: PeerMetrics | undefined;
  readonly onFrame: (type: number, payload: Buffer) => void;
  /** Called when only part of a frame has arrived. */
  readonly onPartialFrame: () => void;
  /** Called once, when the link closes. */
  readonly onClose: (info: LinkCloseInfo) => void;
};

export type LinkCloseInfo = {
  /** True if the peer reset or closed the connection, and false if this side did. */
  readonly closedByPeer: boolean;
  /** Whether this side closed the link because nothing was received. */
  readonly silent: boolean;
  readonly reason: string;
};

/**
 * The frames sent during the current event-loop iteration, which the corked socket buffers until
 * they are flushed together.
 */
type CorkedBatch = {
  readonly since: number;
  readonly bytesBefore: number;
  readonly types: number[];
};

/** Append messages are dropped while more than this many bytes are unsent. Raft resends them. */
const queueBytesMax = 16 * 1024 * 1024;
/** All frames are dropped while more than this many bytes are unsent. */
const hardQueueBytesMax = 2 * queueBytesMax;

export class Link {
  readonly #options: LinkOptions;
  readonly #reader: FrameReader;
  readonly #timer: Timer;
  #lastReceivedAt: number;
  /**
   * How long the link may be silent. The timeout is longer before the first bytes arrive, because
   * they can take a full round trip after the handshake.
   */
  #readTimeoutMs: number;
  #lastSentAt: number;
  #corked: CorkedBatch | undefined;
  #isClosed = false;
  #destroyReason: string | undefined;
  #timedOut = false;
  sentMessages = 0;
  sentBytes = 0;
  receivedMessages = 0;
  receivedBytes = 0;
  dropped = 0;

  constructor(options: LinkOptions) {
    this.#options = options;
    const { socket, clock, silenceMs } = options;
    this.#lastReceivedAt = clock.now();
    this.#readTimeoutMs = Math.max(silenceMs, handshakeTimeoutMs);
    this.#lastSentAt = clock.now();
    this.#reader = new FrameReader((type, payload) => this.#onFrame(type, payload));
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('end', () => this.#close('closed by the peer'));
    socket.on('error', (error) => this.#close(error.message));
    socket.on('close', () => this.#close('closed'));
    this.#timer = clock.every(options.pingMs, () => this.#onTimer());
  }

  get closed(): boolean {
    return this.#isClosed;
  }

  get lastReceivedAt(): number {
    return this.#lastReceivedAt;
  }

  /** `rest` holds the bytes that arrived right after the handshake. */
  start(rest: Buffer): void {
    if (rest.length > 0) this.#onData(rest);
    this.#options.socket.resume();
  }

  /** All frames of one event-loop iteration share one socket write, because each write has a high fixed cost. */
  send(frames: readonly EncodedFrame[]): void {
    if (this.#isClosed) return;
    const { socket, clock, metrics } = this.#options;
    this.#lastSentAt = clock.now();
    if (this.#corked === undefined) {
      this.#corked = { since: this.#lastSentAt, bytesBefore: this.sentBytes, types: [] };
      socket.cork();
      process.nextTick(() => this.#flush());
    }
    for (const { type, parts } of frames) {
      const queued = socket.writableLength;
      const droppable = type === frameType.append && queued > queueBytesMax;
      if (droppable || queued > hardQueueBytesMax) {
        this.dropped += 1;
        metrics?.recordFailure(type);
        continue;
      }
      this.sentMessages += 1;
      this.#corked.types.push(type);
      socket.write(encodeFrameHeader(type, parts));
      for (const part of parts) {
        if (part.length === 0) continue;
        this.sentBytes += part.length;
        socket.write(part);
      }
    }
  }

  /** Flushes the buffered frames, then closes the connection. */
  destroy(reason: string): void {
    this.#destroyReason ??= reason;
    this.#flush();
    this.#options.socket.destroy();
    this.#close(reason);
  }

  #flush(): void {
    if (this.#corked === undefined) return;
    const { since, bytesBefore, types } = this.#corked;
    const { socket, clock, metrics } = this.#options;
    this.#corked = undefined;
    socket.uncork();
    const durationMs = clock.now() - since;
    for (const type of types) metrics?.recordSent(type, durationMs);
    metrics?.recordBytesSent(this.sentBytes - bytesBefore);
  }

  #onData(chunk: Buffer): void {
    if (this.#isClosed) return;
    this.#lastReceivedAt = this.#options.clock.now();
    this.#readTimeoutMs = this.#options.silenceMs;
    this.receivedBytes += chunk.length;
    this.#options.metrics?.recordBytesReceived(chunk.length);
    try {
      this.#reader.push(chunk);
      if (this.#reader.hasPartialFrame) this.#options.onPartialFrame();
    } catch (error) {
      this.destroy(errorMessage(error));
    }
  }

  #onFrame(type: number, payload: Buffer): void {
    if (this.#isClosed || type === frameType.ping) return;
    this.receivedMessages += 1;
    this.#options.onFrame(type, payload);
  }

  #onTimer(): void {
    const { clock, pingMs } = this.#options;
    const now = clock.now();
    if (now - this.#lastReceivedAt > this.#readTimeoutMs) {
      // If this process was stalled, unread data may be waiting in the socket. Check again after
      // pending I/O before closing the link.
      setImmediate(() => {
        if (clock.now() - this.#lastReceivedAt <= this.#readTimeoutMs) return;
        this.#timedOut = this.#destroyReason === undefined;
        this.destroy('silent');
      });
    } else if (now - this.#lastSentAt > pingMs) {
      this.send([{ type: frameType.ping, parts: [] }]);
    }
  }

  #close(reason: string): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#timer.cancel();
    discardSocket(this.#options.socket);
    const closedByPeer = this.#destroyReason === undefined;
    this.#options.onClose({
      closedByPeer,
      silent: this.#timedOut,
      reason: this.#destroyReason ?? reason,
    });
  }
}
