// Parsing of Content-Type headers, and the errors for malformed ones.
import { describe, expect, it } from 'vitest';
import { parseMediaType } from '../../../../src/api/v2/encoding/media-type.js';

describe('parseMediaType', () => {
  it.each([
    ['text/plain', 'text/plain'],
    [' Text/PLAIN ', 'text/plain'],
    ['text', 'text'],
    ['text/plain; charset=utf-8', 'text/plain'],
    ['text/plain ; a="x; y" ; b=c ;', 'text/plain'],
    ['text/plain; a="\\""', 'text/plain'],
    ['a.b+c/d_e~f', 'a.b+c/d_e~f'],
  ])('parses %j as %s', (header, type) => {
    expect(parseMediaType(header)).toEqual({ ok: true, type });
  });

  it.each([
    ['', 'mime: no media type'],
    ['; charset=utf-8', 'mime: no media type'],
    ['text plain', 'mime: expected slash after first token'],
    ['text/', 'mime: expected token after slash'],
    ['text/plain/x', 'mime: unexpected content after media subtype'],
    ['text/plain; charset', 'mime: invalid media parameter'],
    ['text/plain; charset=', 'mime: invalid media parameter'],
    ['text/plain; charset="x', 'mime: invalid media parameter'],
    ['text/plain; charset="x"y', 'mime: invalid media parameter'],
    ['text/plain; a=1; A=1', 'mime: duplicate parameter name'],
  ])('rejects %j: %s', (header, message) => {
    expect(parseMediaType(header)).toEqual({ ok: false, message });
  });

  it.each(['\\(', '\\a', '\\\\'])(
    'quickly rejects an unterminated quoted string that repeats the escape %j',
    (escape) => {
      const start = performance.now();

      const result = parseMediaType(`a/b; a="${escape.repeat(100_000)}`);

      expect(result).toEqual({ ok: false, message: 'mime: invalid media parameter' });
      expect(performance.now() - start).toBeLessThan(5_000);
    },
  );

  it('quickly parses 100,000 parameters', () => {
    const header = `a/b${Array.from({ length: 100_000 }, (_, i) => `;p${i}=x`).join('')}`;
    const start = performance.now();

    const result = parseMediaType(header);

    expect(result.ok).toBe(true);
    expect(performance.now() - start).toBeLessThan(5_000);
  });
});
