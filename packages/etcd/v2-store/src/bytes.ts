// Binary encoding primitives for the snapshots of the v2 and v3 stores.
// - Integers are varints: 7 bits per byte, least significant first, up to 2^53 - 1.
// - Floats take 8 bytes, little-endian, and IDs have 64 bits.
// - Strings are length-prefixed UTF-8, or latin1 if they hold arbitrary bytes.
import { readUtf8, utf8LengthMax, writeUtf8 } from './encoding/utf8.js';

export { ChunkSource } from './encoding/chunk-source.js';

const initialCapacity = 4096;
/** `clear` releases the buffer if a large value has made it grow beyond this size. */
const retainedCapacityMax = 4 * 1024 * 1024;

/**
 * A Node Buffer, whose `latin1Write` is faster than a loop for long strings. Buffer may be
 * unavailable, because this package also runs outside Node.
 */
type Latin1WritableBuffer = Uint8Array & {
  latin1Write(text: string, start: number, length: number): number;
};
const { Buffer: nodeBuffer } = globalThis as {
  Buffer?: { allocUnsafeSlow(length: number): Uint8Array };
};

/** Allocates an unpooled buffer, so its byte offset is 0. */
function allocate(length: number): Uint8Array {
  return nodeBuffer?.allocUnsafeSlow(length) ?? new Uint8Array(length);
}

export class ByteWriter {
  #bytes = allocate(initialCapacity);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  byte(value: number): void {
    this.#ensureCapacity(1);
    this.#bytes[this.#length++] = value;
  }

  /** Writes an integer from 0 to 2^53 - 1 as a varint. */
  integer(value: number): void {
    this.#ensureCapacity(8);
    let remaining = value;
    for (; remaining > 0x7f; remaining = Math.floor(remaining / 0x80)) {
      this.#bytes[this.#length++] = 0x80 + (remaining % 0x80);
    }
    this.#bytes[this.#length++] = remaining;
  }

  /** Writes any number as a 64-bit float. */
  float(value: number): void {
    this.#write8Bytes((view) => view.setFloat64(0, value, true));
  }

  /** Writes a signed 64-bit integer. */
  id(value: bigint): void {
    this.#write8Bytes((view) => view.setBigInt64(0, value, true));
  }

  utf8(text: string): void {
    this.#ensureCapacity(utf8LengthMax(text) + 8);
    // Reserve enough bytes for the longest possible length prefix, so that the string can be
    // written in one pass. A varint may be padded with trailing zero groups.
    const width = varintWidth(utf8LengthMax(text));
    const start = this.#length + width;
    const end = writeUtf8(text, this.#bytes, start);
    let remaining = end - start;
    for (let i = 0; i < width; i += 1) {
      const continuationBit = i < width - 1 ? 0x80 : 0;
      this.#bytes[this.#length++] = (remaining % 0x80) | continuationBit;
      remaining = Math.floor(remaining / 0x80);
    }
    this.#length = end;
  }

  latin1(text: string): void {
    this.integer(text.length);
    this.#ensureCapacity(text.length);
    const start = this.#length;
    const bytes = this.#bytes;
    if (text.length > shortLengthMax && 'latin1Write' in bytes) {
      (bytes as Latin1WritableBuffer).latin1Write(text, start, text.length);
    } else for (let i = 0; i < text.length; i += 1) bytes[start + i] = text.charCodeAt(i);
    this.#length += text.length;
  }

  /** Returns the bytes written so far. The view is valid only until the next write. */
  written(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  clear(): void {
    if (this.#bytes.length > retainedCapacityMax) this.#bytes = allocate(initialCapacity);
    this.#length = 0;
  }

  #write8Bytes(write: (view: DataView) => void): void {
    this.#ensureCapacity(8);
    write(new DataView(this.#bytes.buffer, this.#length, 8));
    this.#length += 8;
  }

  #ensureCapacity(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#bytes.length) return;
    const grown = allocate(Math.max(needed, 2 * this.#bytes.length));
    grown.set(this.written());
    this.#bytes = grown;
  }
}

/** Reads what a `ByteWriter` wrote. On invalid input it calls `fail`, which must throw. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  readonly #fail: (reason: string) => never;
  #offset = 0;

  constructor(bytes: Uint8Array, fail: (reason: string) => never) {
    this.#bytes = bytes;
    this.#fail = fail;
  }

  get isAtEnd(): boolean {
    return this.#offset === this.#bytes.length;
  }

  byte(): number {
    return this.#bytes[this.#advance(1)] ?? 0;
  }

  integer(): number {
    const first = this.#bytes[this.#offset];
    // Fast path: most integers fit in one byte.
    if (first !== undefined && first < 0x80) {
      this.#offset += 1;
      return first;
    }
    let value = 0;
    for (let scale = 1; scale <= 2 ** 49; scale *= 0x80) {
      const byte = this.byte();
      value += (byte % 0x80) * scale;
      if (byte < 0x80)
        return Number.isSafeInteger(value) ? value : this.#fail('an integer is too large');
    }
    return this.#fail('an integer does not end');
  }

  float(): number {
    return this.#view(this.#advance(8)).getFloat64(0, true);
  }

  id(): bigint {
    return this.#view(this.#advance(8)).getBigInt64(0, true);
  }

  utf8(): string {
    const length = this.integer();
    const start = this.#advance(length);
    const text = readUtf8(this.#bytes, start, start + length);
    return text ?? this.#fail('a string is not UTF-8');
  }

  latin1(): string {
    const length = this.integer();
    const start = this.#advance(length);
    return readLatin1(this.#bytes, start, start + length);
  }

  #view(start: number): DataView {
    return new DataView(this.#bytes.buffer, this.#bytes.byteOffset + start, 8);
  }

  #advance(count: number): number {
    const start = this.#offset;
    if (count > this.#bytes.length - start) return this.#fail('a record is truncated');
    this.#offset += count;
    return start;
  }
}

function varintWidth(value: number): number {
  let width = 1;
  for (let remaining = value; remaining >= 0x80; remaining = Math.floor(remaining / 0x80))
    width += 1;
  return width;
}

/** Number of characters to pass to one `String.fromCharCode` call. Stays within the engine's limit on arguments. */
const charsPerCall = 4096;
/** Up to this length, a plain loop is cheaper than calling a Buffer method. */
const shortLengthMax = 16;
/** Reusable arrays of character codes for decoding short strings, indexed by string length. */
const scratchArrays = Array.from({ length: shortLengthMax + 1 }, (_, length) =>
  new Array<number>(length).fill(0),
);

/** Node's Buffer decodes latin1 natively, about 40 times faster than the fallback for a 2 KB string. */
type WithLatin1Slice = Uint8Array & { latin1Slice(start: number, end: number): string };

function readLatin1(bytes: Uint8Array, start: number, end: number): string {
  const scratch = scratchArrays[end - start];
  if (scratch !== undefined) {
    for (let i = start; i < end; i += 1) scratch[i - start] = bytes[i] ?? 0;
    return String.fromCharCode.apply(null, scratch);
  }
  if ('latin1Slice' in bytes) return (bytes as WithLatin1Slice).latin1Slice(start, end);
  let text = '';
  for (let from = start; from < end; from += charsPerCall) {
    const slice = bytes.subarray(from, Math.min(from + charsPerCall, end));
    // `apply` accepts any array-like, but its type requires an array.
    text += String.fromCharCode.apply(null, slice as ArrayLike<number> as number[]);
  }
  return text;
}
