// Decodes text files as editors save them: with a byte-order mark, in UTF-16, or with Windows or
// classic Mac line endings. Legacy code pages are not guessed. Invalid bytes are rejected with
// their position.
import { CodedError } from '../errors/errors.js';

/** A file contains an invalid byte. The details have its `line` and `column`, counted from 1, and the `byte`. */
export class TextEncodingError extends CodedError<'E_TEXT_ENCODING'> {}

/**
 * Decodes a file, removes its byte-order mark and normalizes line endings to LF. A CR inside a line
 * is kept as content, unless the file contains no LF at all. Throws `TextEncodingError` for invalid
 * bytes.
 */
export function decodeText(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const text = (decodeUtf16(buffer) ?? decodeUtf8(buffer)).replace(/^\uFEFF+/, '');
  if (!text.includes('\r')) return text;
  // Remove all CRs before an LF, because a file that was converted to CRLF twice has two.
  return text.includes('\n') ? text.replace(/(?<!\r)\r+\n/g, '\n') : text.replaceAll('\r', '\n');
}

function decodeUtf8(bytes: Buffer): string {
  const text = bytes.toString('utf8');
  let offset = 0;
  // U+FFFD marks an invalid byte, unless the file really contains that character at this offset.
  for (const segment of text.split('\uFFFD')) {
    offset += Buffer.byteLength(segment);
    if (offset === bytes.length) break;
    if (bytes.toString('latin1', offset, offset + 3) !== '\u00EF\u00BF\u00BD') {
      throw invalidByteError(bytes.toString('utf8', 0, offset), bytes[offset], 'UTF-8');
    }
    offset += 3;
  }
  return text;
}

/**
 * Decodes the bytes as UTF-16 if a byte-order mark or the first line clearly indicates that
 * encoding. Otherwise returns undefined.
 */
function decodeUtf16(bytes: Buffer): string | undefined {
  const bom = bytes.toString('latin1', 0, 2);
  if (bom === '\u00FF\u00FE') return decodeUtf16Strict(bytes);
  const evenLengthBytes = bytes.subarray(0, bytes.length - (bytes.length % 2));
  if (bom === '\u00FE\u00FF')
    return decodeUtf16Strict(bytes, Buffer.from(evenLengthBytes).swap16());
  // Without a byte-order mark, UTF-16 is recognized by an even length and a zero in the first two
  // bytes.
  if (evenLengthBytes.length !== bytes.length || !bytes.subarray(0, 2).includes(0))
    return undefined;
  const text = (bytes[0] === 0 ? Buffer.from(bytes).swap16() : bytes).toString('utf16le');
  return /^[\t -~]*([\r\n]|$)/.test(text) && !/[\0\p{Surrogate}]/u.test(text) ? text : undefined;
}

function decodeUtf16Strict(bytes: Buffer, littleEndian = bytes): string {
  const text = littleEndian.toString('utf16le');
  const loneSurrogateIndex = text.search(/\p{Surrogate}/u);
  const invalidIndex =
    loneSurrogateIndex >= 0 ? loneSurrogateIndex : bytes.length % 2 === 1 ? text.length : -1;
  if (invalidIndex >= 0)
    throw invalidByteError(text.slice(1, invalidIndex), bytes[invalidIndex * 2], 'UTF-16');
  return text;
}

function invalidByteError(precedingText: string, byte = 0, encoding: string): TextEncodingError {
  const lines = precedingText.replace(/^\uFEFF/, '').split(/(?<!\r)\r+\n|[\r\n]/);
  const [line, column] = [lines.length, (lines.at(-1) ?? '').length + 1];
  const byteHex = `0x${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  const message = `line ${line}, column ${column}: the byte ${byteHex} is not valid ${encoding}`;
  return new TextEncodingError('E_TEXT_ENCODING', `${message}. Save the file as UTF-8`, {
    details: { line, column, byte },
  });
}
