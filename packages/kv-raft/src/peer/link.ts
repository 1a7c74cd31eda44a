// One open connection to a peer after the handshake: frames out with one write for all of a turn, frames in,
// silence noticed. What a frame means is the transport's business.
import type { Socket } from 'node:net';
import { errorMessage } from '@corral/kit';
import type { Clock, Timer } from '@corral/kit';
import type { Encoded } from './codec.js';
import { frameType } from './codec.js';
import { FrameReader, frameHead } from './frame.js';
import { answerTimeoutMs, discard } from './handshake.js';
import type { PeerMetrics } from './peer-metrics.js';

export type LinkOptions = {
  readonly socket: Socket;
  readonly clock: Clock;
  /** Nothing heard for this long: the connection is given up. */
  readonly silenceMs: number;
  /** Something is said at least this often. */
  readonly pingMs: number;
  readonly metrics?: PeerMetrics | undefined;
  readonly onFrame: (type: number, payload: Buffer) => void;
  /** Bytes of a frame that is not complete yet. */
  readonly onPart: () => void;
  /** Called once. */
  readonly onClose: (end: LinkEnd) => void;
};

export type LinkEnd = {
  /** The other side reset or ended it; else this side gave it up. */
  readonly ended: boolean;
  /** It was given up because nothing was heard. */
  readonly silent: boolean;
  readonly reason: string;
};

/** The frames of this turn, which the socket holds back. */
type Held = { readonly since: number; readonly bytesBefore: number; readonly types: number[] };

/** Unsent bytes above which appends are dropped: Raft sends them again. */
const queueBytesMax = 16 * 1024 * 1024;
/** Above this everything is dropped. */
const hardQueueBytesMax = 2 * queueBytesMax;

export class Link {
  readonly #options: LinkOptions;
  readonly #reader: FrameReader;
  readonly #timer: Timer;
  #heardAt: number;
  /** The first bytes come when the answer has gone all the way, and they as well. */
  #patienceMs: number;
  #spokeAt: number;
  #held: Held | undefined;
  #closed = false;
  #gaveUp: string | undefined;
  #silent = false;
  sentMessages = 0;
  sentBytes = 0;
  receivedMessages = 0;
  receivedBytes = 0;
  dropped = 0;

  constructor(options: LinkOptions) {
    this.#options = options;
    const { socket, clock, silenceMs } = options;
    this.#heardAt = clock.now();
    this.#patienceMs = Math.max(silenceMs, answerTimeoutMs);
    this.#spokeAt = clock.now();
    this.#reader = new FrameReader((type, payload) => this.#onFrame(type, payload));
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#onData(chunk));
    socket.on('end', () => this.#close('closed by the peer'));
    socket.on('error', (error) => this.#close(error.message));
    socket.on('close', () => this.#close('closed'));
    this.#timer = clock.every(options.pingMs, () => this.#onTimer());
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** Since when nothing was heard. */
  get heardAt(): number {
    return this.#heardAt;
  }

  /** Starts reading; `rest` are the bytes that came right behind the handshake. */
  start(rest: Buffer): void {
    if (rest.length > 0) this.#onData(rest);
    this.#options.socket.resume();
  }

  /** The frames leave with all others of this turn: a write costs much more than its bytes. */
  send(frames: readonly Encoded[]): void {
    if (this.#closed) return;
    const { socket, clock, metrics } = this.#options;
    this.#spokeAt = clock.now();
    if (this.#held === undefined) {
      this.#held = { since: this.#spokeAt, bytesBefore: this.sentBytes, types: [] };
      socket.cork();
      process.nextTick(() => this.#flush());
    }
    for (const { type, parts } of frames) {
      const queued = socket.writableLength;
      const droppable = type === frameType.append && queued > queueBytesMax;
      if (droppable || queued > hardQueueBytesMax) {
        this.dropped += 1;
        metrics?.failed(type);
        continue;
      }
      this.sentMessages += 1;
      this.#held.types.push(type);
      socket.write(frameHead(type, parts));
      for (const part of parts) {
        if (part.length === 0) continue;
        this.sentBytes += part.length;
        socket.write(part);
      }
    }
  }

  /** Gives the connection up, behind what was sent in this turn. */
  destroy(reason: string): void {
    this.#gaveUp ??= reason;
    this.#flush();
    this.#options.socket.destroy();
    this.#close(reason);
  }

  #flush(): void {
    if (this.#held === undefined) return;
    const { since, bytesBefore, types } = this.#held;
    const { socket, clock, metrics } = this.#options;
    this.#held = undefined;
    socket.uncork();
    const tookMs = clock.now() - since;
    for (const type of types) metrics?.sent(type, tookMs);
    metrics?.bytesSent(this.sentBytes - bytesBefore);
  }

  #onData(chunk: Buffer): void {
    if (this.#closed) return;
    this.#heardAt = this.#options.clock.now();
    this.#patienceMs = this.#options.silenceMs;
    this.receivedBytes += chunk.length;
    this.#options.metrics?.bytesReceived(chunk.length);
    try {
      this.#reader.push(chunk);
      if (this.#reader.isWithin) this.#options.onPart();
    } catch (error) {
      this.destroy(errorMessage(error));
    }
  }

  #onFrame(type: number, payload: Buffer): void {
    if (this.#closed || type === frameType.ping) return;
    this.receivedMessages += 1;
    this.#options.onFrame(type, payload);
  }

  #onTimer(): void {
    const { clock, pingMs } = this.#options;
    const now = clock.now();
    if (now - this.#heardAt > this.#patienceMs) {
      // After a stall of this process the answer may wait in the socket: look there first.
      setImmediate(() => {
        if (clock.now() - this.#heardAt <= this.#patienceMs) return;
        this.#silent = this.#gaveUp === undefined;
        this.destroy('silent');
      });
    } else if (now - this.#spokeAt > pingMs) {
      this.send([{ type: frameType.ping, parts: [] }]);
    }
  }

  #close(reason: string): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#timer.cancel();
    discard(this.#options.socket);
    const ended = this.#gaveUp === undefined;
    this.#options.onClose({ ended, silent: this.#silent, reason: this.#gaveUp ?? reason });
  }
}
