// CRC-32 with the IEEE 802.3 polynomial, as in zip and gzip. Processes four bytes at a time.

/** Returns the checksum of the bytes from `start` to `end` as an unsigned 32-bit integer. */
export function crc32(bytes: Uint8Array, start: number, end: number): number {
  let crc = -1;
  let offset = start;
  const t0 = tables[0];
  for (; offset + 4 <= end; offset += 4) {
    const word =
      crc ^
      (byteAt(bytes, offset) | (byteAt(bytes, offset + 1) << 8)) ^
      ((byteAt(bytes, offset + 2) << 16) | (byteAt(bytes, offset + 3) << 24));
    crc =
      lookup(tables[3], word & 0xff) ^
      lookup(tables[2], (word >>> 8) & 0xff) ^
      lookup(tables[1], (word >>> 16) & 0xff) ^
      lookup(t0, word >>> 24);
  }
  for (; offset < end; offset += 1)
    crc = (crc >>> 8) ^ lookup(t0, (crc ^ byteAt(bytes, offset)) & 0xff);
  return (crc ^ -1) >>> 0;
}

type Table = Int32Array;

/** `tables[n][b]` is the effect of byte b followed by n zero bytes. */
const tables = makeTables();

function makeTables(): readonly [Table, Table, Table, Table] {
  const first = new Int32Array(256);
  for (let value = 0; value < 256; value += 1) {
    let crc = value;
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
    first[value] = crc;
  }
  const second = appendZeroByte(first, first);
  const third = appendZeroByte(second, first);
  return [first, second, third, appendZeroByte(third, first)];
}

function appendZeroByte(table: Table, first: Table): Table {
  return table.map((crc) => (crc >>> 8) ^ lookup(first, crc & 0xff));
}

function lookup(table: Table, index: number): number {
  return table[index] ?? 0;
}

function byteAt(bytes: Uint8Array, offset: number): number {
  return bytes[offset] ?? 0;
}
