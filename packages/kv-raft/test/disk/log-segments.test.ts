// Tests WAL segments: what each one starts with, and when it can be purged.
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { parseSegmentName } from '../../src/disk/segment.js';
import { entries, entry, makeHardState } from '../support/disk/entries.js';
import { MemoryDisk } from '../support/disk/memory-disk.js';
import {
  createStorage,
  installSnapshot,
  openStorage,
  openNewStorage,
  save,
  snapDir,
  saveSnapshot,
  snapshotText,
  walDir,
} from '../support/disk/storage-helpers.js';
import { lastSegment, findRecords, maxTextBytes, listSegments } from '../support/disk/segments.js';

const lowRetention = { maxWals: 1, maxSnapshots: 2 };

describe('WAL segments', () => {
  it('rolls over to new segments and recovers entries from all of them', async () => {
    const { disk, storage } = await openNewStorage();

    for (let i = 1; i <= 40; i += 1)
      await save(storage, [[entry(i, 1, 'x'.repeat(500))]], makeHardState(1));
    await storage.close();

    const { recovered } = await openStorage(disk);
    expect((await listSegments(disk)).length).toBeGreaterThan(4);
    expect(recovered.entries.map(({ index }) => index)).toEqual(
      entries(1, 40, 1).map((logEntry) => logEntry.index),
    );
    // Only zeros followed the last record, so no torn tail was copied to a .broken file.
    const otherFiles = (await disk.list(walDir)).filter((name) => !name.endsWith('.wal'));
    expect(otherFiles, 'only the preallocated next segment').toEqual(['next.tmp']);
    expect(disk.bytes(`${walDir}/${await lastSegment(disk)}`)).toHaveLength(4096);
  });

  it('purges the copy of a torn tail together with its segment', async () => {
    const { disk, storage } = await openNewStorage({}, lowRetention);
    const copyLastSegment = async (): Promise<string> => {
      const name = await lastSegment(disk);
      await disk.copy(`${walDir}/${name}`, `${walDir}/${name}.broken`);
      return `${name}.broken`;
    };
    await copyLastSegment();
    for (let i = 1; i <= 40; i += 1)
      await save(storage, [[entry(i, 1, 'x'.repeat(500))]], makeHardState(1, i));
    const newerCopy = await copyLastSegment();

    for (const index of [30, 35]) await saveSnapshot(storage, { index, term: 1 }, 'state');

    const copies = (await disk.list(walDir)).filter((name) => name.endsWith('.broken'));
    expect(copies).toEqual([newerCopy]);
  });

  it('accepts a batch that is larger than a segment', async () => {
    const { disk, storage } = await openNewStorage();

    await save(storage, [[entry(1, 1, 'small')]], makeHardState(1));
    await save(storage, [[entry(2, 1, 'y'.repeat(10_000))]], makeHardState(1));
    await save(storage, [[entry(3, 1, 'small again')]], makeHardState(1));
    await storage.close();

    const { recovered } = await openStorage(disk);
    expect(recovered.entries.map(({ data }) => data.length)).toEqual([5, 10_000, 11]);
  });

  it('names each segment by its first index, even after a restart or an installed snapshot', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk, { entries: entries(1, 3, 1), hardState: makeHardState(1, 3) });
    const { storage } = await openStorage(disk);

    await save(storage, [[entry(4, 1, 'x'.repeat(4000))]]);
    await installSnapshot(storage, { index: 40, term: 1 }, 'of the leader');
    await save(storage, [[entry(41, 1, 'x'.repeat(4000))]]);

    const firstIndexes = (await listSegments(disk)).map(
      (name) => parseSegmentName(name)?.firstIndex,
    );
    expect(firstIndexes).toEqual([1, 4, 5, 41]);
  });

  it.each([
    ['local', 10, saveSnapshot],
    ['received', 20, installSnapshot],
  ])(
    'repeats the vote and a %s snapshot’s marker in a new segment, so older ones can be purged',
    async (_, index, takeSnapshot) => {
      const disk = new MemoryDisk();
      await createStorage(disk);
      const first = await openStorage(disk, lowRetention);
      await save(first.storage, [entries(1, 10, 3)], makeHardState(3, 10, 'b2'));
      await first.storage.close();
      const { storage } = await openStorage(disk, lowRetention);
      await takeSnapshot(storage, { index, term: 3 }, 'the one before');
      await save(storage, []);
      await save(storage, [[entry(index + 1, 3, 'y'.repeat(3_500))]]);

      await saveSnapshot(storage, { index: index + 1, term: 3 }, 'newest');
      await storage.close();

      expect(await listSegments(disk)).toHaveLength(1);
      const hex = (index + 1).toString(16).padStart(16, '0');
      await disk.remove(`${snapDir}/0000000000000003-${hex}.snap`);
      const { recovered } = await openStorage(disk, lowRetention);
      expect(snapshotText(recovered)).toBe('the one before');
      expect(recovered.hardState).toEqual(makeHardState(3, index, 'b2'));
      expect(recovered.entries.map((logEntry) => logEntry.index)).toEqual([index + 1]);
    },
  );

  it.each([
    ['keeps a segment that has entries after the second-newest snapshot', 1, -2, 0],
    ['purges a segment that the second-newest snapshot fully covers', 1, -1, 1],
    ['keeps maxWals segments even if snapshots cover them', 9, 20, 1],
    ['keeps all segments if maxWals is 0', 0, 20, 0],
  ])('%s', async (_, maxWals, indexOffset, purgedCount) => {
    const { disk, storage } = await openNewStorage({}, { maxWals });
    for (let i = 1; i <= 60; i += 1)
      await save(storage, [[entry(i, 1, 'x'.repeat(500))]], makeHardState(1));
    const names = await listSegments(disk);
    expect(names).toHaveLength(10);
    const secondSegmentIndex = parseSegmentName(names[1] ?? '')?.firstIndex ?? 0;

    await saveSnapshot(
      storage,
      { index: secondSegmentIndex + indexOffset, term: 1 },
      'second newest',
    );
    await saveSnapshot(storage, { index: 60, term: 1 }, 'newest');

    expect(await listSegments(disk)).toEqual(names.slice(purgedCount));
  });

  it.each([
    ['first', 1],
    ['second', 4000],
  ])(
    'rolls over when the %s segment is one byte too small for a record',
    async (_, firstEntryBytes) => {
      const { disk, storage } = await openNewStorage({}, { segmentBytes: 8192 });
      await save(storage, [[entry(1, 1, 'x'.repeat(firstEntryBytes))]], makeHardState(1));
      await save(storage, [[entry(2, 1, '')]], makeHardState(1));
      const name = await lastSegment(disk);

      await save(
        storage,
        [[entry(3, 1, 'x'.repeat(maxTextBytes(disk, name) + 1))]],
        makeHardState(1),
      );

      expect(await lastSegment(disk)).not.toBe(name);
    },
  );

  it('skips the shutdown record if the segment is full, and leaves no file open', async () => {
    const { disk, storage } = await openNewStorage();
    await save(storage, [[entry(1, 1, 'x'.repeat(4000))]], makeHardState(1));
    const { end = 0, path = '' } =
      findRecords(disk, (await listSegments(disk)).at(-1) ?? '').at(-1) ?? {};
    const { length } = disk.bytes(path);
    expect(end).toBeGreaterThan(length - 30);

    await storage.close();

    expect(await listSegments(disk)).toHaveLength(2);
    expect(disk.bytes(path)).toHaveLength(length);
    expect(disk.openFiles.size).toBe(0);
  });

  it('fails if a new segment cannot be renamed into place', async () => {
    const { disk, storage } = await openNewStorage();
    disk.failWith('EIO', ({ kind }) => kind === 'rename');

    await expect(
      save(storage, [[entry(1, 1, 'x'.repeat(4000))]], makeHardState(1)),
    ).rejects.toThrow('EIO');

    expect(disk.operations.at(-1)?.kind).toBe('rename');
    await storage.close();
    expect(disk.openFiles.size).toBe(0);
  });
});

describe('a new segment on a full disk', () => {
  const kibibyte = 1024;

  /** Makes writes to the next segment fail with ENOSPC beyond `freeBytes`. */
  function limitSegmentSpace(disk: MemoryDisk, freeBytes: number): void {
    let written = 0;
    disk.failWith('ENOSPC', ({ kind, path, bytes = 0 }) => {
      if (kind === 'create') written = 0;
      if (kind !== 'write' || !path.endsWith('next.tmp')) return false;
      written += bytes;
      return written > freeBytes;
    });
  }

  const largeBatch = [[entry(1, 1, 'x'.repeat(8 * kibibyte))]];

  it.each([
    [900, 512],
    [300, 256],
    [80, 64],
  ])('with %i KiB free, is created with a reduced size of %i KiB', async (freeKib, expectedKib) => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    const overrides = { segmentBytes: 1024 * kibibyte, reserveBytes: 512 * kibibyte };
    const { storage } = await openStorage(disk, overrides);
    limitSegmentSpace(disk, freeKib * kibibyte);

    await save(storage, largeBatch, makeHardState(1));

    expect(disk.bytes(`${walDir}/${await lastSegment(disk)}`)).toHaveLength(expectedKib * kibibyte);
  });

  it.each([
    ['less than 64 KiB is free', 512],
    ['the reserve is disabled', 0],
  ])('waits until there is space for a full-size segment if %s', async (_scenario, reserveKib) => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    const clock = new ManualClock();
    const overrides = { segmentBytes: 1024 * kibibyte, reserveBytes: reserveKib * kibibyte, clock };
    const { storage } = await openStorage(disk, overrides);
    limitSegmentSpace(disk, 50 * kibibyte);
    const savePromise = save(storage, largeBatch, makeHardState(1));
    await clock.advance(1_000);
    expect(await listSegments(disk)).toHaveLength(1);

    disk.intercept = () => undefined;
    await clock.advance(1_000);
    await savePromise;

    expect(disk.bytes(`${walDir}/${await lastSegment(disk)}`)).toHaveLength(1024 * kibibyte);
  });
});
