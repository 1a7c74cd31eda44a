// Tests a race between two restores into one directory. The other restore starts writing while this
// one is still reading the snapshot. Also tests the cleanup after a failed restore.
import { existsSync, mkdirSync, promises, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { expect, it, vi } from 'vitest';
import { V3Machine } from '../../src/api/v3/machine/v3-machine.js';
import { inUseError } from '../../src/disk/errors.js';
import type { acquireDataDirLock } from '../../src/disk/acquire-data-dir.js';
import type * as InitialData from '../../src/etcd-data/initial-data.js';
import { restoreSnapshot } from '../../src/etcd-data/restore.js';
import { EtcdV2State } from '../../src/etcd-data/state.js';
import { replaceBuiltin } from '../support/replace-builtin.js';
import { createTestDir } from '../support/test-dir.js';

const otherRestore = vi.hoisted(() => ({ file: '', isRunning: false }));

vi.mock('../../src/etcd-data/initial-data.js', async (importOriginal) => ({
  ...(await importOriginal<typeof InitialData>()),
  readInitialData: (() => {
    const { store, members } = new EtcdV2State();
    const v3 = new V3Machine({ clock: new ManualClock(), defer: () => undefined });
    return Promise.resolve({ index: 0, store, members, v3, origin: 'etcd' });
  }) satisfies typeof InitialData.readInitialData,
}));

vi.mock('../../src/disk/acquire-data-dir.js', () => ({
  acquireDataDirLock: (({ dataDir }) => {
    const file = join(dataDir, otherRestore.file);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, 'theirs');
    if (otherRestore.isRunning) return Promise.reject(inUseError(dataDir, 'process 7', 7));
    return Promise.resolve({ assertHeld: () => undefined, release: () => undefined });
  }) satisfies typeof acquireDataDirLock,
}));

it.each([
  ['is still running', { file: 'member.tmp/snap/first', isRunning: true }, 'in use by process 7'],
  ['has finished', { file: 'member/snap/first', isRunning: false }, 'exists. Use --data-dir'],
])(
  'does not touch the files of a concurrent restore that %s',
  async (_scenario, otherState, message) => {
    const dataDir = join(createTestDir(), 'a');
    Object.assign(otherRestore, otherState);

    await expect(restore(dataDir)).rejects.toThrow(message);
    expect(readFileSync(join(dataDir, otherState.file), 'utf8')).toBe('theirs');
  },
);

it('removes only the directories that it created after a failure', async () => {
  const dir = createTestDir();
  Object.assign(otherRestore, { file: 'lock', isRunning: false });
  mkdirSync(join(dir, 'mine/notes'), { recursive: true });
  replaceBuiltin(promises, 'rename', () => () => Promise.reject(new Error('EIO')));

  // Until "new" exists, this path to "mine" seems to be missing.
  await expect(restore(join(dir, 'a'), `${dir}/new/../mine`)).rejects.toThrow('EIO');

  expect(existsSync(join(dir, 'mine/notes'))).toBe(true);
  expect(existsSync(join(dir, 'a'))).toBe(false);
});

function restore(dataDir: string, walDir?: string): Promise<unknown> {
  const path = join(dirname(dataDir), 'snapshot.db');
  writeFileSync(path, '');
  const initialAdvertisePeerUrls = ['http://127.0.0.1:2380'];
  const initialCluster = new Map([['a', initialAdvertisePeerUrls]]);
  const memberConfig = { name: 'a', dataDir, walDir, initialAdvertisePeerUrls };
  return restoreSnapshot({
    path,
    skipsHash: true,
    pid: 1,
    config: { ...memberConfig, initialCluster, initialClusterToken: 't' },
    clock: new ManualClock(),
    logger: new RecordingLog(),
  });
}
