// Assembles gRPC messages from a stream's data, regardless of frame boundaries.
import { gunzip } from './gzip.js';
import { GrpcError, grpcStatus } from '../api/status.js';

const prefixBytes = 5;
const noBytes = Buffer.alloc(0);

export class MessageReader {
  readonly #bytesMax: number;
  readonly #isGzip: boolean;
  /** The incomplete message, including its prefix. Only the first `heldBytes` bytes are valid. */
  #buffer = noBytes;
  heldBytes = 0;

  constructor(bytesMax: number, isGzip: boolean) {
    this.#bytesMax = bytesMax;
    this.#isGzip = isGzip;
  }

  /**
   * Passes each message that ends in these bytes to `onMessage`. Throws a `GrpcError` for an
   * invalid or oversized message.
   */
  read(bytes: Buffer, start: number, end: number, onMessage: (message: Buffer) => void): void {
    let offset = start;
    if (this.heldBytes > 0) {
      offset += this.#append(bytes, offset, Math.min(end, offset + prefixBytes - this.heldBytes));
      if (this.heldBytes < prefixBytes) return;
      const length = prefixBytes + this.#readPrefix(this.#buffer, 0);
      offset += this.#append(bytes, offset, Math.min(end, offset + length - this.heldBytes));
      if (this.heldBytes < length) return;
      const message = this.#extractMessage(this.#buffer, 0, length);
      this.#buffer = noBytes;
      this.heldBytes = 0;
      onMessage(message);
    }
    while (offset + prefixBytes <= end) {
      const next = offset + prefixBytes + this.#readPrefix(bytes, offset);
      if (next > end) break;
      onMessage(this.#extractMessage(bytes, offset, next));
      offset = next;
    }
    this.#append(bytes, offset, end);
  }

  #extractMessage(bytes: Buffer, start: number, end: number): Buffer {
    const message = bytes.subarray(start + prefixBytes, end);
    return bytes[start] === 0 ? message : gunzip(message, this.#bytesMax);
  }

  #readPrefix(bytes: Buffer, offset: number): number {
    const length = bytes.readUInt32BE(offset + 1);
    if (bytes[offset] !== 0 && !this.#isGzip) {
      const message = 'grpc: compressed flag set with identity or empty encoding';
      throw new GrpcError(grpcStatus.internal, message);
    }
    if (length > this.#bytesMax) {
      const message = `grpc: received message larger than max (${length} vs. ${this.#bytesMax})`;
      throw new GrpcError(grpcStatus.resourceExhausted, message);
    }
    return length;
  }

  /**
   * Appends bytes to the incomplete message, and returns their number. They are copied, because a
   * view would retain the socket's whole read buffer.
   */
  #append(bytes: Buffer, start: number, end: number): number {
    if (end <= start) return 0;
    const length = this.heldBytes + end - start;
    if (length > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(length * 2);
      this.#buffer.copy(larger, 0, 0, this.heldBytes);
      this.#buffer = larger;
    }
    bytes.copy(this.#buffer, this.heldBytes, start, end);
    this.heldBytes = length;
    return end - start;
  }
}
