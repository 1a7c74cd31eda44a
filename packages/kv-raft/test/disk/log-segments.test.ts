// Tests WAL segments: what each one starts with, and when it can be purged.
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { parseSegmentName } from '../../src/disk/segment.js';
import { entries, entry, hard } from '../support/entries.js';
import { MemoryDisk } from '../support/memory-disk.js';
import {
  create,
  install,
  open,
  openNew,
  save,
  snapFolder,
  snapshot,
  snapshotText,
  walFolder,
} from '../support/members.js';
import { lastIn, recordsIn, roomIn, segments } from '../support/segments.js';

const lowRetention = { maxWals: 1, maxSnapshots: 2 };

describe('WAL segments', () => {
  it('rolls over to new segments and recovers entries from all of them', async () => {
    const { disk, storage } = await openNew();

    for (let i = 1; i <= 40; i += 1) await save(storage, [[entry(i, 1, 'x'.repeat(500))]], hard(1));
    await storage.close();

    const { recovered } = await open(disk);
    expect((await segments(disk)).length).toBeGreaterThan(4);
    expect(recovered.entries.map(({ index }) => index)).toEqual(
      entries(1, 40, 1).map((logEntry) => logEntry.index),
    );
    // Only zeros followed the last record, so no torn tail was copied to a .broken file.
    const otherFiles = (await disk.list(walFolder)).filter((name) => !name.endsWith('.wal'));
    expect(otherFiles, 'only the preallocated next segment').toEqual(['next.tmp']);
    expect(disk.bytes(`${walFolder}/${await lastIn(disk)}`)).toHaveLength(4096);
  });

  it('accepts a batch that is larger than a segment', async () => {
    const { disk, storage } = await openNew();

    await save(storage, [[entry(1, 1, 'small')]], hard(1));
    await save(storage, [[entry(2, 1, 'y'.repeat(10_000))]], hard(1));
    await save(storage, [[entry(3, 1, 'small again')]], hard(1));
    await storage.close();

    const { recovered } = await open(disk);
    expect(recovered.entries.map(({ data }) => data.length)).toEqual([5, 10_000, 11]);
  });

  it('names each segment by its first index, also after a restart and an installed snapshot', async () => {
    const disk = new MemoryDisk();
    await create(disk, { entries: entries(1, 3, 1), hardState: hard(1, 3) });
    const { storage } = await open(disk);

    await save(storage, [[entry(4, 1, 'x'.repeat(4000))]]);
    await install(storage, { index: 40, term: 1 }, 'of the leader');
    await save(storage, [[entry(41, 1, 'x'.repeat(4000))]]);

    const firstIndexes = (await segments(disk)).map((name) => parseSegmentName(name)?.firstIndex);
    expect(firstIndexes).toEqual([1, 4, 5, 41]);
  });

  it.each([
    ['local', 10, snapshot],
    ['received', 20, install],
  ])(
    'repeats the vote and a %s snapshot’s marker in a new segment, so older ones can be purged',
    async (_, index, takeSnapshot) => {
      const disk = new MemoryDisk();
      await create(disk);
      const first = await open(disk, lowRetention);
      await save(first.storage, [entries(1, 10, 3)], hard(3, 10, 'b2'));
      await first.storage.close();
      const { storage } = await open(disk, lowRetention);
      await takeSnapshot(storage, { index, term: 3 }, 'the one before');
      await save(storage, []);
      await save(storage, [[entry(index + 1, 3, 'y'.repeat(3_500))]]);

      await snapshot(storage, { index: index + 1, term: 3 }, 'newest');
      await storage.close();

      expect(await segments(disk)).toHaveLength(1);
      const hex = (index + 1).toString(16).padStart(16, '0');
      await disk.remove(`${snapFolder}/0000000000000003-${hex}.snap`);
      const { recovered } = await open(disk, lowRetention);
      expect(snapshotText(recovered)).toBe('the one before');
      expect(recovered.hardState).toEqual(hard(3, index, 'b2'));
      expect(recovered.entries.map((logEntry) => logEntry.index)).toEqual([index + 1]);
    },
  );

  it.each([
    ['keeps the oldest segment while the fallback snapshot needs its last entry', 1, -2, 0],
    ['purges the oldest segment once the fallback snapshot does not need it', 1, -1, 1],
    ['keeps maxWals segments even if snapshots cover them', 9, 20, 1],
    ['keeps all segments if maxWals is 0', 0, 20, 0],
  ])('%s', async (_, maxWals, indexOffset, purgedCount) => {
    const { disk, storage } = await openNew({}, { maxWals });
    for (let i = 1; i <= 60; i += 1) await save(storage, [[entry(i, 1, 'x'.repeat(500))]], hard(1));
    const names = await segments(disk);
    expect(names).toHaveLength(10);
    const secondSegmentIndex = parseSegmentName(names[1] ?? '')?.firstIndex ?? 0;

    await snapshot(storage, { index: secondSegmentIndex + indexOffset, term: 1 }, 'second newest');
    await snapshot(storage, { index: 60, term: 1 }, 'newest');

    expect(await segments(disk)).toEqual(names.slice(purgedCount));
  });

  it.each([
    ['first', 1],
    ['second', 4000],
  ])(
    'rolls over when the %s segment is one byte too small for a record',
    async (_, firstEntryBytes) => {
      const { disk, storage } = await openNew({}, { segmentBytes: 8192 });
      await save(storage, [[entry(1, 1, 'x'.repeat(firstEntryBytes))]], hard(1));
      await save(storage, [[entry(2, 1, '')]], hard(1));
      const name = await lastIn(disk);

      await save(storage, [[entry(3, 1, 'x'.repeat(roomIn(disk, name) + 1))]], hard(1));

      expect(await lastIn(disk)).not.toBe(name);
    },
  );

  it('does not start a new segment just for the closing record, and leaves no file open', async () => {
    const { disk, storage } = await openNew();
    await save(storage, [[entry(1, 1, 'x'.repeat(4000))]], hard(1));
    const { end = 0, path = '' } =
      recordsIn(disk, (await segments(disk)).at(-1) ?? '').at(-1) ?? {};
    const { length } = disk.bytes(path);
    expect(end).toBeGreaterThan(length - 30);

    await storage.close();

    expect(await segments(disk)).toHaveLength(2);
    expect(disk.bytes(path)).toHaveLength(length);
    expect(disk.opened.size).toBe(0);
  });

  it('fails if a new segment cannot be renamed into place', async () => {
    const { disk, storage } = await openNew();
    disk.failWith('EIO', ({ kind }) => kind === 'rename');

    await expect(save(storage, [[entry(1, 1, 'x'.repeat(4000))]], hard(1))).rejects.toThrow('EIO');

    expect(disk.operations.at(-1)?.kind).toBe('rename');
    await storage.close();
    expect(disk.opened.size).toBe(0);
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
  ])('with %i KiB free has a size of %i KiB', async (freeKib, expectedKib) => {
    const disk = new MemoryDisk();
    await create(disk);
    const overrides = { segmentBytes: 1024 * kibibyte, reserveBytes: 512 * kibibyte };
    const { storage } = await open(disk, overrides);
    limitSegmentSpace(disk, freeKib * kibibyte);

    await save(storage, largeBatch, hard(1));

    expect(disk.bytes(`${walFolder}/${await lastIn(disk)}`)).toHaveLength(expectedKib * kibibyte);
  });

  it.each([
    ['less than 64 KiB is free', 512],
    ['the reserve is disabled', 0],
  ])('waits for the full size if %s', async (_scenario, reserveKib) => {
    const disk = new MemoryDisk();
    await create(disk);
    const clock = new ManualClock();
    const overrides = { segmentBytes: 1024 * kibibyte, reserveBytes: reserveKib * kibibyte, clock };
    const { storage } = await open(disk, overrides);
    limitSegmentSpace(disk, 50 * kibibyte);
    const savePromise = save(storage, largeBatch, hard(1));
    await clock.advance(1_000);
    expect(await segments(disk)).toHaveLength(1);

    disk.intercept = () => undefined;
    await clock.advance(1_000);
    await savePromise;

    expect(disk.bytes(`${walFolder}/${await lastIn(disk)}`)).toHaveLength(1024 * kibibyte);
  });
});
