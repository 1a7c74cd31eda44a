import { execFileSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import { readRawEnv, readRawArgs, encodeRawText, toSpawnableArgs } from '../../src/index.js';

describe('readRawArgs', () => {
  it('recovers the bytes that Node replaced from the original command line', () => {
    const cmdline = ['node', '--flag', 'main.js', 'a', 'b\udcff', ''];

    expect(readRawArgs(['a', 'b\ufffd', ''], () => cmdline)).toEqual(['a', 'b\udcff', '']);
    expect(readRawArgs(['\ufffd'], () => ['node', '\ufffd'])).toEqual(['\ufffd']);
  });

  it.each([
    ['is unavailable', undefined],
    ['has different arguments', ['node', 'a', 'c']],
    ['is incomplete', ['b\udcff']],
  ])('throws if bytes were replaced and the original command line %s', (_, cmdline) => {
    expect(() => readRawArgs(['a', 'b\ufffd'], () => cmdline)).toThrow(
      'argument 2 contains either invalid UTF-8 or the character U+FFFD',
    );
    expect(readRawArgs(['a', 'b'], () => cmdline)).toEqual(['a', 'b']);
  });
});

it('recovers the raw bytes of environment variables if the system exposes them', () => {
  const env = { A: '1', B: '\ufffd=' };

  expect(readRawEnv(env, () => ['A=2', 'B=\udcff='])).toEqual({ A: '1', B: '\udcff=' });
  expect(readRawEnv(env, () => undefined)).toEqual(env);
});

describe('toSpawnableArgs', () => {
  it('leaves valid text unchanged', () => {
    expect(toSpawnableArgs(['a', 'ü'])).toEqual(['a', 'ü']);
  });

  it('passes every byte to the spawned program', () => {
    const allBytes = String.fromCharCode(...Array.from({ length: 255 }, (_, i) => i + 1));
    const raw = allBytes.replace(/[\x80-\xff]/g, (character) => {
      return String.fromCharCode(0xdc00 + character.charCodeAt(0));
    });
    const args = [raw, '', "-n %s'\\", 'a\n\n', 'ü', '\udcff'.repeat(100_000)];
    const [file = '', ...rest] = toSpawnableArgs(['printf', '%s\\0', ...args]);

    const output = execFileSync(file, rest, { maxBuffer: 2 ** 20 });

    expect(output.equals(encodeRawText(args.map((arg) => `${arg}\0`).join('')))).toBe(true);
  });
});
