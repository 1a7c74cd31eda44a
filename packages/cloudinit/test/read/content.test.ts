import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { decodeContent } from '../../src/read/content.js';

const gzipped = gzipSync('hello\n');
const gzippedBase64 = gzipped.toString('base64');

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

  it('returns the partial content of a truncated gzip stream', () => {
    const content = Buffer.from('abcdefgh'.repeat(10_000));
    const truncated = gzipSync(content, { level: 0 }).subarray(0, 70_000);

    const result = decodeContent(truncated, 'gzip');

    expect(result.ok && result.bytes.length > 60_000).toBe(true);
    expect(result.ok && content.subarray(0, result.bytes.length).equals(result.bytes)).toBe(true);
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
