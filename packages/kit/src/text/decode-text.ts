// Text files as people save them: with a byte-order mark, in UTF-16, with the line ends of Windows
// or of an old Mac. Old code pages are not guessed: their bytes are refused, with their place.
import { CodedError } from '../errors/errors.js';

/** Its details have `line` and `column`, counted from 1, and the `byte`. */
export class TextEncodingError extends CodedError<'E_TEXT_ENCODING'> {}

/**
 * The text of a file without its mark, every line ended by "\n". A "\r" inside a line is content,
 * unless the file has no "\n" at all. Throws TextEncodingError for bytes that are no UTF-8.
 */
export function decodeText(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const text = (decodeUtf16(buffer) ?? decodeUtf8(buffer)).replace(/^\uFEFF+/, '');
  if (!text.includes('\r')) return text;
  // Two "\r" stand before the "\n" of a file that was converted twice.
  return text.includes('\n') ? text.replace(/(?<!\r)\r+\n/g, '\n') : text.replaceAll('\r', '\n');
}

function decodeUtf8(bytes: Buffer): string {
  const text = bytes.toString('utf8');
  let offset = 0;
  // U+FFFD stands for what cannot be read, if the file itself does not have it there.
  for (const part of text.split('\uFFFD')) {
    offset += Buffer.byteLength(part);
    if (offset === bytes.length) break;
    if (bytes.toString('latin1', offset, offset + 3) !== '\u00EF\u00BF\u00BD') {
      throw unreadable(bytes.toString('utf8', 0, offset), bytes[offset], 'UTF-8');
    }
    offset += 3;
  }
  return text;
}

/** Undefined for all that is not UTF-16 by its mark, or beyond doubt by its first line. */
function decodeUtf16(bytes: Buffer): string | undefined {
  const mark = bytes.toString('latin1', 0, 2);
  if (mark === '\u00FF\u00FE') return checkedUtf16(bytes);
  const even = bytes.subarray(0, bytes.length - (bytes.length % 2));
  if (mark === '\u00FE\u00FF') return checkedUtf16(bytes, Buffer.from(even).swap16());
  // Without a zero byte it is UTF-8, and there is no need to try.
  if (even.length !== bytes.length || !bytes.subarray(0, 2).includes(0)) return undefined;
  const text = (bytes[0] === 0 ? Buffer.from(bytes).swap16() : bytes).toString('utf16le');
  return /^[\t -~]*([\r\n]|$)/.test(text) && !/[\0\p{Surrogate}]/u.test(text) ? text : undefined;
}

function checkedUtf16(bytes: Buffer, littleEndian = bytes): string {
  const text = littleEndian.toString('utf16le');
  const half = text.search(/\p{Surrogate}/u);
  const bad = half >= 0 ? half : bytes.length % 2 === 1 ? text.length : -1;
  if (bad >= 0) throw unreadable(text.slice(1, bad), bytes[bad * 2], 'UTF-16');
  return text;
}

function unreadable(before: string, byte = 0, encoding: string): TextEncodingError {
  const lines = before.replace(/^\uFEFF/, '').split(/(?<!\r)\r+\n|[\r\n]/);
  const [line, column] = [lines.length, (lines.at(-1) ?? '').length + 1];
  const shown = `0x${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  const message = `line ${line}, column ${column}: the byte ${shown} is not valid ${encoding}`;
  return new TextEncodingError('E_TEXT_ENCODING', `${message}. Save the file as UTF-8`, {
    details: { line, column, byte },
  });
}
