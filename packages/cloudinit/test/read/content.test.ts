import { gzipSync } from 'node:zlib';
import { describe, expect, it, onTestFinished } from 'vitest';
import { createContentDecoder, decodeContent, encodings } from '../../src/read/content.js';
import { limits } from '../../src/read/limits.js';

const gzipped = gzipSync('hello\n');
const gzippedBase64 = gzipped.toString('base64');

it('limits the total size for any encoding that expands its input', () => {
  encodings.set('zeros', () => ({ ok: true, bytes: Buffer.alloc(limits.unpackedBytes) }));
  onTestFinished(() => void encodings.delete('zeros'));
  const decode = createContentDecoder();

  const results = ['zeros', 'zeros', 'base64'].map((name) => decode(Buffer.from('aGk='), name).ok);

  expect(results).toEqual([true, false, true]);
});

describe('decodeContent', () => {
  it.each(['base64', 'b64'])('decodes %s, ignoring line breaks', (encoding) => {
    expect(decodeContent(Buffer.from('aGVs\r\nbG8K\n'), encoding)).toEqual({
      ok: true,
      bytes: Buffer.from('hello\n'),
    });
  });

  it.each(['gz+base64', 'gzip+base64', 'gz+b64', 'gzip+b64'])(
    'decodes and decompresses %s',
    (encoding) => {
      expect(decodeContent(Buffer.from(gzippedBase64), encoding)).toEqual({
        ok: true,
        bytes: Buffer.from('hello\n'),
      });
    },
  );

  it.each(['gz', 'gzip'])('decompresses %s from raw bytes', (encoding) => {
    expect(decodeContent(gzipped, encoding)).toEqual({ ok: true, bytes: Buffer.from('hello\n') });
  });

  it('rejects a gzip stream that is truncated at any byte', () => {
    for (let length = 0; length < gzipped.length; length += 1) {
      expect(decodeContent(gzipped.subarray(0, length), 'gzip'), `${length} bytes`).toEqual({
        ok: false,
        reason: 'Unable to decode gzip: "unexpected EOF"',
      });
    }
  });

  it('rejects concatenated gzip streams if the last one is truncated', () => {
    const bytes = Buffer.concat([gzipped, gzipped.subarray(0, -4)]);

    expect(decodeContent(bytes, 'gzip').ok).toBe(false);
  });

  it('rejects a gzip stream with a corrupt byte anywhere after its header', () => {
    for (let offset = 10; offset < gzipped.length; offset += 1) {
      const corrupt = Buffer.from(gzipped.map((byte, i) => (i === offset ? byte ^ 0xff : byte)));

      expect(decodeContent(corrupt, 'gzip').ok, `byte ${offset}`).toBe(false);
    }
  });

  it.each([
    ['aGVsbG8', 'base64', 'Unable to decode base64: "illegal base64 data at input byte 4"'],
    ['aGVs bG8=', 'b64', 'Unable to decode base64: "illegal base64 data at input byte 4"'],
    ['plain text', 'gzip', 'Unable to decode gzip: "gzip: invalid header"'],
    ['', 'gzip', 'Unable to decode gzip: "unexpected EOF"'],
    ['x', 'Base64', 'Unsupported encoding "Base64"'],
  ])('rejects %j as %s: %s', (text, encoding, reason) => {
    expect(decodeContent(Buffer.from(text), encoding)).toEqual({ ok: false, reason });
  });

  it('accepts empty base64', () => {
    expect(decodeContent(Buffer.alloc(0), 'base64')).toEqual({ ok: true, bytes: Buffer.alloc(0) });
  });
});
