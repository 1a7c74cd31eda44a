// Tests writing a file that cannot be replaced or given away, as in an unprivileged container.
import { chownSync, renameSync, writeFileSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { rootTarget } from '../../src/apply/root-target.js';
import { dumpTree, temporaryDir, writeFileIn } from '../support/temporary-dir.js';

vi.mock('node:fs', async (importOriginal) => {
  const failWith = (code: string) => (): never => {
    throw Object.assign(new Error(code), { code });
  };
  const fs = await importOriginal<{ writeFileSync: typeof writeFileSync }>();
  return {
    ...fs,
    writeFileSync: vi.fn(fs.writeFileSync),
    renameSync: vi.fn(failWith('EBUSY')),
    chownSync: vi.fn(failWith('EPERM')),
  };
});

const file = { path: '/hosts', bytes: Buffer.from('new'), mode: 0o640, owner: '' };

it('overwrites a bind-mounted file in place', async () => {
  using dir = temporaryDir();
  writeFileIn(dir.path, 'hosts', 'old and longer');

  await rootTarget({ root: dir.path }).writeFile(file);

  expect(dumpTree(dir.path)).toBe('== /hosts 640\nnew');
});

it('keeps the old file if the rename fails for another reason', () => {
  using dir = temporaryDir();
  writeFileIn(dir.path, 'hosts', 'old');
  vi.mocked(renameSync).mockImplementationOnce(() => {
    throw new Error('EIO');
  });

  expect(() => rootTarget({ root: dir.path }).writeFile(file)).toThrow('EIO');
  expect(dumpTree(dir.path)).toBe('== /hosts 644\nold');
});

it('does not try to give a file away if the owner names only a group', async () => {
  using dir = temporaryDir();

  await rootTarget({ root: dir.path }).writeFile({ ...file, owner: ':docker' });

  expect(chownSync).toHaveBeenLastCalledWith(expect.any(String), process.getuid?.(), 233);
});

it('reports an owner that it may not set', async () => {
  using dir = temporaryDir();

  const { problem } = await rootTarget({ root: dir.path }).writeFile({ ...file, owner: 'core' });

  expect(problem).toBe('owner core cannot be set: EPERM');
});

it('reports why it cannot create a file', () => {
  using dir = temporaryDir();
  vi.mocked(writeFileSync).mockImplementationOnce(() => {
    throw new Error('EROFS');
  });

  expect(() => rootTarget({ root: dir.path }).writeFile(file)).toThrow(
    'writing /hosts failed: EROFS',
  );
});
