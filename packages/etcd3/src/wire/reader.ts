// Reads the values of protobuf one after the other. Errors have the words of etcd's own decoder.

/** Bytes that are no such message. A server answers with `code` and `message`, as etcd does. */
export class WireError extends Error {
  override readonly name = 'WireError';
  /** The code of gRPC for an internal error. */
  readonly code = 13;
  /** For bytes that came from elsewhere than a client. */
  readonly reason: string;

  constructor(reason: string) {
    super(`grpc: failed to unmarshal the received message: ${reason}`);
    this.reason = reason;
  }
}

/** `toString` without its look at the name of the encoding. */
type QuickBuffer = Buffer & { latin1Slice: (start: number, end: number) => string };

const longs = new BigInt64Array(1);
const unsignedLongs = new BigUint64Array(longs.buffer);
const words = new Int32Array(longs.buffer);

export class WireReader {
  readonly bytes: Buffer;
  at = 0;
  /** Where the message that is being read ends; it may lie within another one. */
  end: number;
  depth = 0;
  /** The last varint: 32 bits each, `high` with a sign. */
  #low = 0;
  #high = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.end = bytes.length;
  }

  /** A field number, of which Go keeps 32 bits, times eight, and a wire type. */
  tag(): number {
    const first = this.at < this.end ? (this.bytes[this.at] as number) : 128;
    if (first < 128) {
      this.at++;
      return first;
    }
    this.#varint();
    return (this.#high & 7) * 0x1_0000_0000 + (this.#low >>> 0);
  }

  int(): number {
    const first = this.at < this.end ? (this.bytes[this.at] as number) : 128;
    if (first < 128) {
      this.at++;
      return first;
    }
    this.#varint();
    return this.#high * 0x1_0000_0000 + (this.#low >>> 0);
  }

  uint(): number {
    const value = this.int();
    return value < 0 ? value + 2 ** 64 : value;
  }

  /** The lower 32 bits, as Go converts. */
  uint32(): number {
    this.#varint();
    return this.#low >>> 0;
  }

  int32(): number {
    this.#varint();
    return this.#low;
  }

  bool(): boolean {
    this.#varint();
    return (this.#low | this.#high) !== 0;
  }

  id(): bigint {
    this.#varint();
    words[0] = this.#low;
    words[1] = this.#high;
    return longs[0] as bigint;
  }

  uid(): bigint {
    this.#varint();
    words[0] = this.#low;
    words[1] = this.#high;
    return unsignedLongs[0] as bigint;
  }

  latin1(): string {
    const length = this.length();
    if (length === 0) return '';
    this.at += length;
    return (this.bytes as QuickBuffer).latin1Slice(this.at - length, this.at);
  }

  utf8(): string {
    const length = this.length();
    this.at += length;
    return this.bytes.toString('utf8', this.at - length, this.at);
  }

  /** The length of what follows, which lies within the message. */
  length(): number {
    const length = this.int();
    if (length < 0) throw new WireError('proto: negative length found during unmarshaling');
    if (this.at + length > this.end) throw new WireError('unexpected EOF');
    return length;
  }

  /** Passes the value of an unknown field, with all that a group holds. */
  skip(wireType: number): void {
    let groups = 0;
    for (let type = wireType; ; type = this.tag() & 7) {
      if (type === 0) this.#varint();
      else if (type === 1) this.#pass(8);
      else if (type === 2) this.#pass(this.length());
      else if (type === 3) groups++;
      else if (type === 4) groups--;
      else if (type === 5) this.#pass(4);
      else throw new WireError(`proto: illegal wireType ${type}`);
      if (groups === 0) return;
    }
  }

  #pass(length: number): void {
    this.at += length;
    if (this.at > this.end) throw new WireError('unexpected EOF');
  }

  #varint(): void {
    let low = 0;
    let high = 0;
    for (let shift = 0; ; shift += 7) {
      if (shift > 63) throw new WireError('proto: integer overflow');
      if (this.at >= this.end) throw new WireError('unexpected EOF');
      const byte = this.bytes[this.at++] as number;
      if (shift < 28) low |= (byte & 127) << shift;
      else if (shift > 28) high |= (byte & 127) << (shift - 32);
      else {
        low |= byte << 28;
        high = (byte & 127) >> 4;
      }
      if (byte < 128) break;
    }
    this.#low = low;
    this.#high = high;
  }
}

/**
 * The texts, bytes and inner messages of a message of any kind, by field number and without a copy.
 * Throws a WireError.
 */
export function partsOf(message: Uint8Array): ReadonlyMap<number, Buffer> {
  const reader = new WireReader(message);
  const parts = new Map<number, Buffer>();
  while (reader.at < reader.end) {
    const tag = reader.tag();
    if ((tag & 7) === 2) {
      const length = reader.length();
      parts.set(Math.floor(tag / 8), reader.bytes.subarray(reader.at, reader.at + length));
      reader.at += length;
    } else {
      reader.skip(tag & 7);
    }
  }
  return parts;
}
