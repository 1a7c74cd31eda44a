import { describe, expect, it } from 'vitest';
import * as fc from 'fast-check';
import {
  childKey,
  cleanPath,
  compareNames,
  isHiddenName,
  baseName,
  copyString,
  parentPath,
  splitPath,
} from '../../src/tree/path.js';
import { anyString } from '../support/any-string.js';

describe('cleanPath', () => {
  it.each([
    ['', '/'],
    ['/', '/'],
    ['//', '/'],
    ['a', '/a'],
    ['/a', '/a'],
    ['/a/', '/a'],
    ['/a//b', '/a/b'],
    ['/a/./b', '/a/b'],
    ['/a/../b', '/b'],
    ['/../../a', '/a'],
    ['/a/..', '/'],
    ['/a/.', '/a'],
    ['/.hidden/..b/c..', '/.hidden/..b/c..'],
    ['/a/...', '/a/...'],
    ['/a b/ü/😀', '/a b/ü/😀'],
  ])('cleans %j to %j', (input, expected) => {
    expect(cleanPath(input)).toBe(expected);
  });

  it('is idempotent and removes all empty and dot segments', async () => {
    const segment = fc.constantFrom('', '.', '..', 'a', 'b.c', '.d', 'ü');
    await fc.assert(
      fc.property(fc.array(segment), (segments) => {
        const cleaned = cleanPath(segments.join('/'));
        expect(cleanPath(cleaned)).toBe(cleaned);
        expect(cleaned).toMatch(/^\//);
        expect(splitPath(cleaned).every((part) => !['', '.', '..'].includes(part))).toBe(true);
      }),
    );
  });
});

describe('path helpers', () => {
  it('splits a path into a parent and a name that rejoin to the same path', () => {
    for (const path of ['/a', '/a/b', '/1/ü/c d']) {
      expect(childKey(parentPath(path), baseName(path))).toBe(path);
    }
    expect(parentPath('/')).toBe('/');
    expect(baseName('/')).toBe('');
    expect(splitPath('/')).toEqual([]);
  });

  it('treats a name as hidden if it starts with an underscore', () => {
    expect([isHiddenName('_a'), isHiddenName('a_'), isHiddenName('')]).toEqual([
      true,
      false,
      false,
    ]);
  });
});

describe('compareNames', () => {
  it('orders names by their UTF-8 bytes', async () => {
    await fc.assert(
      fc.property(anyString(), anyString(), (left, right) => {
        const byBytes = Buffer.compare(Buffer.from(left), Buffer.from(right));
        expect(Math.sign(compareNames(left, right))).toBe(byBytes);
      }),
    );
  });

  it('puts U+FF5E before U+1F600, unlike UTF-16 order', () => {
    expect(compareNames('\uff5e', '\u{1f600}')).toBeLessThan(0);
    expect(['\uff5e', '\u{1f600}'].sort()).toEqual(['\u{1f600}', '\uff5e']);
  });
});

describe('copyString', () => {
  it('returns an equal string at any length', () => {
    for (const length of [0, 1, 12, 13, 100, 1024, 1025, 5000]) {
      const text = 'aé😀'.repeat(length).slice(0, length);
      expect(copyString(text)).toBe(text);
    }
  });
});
