import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { explainDirError } from '../../../src/model/state/directory-errors.js';

const home = '/var/lib/corral';

function createFsError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: refused`), { code, path });
}

it.each([
  ['EACCES', '/var/lib/corral/clusters', 'E_FOLDER_UNFIT', 'CORRAL_HOME'],
  // If CORRAL_HOME does not exist yet, the error can name a parent directory.
  ['EROFS', '/var/lib', 'E_FOLDER_UNFIT', 'CORRAL_HOME'],
  ['ENOSPC', '/var/lib/corral/clusters/a/plan.json', 'E_DISK_LOW', 'CORRAL_HOME'],
  ['EACCES', join(tmpdir(), 'corral-a'), 'E_FOLDER_UNFIT', 'TMPDIR'],
])('maps %s on %s to %s and suggests setting %s', (code, path, expectedCode, variable) => {
  expect(explainDirError(createFsError(code, path), home)).toMatchObject({
    code: expectedCode,
    message: expect.stringContaining(`Set ${variable} to use another directory`) as string,
  });
});

it.each([
  createFsError('EACCES', '/etc/shadow'),
  createFsError('ENOENT', join(home, 'a')),
  new Error('x'),
  1,
])('returns the unrelated error %s unchanged', (error) =>
  expect(explainDirError(error, home)).toBe(error),
);
