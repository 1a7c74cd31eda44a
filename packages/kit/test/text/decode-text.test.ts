// Tests decoding of text files in the encodings that different editors use.
import { describe, expect, it } from 'vitest';
import { TextEncodingError, decodeText } from '../../src/text/decode-text.js';

const clean = '#cloud-config\nhostname: grüße\n# 日本 𝄞\n';

function bigEndian(text: string): Buffer {
  return Buffer.from(text, 'utf16le').swap16();
}

describe('reads alike', () => {
  it.each([
    ['plain UTF-8', Buffer.from(clean)],
    ['a byte-order mark', Buffer.from(`\uFEFF${clean}`)],
    ['two marks, from two editors', Buffer.from(`\uFEFF\uFEFF${clean}`)],
    ['UTF-16, little end first', Buffer.from(`\uFEFF${clean}`, 'utf16le')],
    ['UTF-16, big end first', bigEndian(`\uFEFF${clean}`)],
    ['UTF-16 without a mark', Buffer.from(clean, 'utf16le')],
    ['UTF-16 without a mark, big end first', bigEndian(clean)],
    ['line ends of Windows', Buffer.from(clean.replaceAll('\n', '\r\n'))],
    ['line ends that were converted twice', Buffer.from(clean.replaceAll('\n', '\r\r\n'))],
    ['line ends of an old Mac', Buffer.from(clean.replaceAll('\n', '\r'))],
    ['UTF-16 of Windows', Buffer.from(`\uFEFF${clean.replaceAll('\n', '\r\n')}`, 'utf16le')],
  ])('%s', (_, bytes) => {
    expect(decodeText(bytes)).toBe(clean);
  });
});

describe('leaves alone', () => {
  it.each([
    ['nothing', ''],
    ['a lone carriage return inside a line', 'progress 10%\r20%\nend\n'],
    ['a replacement character that the file really has', 'a \uFFFD b\n'],
    ['a mark inside the text', 'a\uFEFFb'],
    ['a zero byte in UTF-8', 'a\0bc'],
    ['no line end at the end', 'a\nb'],
  ])('%s', (_, text) => {
    expect(decodeText(Buffer.from(text))).toBe(text);
  });

  it('the bytes around a part of a larger buffer', () => {
    const bytes = new Uint8Array(Buffer.from('xxabcxx')).subarray(2, 5);

    expect(decodeText(bytes)).toBe('abc');
  });
});

describe('refuses with the place', () => {
  it.each([
    ['Latin-1', Buffer.from('a: 1\nmotd: Grüße\n', 'latin1'), 2, 9, 0xfc, 'UTF-8'],
    ['Latin-1 before a plain letter', Buffer.from('café au lait', 'latin1'), 1, 4, 0xe9, 'UTF-8'],
    ['Latin-1 behind a real replacement character', mixed(), 1, 2, 0xe9, 'UTF-8'],
    ['Latin-1 of an old Mac', Buffer.from('a: 1\rb: é\r', 'latin1'), 2, 4, 0xe9, 'UTF-8'],
    ['a character that is cut at the end', Buffer.from('é').subarray(0, 1), 1, 1, 0xc3, 'UTF-8'],
    ['UTF-16 that is cut', Buffer.from('\uFEFFa\nb', 'utf16le').subarray(0, 7), 2, 1, 98, 'UTF-16'],
    ['half a character of UTF-16', bigEndian('\uFEFFab\uD834c'), 1, 3, 0xd8, 'UTF-16'],
  ])('%s', (_, bytes, line, column, byte, encoding) => {
    const shown = `0x${byte.toString(16).toUpperCase()}`;
    const place = `line ${line}, column ${column}`;

    const error = thrownBy(() => decodeText(bytes));

    expect(error).toBeInstanceOf(TextEncodingError);
    expect(error).toMatchObject({
      code: 'E_TEXT_ENCODING',
      details: { line, column, byte },
      message: `${place}: the byte ${shown} is not valid ${encoding}. Save the file as UTF-8`,
    });
  });
});

function mixed(): Buffer {
  return Buffer.concat([Buffer.from('\uFFFD'), Buffer.from('é', 'latin1')]);
}

function thrownBy(run: () => unknown): unknown {
  try {
    run();
  } catch (error) {
    return error;
  }
  return undefined;
}
