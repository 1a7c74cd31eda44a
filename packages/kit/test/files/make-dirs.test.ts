// Tests the creation of a directory with its parents.
import { existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { makeDirs } from '../../src/files/make-dirs.js';

function createTempDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-dirs-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  return dir;
}

it('creates the missing directories with the mode, and returns the first', () => {
  const first = join(createTempDir(), 'a');
  const last = join(first, 'b/c');

  expect([makeDirs(last, 0o700), makeDirs(last)]).toEqual([first, undefined]);
  expect([first, last].map((dir) => statSync(dir).mode & 0o777)).toEqual([0o700, 0o700]);
});

it.each([
  ['file', 'EEXIST'],
  ['file/a/b', 'ENOTDIR'],
])('rejects the path %s with %s', (path, code) => {
  const dir = createTempDir();
  writeFileSync(join(dir, 'file'), '');

  expect(() => makeDirs(join(dir, path))).toThrow(code);
});

it('throws if an existing directory reports ENOENT for new entries', ({ skip }) => {
  skip(!existsSync('/proc/self'), 'this system has no /proc');

  expect(() => makeDirs('/proc/self/a/b')).toThrow("mkdir '/proc/self/a'");
});
