// Decodes HPACK header blocks (RFC 7541). One decoder must see all blocks of a connection in order,
// because each may add table entries that later blocks refer to.
import { decodeHuffman } from './huffman.js';
import { staticTable } from './static-table.js';
import type { HeaderField } from './static-table.js';

/**
 * Thrown when a header block cannot be decoded. The HPACK table is then out of sync with the
 * peer's, so the connection must close.
 */
export class HpackError extends Error {
  /** Whether the block is valid but exceeds the size limit. */
  readonly isTooLarge: boolean;

  constructor(message: string, isTooLarge = false) {
    super(message);
    this.name = 'HpackError';
    this.isTooLarge = isTooLarge;
  }
}

const invalidNamePattern = /[^!-@[-~]|^$/;
const invalidValuePattern = /[\0\r\n]/;
/** The bytes that HPACK adds to the length of a field's name and value to compute its size (RFC 7541, 4.1). */
const fieldOverhead = 32;

export class HpackDecoder {
  /**
   * Incremented whenever the table changes. While it stays the same, identical blocks decode to
   * identical fields.
   */
  changes = 0;
  readonly #tableBytesMax: number;
  readonly #listBytesMax: number;
  /** The dynamic table, oldest first. Entries before `#first` have been evicted. */
  #entries: (HeaderField | undefined)[] = [];
  #first = 0;
  #tableBytes = 0;
  #tableCapacity: number;
  #offset = 0;
  #end = 0;
  #block: Buffer = Buffer.alloc(0);

  constructor(options: { readonly tableBytesMax: number; readonly listBytesMax: number }) {
    this.#tableBytesMax = options.tableBytesMax;
    this.#tableCapacity = options.tableBytesMax;
    this.#listBytesMax = options.listBytesMax;
  }

  decode(bytes: Buffer, start: number, end: number): readonly HeaderField[] {
    this.#block = bytes;
    this.#offset = start;
    this.#end = end;
    const fields: HeaderField[] = [];
    let listBytes = 0;
    while (this.#offset < end) {
      const first = bytes[this.#offset] ?? 0;
      if ((first & 0xe0) === 0x20) {
        if (fields.length > 0) throw new HpackError('a table size update in the middle of a block');
        this.#resize(this.#readInteger(0x1f));
        continue;
      }
      const field = this.#readField(first);
      listBytes += fieldSize(field);
      if (listBytes > this.#listBytesMax)
        throw new HpackError('the header list is too large', true);
      fields.push(field);
    }
    return fields;
  }

  #readField(first: number): HeaderField {
    if (first >= 0x80) return this.#lookUp(this.#readInteger(0x7f));
    const isIndexed = first >= 0x40;
    const index = this.#readInteger(isIndexed ? 0x3f : 0x0f);
    const nameEntry = index === 0 ? undefined : this.#lookUp(index);
    const name = nameEntry?.name ?? this.#readString();
    const value = this.#readString();
    const isValid =
      (nameEntry?.isSound ?? !invalidNamePattern.test(name)) && !invalidValuePattern.test(value);
    const field = { name, value, isSound: isValid };
    if (isIndexed) this.#add(field);
    return field;
  }

  #lookUp(index: number): HeaderField {
    const dynamicIndex = index - staticTable.length;
    const field =
      dynamicIndex < 0
        ? staticTable[index]
        : this.#entries[this.#entries.length - 1 - dynamicIndex];
    // Reject an index past the oldest entry. Such an index hits an evicted slot or falls outside the array.
    if (field === undefined) throw new HpackError(`no header field has index ${index}`);
    return field;
  }

  /** Reads an integer that starts in the low bits of the next byte, selected by `mask`. */
  #readInteger(mask: number): number {
    const first = (this.#block[this.#offset++] ?? 0) & mask;
    if (first < mask) return first;
    let value = mask;
    for (let shift = 0; shift <= 21; shift += 7) {
      if (this.#offset >= this.#end)
        throw new HpackError('the header block ends inside an integer');
      const byte = this.#block[this.#offset++] ?? 0;
      value += (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    throw new HpackError('an integer in the header block is too large');
  }

  #readString(): string {
    if (this.#offset >= this.#end) throw new HpackError('the header block ends before a string');
    const isHuffman = (this.#block[this.#offset] ?? 0) >= 0x80;
    const length = this.#readInteger(0x7f);
    const start = this.#offset;
    this.#offset = start + length;
    if (this.#offset > this.#end) throw new HpackError('the header block ends inside a string');
    if (!isHuffman) return this.#block.toString('latin1', start, this.#offset);
    const text = decodeHuffman(this.#block, start, this.#offset);
    if (text === undefined) throw new HpackError('a header string has an invalid Huffman code');
    return text;
  }

  #add(field: HeaderField): void {
    this.changes += 1;
    this.#tableBytes += fieldSize(field);
    this.#entries.push(field);
    this.#evict();
  }

  #resize(bytesMax: number): void {
    if (bytesMax > this.#tableBytesMax)
      throw new HpackError('the header table size exceeds the limit');
    this.changes += 1;
    this.#tableCapacity = bytesMax;
    this.#evict();
  }

  #evict(): void {
    while (this.#tableBytes > this.#tableCapacity) {
      const oldest = this.#entries[this.#first];
      if (oldest !== undefined) this.#tableBytes -= fieldSize(oldest);
      this.#entries[this.#first++] = undefined;
    }
    // Shrink the array only when more than half of its slots are evicted, which keeps the amortized
    // cost constant.
    if (this.#first > 64 && this.#first * 2 > this.#entries.length) {
      this.#entries = this.#entries.slice(this.#first);
      this.#first = 0;
    }
  }
}

function fieldSize(field: HeaderField): number {
  return field.name.length + field.value.length + fieldOverhead;
}
