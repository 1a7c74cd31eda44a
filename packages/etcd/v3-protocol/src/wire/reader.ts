// Reads protobuf values sequentially. The error messages are those of etcd's decoder.

/**
 * The bytes are not a valid message. The server sends this error's `code` and `message` to the
 * client, as etcd does.
 */
export class WireError extends Error {
  override readonly name = 'WireError';
  /** The gRPC code Internal. */
  readonly code = 13;
  /** The error message without the gRPC prefix. Use it when the bytes did not come from a client. */
  readonly reason: string;

  constructor(reason: string) {
    super(`grpc: failed to unmarshal the received message: ${reason}`);
    this.reason = reason;
  }
}

/**
 * Exposes Buffer's undocumented `latin1Slice`, which is like `toString('latin1')` but skips the
 * lookup of the encoding.
 */
type FastBuffer = Buffer & { latin1Slice: (start: number, end: number) => string };

const int64Scratch = new BigInt64Array(1);
const uint64Scratch = new BigUint64Array(int64Scratch.buffer);
const int32Halves = new Int32Array(int64Scratch.buffer);

export class WireReader {
  readonly bytes: Buffer;
  offset = 0;
  /** The end offset of the current message, which may be nested. */
  end: number;
  depth = 0;
  /** The two 32-bit halves of the last varint. `#high` is signed. */
  #low = 0;
  #high = 0;

  constructor(bytes: Uint8Array) {
    this.bytes = Buffer.isBuffer(bytes)
      ? bytes
      : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.end = bytes.length;
  }

  /**
   * Reads a field tag, which is the field number times eight plus the wire type. As in Go, the
   * field number is truncated to 32 bits.
   */
  tag(): number {
    const first = this.offset < this.end ? (this.bytes[this.offset] as number) : 128;
    if (first < 128) {
      this.offset++;
      return first;
    }
    this.#varint();
    return (this.#high & 7) * 0x1_0000_0000 + (this.#low >>> 0);
  }

  int(): number {
    const first = this.offset < this.end ? (this.bytes[this.offset] as number) : 128;
    if (first < 128) {
      this.offset++;
      return first;
    }
    this.#varint();
    return this.#high * 0x1_0000_0000 + (this.#low >>> 0);
  }

  uint(): number {
    const value = this.int();
    return value < 0 ? value + 2 ** 64 : value;
  }

  /** Reads a varint and keeps its lower 32 bits, like a conversion in Go. */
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
    int32Halves[0] = this.#low;
    int32Halves[1] = this.#high;
    return int64Scratch[0] as bigint;
  }

  uid(): bigint {
    this.#varint();
    int32Halves[0] = this.#low;
    int32Halves[1] = this.#high;
    return uint64Scratch[0] as bigint;
  }

  latin1(): string {
    const length = this.length();
    if (length === 0) return '';
    this.offset += length;
    return (this.bytes as FastBuffer).latin1Slice(this.offset - length, this.offset);
  }

  utf8(): string {
    const length = this.length();
    this.offset += length;
    return this.bytes.toString('utf8', this.offset - length, this.offset);
  }

  /** Reads a length prefix, and checks that the data fits in the current message. */
  length(): number {
    const length = this.int();
    if (length < 0) throw new WireError('proto: negative length found during unmarshaling');
    if (this.offset + length > this.end) throw new WireError('unexpected EOF');
    return length;
  }

  /** Skips the value of an unknown field, including the whole content of a group. */
  skip(wireType: number): void {
    let groupDepth = 0;
    for (let type = wireType; ; type = this.tag() & 7) {
      if (type === 0) this.#varint();
      else if (type === 1) this.#advance(8);
      else if (type === 2) this.#advance(this.length());
      else if (type === 3) groupDepth++;
      else if (type === 4) groupDepth--;
      else if (type === 5) this.#advance(4);
      else throw new WireError(`proto: illegal wireType ${type}`);
      if (groupDepth === 0) return;
    }
  }

  #advance(length: number): void {
    this.offset += length;
    if (this.offset > this.end) throw new WireError('unexpected EOF');
  }

  #varint(): void {
    let low = 0;
    let high = 0;
    for (let shift = 0; ; shift += 7) {
      if (shift > 63) throw new WireError('proto: integer overflow');
      if (this.offset >= this.end) throw new WireError('unexpected EOF');
      const byte = this.bytes[this.offset++] as number;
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
 * Returns the length-delimited fields (strings, bytes and nested messages) of any message by field
 * number, without copying. Throws `WireError`.
 */
export function readDelimitedFields(message: Uint8Array): ReadonlyMap<number, Buffer> {
  const reader = new WireReader(message);
  const fields = new Map<number, Buffer>();
  while (reader.offset < reader.end) {
    const tag = reader.tag();
    if ((tag & 7) === 2) {
      const length = reader.length();
      fields.set(Math.floor(tag / 8), reader.bytes.subarray(reader.offset, reader.offset + length));
      reader.offset += length;
    } else {
      reader.skip(tag & 7);
    }
  }
  return fields;
}
