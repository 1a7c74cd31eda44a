import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { foundProgram } from '../../src/command-line/store-program.js';
import { newFolder } from '../support/fakes.js';

it("finds the store's executable next to etcdctl", () => {
  const binDir = newFolder();
  writeFileSync(join(binDir, 'etcd2'), '');

  expect(foundProgram('etcd2', binDir)).toEqual([join(binDir, 'etcd2')]);
});

it("uses the package's .mjs file when the command's name is taken by a directory", () => {
  const binDir = newFolder();
  mkdirSync(join(binDir, 'etcd2'));
  writeFileSync(join(binDir, 'etcd2.mjs'), '');

  const command = [process.execPath, join(binDir, 'etcd2.mjs')];

  expect(foundProgram('etcd2', binDir)).toEqual(command);
  expect(foundProgram('etcd2', newFolder(), binDir)).toEqual(command);
});

it('leaves the lookup to PATH for other programs, and when the store is not next to etcdctl', () => {
  const binDir = newFolder();
  writeFileSync(join(binDir, 'sh'), '');

  expect(foundProgram('etcd2', binDir)).toEqual(['etcd2']);
  expect(foundProgram('sh', binDir)).toEqual(['sh']);
});
