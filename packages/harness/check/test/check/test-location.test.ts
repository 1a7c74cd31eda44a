// Tests the names of the results directories of vitest tests, and the commands that repeat them.
import { basename, resolve } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { locateTestResults, readSeed, seed } from '../../src/check/test-location.js';
import type { Task } from '../../src/check/test-location.js';

const testPath = resolve('test/my db.test.ts');

describe('locateTestResults', () => {
  it('names the file, the suites and the test, and repeats them with the same settings', () => {
    vi.stubEnv('CORRAL_RUNTIME', 'docker');
    vi.stubEnv('CORRAL_REPLACE', 'proxy=a b');
    vi.stubEnv('CORRAL_API', 'v3');
    const { dir, reproduceCommand } = locateTestResults(testPath, {
      name: 'fails (a.b)\t',
      suite: { name: 'db' },
    });

    expect(dir).toBe('test-results/test-my-db.test.ts/db-fails-a.b-');
    expect(reproduceCommand).toBe(
      `CORRAL_RUNTIME=docker CORRAL_REPLACE='proxy=a b' CORRAL_API=v3 CORRAL_SEED=${seed} npx vitest run 'test/my db.test.ts' ` +
        String.raw`-t '^db (> )?fails \(a\.b\)\x09$'`,
    );
  });

  it('repeats the whole file outside of a test', () => {
    const { dir, reproduceCommand } = locateTestResults(testPath, undefined);

    expect(dir).toBe('test-results/test-my-db.test.ts/test');
    expect(reproduceCommand).toMatch(/ 'test\/my db.test.ts'$/);
  });

  it('gives each test of a file its own directory', () => {
    const long = 'x'.repeat(80);
    const file = { tasks: [] as Task[] };
    const tests = ['a b', 'other', 'a-b', 'A b', '..', '', long, `${long}1`, `${long}2`].map(
      (name) => ({ name, file }),
    );
    file.tasks.push({ name: 'a b', tasks: tests });

    const names = tests.map((test) => basename(locateTestResults(testPath, test).dir));

    expect(names.slice(0, 7)).toEqual(['a-b', 'other', 'a-b+2', 'A-b+3', 'test', 'test+2', long]);
    expect(names[7]).toMatch(/^x{80}-[\da-f]{6}$/);
    expect(names[8]).toMatch(/^x{80}-[\da-f]{6}$/);
    expect(names[7]).not.toBe(names[8]);
  });
});

describe('readSeed', () => {
  it('accepts a non-negative integer, and otherwise picks one at random', () => {
    expect(['0', '123'].map((text) => readSeed(text))).toEqual([0, 123]);
    expect(new Set([readSeed(), readSeed(''), readSeed('')]).size).toBeGreaterThan(1);
  });

  it.for(['-1', '1.5', 'x1', '1'.repeat(16)])('rejects %s', (text) => {
    expect(() => readSeed(text)).toThrow(`CORRAL_SEED=${text}: expected a non-negative integer`);
  });
});
