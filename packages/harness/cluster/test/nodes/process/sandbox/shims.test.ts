import { closeSync, openSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { writePrograms } from '../../../../src/nodes/process/sandbox/shims.js';
import { createTempDir } from '../../../support/temp-dir.js';

it('replaces a shim program atomically, so a running copy stays intact', () => {
  const dir = createTempDir();
  const path = join(dir, 'a');
  writePrograms(dir, { a: 'old' });
  const fd = openSync(path, 'r');

  writePrograms(dir, { a: 'new' });
  const oldContents = readFileSync(fd, 'utf8');
  closeSync(fd);

  expect([oldContents, readFileSync(path, 'utf8')]).toEqual(['old', 'new']);
  expect(statSync(path).mode & 0o777).toBe(0o755);
  expect(readdirSync(dir)).toEqual(['a']);
});
