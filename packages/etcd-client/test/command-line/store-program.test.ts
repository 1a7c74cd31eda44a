import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { foundProgram } from '../../src/command-line/store-program.js';
import { newFolder } from '../support/fakes.js';

it("finds the store's executable next to etcdctl", () => {
  const installed = newFolder();
  writeFileSync(join(installed, 'etcd2'), '');

  expect(foundProgram('etcd2', installed)).toEqual([join(installed, 'etcd2')]);
});

it("uses the package's .mjs file when the command's name is taken by a directory", () => {
  const programs = newFolder();
  mkdirSync(join(programs, 'etcd2'));
  writeFileSync(join(programs, 'etcd2.mjs'), '');

  const words = [process.execPath, join(programs, 'etcd2.mjs')];

  expect(foundProgram('etcd2', programs)).toEqual(words);
  expect(foundProgram('etcd2', newFolder(), programs)).toEqual(words);
});

it('leaves the lookup to PATH for other programs, and when the store is not next to etcdctl', () => {
  const programs = newFolder();
  writeFileSync(join(programs, 'sh'), '');

  expect(foundProgram('etcd2', programs)).toEqual(['etcd2']);
  expect(foundProgram('sh', programs)).toEqual(['sh']);
});
