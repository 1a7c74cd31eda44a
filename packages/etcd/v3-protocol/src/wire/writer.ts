// Writes protobuf backward, so that the length of a value is known by the time its prefix is written.

/**
 * Exposes Buffer's undocumented write methods. They are faster than `write`, in which looking up
 * the encoding takes longer than the copy.
 */
type FastBuffer = Buffer & {
  latin1Write: (text: string, offset: number, length: number) => number;
  utf8Write: (text: string, offset: number, length: number) => number;
};

const initialLength = 16 * 1024;
/** A buffer that has grown beyond this size is released instead of being reused for the next message. */
const retainedLengthMax = 1024 * 1024;

const int64Scratch = new BigInt64Array(1);
const int32Halves = new Int32Array(int64Scratch.buffer);

export class WireWriter {
  #bytes = allocateBuffer(initialLength);
  /** The start of the written data, which extends to the end of the buffer. */
  #offset = initialLength;

  get length(): number {
    return this.#bytes.length - this.#offset;
  }

  clear(): void {
    if (this.#bytes.length > retainedLengthMax) this.#bytes = allocateBuffer(initialLength);
    this.#offset = this.#bytes.length;
  }

  copy(): Buffer {
    const length = this.length;
    const copy = Buffer.allocUnsafe(length);
    this.#bytes.copy(copy, 0, this.#offset);
    return copy;
  }

  /** Runs `write` with `target` as the buffer. Throws unless the output fills it exactly. */
  fill(target: Buffer, write: () => void): void {
    const original = this.#bytes;
    this.#bytes = target as FastBuffer;
    this.#offset = target.length;
    try {
      write();
      if (this.#bytes === target && this.#offset === 0) return;
      throw new Error(`A message has changed: ${this.length} bytes instead of ${target.length}.`);
    } finally {
      this.#bytes = original;
      this.#offset = original.length;
    }
  }

  int(value: number): void {
    if (value >= 0 && value < 128) {
      if (this.#offset === 0) this.#grow(1);
      this.#bytes[--this.#offset] = value;
    } else if (value < 2 ** 63) {
      this.#varint(value >>> 0, Math.floor(value / 0x1_0000_0000) >>> 0);
    } else {
      // The maximum int64 rounds up to 2^63 as a JavaScript number, which would be encoded as
      // negative. Clamp it instead.
      this.#varint(0xffff_ffff, 0x7fff_ffff);
    }
  }

  id(value: bigint): void {
    int64Scratch[0] = value;
    this.#varint((int32Halves[0] as number) >>> 0, (int32Halves[1] as number) >>> 0);
  }

  latin1(value: string): void {
    const length = value.length;
    if (this.#offset < length) this.#grow(length);
    this.#offset -= length;
    this.#bytes.latin1Write(value, this.#offset, length);
    this.int(length);
  }

  utf8(value: string): void {
    const length = Buffer.byteLength(value);
    if (this.#offset < length) this.#grow(length);
    this.#offset -= length;
    this.#bytes.utf8Write(value, this.#offset, length);
    this.int(length);
  }

  /** Writes a varint from its two unsigned 32-bit halves. */
  #varint(low: number, high: number): void {
    const length = high === 0 ? varintLengthFromLow(low) : varintLengthFromHigh(high);
    if (this.#offset < length) this.#grow(length);
    this.#offset -= length;
    let offset = this.#offset;
    for (let remaining = length; remaining > 1; remaining--) {
      this.#bytes[offset++] = (low & 127) | 128;
      low = ((low >>> 7) | (high << 25)) >>> 0;
      high >>>= 7;
    }
    this.#bytes[offset] = low;
  }

  #grow(extraBytes: number): void {
    const written = this.length;
    const bytes = allocateBuffer(Math.max(this.#bytes.length * 2, written + extraBytes));
    this.#bytes.copy(bytes, bytes.length - written, this.#offset);
    this.#offset = bytes.length - written;
    this.#bytes = bytes;
  }
}

function allocateBuffer(length: number): FastBuffer {
  return Buffer.allocUnsafeSlow(length) as FastBuffer;
}

/** The number of bytes that `int` writes. */
export function lengthOfInt(value: number): number {
  if (value >= 0 && value < 128) return 1;
  if (!(value < 2 ** 63)) return 9;
  const high = Math.floor(value / 0x1_0000_0000) >>> 0;
  return high === 0 ? varintLengthFromLow(value >>> 0) : varintLengthFromHigh(high);
}

/** The number of bytes that `id` writes. */
export function lengthOfId(value: bigint): number {
  int64Scratch[0] = value;
  const high = (int32Halves[1] as number) >>> 0;
  return high === 0
    ? varintLengthFromLow((int32Halves[0] as number) >>> 0)
    : varintLengthFromHigh(high);
}

function varintLengthFromLow(low: number): number {
  return low < 0x80 ? 1 : low < 0x4000 ? 2 : low < 0x20_0000 ? 3 : low < 0x1000_0000 ? 4 : 5;
}

function varintLengthFromHigh(high: number): number {
  // Five bytes hold 35 bits, which includes the lowest three bits of `high`.
  return high < 8 ? 5 : Math.ceil((64 - Math.clz32(high)) / 7);
}
