// The Huffman code of HPACK strings (RFC 7541, appendix B). The code is canonical: codes of equal
// length are consecutive in symbol order, so the lengths alone define it.

/**
 * The code length in bits for each byte value. EOS, whose code is 30 ones, is omitted because it
 * must never occur.
 */
// prettier-ignore
const codeLengths = [
  13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28,
  28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 28,
  6, 10, 10, 12, 13, 6, 8, 11, 10, 10, 8, 11, 8, 6, 6, 6,
  5, 5, 5, 6, 6, 6, 6, 6, 6, 6, 7, 8, 15, 6, 12, 10,
  13, 6, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7,
  7, 7, 7, 7, 7, 7, 7, 7, 8, 7, 8, 13, 19, 13, 14, 6,
  15, 5, 6, 5, 6, 5, 6, 6, 6, 5, 7, 7, 6, 6, 6, 5,
  6, 7, 6, 5, 5, 6, 7, 7, 7, 7, 7, 15, 11, 14, 13, 28,
  20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23,
  24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24,
  22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23,
  21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23,
  26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25,
  19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27,
  20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23,
  26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26,
];

/**
 * Lookup tables of 256 entries, one for each whole-byte prefix of a code. The entry for the next
 * eight bits is `byte << 4 | bits used` if a code ends within them, `-table` if the code continues
 * in another table, and 0 if no code matches.
 */
const steps = buildSteps();
/** A reusable output buffer that grows on demand. The limit on header lists bounds its size. */
let room = Buffer.allocUnsafe(4_096);

/**
 * Decodes `bytes` from `start` to `end` into a string with one character per byte. Returns
 * undefined for an invalid code.
 */
export function decodeHuffman(bytes: Uint8Array, begin: number, end: number): string | undefined {
  // The shortest code has five bits.
  const most = Math.ceil(((end - begin) * 8) / 5);
  if (room.length < most) room = Buffer.allocUnsafe(most * 2);
  let length = 0;
  let table = 0;
  let bits = 0;
  let count = 0;
  for (let at = begin; at < end; at++) {
    bits = ((bits << 8) | (bytes[at] ?? 0)) & 0xffff;
    count += 8;
    while (count >= 8) {
      const step = steps[table + ((bits >> (count - 8)) & 0xff)] ?? 0;
      if (step > 0) {
        room[length++] = step >> 4;
        count -= step & 15;
        table = 0;
      } else {
        if (step === 0) return undefined;
        count -= 8;
        table = -step;
      }
    }
  }
  // Fewer than eight bits remain: possibly some short codes, then padding of ones.
  while (count > 0) {
    const step = steps[table + (((bits << (8 - count)) | (0xff >> count)) & 0xff)] ?? 0;
    if (step <= 0 || (step & 15) > count) break;
    room[length++] = step >> 4;
    count -= step & 15;
    table = 0;
  }
  const ones = (1 << count) - 1;
  if (table !== 0 || (bits & ones) !== ones) return undefined;
  return room.toString('latin1', 0, length);
}

function buildSteps(): Int16Array {
  const tables: Int16Array[] = [new Int16Array(256)];
  const symbols = [...codeLengths.keys()].sort(
    (a, b) => (codeLengths[a] ?? 0) - (codeLengths[b] ?? 0) || a - b,
  );
  let code = 0;
  let previous = 0;
  for (const symbol of symbols) {
    const length = codeLengths[symbol] ?? 0;
    code <<= length - previous;
    previous = length;
    placeCode(tables, symbol, code, length);
    code += 1;
  }
  const joined = new Int16Array(tables.length * 256);
  for (const [index, table] of tables.entries()) joined.set(table, index * 256);
  return joined;
}

function placeCode(tables: Int16Array[], symbol: number, code: number, length: number): void {
  let left = length;
  let table = tables[0] ?? new Int16Array(256);
  while (left > 8) {
    left -= 8;
    const byte = (code >>> left) & 0xff;
    if (table[byte] === 0) {
      table[byte] = -tables.length * 256;
      tables.push(new Int16Array(256));
    }
    table = tables[-(table[byte] ?? 0) / 256] ?? table;
  }
  const first = (code << (8 - left)) & 0xff;
  table.fill((symbol << 4) | left, first, first + (1 << (8 - left)));
}
