// CRC-32 with the Castagnoli polynomial, which etcd's files use. zlib implements only the IEEE
// polynomial.

/** Built on first use, because most programs never compute a checksum. */
let table: Int32Array | undefined;

function makeTable(): Int32Array {
  return Int32Array.from({ length: 256 }, (_, value) => {
    let crc = value;
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? 0x82f63b78 : 0);
    return crc;
  });
}

/** Pass 0 to start a new checksum. */
export function extendCrc32c(crc: number, bytes: Uint8Array): number {
  const lookupTable = (table ??= makeTable());
  let state = ~crc;
  for (let i = 0; i < bytes.length; i += 1) {
    state = (state >>> 8) ^ (lookupTable[(state ^ (bytes[i] ?? 0)) & 0xff] ?? 0);
  }
  return ~state >>> 0;
}
