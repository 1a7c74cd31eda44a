// Raw text is a string that can hold bytes that are not valid UTF-8. Each such byte is stored as a
// lone surrogate from U+DC80 to U+DCFF, which valid text never contains. Raw text can therefore be
// used like any string, and converted back to its exact bytes (Python's PEP 383).
import { isUtf8 } from 'node:buffer';

const rawBytesPattern = /([\udc80-\udcff]+)/u;
const surrogateBase = 0xdc00;

// Decodes UTF-8, and stores each invalid byte as a lone surrogate. The output goes into a single
// buffer for speed, as in `encodeRawText`. Binary data alternates between valid and invalid bytes
// so often that an allocation for each run would take seconds per MiB.
export function decodeRawText(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (isUtf8(buffer)) return buffer.toString();
  const units = Buffer.allocUnsafe(buffer.length * 2);
  let end = 0;
  for (let offset = 0; offset < buffer.length;) {
    const codePoint = codePointAt(buffer, offset);
    if (codePoint === undefined)
      end = units.writeUInt16LE(surrogateBase + (buffer[offset] ?? 0), end);
    else if (codePoint < 0x1_0000) end = units.writeUInt16LE(codePoint, end);
    else end += units.write(String.fromCodePoint(codePoint), end, 'utf16le');
    offset += codePoint === undefined ? 1 : utf8Length(codePoint);
  }
  return units.toString('utf16le', 0, end);
}

/** The inverse of `decodeRawText`. Ordinary text is encoded as UTF-8. */
export function encodeRawText(text: string): Buffer {
  if (!hasRawBytes(text)) return Buffer.from(text);
  const bytes = Buffer.allocUnsafe(Buffer.byteLength(text));
  let end = 0;
  for (let offset = 0; offset < text.length;) {
    const codePoint = text.codePointAt(offset) ?? 0;
    const isRaw = codePoint >= surrogateBase + 0x80 && codePoint <= surrogateBase + 0xff;
    if (isRaw || codePoint < 0x80) bytes[end++] = codePoint & 0xff;
    else end += bytes.write(String.fromCodePoint(codePoint), end);
    offset += codePoint < 0x1_0000 ? 1 : 2;
  }
  return bytes.subarray(0, end);
}

/** Decodes the UTF-8 sequence at `offset`. Returns undefined if it is invalid. */
function codePointAt(bytes: Buffer, offset: number): number | undefined {
  const first = bytes[offset] ?? 0;
  if (first < 0x80) return first;
  // The number of leading one bits in the first byte is the length of the sequence.
  const length = Math.clz32(~first << 24);
  if (length < 2 || length > 4) return undefined;
  let codePoint = first & (0x7f >> length);
  for (let next = offset + 1; next < offset + length; next++) {
    const byte = bytes[next] ?? 0;
    if ((byte & 0xc0) !== 0x80) return undefined;
    codePoint = (codePoint << 6) | (byte & 0x3f);
  }
  const isSurrogate = codePoint >= 0xd800 && codePoint <= 0xdfff;
  return isSurrogate || codePoint > 0x10_ffff || utf8Length(codePoint) !== length
    ? undefined
    : codePoint;
}

function utf8Length(codePoint: number): number {
  return codePoint < 0x80 ? 1 : codePoint < 0x800 ? 2 : codePoint < 0x1_0000 ? 3 : 4;
}

export function hasRawBytes(text: string): boolean {
  return rawBytesPattern.test(text);
}

/** Like `encodeURIComponent`, but also encodes raw bytes, for example as `%ff`. */
export function percentEncodeRawText(text: string): string {
  if (!hasRawBytes(text)) return encodeURIComponent(text);
  const toHex = (part: string): string => Buffer.from(part, 'latin1').toString('hex');
  return text
    .split(rawBytesPattern)
    .map((part, index) =>
      index % 2 === 0 ? encodeURIComponent(part) : toHex(part).replace(/../g, '%$&'),
    )
    .join('');
}
