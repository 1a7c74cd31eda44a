// A stream of HTTP/2: its data that waits to be sent, its windows, and what it wants to hear.
import type { LongMessage } from './methods.js';

/** The part of a long message that is not made yet. */
type Unmade = { readonly next: () => Uint8Array; bytes: number; hasBegun: boolean };

const nothing: (Uint8Array | Unmade)[] = [];

/** `Connection` tells a stream what comes, `Sender` moves what it sends into frames. */
export abstract class Stream {
  readonly id: number;
  /** When the client gives up, on the `now()` of the clock. */
  readonly deadline: number | undefined;
  /** How many bytes the peer takes on this stream now; below 0 where it has lowered its windows. */
  window: number;
  /** The bytes that are to be sent; much of a long message is yet to be made. */
  waitingBytes = 0;
  /** Bytes that came since the peer was last told to go on. */
  unreportedBytes = 0;
  /** The memory of its unfinished request and its answer. */
  heldBytes = 0;
  /** The client sends nothing more. */
  isHalfClosed = false;
  /** The frame that ends the stream, behind all that waits. */
  last: Uint8Array | undefined;
  /** A stream is made for each call, and few have to wait. */
  #waiting = nothing;
  #offset = 0;
  #unmadeBytes = 0;

  constructor(id: number, window: number, deadline?: number) {
    this.id = id;
    this.deadline = deadline;
    this.window = window;
  }

  /** The head of its request is there. */
  abstract begin(): void;

  /** Data came: `bytes` from `begin` to `end`. */
  abstract received(bytes: Buffer, begin: number, end: number): void;

  /** The client sends nothing more. */
  abstract halfClosed(): void;

  /** The client or the connection is gone. */
  abstract cancelled(): void;

  /** The stream takes data again, having refused some. */
  abstract drained(): void;

  /** The frame that ends the stream is on its way. */
  abstract sent(): void;

  /** A long message could not be made to its end. */
  abstract broken(error: unknown): void;

  /** How much of what waits is in memory. */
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

  /** How many of the next `length` bytes can be sent now. 0: they could not be made, and `handleGenerateError` has heard why. */
  make(length: number): number {
    if (this.#unmadeBytes === 0) return length;
    let made = -this.#offset;
    try {
      for (let at = 0; made < length; at++) {
        const part = this.#waiting[at];
        if (part === undefined) break;
        // The bytes before it are its own, and may be gone when it gives more.
        if (at > 0 && !(part instanceof Uint8Array) && part.hasBegun) break;
        made += this.#makeAt(at, part);
      }
      return Math.min(made, length);
    } catch (error) {
      this.broken(error);
      return 0;
    }
  }

  /** Moves the next `length` bytes, which are made, to `target`. */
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

  /** The length of the bytes at this place, which are made if need be. */
  #makeAt(at: number, part: Uint8Array | Unmade): number {
    if (part instanceof Uint8Array) return part.length;
    const bytes = part.next();
    if (bytes.length === 0 || bytes.length > part.bytes) {
      throw new Error(`A long message gave ${bytes.length} bytes where ${part.bytes} were left.`);
    }
    part.hasBegun = true;
    part.bytes -= bytes.length;
    this.#unmadeBytes -= bytes.length;
    this.#waiting.splice(at, part.bytes === 0 ? 1 : 0, bytes);
    return bytes.length;
  }
}
