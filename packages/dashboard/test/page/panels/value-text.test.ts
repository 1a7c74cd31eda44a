// Tests the display and editing rules for values.
import { describe, expect, it } from 'vitest';
import {
  editedMax,
  formattedJson,
  previewOf,
  shownMax,
  shownValue,
  sizeOf,
  whyNotEdited,
  withLineEndsOf,
} from '../../../src/page/panels/keys/value-text.js';

describe('value formatting', () => {
  it('previews one line, escapes control characters and truncates long values', () => {
    expect(previewOf('one\ntwo')).toBe('one …');
    expect(previewOf('a\u0000b')).toBe('a\\u0000b');
    expect(shownValue('one\n\ttwo\u001b[2J\u202e')).toBe('one\n\ttwo\\u001b[2J\\u202e');
    expect(shownValue('x'.repeat(2 * shownMax))).toHaveLength(shownMax);
  });

  it('pretty-prints JSON objects unless a number would lose precision', () => {
    expect(formattedJson('{"a":[1]}')).toBe('{\n  "a": [\n    1\n  ]\n}');
    for (const input of ['12', 'true', '{a: 1}', '', '{"id":12345678901234567}']) {
      expect(formattedJson(input), input).toBeUndefined();
    }
    expect(formattedJson('{"id":"12345678901234567"}')).toContain('12345678901234567');
  });

  it('allows editing only if a text field would preserve the value', () => {
    expect(whyNotEdited('a\r\nb\n\tc')).toBeUndefined();
    expect(whyNotEdited('a\uFFFDb')).toMatch('binary data');
    expect(whyNotEdited('a\u0000')).toMatch('control');
    expect(whyNotEdited('a\rb')).toMatch('control');
    expect(whyNotEdited('x'.repeat(editedMax + 1))).toMatch('too large');
  });

  it('restores CRLF line endings after an edit', () => {
    expect(withLineEndsOf('a\r\nb', 'a\nc')).toBe('a\r\nc');
    expect(withLineEndsOf('a\nb', 'a\nc')).toBe('a\nc');
  });

  it.each([
    ['', '0 bytes'],
    ['ä', '2 bytes'],
    ['x'.repeat(1_536), '1.5 KiB'],
    ['x'.repeat(1024 * 1024), '1.0 MiB'],
  ])("formats a value's size in bytes, KiB or MiB (%#)", (value, size) =>
    expect(sizeOf(value)).toBe(size),
  );
});
