// Raw text is a string that can hold bytes that are not valid UTF-8. Each such byte is stored as a
// lone surrogate from U+DC80 to U+DCFF, which valid text never contains. Raw text can therefore be
// used like any string, and converted back to its exact bytes (Python's PEP 383).
import { isUtf8 } from 'node:buffer';

const rawBytes = /([\udc80-\udcff]+)/u;
const rawBase = 0xdc00;

// Both directions are plain loops: binary data alternates between text and raw bytes every few bytes, and a string
// or Buffer for each run would take seconds per MiB.
export function rawText(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (isUtf8(buffer)) return buffer.toString();
  const units = Buffer.allocUnsafe(buffer.length * 2);
  let end = 0;
  for (let at = 0; at < buffer.length;) {
    const point = codePointAt(buffer, at);
    if (point === undefined) end = units.writeUInt16LE(rawBase + (buffer[at] ?? 0), end);
    else if (point < 0x1_0000) end = units.writeUInt16LE(point, end);
    else end += units.write(String.fromCodePoint(point), end, 'utf16le');
    at += point === undefined ? 1 : utf8Length(point);
  }
  return units.toString('utf16le', 0, end);
}

/** The inverse of `decodeRawText`. Ordinary text is encoded as UTF-8. */
export function rawTextBytes(text: string): Buffer {
  if (!hasRawBytes(text)) return Buffer.from(text);
  const bytes = Buffer.allocUnsafe(Buffer.byteLength(text));
  let end = 0;
  for (let at = 0; at < text.length;) {
    const point = text.codePointAt(at) ?? 0;
    const isRaw = point >= rawBase + 0x80 && point <= rawBase + 0xff;
    if (isRaw || point < 0x80) bytes[end++] = point & 0xff;
    else end += bytes.write(String.fromCodePoint(point), end);
    at += point < 0x1_0000 ? 1 : 2;
  }
  return bytes.subarray(0, end);
}

/** Returns undefined if no valid UTF-8 sequence starts at `offset`. */
function codePointAt(bytes: Buffer, at: number): number | undefined {
  const first = bytes[at] ?? 0;
  if (first < 0x80) return first;
  // The number of leading one bits in the first byte is the length of the sequence.
  const length = Math.clz32(~first << 24);
  if (length < 2 || length > 4) return undefined;
  let point = first & (0x7f >> length);
  for (let next = at + 1; next < at + length; next++) {
    const byte = bytes[next] ?? 0;
    if ((byte & 0xc0) !== 0x80) return undefined;
    point = (point << 6) | (byte & 0x3f);
  }
  const isSurrogate = point >= 0xd800 && point <= 0xdfff;
  return isSurrogate || point > 0x10_ffff || utf8Length(point) !== length ? undefined : point;
}

function utf8Length(point: number): number {
  return point < 0x80 ? 1 : point < 0x800 ? 2 : point < 0x1_0000 ? 3 : 4;
}

export function hasRawBytes(text: string): boolean {
  return rawBytes.test(text);
}

/** Like `encodeURIComponent`, but also encodes raw bytes, for example as `%ff`. */
export function percentEncoded(text: string): string {
  if (!hasRawBytes(text)) return encodeURIComponent(text);
  const hex = (part: string): string => Buffer.from(part, 'latin1').toString('hex');
  return text
    .split(rawBytes)
    .map((part, at) => (at % 2 === 0 ? encodeURIComponent(part) : hex(part).replace(/../g, '%$&')))
    .join('');
}
