// An HTTP/2 stream: its send queue, its flow-control windows, and the events that subclasses handle.
import type { LazyMessage } from '../api/methods.js';

/** The part of a `LazyMessage` that has not been generated yet. */
type PendingMessage = {
  readonly next: () => Uint8Array;
  remainingBytes: number;
  hasStarted: boolean;
};

const emptyQueue: (Uint8Array | PendingMessage)[] = [];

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
  /** The bytes waiting to be sent, including the part of a lazy message that has not been generated yet. */
  queuedBytes = 0;
  /** The bytes received since the last WINDOW_UPDATE. */
  unackedBytes = 0;
  /** The memory held by the stream's incomplete request and its response. */
  heldBytes = 0;
  /** Whether the client has finished sending. */
  isHalfClosed = false;
  /** The frame that ends the stream after all queued data. */
  endFrame: Uint8Array | undefined;
  /**
   * The data waiting to be sent. It starts as a shared empty array to save an allocation, because
   * few streams ever queue data.
   */
  #queue = emptyQueue;
  #offset = 0;
  #ungeneratedBytes = 0;

  constructor(id: number, window: number, deadline?: number) {
    this.id = id;
    this.deadline = deadline;
    this.window = window;
  }

  /** Called when the request headers have arrived. */
  abstract handleOpen(): void;

  /** Called with incoming data, which is `bytes` from `start` to `end`. */
  abstract handleData(bytes: Buffer, start: number, end: number): void;

  /** Called when the client has finished sending. */
  abstract handleHalfClose(): void;

  /** Called when the stream is reset or the connection closes. */
  abstract handleCancel(): void;

  /** Called when the stream can send again after backpressure. */
  abstract handleDrain(): void;

  /** Called when the frame that ends the stream has been added to a write. */
  abstract handleEndSent(): void;

  abstract handleGenerateError(error: unknown): void;

  /** The part of `queuedBytes` that is in memory. */
  get bufferedBytes(): number {
    return this.queuedBytes - this.#ungeneratedBytes;
  }

  enqueue(bytes: Uint8Array): void {
    this.#push(bytes, bytes.length);
  }

  enqueueLazyMessage({ length, next }: LazyMessage): void {
    this.#push({ next, remainingBytes: length, hasStarted: false }, length);
    this.#ungeneratedBytes += length;
  }

  /**
   * Generates data as needed, and returns how many of the next `length` bytes can be sent now. If
   * generating fails, calls `handleGenerateError` and returns 0.
   */
  generate(length: number): number {
    if (this.#ungeneratedBytes === 0) return length;
    let availableBytes = -this.#offset;
    try {
      for (let index = 0; availableBytes < length; index++) {
        const item = this.#queue[index];
        if (item === undefined) break;
        // Stop before generating more of a message whose previous chunk is still queued, because
        // `next` may overwrite that chunk's memory.
        if (index > 0 && !(item instanceof Uint8Array) && item.hasStarted) break;
        availableBytes += this.#generateAt(index, item);
      }
      return Math.min(availableBytes, length);
    } catch (error) {
      this.handleGenerateError(error);
      return 0;
    }
  }

  /** Moves the next `length` bytes, which must have been generated, to `target`. */
  dequeueInto(length: number, target: Buffer, offset: number): void {
    this.queuedBytes -= length;
    const end = offset + length;
    let position = offset;
    let consumedCount = 0;
    while (position < end) {
      const bytes = this.#queue[consumedCount] as Uint8Array;
      const slice = bytes.subarray(this.#offset, this.#offset + end - position);
      target.set(slice, position);
      position += slice.length;
      this.#offset += slice.length;
      if (this.#offset === bytes.length) {
        this.#offset = 0;
        consumedCount += 1;
      }
    }
    if (consumedCount > 0) this.#queue.splice(0, consumedCount);
  }

  clearQueue(): void {
    this.#queue = emptyQueue;
    this.#offset = 0;
    this.#ungeneratedBytes = 0;
    this.queuedBytes = 0;
    this.endFrame = undefined;
  }

  #push(item: Uint8Array | PendingMessage, length: number): void {
    if (length === 0) return;
    if (this.#queue === emptyQueue) this.#queue = [];
    this.#queue.push(item);
    this.queuedBytes += length;
  }

  /** Returns the length of the bytes at `index` in the queue, generating them first if necessary. */
  #generateAt(index: number, item: Uint8Array | PendingMessage): number {
    if (item instanceof Uint8Array) return item.length;
    const bytes = item.next();
    if (bytes.length === 0 || bytes.length > item.remainingBytes) {
      throw new Error(
        `A long message produced ${bytes.length} bytes where ${item.remainingBytes} were left.`,
      );
    }
    item.hasStarted = true;
    item.remainingBytes -= bytes.length;
    this.#ungeneratedBytes -= bytes.length;
    this.#queue.splice(index, item.remainingBytes === 0 ? 1 : 0, bytes);
    return bytes.length;
  }
}
