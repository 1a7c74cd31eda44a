// Tests which temporary directories count as abandoned by Corral.
import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { listAbandonedTempDirs, makeTempDir } from '../../src/files/temporary.js';

const abandonedName = `corral-work.${spawnSync('true').pid}.aB3xY9`;

function createParent(): string {
  const parent = mkdtempSync(join(tmpdir(), 'corral-parent-'));
  onTestFinished(() => rmSync(parent, { recursive: true, force: true }));
  return parent;
}

it('lists a directory from `makeTempDir` once its creator has exited, whatever it contains', () => {
  const parent = createParent();
  const dir = makeTempDir(parent);
  mkdirSync(join(dir, 'notes'));
  expect(listAbandonedTempDirs({ TMPDIR: parent })).toEqual([]);

  renameSync(dir, join(parent, abandonedName));

  expect(listAbandonedTempDirs({ TMPDIR: parent })).toEqual([join(parent, abandonedName)]);
});

it.each([
  ['a test run', 0o1777, ['anything'], true],
  ['the user', 0o700, ['notes'], false],
  ['the user, with a name that Corral uses too', 0o755, ['root'], false],
])('without a marker, recognizes the directory of %s', (_creator, mode, names, isListed) => {
  const parent = createParent();
  const dir = join(parent, abandonedName);
  for (const name of ['', ...names]) mkdirSync(join(dir, name));
  chmodSync(dir, mode);

  expect(listAbandonedTempDirs({ TMPDIR: parent })).toEqual(isListed ? [dir] : []);
});
