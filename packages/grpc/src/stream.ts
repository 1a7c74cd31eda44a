// An HTTP/2 stream: its send queue, its flow-control windows, and the events that subclasses handle.
import type { LongMessage } from './methods.js';

/** The part of a `LongMessage` that has not been generated yet. */
type Unmade = { readonly next: () => Uint8Array; bytes: number; hasBegun: boolean };

const nothing: (Uint8Array | Unmade)[] = [];

/** `Connection` passes incoming events to a stream, and `Sender` turns the stream's queued data into frames. */
export abstract class Stream {
  readonly id: number;
  /** The client's deadline, in terms of the clock's `now()`. */
  readonly deadline: number | undefined;
  /**
   * The send window: how many bytes the peer accepts on this stream. It can be negative after the
   * peer lowers its initial window size.
   */
  window: number;
  /** The bytes waiting to be sent, including the ungenerated part of a long message. */
  waitingBytes = 0;
  /** The bytes received since the last WINDOW_UPDATE. */
  unreportedBytes = 0;
  /** The memory held by the stream's incomplete request and its response. */
  heldBytes = 0;
  /** Whether the client has finished sending. */
  isHalfClosed = false;
  /** The frame that ends the stream after all queued data. */
  last: Uint8Array | undefined;
  /** Starts as a shared empty array, because every call creates a stream and few ever queue data. */
  #waiting = nothing;
  #offset = 0;
  #unmadeBytes = 0;

  constructor(id: number, window: number, deadline?: number) {
    this.id = id;
    this.deadline = deadline;
    this.window = window;
  }

  /** Called when the request headers have arrived. */
  abstract begin(): void;

  /** Called with incoming data, which is `bytes` from `start` to `end`. */
  abstract received(bytes: Buffer, begin: number, end: number): void;

  /** Called when the client has finished sending. */
  abstract halfClosed(): void;

  /** Called when the stream is reset or the connection closes. */
  abstract cancelled(): void;

  /** Called when the stream can send again after backpressure. */
  abstract drained(): void;

  /** Called when the frame that ends the stream has been added to a write. */
  abstract sent(): void;

  /** Called when generating a long message fails. */
  abstract broken(error: unknown): void;

  /** The part of `queuedBytes` that is in memory. */
  get madeBytes(): number {
    return this.waitingBytes - this.#unmadeBytes;
  }

  wait(bytes: Uint8Array): void {
    this.#line(bytes, bytes.length);
  }

  waitFor({ length, next }: LongMessage): void {
    this.#line({ next, bytes: length, hasBegun: false }, length);
    this.#unmadeBytes += length;
  }

  /**
   * Generates data as needed, and returns how many of the next `length` bytes can be sent now. If
   * generating fails, calls `handleGenerateError` and returns 0.
   */
  make(length: number): number {
    if (this.#unmadeBytes === 0) return length;
    let made = -this.#offset;
    try {
      for (let at = 0; made < length; at++) {
        const part = this.#waiting[at];
        if (part === undefined) break;
        // The preceding bytes came from this same message, and its next call may overwrite them.
        if (at > 0 && !(part instanceof Uint8Array) && part.hasBegun) break;
        made += this.#makeAt(at, part);
      }
      return Math.min(made, length);
    } catch (error) {
      this.broken(error);
      return 0;
    }
  }

  /** Moves the next `length` bytes, which must have been generated, to `target`. */
  take(length: number, target: Buffer, at: number): void {
    this.waitingBytes -= length;
    const end = at + length;
    let to = at;
    let done = 0;
    while (to < end) {
      const bytes = this.#waiting[done] as Uint8Array;
      const part = bytes.subarray(this.#offset, this.#offset + end - to);
      target.set(part, to);
      to += part.length;
      this.#offset += part.length;
      if (this.#offset === bytes.length) {
        this.#offset = 0;
        done += 1;
      }
    }
    if (done > 0) this.#waiting.splice(0, done);
  }

  dropWaiting(): void {
    this.#waiting = nothing;
    this.#offset = 0;
    this.#unmadeBytes = 0;
    this.waitingBytes = 0;
    this.last = undefined;
  }

  #line(part: Uint8Array | Unmade, length: number): void {
    if (length === 0) return;
    if (this.#waiting === nothing) this.#waiting = [];
    this.#waiting.push(part);
    this.waitingBytes += length;
  }

  /** Returns the length of the bytes at `index` in the queue, generating them first if necessary. */
  #makeAt(at: number, part: Uint8Array | Unmade): number {
    if (part instanceof Uint8Array) return part.length;
    const bytes = part.next();
    if (bytes.length === 0 || bytes.length > part.bytes) {
      throw new Error(
        `A long message produced ${bytes.length} bytes where ${part.bytes} were left.`,
      );
    }
    part.hasBegun = true;
    part.bytes -= bytes.length;
    this.#unmadeBytes -= bytes.length;
    this.#waiting.splice(at, part.bytes === 0 ? 1 : 0, bytes);
    return bytes.length;
  }
}
