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

describe('a value', () => {
  it('is one line in the tree, and keeps its lines beside it', () => {
    expect(previewOf('one\ntwo')).toBe('one …');
    expect(previewOf('a\u0000b')).toBe('a\\u0000b');
    expect(shownValue('one\n\ttwo\u001b[2J\u202e')).toBe('one\n\ttwo\\u001b[2J\\u202e');
    expect(shownValue('x'.repeat(2 * shownMax))).toHaveLength(shownMax);
  });

  it('is formatted where it is JSON, and only where nothing is lost', () => {
    expect(formattedJson('{"a":[1]}')).toBe('{\n  "a": [\n    1\n  ]\n}');
    for (const other of ['12', 'true', '{a: 1}', '', '{"id":12345678901234567}']) {
      expect(formattedJson(other), other).toBeUndefined();
    }
    expect(formattedJson('{"id":"12345678901234567"}')).toContain('12345678901234567');
  });

  it('is edited where a text field keeps it', () => {
    expect(whyNotEdited('a\r\nb\n\tc')).toBeUndefined();
    expect(whyNotEdited('a\uFFFDb')).toMatch('binary data');
    expect(whyNotEdited('a\u0000')).toMatch('control');
    expect(whyNotEdited('a\rb')).toMatch('control');
    expect(whyNotEdited('x'.repeat(editedMax + 1))).toMatch('too large');
  });

  it('keeps the line ends of Windows', () => {
    expect(withLineEndsOf('a\r\nb', 'a\nc')).toBe('a\r\nc');
    expect(withLineEndsOf('a\nb', 'a\nc')).toBe('a\nc');
  });

  it.each([
    ['', '0 bytes'],
    ['ä', '2 bytes'],
    ['x'.repeat(1_536), '1.5 KiB'],
    ['x'.repeat(1024 * 1024), '1.0 MiB'],
  ])('has a size in bytes (%#)', (value, size) => expect(sizeOf(value)).toBe(size));
});
