// Tests decoding of text files in the encodings that different editors use.
import { describe, expect, it } from 'vitest';
import { TextEncodingError, decodeText } from '../../src/text/decode-text.js';

const expectedText = '#cloud-config\nhostname: grüße\n# 日本 𝄞\n';

function encodeUtf16Be(text: string): Buffer {
  return Buffer.from(text, 'utf16le').swap16();
}

describe('supported encodings and line endings', () => {
  it.each([
    ['plain UTF-8', Buffer.from(expectedText)],
    ['a byte-order mark', Buffer.from(`\uFEFF${expectedText}`)],
    ['two byte-order marks, added by two editors', Buffer.from(`\uFEFF\uFEFF${expectedText}`)],
    ['little-endian UTF-16', Buffer.from(`\uFEFF${expectedText}`, 'utf16le')],
    ['big-endian UTF-16', encodeUtf16Be(`\uFEFF${expectedText}`)],
    ['Windows line endings', Buffer.from(expectedText.replaceAll('\n', '\r\n'))],
    [
      'line endings that were converted twice',
      Buffer.from(expectedText.replaceAll('\n', '\r\r\n')),
    ],
    ['classic Mac line endings', Buffer.from(expectedText.replaceAll('\n', '\r'))],
    [
      'UTF-16 with Windows line endings',
      Buffer.from(`\uFEFF${expectedText.replaceAll('\n', '\r\n')}`, 'utf16le'),
    ],
  ])('decodes %s', (_, bytes) => {
    expect(decodeText(bytes)).toBe(expectedText);
  });
});

describe('text that needs no conversion', () => {
  it.each([
    ['an empty file', ''],
    ['a lone carriage return inside a line', 'progress 10%\r20%\nend\n'],
    ['a replacement character that is really in the file', 'a \uFFFD b\n'],
    ['a byte-order mark inside the text', 'a\uFEFFb'],
    ['a zero byte in UTF-8', 'ab\0c'],
    ['a last line without a newline', 'a\nb'],
  ])('preserves %s', (_, text) => {
    expect(decodeText(Buffer.from(text))).toBe(text);
  });

  it('decodes only the given view of a larger buffer', () => {
    const bytes = new Uint8Array(Buffer.from('xxabcxx')).subarray(2, 5);

    expect(decodeText(bytes)).toBe('abc');
  });
});

describe('invalid bytes', () => {
  it.each([
    ['Latin-1', Buffer.from('a: 1\nmotd: Grüße\n', 'latin1'), 2, 9, 0xfc, 'UTF-8'],
    ['Latin-1 followed by ASCII', Buffer.from('café au lait', 'latin1'), 1, 4, 0xe9, 'UTF-8'],
    [
      'Latin-1 after a real replacement character',
      latin1AfterReplacementChar(),
      1,
      2,
      0xe9,
      'UTF-8',
    ],
    [
      'Latin-1 with classic Mac line endings',
      Buffer.from('a: 1\rb: é\r', 'latin1'),
      2,
      4,
      0xe9,
      'UTF-8',
    ],
    ['a truncated last character', Buffer.from('é').subarray(0, 1), 1, 1, 0xc3, 'UTF-8'],
    ['truncated UTF-16', Buffer.from('\uFEFFa\nb', 'utf16le').subarray(0, 7), 2, 1, 98, 'UTF-16'],
    ['a lone UTF-16 surrogate', encodeUtf16Be('\uFEFFab\uD834c'), 1, 3, 0xd8, 'UTF-16'],
  ])('rejects %s and reports the position', (_, bytes, line, column, byte, encoding) => {
    const byteHex = `0x${byte.toString(16).toUpperCase()}`;
    const position = `line ${line}, column ${column}`;

    const error = catchError(() => decodeText(bytes));

    expect(error).toBeInstanceOf(TextEncodingError);
    expect(error).toMatchObject({
      code: 'E_TEXT_ENCODING',
      details: { line, column, byte },
      message: `${position}: the byte ${byteHex} is not valid ${encoding}. Save the file as UTF-8`,
    });
  });
});

it.each([
  ['little-endian', Buffer.from(expectedText, 'utf16le'), 2],
  ['big-endian', encodeUtf16Be('hostname: n1\n'), 1],
])('rejects %s UTF-16 without a byte-order mark, and names that cause', (_, bytes, column) => {
  expect(() => decodeText(bytes)).toThrow(
    `line 1, column ${column}: the byte 0x00 is not text: the file is binary, or UTF-16 without a byte-order mark. Save the file as UTF-8`,
  );
});

function latin1AfterReplacementChar(): Buffer {
  return Buffer.concat([Buffer.from('\uFFFD'), Buffer.from('é', 'latin1')]);
}

function catchError(run: () => unknown): unknown {
  try {
    run();
  } catch (error) {
    return error;
  }
  return undefined;
}
