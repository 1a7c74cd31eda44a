// Assembles gRPC messages from a stream's data, regardless of frame boundaries.
import { gunzip } from './gzip.js';
import { GrpcError, grpcStatus } from './status.js';

const prefixBytes = 5;
const noBytes = Buffer.alloc(0);

export class MessageReader {
  readonly #bytesMax: number;
  readonly #isGzip: boolean;
  /** The incomplete message, including its prefix. Only the first `heldBytes` bytes are valid. */
  #part = noBytes;
  heldBytes = 0;

  /** With `isGzip`, messages may be compressed. */
  constructor(bytesMax: number, isGzip: boolean) {
    this.#bytesMax = bytesMax;
    this.#isGzip = isGzip;
  }

  /**
   * Passes each message that ends in these bytes to `onMessage`. Throws a `GrpcError` for an
   * invalid or oversized message.
   */
  read(bytes: Buffer, begin: number, end: number, take: (message: Buffer) => void): void {
    let at = begin;
    if (this.heldBytes > 0) {
      at += this.#hold(bytes, at, Math.min(end, at + prefixBytes - this.heldBytes));
      if (this.heldBytes < prefixBytes) return;
      const length = prefixBytes + this.#lengthAt(this.#part, 0);
      at += this.#hold(bytes, at, Math.min(end, at + length - this.heldBytes));
      if (this.heldBytes < length) return;
      const message = this.#messageIn(this.#part, 0, length);
      this.#part = noBytes;
      this.heldBytes = 0;
      take(message);
    }
    while (at + prefixBytes <= end) {
      const next = at + prefixBytes + this.#lengthAt(bytes, at);
      if (next > end) break;
      take(this.#messageIn(bytes, at, next));
      at = next;
    }
    this.#hold(bytes, at, end);
  }

  #messageIn(bytes: Buffer, begin: number, end: number): Buffer {
    const message = bytes.subarray(begin + prefixBytes, end);
    return bytes[begin] === 0 ? message : gunzip(message, this.#bytesMax);
  }

  #lengthAt(bytes: Buffer, at: number): number {
    const length = bytes.readUInt32BE(at + 1);
    if (bytes[at] !== 0 && !this.#isGzip) {
      const message = 'grpc: compressed flag set with identity or empty encoding';
      throw new GrpcError(grpcStatus.internal, message);
    }
    if (length > this.#bytesMax) {
      const message = `grpc: received message larger than max (${length} vs. ${this.#bytesMax})`;
      throw new GrpcError(grpcStatus.resourceExhausted, message);
    }
    return length;
  }

  /** Copies the bytes, because a view would retain the socket's whole read buffer. Returns their number. */
  #hold(bytes: Buffer, begin: number, end: number): number {
    if (end <= begin) return 0;
    const length = this.heldBytes + end - begin;
    if (length > this.#part.length) {
      const larger = Buffer.allocUnsafe(length * 2);
      this.#part.copy(larger, 0, 0, this.heldBytes);
      this.#part = larger;
    }
    bytes.copy(this.#part, this.heldBytes, begin, end);
    this.heldBytes = length;
    return end - begin;
  }
}
