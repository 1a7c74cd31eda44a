// Tests reading the data directory of a member that may be running.
import { silentLogger } from '@corral/kit';
import { expect, it } from 'vitest';
import { readMember } from '../../src/disk/read-member.js';
import { entries, hard, texts } from '../support/entries.js';
import { MemoryDisk, systemError } from '../support/memory-disk.js';
import {
  create,
  dataDir,
  install,
  openNew,
  snapFolder,
  snapshot,
  snapshotText,
} from '../support/members.js';

it('returns the member’s full state without writing to its disk', async () => {
  const { disk, storage } = await openNew({ entries: entries(1, 3, 1), hardState: hard(1, 3) });
  await snapshot(storage, { index: 2, term: 1 }, 'state');
  const operationsBefore = disk.operations.length;
  let failures = 2;
  disk.interceptRead = (path) => {
    failures -= 1;
    if (failures >= 0) throw systemError('ENOENT', { kind: 'create', path });
  };

  const state = await readMember({ from: { dataDir }, fs: disk }, silentLogger);

  expect(snapshotText({ ...state, identity: { clusterId: '', memberId: '' } })).toBe('state');
  expect(texts(state.entries)).toEqual(texts(entries(1, 3, 1)));
  expect(state.hardState).toEqual(hard(1, 3));
  expect(disk.operations).toHaveLength(operationsBefore);
  await storage.close();
});

it.each([
  ['ENOENT', 'it contains no member'],
  ['EACCES', 'it is not readable'],
])('explains %s as "%s"', async (errno, reason) => {
  const { disk } = await openNew();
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
  await create(disk, { entries: entries(1, 2, 1) }, { walDir: '/logs' });

  const state = await readMember({ from: { dataDir, walDir: '/logs' }, fs: disk }, silentLogger);

  expect(texts(state.entries)).toEqual(texts(entries(1, 2, 1)));
});

it('falls back to the previous snapshot without renaming the corrupt one', async () => {
  const { disk, storage } = await openNew({ entries: entries(1, 3, 1), hardState: hard(1, 3) });
  await snapshot(storage, { index: 2, term: 1 }, 'two');
  await snapshot(storage, { index: 3, term: 1 }, 'three');
  const names = await disk.list(snapFolder);
  disk.bytes(`${snapFolder}/${names.at(-1) ?? ''}`).fill(0, 20);

  const state = await readMember({ from: { dataDir }, fs: disk }, silentLogger);

  expect(state.snapshot?.meta.index).toBe(2);
  expect(await disk.list(snapFolder)).toEqual(names);
});

it('rejects a log that continues from a missing snapshot', async () => {
  const { disk, storage } = await openNew();
  await install(storage, { index: 7, term: 1 }, 'state');
  const readState = (): ReturnType<typeof readMember> =>
    readMember({ from: { dataDir }, fs: disk }, silentLogger);
  expect((await readState()).snapshot?.meta.index).toBe(7);

  for (const name of await disk.list(snapFolder)) await disk.remove(`${snapFolder}/${name}`);

  await expect(readState()).rejects.toMatchObject({ code: 'E_SNAPSHOT_MISSING' });
  await expect(readState()).rejects.toThrow('starts at entry 8 and no valid snapshot');
});
