// Tests writing the shim programs that a node's scripts use.
import { closeSync, openSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { writePrograms } from '../../../src/nodes/process/inside/programs.js';
import { temporaryFolder } from '../../support/folder.js';

it('replaces a program atomically, so a running copy stays intact', () => {
  const folder = temporaryFolder();
  const path = join(folder, 'a');
  writePrograms(folder, { a: 'old' });
  const file = openSync(path, 'r');

  writePrograms(folder, { a: 'new' });
  const seen = readFileSync(file, 'utf8');
  closeSync(file);

  expect([seen, readFileSync(path, 'utf8')]).toEqual(['old', 'new']);
  expect(statSync(path).mode & 0o777).toBe(0o755);
  expect(readdirSync(folder)).toEqual(['a']);
});
