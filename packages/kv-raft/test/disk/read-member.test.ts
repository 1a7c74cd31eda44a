// Tests reading the data directory of a member that may be running.
import { silentLogger } from '@corral/kit';
import { expect, it } from 'vitest';
import { readMember } from '../../src/disk/read-member.js';
import { entries, makeHardState, formatEntries } from '../support/disk/entries.js';
import { MemoryDisk, systemError } from '../support/disk/memory-disk.js';
import {
  createStorage,
  dataDir,
  installSnapshot,
  openNewStorage,
  snapDir,
  saveSnapshot,
  snapshotText,
} from '../support/disk/storage-helpers.js';

it('returns the member’s full state without writing to its disk', async () => {
  const { disk, storage } = await openNewStorage({
    entries: entries(1, 3, 1),
    hardState: makeHardState(1, 3),
  });
  await saveSnapshot(storage, { index: 2, term: 1 }, 'state');
  const operationsBefore = disk.operations.length;
  let failures = 2;
  disk.interceptRead = (path) => {
    failures -= 1;
    if (failures >= 0) throw systemError('ENOENT', { kind: 'create', path });
  };

  const state = await readMember({ from: { dataDir }, fs: disk }, silentLogger);

  expect(snapshotText({ ...state, identity: { clusterId: '', memberId: '' } })).toBe('state');
  expect(formatEntries(state.entries)).toEqual(formatEntries(entries(1, 3, 1)));
  expect(state.hardState).toEqual(makeHardState(1, 3));
  expect(disk.operations).toHaveLength(operationsBefore);
  await storage.close();
});

it.each([
  ['ENOENT', 'it contains no member'],
  ['EACCES', 'it is not readable'],
])('reports a read error of %s as "%s"', async (errno, reason) => {
  const { disk } = await openNewStorage();
  let failures = 3;
  disk.interceptRead = (path) => {
    failures -= 1;
    if (failures >= 0) throw systemError(errno, { kind: 'create', path });
  };

  await expect(readMember({ from: { dataDir }, fs: disk }, silentLogger)).rejects.toThrow(
    `cannot back up ${dataDir}: ${reason} (${errno}`,
  );
});

it('reads the log from a separate WAL directory', async () => {
  const disk = new MemoryDisk();
  await createStorage(disk, { entries: entries(1, 2, 1) }, { walDir: '/logs' });

  const state = await readMember({ from: { dataDir, walDir: '/logs' }, fs: disk }, silentLogger);

  expect(formatEntries(state.entries)).toEqual(formatEntries(entries(1, 2, 1)));
});

it('falls back to the previous snapshot without renaming the corrupt one', async () => {
  const { disk, storage } = await openNewStorage({
    entries: entries(1, 3, 1),
    hardState: makeHardState(1, 3),
  });
  await saveSnapshot(storage, { index: 2, term: 1 }, 'two');
  await saveSnapshot(storage, { index: 3, term: 1 }, 'three');
  const names = await disk.list(snapDir);
  disk.bytes(`${snapDir}/${names.at(-1) ?? ''}`).fill(0, 20);

  const state = await readMember({ from: { dataDir }, fs: disk }, silentLogger);

  expect(state.snapshot?.meta.index).toBe(2);
  expect(await disk.list(snapDir)).toEqual(names);
});

it('rejects a log that continues from a missing snapshot', async () => {
  const { disk, storage } = await openNewStorage();
  await installSnapshot(storage, { index: 7, term: 1 }, 'state');
  const readState = (): ReturnType<typeof readMember> =>
    readMember({ from: { dataDir }, fs: disk }, silentLogger);
  expect((await readState()).snapshot?.meta.index).toBe(7);

  for (const name of await disk.list(snapDir)) await disk.remove(`${snapDir}/${name}`);

  await expect(readState()).rejects.toMatchObject({ code: 'E_SNAPSHOT_MISSING' });
  await expect(readState()).rejects.toThrow('starts at entry 8 and no valid snapshot');
});
