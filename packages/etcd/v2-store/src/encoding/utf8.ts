// UTF-8 encoding without `TextEncoder`, because this package does not depend on any platform API. A
// lone surrogate, which UTF-8 cannot represent, is written as three bytes (WTF-8), so every
// JavaScript string survives a round trip.

/** Returns an upper bound on the encoded size of `text` in bytes. */
export function utf8LengthMax(text: string): number {
  return text.length * 3;
}

/** Writes `text` at `offset` and returns the offset after it. `target` must have `utf8LengthMax` bytes free. */
export function writeUtf8(text: string, target: Uint8Array, offset: number): number {
  const { length } = text;
  let position = offset;
  for (let index = 0; index < length; index += 1) {
    const unit = text.charCodeAt(index);
    if (unit < 0x80) {
      target[position++] = unit;
    } else if (unit < 0x800) {
      target[position++] = 0xc0 | (unit >> 6);
      target[position++] = 0x80 | (unit & 0x3f);
    } else {
      const codePoint = codePointAt(text, index, unit);
      if (codePoint > 0xffff) index += 1;
      position = writeWideCodePoint(codePoint, target, position);
    }
  }
  return position;
}

/** Decodes the bytes from `start` to `end`. Returns undefined if the encoding is invalid. */
export function readUtf8(bytes: Uint8Array, start: number, end: number): string | undefined {
  for (let position = start; position < end; position += 1) {
    if ((bytes[position] ?? 0) >= 0x80) return readNonAscii(bytes, start, end);
  }
  return unitsToString(bytes, start, end);
}

/** Number of code units to pass to one `String.fromCharCode` call. More arguments could overflow the stack. */
const unitsPerCall = 4096;

function codePointAt(text: string, index: number, unit: number): number {
  if (unit < 0xd800 || unit > 0xdbff) return unit;
  const next = text.charCodeAt(index + 1);
  if (!(next >= 0xdc00 && next <= 0xdfff)) return unit;
  return 0x10000 + ((unit - 0xd800) << 10) + (next - 0xdc00);
}

/** Writes a code point that takes three or four bytes. */
function writeWideCodePoint(codePoint: number, target: Uint8Array, offset: number): number {
  let position = offset;
  if (codePoint > 0xffff) {
    target[position++] = 0xf0 | (codePoint >> 18);
    target[position++] = 0x80 | ((codePoint >> 12) & 0x3f);
  } else {
    target[position++] = 0xe0 | (codePoint >> 12);
  }
  target[position++] = 0x80 | ((codePoint >> 6) & 0x3f);
  target[position++] = 0x80 | (codePoint & 0x3f);
  return position;
}

function readNonAscii(bytes: Uint8Array, start: number, end: number): string | undefined {
  const units = new Uint16Array(end - start);
  let count = 0;
  let position = start;
  while (position < end) {
    const lead = bytes[position++] ?? 0;
    const continuationCount =
      lead < 0x80 ? 0 : lead < 0xc2 ? -1 : lead < 0xe0 ? 1 : lead < 0xf0 ? 2 : 3;
    if (continuationCount < 0 || lead > 0xf4 || position + continuationCount > end)
      return undefined;
    let codePoint = continuationCount === 0 ? lead : lead & (0x3f >> continuationCount);
    for (let i = 0; i < continuationCount; i += 1) {
      const next = bytes[position++] ?? 0;
      if ((next & 0xc0) !== 0x80) return undefined;
      codePoint = (codePoint << 6) | (next & 0x3f);
    }
    if (codePoint < (minCodePoints[continuationCount] ?? 0) || codePoint > 0x10ffff)
      return undefined;
    if (codePoint > 0xffff) {
      units[count++] = 0xd800 + ((codePoint - 0x10000) >> 10);
      units[count++] = 0xdc00 + ((codePoint - 0x10000) & 0x3ff);
    } else {
      units[count++] = codePoint;
    }
  }
  return unitsToString(units, 0, count);
}

/** The smallest code point for each number of continuation bytes. Anything lower is an overlong encoding. */
const minCodePoints = [0, 0x80, 0x800, 0x10000];

/**
 * Reusable arrays of code units for decoding short strings, indexed by string length. Most keys and
 * values are short, and creating a subarray would cost more than decoding them.
 */
const scratchArrays = Array.from({ length: 65 }, (_, length) => new Array<number>(length).fill(0));

/** Node's Buffer decodes latin1 natively, many times faster than the fallback for a 2 KB string. */
type WithLatin1Slice = Uint8Array & { latin1Slice(start: number, end: number): string };

function unitsToString(units: Uint8Array | Uint16Array, start: number, end: number): string {
  const scratch = scratchArrays[end - start];
  if (scratch !== undefined) {
    for (let position = start; position < end; position += 1)
      scratch[position - start] = units[position] ?? 0;
    return String.fromCharCode.apply(null, scratch);
  }
  if ('latin1Slice' in units) return (units as WithLatin1Slice).latin1Slice(start, end);
  let text = '';
  for (let from = start; from < end; from += unitsPerCall) {
    const slice = units.subarray(from, Math.min(from + unitsPerCall, end));
    // `apply` accepts any array-like, but its type requires an array.
    text += String.fromCharCode.apply(null, slice as ArrayLike<number> as number[]);
  }
  return text;
}
