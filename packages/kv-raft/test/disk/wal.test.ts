import { Counter, DurationHistogram } from '@corral/kit';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { describe, expect, it, vi } from 'vitest';
import { catchUpEntries } from '../../src/disk/storage.js';
import { lastSegment, findRecords, listSegments } from '../support/disk/segments.js';
import { entries, entry, makeHardState, formatEntries } from '../support/disk/entries.js';
import { MachineStoppedError, MemoryDisk } from '../support/disk/memory-disk.js';
import {
  createStorage,
  dataDir,
  openStorage,
  openNewStorage,
  save,
  snapDir,
  saveSnapshot,
  snapshotText,
  walDir,
} from '../support/disk/storage-helpers.js';

describe('WAL', () => {
  it('recovers the saved entries in order, with the latest hard state', async () => {
    const { disk, storage } = await openNewStorage({
      entries: entries(1, 3, 1),
      hardState: makeHardState(1, 3),
    });

    await save(storage, [entries(4, 6, 2)], makeHardState(2, 3, 'b2'));
    await save(storage, [], makeHardState(2, 5, 'b2'));
    await save(storage, [entries(7, 7, 2)]);
    await storage.close();

    const { recovered } = await openStorage(disk);
    expect(formatEntries(recovered.entries)).toEqual(
      formatEntries([...entries(1, 3, 1), ...entries(4, 7, 2)]),
    );
    expect(recovered.hardState).toEqual(makeHardState(2, 5, 'b2'));
    expect(recovered.identity).toEqual({ clusterId: 'c1', memberId: 'a1' });
  });

  it('overwrites conflicting entries within a single batch', async () => {
    const { disk, storage } = await openNewStorage();

    await save(storage, [entries(1, 5, 1), entries(3, 4, 2)], makeHardState(2));
    await storage.close();

    const { recovered } = await openStorage(disk);
    expect(formatEntries(recovered.entries)).toEqual(
      formatEntries([...entries(1, 2, 1), ...entries(3, 4, 2)]),
    );
  });

  it('resolves a save only after it is synced', async () => {
    const { disk, storage } = await openNewStorage();
    disk.operations.length = 0;

    await save(storage, [[entry(1, 1)]], makeHardState(1));

    const walOperations = disk.operations.filter(({ path }) => path.endsWith('.wal'));
    expect(walOperations.map(({ kind }) => kind)).toEqual(['write', 'sync']);
    await storage.close();
  });

  it('records the count, size and duration of its writes', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    const clock = new ManualClock();
    let now = 0;
    vi.spyOn(clock, 'now').mockImplementation(() => now);
    disk.intercept = ({ kind }) => void (now += kind === 'write' ? 7 : 0);
    const metrics = {
      walFsyncs: new DurationHistogram([1], 'syncs'),
      walBytes: new Counter('bytes'),
      snapshotSaves: new DurationHistogram([1], 'snapshots'),
      snapshotFsyncs: new DurationHistogram([1], 'snapshot_syncs'),
    };
    const { storage } = await openStorage(disk, { clock, metrics });
    const startOffset = findRecords(disk, await lastSegment(disk)).at(-1)?.end ?? 0;

    await save(storage, [entries(1, 3, 1)], makeHardState(1));
    await save(storage, [entries(4, 4, 1)], makeHardState(1));

    expect(storage.stats).toEqual({ fsyncs: 2, lastFsyncMs: 7, lastSavedIndex: 4 });
    expect(metrics.walFsyncs.render()).toContain('syncs_sum 0.014');
    const endOffset = findRecords(disk, await lastSegment(disk)).at(-1)?.end ?? 0;
    expect(metrics.walBytes.render()).toContain(`bytes ${endOffset - startOffset}`);
    const durationsMs: Readonly<Record<string, number>> = { write: 7, sync: 3 };
    disk.intercept = ({ kind }) => void (now += durationsMs[kind] ?? 0);
    await saveSnapshot(storage, { index: 4, term: 1 }, 'state');
    expect(metrics.snapshotSaves.render()).toContain('snapshots_sum 0.031');
    expect(metrics.snapshotFsyncs.render()).toContain('snapshot_syncs_sum 0.003');
  });

  it('recovers the configured number of entries from before the last snapshot', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    const { storage } = await openStorage(disk);
    await save(storage, [entries(1, 10, 1)], makeHardState(1, 10));
    await saveSnapshot(storage, { index: 9, term: 1 }, 'state');
    await storage.close();

    const { recovered } = await openStorage(disk, { keptEntries: 2 });
    expect(recovered.entries.map(({ index }) => index)).toEqual([8, 9, 10]);
  });

  it('recovers at most catchUpEntries entries from before the last snapshot', async () => {
    const disk = new MemoryDisk();
    const largeSegments = { segmentBytes: 4 * 1024 * 1024 };
    await createStorage(disk, {}, largeSegments);
    const { storage } = await openStorage(disk, largeSegments);
    await save(
      storage,
      [entries(1, catchUpEntries + 300, 1)],
      makeHardState(1, catchUpEntries + 300),
    );

    await saveSnapshot(storage, { index: catchUpEntries + 100, term: 1 }, 'first');
    await saveSnapshot(storage, { index: catchUpEntries + 200, term: 1 }, 'second');
    await storage.close();

    const { recovered } = await openStorage(disk, largeSegments);
    expect(recovered.entries.map(({ index }) => index)).toEqual(
      entries(201, catchUpEntries + 300, 1).map(({ index }) => index),
    );
  });

  it('falls back to the same old snapshot twice when newer ones are corrupt', async () => {
    const disk = new MemoryDisk();
    const largeSegments = { segmentBytes: 8 * 1024 * 1024 };
    const corruptSnapshot = (index: number): void => {
      const path = `${snapDir}/0000000000000001-${index.toString(16).padStart(16, '0')}.snap`;
      disk.overwrite(path, Buffer.from(disk.bytes(path)).fill('?', 20, 21));
    };
    await createStorage(disk, {}, largeSegments);
    const first = await openStorage(disk, largeSegments);
    await save(first.storage, [entries(1, 12_000, 1)], makeHardState(1, 12_000));
    await saveSnapshot(first.storage, { index: 1_000, term: 1 }, 'one');
    await saveSnapshot(first.storage, { index: 10_000, term: 1 }, 'two');
    await first.storage.close();

    corruptSnapshot(10_000);
    const second = await openStorage(disk, largeSegments);
    await saveSnapshot(second.storage, { index: 11_000, term: 1 }, 'three');
    await second.storage.close();
    corruptSnapshot(11_000);
    const third = await openStorage(disk, largeSegments);

    expect(snapshotText(second.recovered)).toBe('one');
    expect(snapshotText(third.recovered)).toBe('one');
    expect(third.recovered.entries.at(-1)?.index).toBe(12_000);
  });

  it.each([
    ['died before its sync', new MachineStoppedError('stopped')],
    ['exited on a failed sync', new Error('EIO')],
  ])('makes the last record durable at startup if the previous process %s', async (_, cause) => {
    const { disk, storage } = await openNewStorage();
    disk.intercept = ({ kind, path }) => {
      if (kind === 'sync' && path.endsWith('.wal')) throw cause;
    };
    await expect(save(storage, [[entry(1, 1)]], makeHardState(1))).rejects.toMatchObject({
      code: 'E_STORAGE_FAILED',
    });

    // The next process sees the bytes in the page cache.
    const crashedDisk = disk.crash({ kind: 'process' });
    const second = await openStorage(crashedDisk);
    const { offset = 0, end = 0 } =
      findRecords(crashedDisk, await lastSegment(crashedDisk)).at(-1) ?? {};
    const firstWrite = crashedDisk.operations.find(({ kind }) => kind === 'write');
    const afterPowerLoss = await openStorage(crashedDisk.crash({ kind: 'power' }));

    expect(firstWrite?.bytes).toBe(end - offset);
    expect(formatEntries(second.recovered.entries)).toEqual(['1.1 entry 1 of term 1']);
    expect(formatEntries(afterPowerLoss.recovered.entries)).toEqual(['1.1 entry 1 of term 1']);
  });
});

describe('WAL on a failing or full disk', () => {
  it('fails permanently at the first failed sync, without retrying', async () => {
    const { disk, storage } = await openNewStorage();
    let failuresLeft = 1;
    disk.intercept = ({ kind, path }) => {
      if (kind === 'sync' && path.endsWith('.wal') && failuresLeft-- > 0) {
        throw Object.assign(new Error('EIO: i/o error, fdatasync'), { code: 'EIO' });
      }
    };

    const first = save(storage, [[entry(1, 1)]], makeHardState(1));
    const queued = save(storage, [[entry(2, 1)]], makeHardState(1));

    await expect(first).rejects.toMatchObject({ code: 'E_STORAGE_FAILED' });
    await expect(queued).rejects.toMatchObject({ code: 'E_STORAGE_FAILED' });
    disk.operations.length = 0;
    await expect(save(storage, [[entry(3, 1)]], makeHardState(1))).rejects.toThrow(
      `writing the log in ${walDir} failed: EIO: i/o error, fdatasync. The server is ` +
        'stopping; start it again after you have fixed the disk problem',
    );
    expect(disk.operations.filter(({ kind }) => kind !== 'remove')).toEqual([]);
  });

  it('stops writing once another process holds the data directory', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    const confirmHeld = vi.fn<() => void>();
    const { storage } = await openStorage(disk, { confirmHeld });
    await save(storage, [[entry(1, 1)]], makeHardState(1));
    disk.operations.length = 0;

    confirmHeld.mockImplementation(() => {
      throw new Error('another process holds it');
    });

    await expect(save(storage, [[entry(2, 1)]], makeHardState(1))).rejects.toThrow(
      'another process holds',
    );
    expect(disk.operations.filter(({ path }) => path.endsWith('.wal'))).toEqual([]);
  });

  it('fails a write if another process took over the directory while it ran', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    const isWritten = (): boolean => disk.operations.some(({ path }) => path.endsWith('.wal'));
    const confirmHeld = (): void => {
      if (isWritten()) throw new Error('another process holds it');
    };
    const { storage } = await openStorage(disk, { confirmHeld });
    disk.operations.length = 0;

    await expect(save(storage, [[entry(1, 1)]], makeHardState(1))).rejects.toThrow(
      'another process holds',
    );

    expect(isWritten()).toBe(true);
  });

  it('deletes the reserve on the first ENOSPC, and waits for space on the second', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    const clock = new ManualClock();
    const { storage } = await openStorage(disk, { clock });
    const reservePath = `${dataDir}/member/reserve`;
    await clock.advance(1_000);
    await expect.poll(() => disk.has(reservePath)).toBe(true);
    disk.failWith('ENOSPC', ({ kind, path }) => {
      return kind === 'write' && path.endsWith('.wal') && (disk.has(reservePath) || isFull);
    });
    let isFull = false;

    await save(storage, [[entry(1, 1)]], makeHardState(1));
    isFull = true;

    expect(disk.has(reservePath)).toBe(false);
    const pendingSave = save(storage, [[entry(2, 1)]], makeHardState(1));
    await clock.advance(60_000);
    expect(storage.stats.lastSavedIndex).toBe(1);
    isFull = false;
    await clock.advance(1_000);
    await pendingSave;
    expect(storage.stats.lastSavedIndex).toBe(2);
  });

  it('reports a sync only while it writes a record, not while it waits for a segment or for space', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk, {}, { segmentBytes: 4096 });
    const clock = new ManualClock();
    const { storage } = await openStorage(disk, { clock, segmentBytes: 4096 });
    const recordWrites = new Set<boolean>();
    const preallocations: boolean[] = [];
    disk.intercept = ({ kind, path }) => {
      if (kind === 'write' && path.endsWith('.wal')) recordWrites.add(storage.isSyncing());
      if (kind === 'sync' && path.endsWith('next.tmp')) preallocations.push(storage.isSyncing());
    };

    // The second entry does not fit, so its save has to wait for a new segment.
    await save(storage, [[entry(1, 1)]], makeHardState(1));
    await save(storage, [[entry(2, 1, 'x'.repeat(8192))]], makeHardState(1));
    expect([...recordWrites]).toEqual([true]);
    expect(preallocations[0]).toBe(false);

    disk.failWith('ENOSPC', ({ kind }) => kind === 'write');
    const pendingSave = save(storage, [[entry(3, 1)]], makeHardState(1));
    await clock.advance(1_100);
    expect(storage.isSyncing()).toBe(false);
    disk.intercept = () => undefined;
    await clock.advance(1_000);
    await pendingSave;
  });

  it('rejects a pending save if the disk is still full at shutdown', async () => {
    const { disk, storage } = await openNewStorage();
    disk.failWith('EDQUOT', ({ kind }) => kind === 'write');
    const pendingSave = expect(save(storage, [[entry(1, 1)]], makeHardState(1))).rejects.toThrow(
      'is full',
    );

    await storage.close();

    await pendingSave;
    disk.intercept = () => undefined;
    expect((await openStorage(disk)).recovered.entries).toEqual([]);
  });

  it('releases the reserve if the disk is full at startup', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    const clock = new ManualClock();
    const first = await openStorage(disk, { clock });
    await save(first.storage, [[entry(1, 1)]], makeHardState(1));
    await clock.advance(1_000);
    await first.storage.close();
    const reservePath = `${dataDir}/member/reserve`;
    expect(disk.has(reservePath)).toBe(true);
    disk.failWith('ENOSPC', ({ kind }) => kind === 'write' && disk.has(reservePath));

    const { recovered } = await openStorage(disk);

    expect(recovered.entries.map(({ index }) => index)).toEqual([1]);
  });

  it.each([
    ['a small first segment is nearly full', 8192],
    ['a full-size segment is nearly full', 4096],
  ])('prepares the next segment as soon as %s', async (_scenario, segmentBytes) => {
    const { disk, storage } = await openNewStorage({}, { segmentBytes });
    const nextSegmentPath = `${walDir}/next.tmp`;

    await save(storage, [[entry(1, 1, 'x'.repeat(10))]], makeHardState(1));
    const wasPreparedEarly = disk.has(nextSegmentPath);
    for (let i = 2; !disk.has(nextSegmentPath); i += 1) {
      await save(storage, [[entry(i, 1, 'x'.repeat(100))]], makeHardState(1));
    }

    expect(wasPreparedEarly).toBe(false);
    expect(await listSegments(disk)).toHaveLength(1);
  });

  it('reports a failure to prepare the next segment within a second', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    disk.failWith('EIO', ({ kind, path }) => kind === 'sync' && path.endsWith('next.tmp'));
    const clock = new ManualClock();
    const { storage } = await openStorage(disk, { clock });

    const reportedFailure = new Promise<unknown>((resolve) => storage.onFailure(resolve));
    await clock.advance(1_000);

    expect(await reportedFailure).toMatchObject({ code: 'E_STORAGE_FAILED' });
    await expect(save(storage, [[entry(1, 1)]], makeHardState(1))).rejects.toThrow(
      'cannot prepare',
    );
  });

  it('creates a smaller segment in the reserve’s space when the disk is full', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    const reservePath = '/data/member/reserve';
    disk.failWith('ENOSPC', ({ kind, path, bytes = 0 }) => {
      const isNextSegment = kind === 'write' && path.endsWith('next.tmp');
      return isNextSegment && (disk.has(reservePath) || bytes > 2048);
    });
    const clock = new ManualClock();
    const { storage } = await openStorage(disk, { clock });
    const states: string[] = [];
    storage.onSpace((state) => states.push(state));
    await clock.advance(1_000);
    await expect.poll(() => states.length).toBeGreaterThan(0);

    for (let i = 1; (await listSegments(disk)).length < 2; i += 1) {
      await save(storage, [[entry(i, 1, 'x'.repeat(500))]], makeHardState(1));
    }

    expect(states).toEqual(['full']);
    expect(disk.has(reservePath)).toBe(false);
    expect(disk.bytes(`${walDir}/${await lastSegment(disk)}`).length).toBeLessThanOrEqual(2048);
  });

  it('waits when the reserve is used up, and resumes when there is space', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    disk.failWith('ENOSPC', ({ kind, path }) => kind === 'write' && path.endsWith('next.tmp'));
    const clock = new ManualClock();
    const { storage } = await openStorage(disk, { clock });
    const saved: number[] = [];
    const saveLoop = (async () => {
      for (let i = 1; i < 30; i += 1) {
        await save(storage, [[entry(i, 1, 'x'.repeat(500))]], makeHardState(1));
        saved.push(i);
      }
    })();
    await clock.advance(5_000);
    const savedWhileFull = saved.length;

    disk.intercept = () => undefined;
    await clock.advance(1_000);
    await saveLoop;

    expect(savedWhileFull).toBeLessThan(10);
    const { recovered } = await openStorage(disk.crash({ kind: 'power' }));
    expect(recovered.entries.map(({ index }) => index)).toEqual(saved);
  });

  it('leaves the disk-full state after a snapshot commit failed with E_NO_SPACE', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    const clock = new ManualClock();
    const { storage } = await openStorage(disk, { clock });
    const states: string[] = [];
    storage.onSpace((state) => states.push(state));
    let isNearlyFull = false;
    disk.failWith('ENOSPC', ({ kind, path, bytes = 0 }) => {
      const isFullSize = bytes === 4096;
      return (
        kind === 'write' &&
        path.endsWith('next.tmp') &&
        (isFullSize || (isNearlyFull && bytes < 2048))
      );
    });
    await save(storage, [[entry(1, 1, 'larger than a segment'.repeat(500))]], makeHardState(1));
    isNearlyFull = true;
    const snapshotPromise = saveSnapshot(storage, { index: 1, term: 1 }, 'state');
    await expect(snapshotPromise).rejects.toMatchObject({ code: 'E_NO_SPACE' });

    disk.intercept = () => undefined;
    await clock.advance(5_000);

    expect(states).toEqual(['full', 'ok']);
  });

  it('leaves the disk-full state and recreates the reserve when space is freed', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    const clock = new ManualClock();
    disk.failWith('ENOSPC', ({ kind, path }) => {
      return kind === 'write' && (path.endsWith('next.tmp') || path.endsWith('reserve.tmp'));
    });
    await disk.remove('/data/member/reserve');
    const { storage } = await openStorage(disk, { clock, logger: new RecordingLog() });
    const states: string[] = [];
    storage.onSpace((state) => states.push(state));
    await clock.advance(1_500);

    disk.intercept = () => undefined;
    await clock.advance(1_000);
    await storage.close();

    expect(states).toEqual(['full', 'ok']);
    expect(disk.has('/data/member/reserve')).toBe(true);
  });
});
