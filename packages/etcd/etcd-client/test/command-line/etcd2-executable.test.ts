import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { resolveProgram } from '../../src/command-line/etcd2-executable.js';
import { createTempDir } from '../support/fakes.js';

it("finds the store's executable next to etcdctl", () => {
  const binDir = createTempDir();
  writeFileSync(join(binDir, 'etcd2'), '');

  expect(resolveProgram('etcd2', binDir)).toEqual([join(binDir, 'etcd2')]);
});

it('runs etcd2.mjs with Node when "etcd2" is a directory', () => {
  const binDir = createTempDir();
  mkdirSync(join(binDir, 'etcd2'));
  writeFileSync(join(binDir, 'etcd2.mjs'), '');

  const command = [process.execPath, join(binDir, 'etcd2.mjs')];

  expect(resolveProgram('etcd2', binDir)).toEqual(command);
  expect(resolveProgram('etcd2', createTempDir(), binDir)).toEqual(command);
});

it('falls back to PATH if etcd2 is not found, and for other programs', () => {
  const binDir = createTempDir();
  writeFileSync(join(binDir, 'sh'), '');

  expect(resolveProgram('etcd2', binDir)).toEqual(['etcd2']);
  expect(resolveProgram('sh', binDir)).toEqual(['sh']);
});
