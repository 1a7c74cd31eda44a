// Tests the display and editing rules for values.
import { describe, expect, it } from 'vitest';
import {
  editableLengthMax,
  prettyPrintJson,
  formatPreview,
  displayLengthMax,
  formatValue,
  formatValueSize,
  findReadOnlyReason,
  restoreLineEndings,
} from '../../../src/page/panels/keys/value-format.js';

describe('value formatting', () => {
  it('previews one line, escapes control characters and truncates long values', () => {
    expect(formatPreview('one\ntwo')).toBe('one …');
    expect(formatPreview('a\u0000b')).toBe('a\\u0000b');
    expect(formatValue('one\n\ttwo\u001b[2J\u202e')).toBe('one\n\ttwo\\u001b[2J\\u202e');
    expect(formatValue('x'.repeat(2 * displayLengthMax))).toHaveLength(displayLengthMax);
  });

  it('pretty-prints JSON objects unless a number would lose precision', () => {
    expect(prettyPrintJson('{"a":[1]}')).toBe('{\n  "a": [\n    1\n  ]\n}');
    for (const input of ['12', 'true', '{a: 1}', '', '{"id":12345678901234567}']) {
      expect(prettyPrintJson(input), input).toBeUndefined();
    }
    expect(prettyPrintJson('{"id":"12345678901234567"}')).toContain('12345678901234567');
  });

  it('allows editing only if a text field would preserve the value', () => {
    expect(findReadOnlyReason('a\r\nb\n\tc')).toBeUndefined();
    expect(findReadOnlyReason('a\uFFFDb')).toMatch('binary data');
    expect(findReadOnlyReason('a\u0000')).toMatch('control');
    expect(findReadOnlyReason('a\rb')).toMatch('control');
    expect(findReadOnlyReason('x'.repeat(editableLengthMax + 1))).toMatch('too large');
  });

  it('restores CRLF line endings after an edit', () => {
    expect(restoreLineEndings('a\r\nb', 'a\nc')).toBe('a\r\nc');
    expect(restoreLineEndings('a\nb', 'a\nc')).toBe('a\nc');
  });

  it.each([
    ['', '0 bytes'],
    ['ä', '2 bytes'],
    ['x'.repeat(1_536), '1.5 KiB'],
    ['x'.repeat(1024 * 1024), '1.0 MiB'],
  ])("formats a value's size in bytes, KiB or MiB (%#)", (value, size) =>
    expect(formatValueSize(value)).toBe(size),
  );
});
