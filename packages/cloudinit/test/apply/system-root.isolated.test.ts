// Tests the target with / as its root, as on a node. A temporary directory stands for /.
import { mkdirSync, statSync } from 'node:fs';
import type { UnitSetup } from '@corral/units';
import { beforeEach, expect, it, vi } from 'vitest';
import { coreosDir } from '../../src/apply/coreos-dir.js';
import { rootTarget } from '../../src/apply/root-target.js';
import { dumpTree, temporaryDir } from '../support/temporary-dir.js';

const fakeRoot = vi.hoisted(() => ({ path: '' }));

// Like chroot(2), make the functions of node:fs resolve absolute paths under `fakeRoot`.
vi.mock('node:fs', async (importOriginal) => {
  const fs = await importOriginal<Record<string, (...args: unknown[]) => unknown>>();
  const toHostPath = (arg: unknown): unknown =>
    typeof arg === 'string' && arg.startsWith('/') ? fakeRoot.path + arg : arg;
  const functions = Object.fromEntries(
    Object.entries(fs)
      .filter(([, value]) => typeof value === 'function')
      .map(([name, original]) => [
        name,
        vi.fn((...args: unknown[]) => original(...args.map(toHostPath))),
      ]),
  );
  return { ...fs, ...functions };
});

beforeEach(() => {
  const dir = temporaryDir();
  fakeRoot.path = dir.path;
  expect(() => statSync(dir.path), 'the real / must be hidden').toThrow('ENOENT');
  return () => {
    fakeRoot.path = '';
    dir[Symbol.dispose]();
  };
});

it('writes a file and its parent directories under the / of a CoreOS node', async () => {
  mkdirSync(coreosDir, { recursive: true });
  const file = { path: '/opt/app/a', bytes: Buffer.from('x'), mode: 0o644, owner: '' };

  await rootTarget({ root: '/' }).writeFile(file);

  expect(dumpTree('/')).toBe('== /opt/app/a 644\nx');
});

it('accepts the / of another machine only with a unit manager', () => {
  expect(() => rootTarget({ root: '/' })).toThrow('not a CoreOS node');
  expect(() => rootTarget({ root: '/', units: {} as UnitSetup })).not.toThrow();
});

it('accepts another directory on the file system of /', () => {
  expect(() => rootTarget({ root: '/image' })).not.toThrow();
});

it('accepts the root of another file system, which has the inode number of /', () => {
  const stats = statSync('/');
  stats.dev += 1;
  vi.mocked(statSync).mockReturnValueOnce(stats);

  expect(() => rootTarget({ root: '/mnt' })).not.toThrow();
});
