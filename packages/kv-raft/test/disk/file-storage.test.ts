// Tests which snapshots `FileStorage` retains, and the events that it reports.
import { ManualClock } from '@corral/kit/testing';
import { expect, it, vi } from 'vitest';
import { openMember } from '../../src/disk/data-dir.js';
import { parseSnapshotName } from '../../src/disk/snapshot-file.js';
import { entries, entry, makeHardState } from '../support/disk/entries.js';
import { MemoryDisk } from '../support/disk/memory-disk.js';
import {
  createStorage,
  openStorage,
  openNewStorage,
  dataDirOptions,
  save,
  snapDir,
  saveSnapshot,
  walDir,
} from '../support/disk/storage-helpers.js';

it.each([
  ['all', 0, [2, 4, 6, 7, 8, 9]],
  ['at least two', 1, [6, 8, 9]],
  ['three', 3, [4, 6, 8, 9]],
])('retains %s committed snapshots when purging', async (_, maxSnapshots, expectedIndexes) => {
  const { disk, storage } = await openNewStorage({}, { maxSnapshots });
  await save(storage, [entries(1, 10, 1)], makeHardState(1, 10));
  for (const index of [2, 4, 6]) await saveSnapshot(storage, { index, term: 1 }, 'state');
  await disk.makeDirectory(`${snapDir}/2.snap.broken`);
  // Write two snapshots without committing them, as if received from the leader. Snapshot 8 below
  // makes 7 obsolete, while 9 may still be installed.
  for (const index of [7, 9]) {
    await (await storage.createSnapshot({ index, term: 1, voters: ['a1'] })).finish();
  }

  await saveSnapshot(storage, { index: 8, term: 1 }, 'state');

  const names = await disk.list(snapDir);
  expect(names.flatMap((name) => parseSnapshotName(name)?.index ?? []).sort()).toEqual(
    expectedIndexes,
  );
});

it('notifies a late listener of an earlier full disk or write failure', async () => {
  const disk = new MemoryDisk();
  await createStorage(disk);
  const clock = new ManualClock();
  const { storage } = await openStorage(disk, { clock });
  disk.failWith('ENOSPC', ({ kind, path }) => kind === 'write' && path.endsWith('next.tmp'));
  await clock.advance(1_000);
  const onSpace = vi.fn<(state: string) => void>();
  storage.onSpace(onSpace);
  disk.failWith('EIO', ({ kind }) => kind === 'write');
  await expect(save(storage, [entries(1, 1, 1)], makeHardState(1))).rejects.toThrow('EIO');
  const onFailure = vi.fn<(error: unknown) => void>();
  storage.onFailure(onFailure);

  expect(onSpace.mock.calls).toEqual([['full']]);
  expect(onFailure.mock.calls).toEqual([[expect.objectContaining({ code: 'E_STORAGE_FAILED' })]]);
});

it('does not recreate the reserve file until there is space again', async () => {
  const disk = new MemoryDisk();
  await createStorage(disk);
  const clock = new ManualClock();
  const { storage } = await openStorage(disk, { clock });
  await clock.advance(1_000);
  const reservePath = '/data/member/reserve';
  expect(disk.has(reservePath)).toBe(true);
  await disk.remove(reservePath);

  storage.reportSpace('full');
  await clock.advance(2_000);
  expect(disk.has(reservePath)).toBe(false);

  storage.reportSpace('ok');
  await storage.close();
  expect(disk.has(reservePath), 'recreated before close resolves').toBe(true);
});

it('retains the last five segments even if snapshots cover them', async () => {
  const { disk, storage } = await openNewStorage();
  for (let index = 1; index <= 9; index += 1) {
    await save(storage, [[entry(index, 1, 'x'.repeat(3_000))]], makeHardState(1, index));
  }

  for (const index of [8, 9]) await saveSnapshot(storage, { index, term: 1 }, 'state');

  expect((await disk.list(walDir)).filter((name) => name.endsWith('.wal'))).toHaveLength(5);
});

it('closes its files before unlocking the data directory, and leaves no timers', async () => {
  const disk = new MemoryDisk();
  await createStorage(disk);
  const previous = await openStorage(disk);
  await save(previous.storage, [entries(1, 1, 1)], makeHardState(1));
  await saveSnapshot(previous.storage, { index: 1, term: 1 }, 'state');
  await previous.storage.close();
  const clock = new ManualClock();
  const openFilesAtRelease: number[] = [];
  const release = (): void => void openFilesAtRelease.push(disk.openFiles.size);
  const { storage } = await openMember(dataDirOptions(disk, { clock }), release);
  await clock.advance(1_000);

  await storage.close();

  expect(openFilesAtRelease).toEqual([0]);
  expect(clock.pendingTimers).toBe(0);
});

it('allows two concurrent writers for the same snapshot', async () => {
  const { disk, storage } = await openNewStorage();
  const meta = { index: 1, term: 1, voters: ['a1'] };
  const writers = [await storage.createSnapshot(meta), await storage.createSnapshot(meta)];

  for (const writer of writers) await writer.finish();

  expect(await disk.list(snapDir)).toHaveLength(1);
});
