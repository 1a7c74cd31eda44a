import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { ownVariables, ownWords, rawTextBytes, startableWords } from '../../src/index.js';

describe('readRawArgs', () => {
  it('recovers the bytes that Node replaced from the original command line', () => {
    const shown = ['node', '--flag', 'main.js', 'a', 'b\udcff', ''];

    expect(ownWords(['a', 'b\ufffd', ''], () => shown)).toEqual(['a', 'b\udcff', '']);
    expect(ownWords(['\ufffd'], () => ['node', '\ufffd'])).toEqual(['\ufffd']);
  });

  it.each([
    ['is unavailable', undefined],
    ['has different arguments', ['node', 'a', 'c']],
    ['is incomplete', ['b\udcff']],
  ])('throws if bytes were replaced and the original command line %s', (_, shown) => {
    expect(() => ownWords(['a', 'b\ufffd'], () => shown)).toThrow(
      'argument 2 contains either invalid UTF-8 or the character U+FFFD',
    );
    expect(ownWords(['a', 'b'], () => shown)).toEqual(['a', 'b']);
  });
});

it('recovers the raw bytes of environment variables if the system exposes them', () => {
  const given = { A: '1', B: '\ufffd=' };

  expect(ownVariables(given, () => ['A=2', 'B=\udcff='])).toEqual({ A: '1', B: '\udcff=' });
  expect(ownVariables(given, () => undefined)).toEqual(given);
});

describe('toSpawnableArgs', () => {
  it('leaves valid text unchanged', () => {
    expect(startableWords(['a', 'ü'])).toEqual(['a', 'ü']);
  });

  it('passes every byte to the spawned program', () => {
    const every = String.fromCharCode(...Array.from({ length: 255 }, (_, at) => at + 1));
    const raw = every.replace(/[\x80-\xff]/g, (one) => {
      return String.fromCharCode(0xdc00 + one.charCodeAt(0));
    });
    const words = [raw, '', "-n %s'\\", 'a\n\n', 'ü', '\udcff'.repeat(100_000)];
    const [file = '', ...rest] = startableWords(['printf', '%s\\0', ...words]);

    const shown = execFileSync(file, rest, { maxBuffer: 2 ** 20 });

    expect(shown.equals(rawTextBytes(words.map((word) => `${word}\0`).join('')))).toBe(true);
  });
});
