// Decodes text files as editors save them: in UTF-8, or in UTF-16 with a byte-order mark, and with
// any kind of line ending. No encoding is guessed. Invalid bytes are rejected with their position.
// Browser pages also use this file, so it must not depend on Node.
import { CodedError } from '../errors/errors.js';
import { tryOrUndefined } from '../errors/try-or-undefined.js';

/** A file contains an invalid byte. The details have its `line` and `column`, counted from 1, and the `byte`. */
export class TextEncodingError extends CodedError<'E_TEXT_ENCODING'> {}

const encodingsByMark: Readonly<Record<string, string>> = {
  [[0xff, 0xfe].join()]: 'utf-16le',
  [[0xfe, 0xff].join()]: 'utf-16be',
};

/**
 * Decodes a file, removes its byte-order mark and normalizes line endings to LF. A CR inside a line
 * is kept as content, unless the file contains no LF at all. Throws `TextEncodingError` for invalid
 * bytes.
 */
export function decodeText(bytes: Uint8Array): string {
  // UTF-16 without a mark is often valid UTF-8, with a zero byte next to each ASCII character.
  const zeroIndex = bytes.subarray(0, 2).indexOf(0);
  if (zeroIndex !== -1) {
    const problem = 'is not text: the file is binary, or UTF-16 without a byte-order mark';
    throw byteError(' '.repeat(zeroIndex), 0, problem);
  }
  const encoding = encodingsByMark[bytes.subarray(0, 2).join()] ?? 'utf-8';
  const text = tryDecode(bytes, encoding, false)?.replace(/^\uFEFF+/, '');
  if (text === undefined) throw invalidByteError(bytes, encoding);
  if (!text.includes('\r')) return text;
  // Remove all CRs before an LF, because a file that was converted to CRLF twice has two.
  return text.includes('\n') ? text.replace(/(?<!\r)\r+\n/g, '\n') : text.replaceAll('\r', '\n');
}

/** Returns undefined for invalid bytes. With `stream`, an incomplete last character is ignored. */
function tryDecode(bytes: Uint8Array, encoding: string, stream: boolean): string | undefined {
  const decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
  return tryOrUndefined(() => decoder.decode(bytes, { stream }));
}

/** TextDecoder does not tell where it failed, so this bisects for the longest valid prefix. */
function invalidByteError(bytes: Uint8Array, encoding: string): TextEncodingError {
  let [validLength, invalidLength, validText] = [0, bytes.length + 1, ''];
  while (invalidLength - validLength > 1) {
    const length = Math.floor((validLength + invalidLength) / 2);
    const text = tryDecode(bytes.subarray(0, length), encoding, true);
    if (text === undefined) invalidLength = length;
    else [validLength, validText] = [length, text];
  }
  return encoding === 'utf-8'
    ? byteError(validText, bytes[new TextEncoder().encode(validText).length], 'is not valid UTF-8')
    : byteError(validText, bytes[validText.length * 2], 'is not valid UTF-16');
}

function byteError(precedingText: string, byte = 0, problem: string): TextEncodingError {
  const lines = precedingText.replace(/^\uFEFF/, '').split(/(?<!\r)\r+\n|[\r\n]/);
  const [line, column] = [lines.length, (lines.at(-1) ?? '').length + 1];
  const byteHex = `0x${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  const message = `line ${line}, column ${column}: the byte ${byteHex} ${problem}`;
  return new TextEncodingError('E_TEXT_ENCODING', `${message}. Save the file as UTF-8`, {
    details: { line, column, byte },
  });
}
