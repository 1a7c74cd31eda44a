import { spawnSync } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, rmdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { normalizeSpawnError } from '../../src/machine/spawn-error.js';

/** Fails to spawn `program` with a PATH whose first directory cannot be searched. */
function failToSpawn(program: string): Error {
  const cwd = mkdtempSync(join(tmpdir(), 'corral-path-'));
  const locked = join(cwd, 'locked');
  onTestFinished(() => {
    rmdirSync(locked);
    rmSync(cwd, { recursive: true });
  });
  chmodSync(cwd, 0o755);
  mkdirSync(locked, { mode: 0 });
  writeFileSync(join(cwd, 'not-executable'), '');
  const options = { cwd, env: { PATH: `${locked}:.` } };
  // Root may search any directory.
  const user = process.getuid?.() === 0 ? { uid: 65_534 } : {};
  const { error } = spawnSync(program, [], { ...options, ...user });
  expect(error).toMatchObject({ code: 'EACCES' });
  return normalizeSpawnError(error!, options);
}

it('reports a missing program as ENOENT although a directory on PATH cannot be searched', () => {
  expect(failToSpawn('absent')).toMatchObject({ code: 'ENOENT', message: 'spawn absent ENOENT' });
});

it.each(['not-executable', './locked/program'])('keeps EACCES for %s', (program) => {
  expect(failToSpawn(program)).toMatchObject({ code: 'EACCES' });
});
