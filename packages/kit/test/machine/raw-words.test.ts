import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { ownVariables, ownWords, rawTextBytes, startableWords } from '../../src/index.js';

describe('the words of this process', () => {
  it('are those that the system shows where Node has lost bytes', () => {
    const shown = ['node', '--flag', 'main.js', 'a', 'b\udcff', ''];

    expect(ownWords(['a', 'b\ufffd', ''], () => shown)).toEqual(['a', 'b\udcff', '']);
    expect(ownWords(['\ufffd'], () => ['node', '\ufffd'])).toEqual(['\ufffd']);
  });

  it.each([
    ['shows nothing', undefined],
    ['shows other words', ['node', 'a', 'c']],
    ['shows a part of them', ['b\udcff']],
  ])('are refused where bytes are lost and the system %s', (_, shown) => {
    expect(() => ownWords(['a', 'b\ufffd'], () => shown)).toThrow(
      'argument 2 contains either invalid UTF-8 or the character U+FFFD',
    );
    expect(ownWords(['a', 'b'], () => shown)).toEqual(['a', 'b']);
  });
});

it('the variables of this process have their bytes where the system shows them', () => {
  const given = { A: '1', B: '\ufffd=' };

  expect(ownVariables(given, () => ['A=2', 'B=\udcff='])).toEqual({ A: '1', B: '\udcff=' });
  expect(ownVariables(given, () => undefined)).toEqual(given);
});

describe('words for another program', () => {
  it('stay as they are where they are text', () => {
    expect(startableWords(['a', 'ü'])).toEqual(['a', 'ü']);
  });

  it('reach it with all their bytes', () => {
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
