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
 * Decoding tables of 256 entries each, stored in one array and indexed by the next eight bits of
 * input. An entry is one of:
 * - `byte << 4 | bitsUsed`, if a code ends within these bits.
 * - The negated offset of the next table, if the code is longer.
 * - 0, if no code matches.
 */
const lookupTables = buildLookupTables();
/** A reusable output buffer that grows on demand. The limit on header lists bounds its size. */
let output = Buffer.allocUnsafe(4_096);

/**
 * Decodes `bytes` from `start` to `end` into a string with one character per byte. Returns
 * undefined for an invalid code.
 */
export function decodeHuffman(bytes: Uint8Array, start: number, end: number): string | undefined {
  // Size the output for the worst case, in which every byte has the shortest code, of five bits.
  const outputMax = Math.ceil(((end - start) * 8) / 5);
  if (output.length < outputMax) output = Buffer.allocUnsafe(outputMax * 2);
  let length = 0;
  let table = 0;
  let bits = 0;
  let bitCount = 0;
  for (let offset = start; offset < end; offset++) {
    bits = ((bits << 8) | (bytes[offset] ?? 0)) & 0xffff;
    bitCount += 8;
    while (bitCount >= 8) {
      const entry = lookupTables[table + ((bits >> (bitCount - 8)) & 0xff)] ?? 0;
      if (entry > 0) {
        output[length++] = entry >> 4;
        bitCount -= entry & 15;
        table = 0;
      } else {
        if (entry === 0) return undefined;
        bitCount -= 8;
        table = -entry;
      }
    }
  }
  // Decode any short codes in the remaining bits, which are fewer than eight. The bits after those codes are
  // padding, and must all be ones.
  while (bitCount > 0) {
    const entry =
      lookupTables[table + (((bits << (8 - bitCount)) | (0xff >> bitCount)) & 0xff)] ?? 0;
    if (entry <= 0 || (entry & 15) > bitCount) break;
    output[length++] = entry >> 4;
    bitCount -= entry & 15;
    table = 0;
  }
  const ones = (1 << bitCount) - 1;
  if (table !== 0 || (bits & ones) !== ones) return undefined;
  return output.toString('latin1', 0, length);
}

function buildLookupTables(): Int16Array {
  const tables: Int16Array[] = [new Int16Array(256)];
  const symbols = [...codeLengths.keys()].sort(
    (a, b) => (codeLengths[a] ?? 0) - (codeLengths[b] ?? 0) || a - b,
  );
  let code = 0;
  let previousLength = 0;
  for (const symbol of symbols) {
    const length = codeLengths[symbol] ?? 0;
    code <<= length - previousLength;
    previousLength = length;
    insertCode(tables, symbol, code, length);
    code += 1;
  }
  const flattened = new Int16Array(tables.length * 256);
  for (const [index, table] of tables.entries()) flattened.set(table, index * 256);
  return flattened;
}

function insertCode(tables: Int16Array[], symbol: number, code: number, length: number): void {
  let remainingBits = length;
  let table = tables[0] ?? new Int16Array(256);
  while (remainingBits > 8) {
    remainingBits -= 8;
    const byte = (code >>> remainingBits) & 0xff;
    if (table[byte] === 0) {
      table[byte] = -tables.length * 256;
      tables.push(new Int16Array(256));
    }
    table = tables[-(table[byte] ?? 0) / 256] ?? table;
  }
  const first = (code << (8 - remainingBits)) & 0xff;
  table.fill((symbol << 4) | remainingBits, first, first + (1 << (8 - remainingBits)));
}
