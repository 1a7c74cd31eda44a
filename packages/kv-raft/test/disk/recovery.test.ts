// Tests recovery from damaged files. A torn tail (a partially written last record) is cleared, and
// any other corruption is rejected.
import { crc32 } from 'node:zlib';
import { RecordingLog } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { encodeMarker, encodeRecord, readRecord, recordType } from '../../src/disk/record.js';
import {
  decodeSegmentHeader,
  encodeSegmentHeader,
  parseSegmentName,
} from '../../src/disk/segment.js';
import { createSnapshotFile } from '../../src/disk/snapshot-file.js';
import { entries, entry, makeHardState, identity, formatEntries } from '../support/disk/entries.js';
import {
  MachineStoppedError,
  MemoryDisk,
  sectorBytes,
  systemError,
} from '../support/disk/memory-disk.js';
import {
  createStorage,
  openStorage,
  openNewStorage,
  save,
  saveSnapshot,
  snapshotText,
  walDir,
  snapDir,
} from '../support/disk/storage-helpers.js';
import { lastSegment, findRecords, maxTextBytes, listSegments } from '../support/disk/segments.js';

/**
 * Creates a log of five acknowledged batches in one segment. With `unclean`, the member is killed,
 * so the log lacks the empty record that a clean shutdown appends.
 */
async function createSmallLog(shutdown: 'clean' | 'unclean' = 'clean'): Promise<MemoryDisk> {
  const { disk, storage } = await openNewStorage({
    entries: entries(1, 2, 1),
    hardState: makeHardState(1, 2),
  });
  for (let i = 3; i <= 6; i += 1) await save(storage, [[entry(i, 1)]], makeHardState(1, i - 1));
  if (shutdown === 'clean') await storage.close();
  return disk.crash({ kind: 'process' });
}

async function createLongLog(text = 'x'): Promise<MemoryDisk> {
  const { disk, storage } = await openNewStorage();
  for (let i = 1; i <= 24; i += 1)
    await save(storage, [[entry(i, 1, text.repeat(500))]], makeHardState(1));
  await storage.close();
  return disk.crash({ kind: 'process' });
}

function flipBit(disk: MemoryDisk, path: string, offset: number): void {
  const bytes = Buffer.from(disk.bytes(path));
  bytes.writeUInt8(bytes.readUInt8(offset) ^ 0x10, offset);
  disk.overwrite(path, bytes);
}

describe('a torn tail', () => {
  it('is cleared wherever the last write stopped, without losing earlier entries', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk, { entries: entries(1, 2, 1), hardState: makeHardState(1, 2) });
    const first = await openStorage(disk);
    await save(first.storage, [[entry(3, 1)]], makeHardState(1, 2));
    await save(first.storage, [[entry(4, 1, 'torn'.repeat(75))]], makeHardState(1, 3));
    const [name] = await listSegments(disk);
    const lastRecord = findRecords(disk, name ?? '').at(-1);
    const original = Buffer.from(disk.bytes(lastRecord?.path ?? ''));
    const { offset = 0, end = 0, path = '' } = lastRecord ?? {};
    const triedOffsets: number[] = [];

    // Try every offset at which the write could have stopped.
    for (let cutOffset = offset + 1; cutOffset < end; cutOffset += 1) {
      const tornDisk = disk.crash({ kind: 'process' });
      const bytes = Buffer.from(original).fill(0, cutOffset);
      // Skip offsets after which the record has only zeros anyway, because it is then still complete.
      if (bytes.equals(original)) continue;
      tornDisk.overwrite(path, bytes);
      const { recovered } = await openStorage(tornDisk);
      expect(formatEntries(recovered.entries), `cut at ${cutOffset}`).toEqual(
        formatEntries(entries(1, 3, 1)),
      );
      triedOffsets.push(cutOffset);
    }

    expect(triedOffsets.length).toBeGreaterThan(300);
  });

  it('is cleared no matter which sectors of the last write reached the disk', async () => {
    const { disk, storage } = await openNewStorage();
    await save(storage, [[entry(1, 1)]], makeHardState(1));
    const [name = ''] = await listSegments(disk);
    const before = Buffer.from(disk.bytes(`${walDir}/${name}`));
    await save(storage, [[entry(2, 1, 'torn'.repeat(500))]], makeHardState(1));
    const { offset, end, path } = findRecords(disk, name).at(-1) ?? { offset: 0, end: 0, path: '' };
    const after = Buffer.from(disk.bytes(path));
    const firstSector = Math.floor(offset / sectorBytes);
    const sectors = Math.ceil(end / sectorBytes) - firstSector;

    // Try every proper subset of the record's sectors.
    for (let sectorMask = 0; sectorMask < 2 ** sectors - 1; sectorMask += 1) {
      const bytes = Buffer.from(before);
      for (let i = 0; i < sectors; i += 1) {
        if ((sectorMask & (1 << i)) === 0) continue;
        const position = (firstSector + i) * sectorBytes;
        after.copy(bytes, position, position, position + sectorBytes);
      }
      const tornDisk = disk.crash({ kind: 'process' });
      tornDisk.overwrite(path, bytes);
      const { recovered } = await openStorage(tornDisk);
      expect(formatEntries(recovered.entries), `sectors ${sectorMask.toString(2)}`).toEqual([
        '1.1 entry 1 of term 1',
      ]);
    }

    expect(sectors).toBeGreaterThanOrEqual(4);
  });

  it('is zeroed starting at its first byte', async () => {
    const { disk, storage } = await openNewStorage();
    await save(storage, [[entry(1, 1)]], makeHardState(1));
    const { path, end } = findRecords(disk, await lastSegment(disk)).at(-1) ?? { path: '', end: 0 };
    const tornDisk = disk.crash({ kind: 'process' });
    tornDisk.bytes(path).fill(0xff, end, end + 3);

    await openStorage(tornDisk);

    expect([...tornDisk.bytes(path).subarray(end, end + 4)]).toEqual([0, 0, 0, 0]);
    expect(tornDisk.openFiles.size, 'only the last segment is open').toBe(1);
  });

  it('is saved to a .broken file and cleared permanently, with a warning', async () => {
    const disk = await createSmallLog('unclean');
    const [name = ''] = await listSegments(disk);
    const { offset, path } = findRecords(disk, name).at(-1) ?? { offset: 0, path: '' };
    const tornBytes = Buffer.from(disk.bytes(path)).fill(0, offset + 40);
    disk.overwrite(path, tornBytes);
    const log = new RecordingLog();

    const { recovered, storage } = await openStorage(disk, { logger: log });
    expect(
      disk
        .bytes(path)
        .subarray(offset)
        .every((byte) => byte === 0),
    ).toBe(true);
    const secondLog = new RecordingLog();
    await openStorage(disk.crash({ kind: 'power' }), { logger: secondLog });
    expect(secondLog.lines, 'the torn tail must not reappear').toEqual([]);
    await save(storage, [[entry(6, 2, 'written over')]], makeHardState(2));
    await storage.close();

    const warning = log.lines.find(({ message }) => message.includes('incomplete record'));
    const bytes = tornBytes.findLastIndex((byte) => byte !== 0) + 1 - offset;
    expect(warning?.fields).toEqual({ path, offset, bytes, copy: `${path}.broken` });
    expect(disk.bytes(`${path}.broken`).equals(tornBytes)).toBe(true);
    expect(recovered.entries.at(-1)?.index).toBe(5);
    const reopened = await openStorage(disk.crash({ kind: 'power' }));
    expect(formatEntries(reopened.recovered.entries).at(-1)).toBe('6.2 written over');
  });
});

it('ignores the remains of a torn tail in a segment that the next one continues', async () => {
  const disk = await createLongLog();
  const [first = ''] = await listSegments(disk);
  const { end = 0, path = '' } = findRecords(disk, first).at(-1) ?? {};
  const bytes = Buffer.from(disk.bytes(path));
  expect(bytes.length).toBeGreaterThan(end + 100);
  bytes.fill(0x5a, end + 20);
  disk.overwrite(path, bytes);

  const { recovered } = await openStorage(disk);

  expect(recovered.entries.at(-1)?.index).toBe(24);
});

describe('WAL corruption', () => {
  it('is not mistaken for a torn tail when the term is above the record sequence number', async () => {
    const { disk, storage } = await openNewStorage();
    for (const i of [1, 2, 3]) await save(storage, [[entry(i, 90)]], makeHardState(90));
    const crashedDisk = disk.crash({ kind: 'process' });
    const { path, offset } = findRecords(crashedDisk, await lastSegment(crashedDisk)).at(-2)!;
    flipBit(crashedDisk, path, offset + 20);

    await expect(openStorage(crashedDisk)).rejects.toThrow('and a valid record follows');
  });

  it('is detected in a truncated file unless only zeros are missing', async () => {
    const disk = await createSmallLog('unclean');
    const [name = ''] = await listSegments(disk);
    const { end, path } = findRecords(disk, name).at(-1) ?? { end: 0, path: '' };
    const original = Buffer.from(disk.bytes(path));
    const openTruncated = (size: number): ReturnType<typeof openStorage> => {
      const truncatedDisk = disk.crash({ kind: 'process' });
      truncatedDisk.overwrite(path, original.subarray(0, size));
      return openStorage(truncatedDisk);
    };

    for (const size of [end + 5, original.length - 1]) {
      const { recovered } = await openTruncated(size);
      expect(recovered.entries.at(-1)?.index, `cut at ${size}`).toBe(6);
    }

    for (let size = end + 4; size >= 0; size -= 1) {
      await expect(openTruncated(size), `cut at ${size}`).rejects.toMatchObject({
        code: 'E_WAL_DAMAGED',
      });
    }
  });

  it.each([
    ['first', 1],
    ['second', 4000],
  ])(
    'is detected if a full %s segment loses the last byte of its last record',
    async (_, firstEntryBytes) => {
      const { disk, storage } = await openNewStorage({}, { segmentBytes: 8192 });
      await save(storage, [[entry(1, 1, 'x'.repeat(firstEntryBytes))]], makeHardState(1));
      await save(storage, [[entry(2, 1)]], makeHardState(1));
      await save(storage, [[entry(3, 1, '')]], makeHardState(1));
      const name = await lastSegment(disk);
      const path = `${walDir}/${name}`;
      await save(storage, [[entry(4, 1, 'x'.repeat(maxTextBytes(disk, name)))]], makeHardState(1));
      const original = disk.bytes(path);
      expect(findRecords(disk, name).at(-1)?.end).toBe(original.length);

      disk.overwrite(path, original.subarray(0, -1));

      await expect(openStorage(disk)).rejects.toThrow(
        `it is truncated: its original size was ${original.length} bytes`,
      );
    },
  );

  it('is detected in any byte of a cleanly closed log, and prevents startup', async () => {
    const disk = await createSmallLog('clean');
    const [name = ''] = await listSegments(disk);
    const records = findRecords(disk, name).slice(0, -1);
    expect(records.length).toBe(5);

    for (const { path, offset, end } of records) {
      for (let position = offset; position < end; position += 1) {
        const corruptDisk = disk.crash({ kind: 'process' });
        flipBit(corruptDisk, path, position);
        const before = Buffer.from(corruptDisk.bytes(path));
        await expect(openStorage(corruptDisk), `byte ${position}`).rejects.toMatchObject({
          code: 'E_WAL_DAMAGED',
          details: { path, offset },
        });
        expect(corruptDisk.bytes(path).equals(before), 'the file is unchanged').toBe(true);
      }
    }
  });

  it('is reported with the file, offset, last readable entry and recovery advice', async () => {
    const disk = await createSmallLog();
    const [name = ''] = await listSegments(disk);
    const third = findRecords(disk, name)[2];
    flipBit(disk, third?.path ?? '', (third?.offset ?? 0) + 30);

    const openPromise = openStorage(disk);

    await expect(openPromise).rejects.toThrow(
      `${third?.path ?? ''} is damaged at offset ${third?.offset ?? 0}: the record there is damaged`,
    );
    await expect(openPromise).rejects.toThrow(
      'Entries up to 3 are readable; later entries that this member acknowledged may be lost, so it ' +
        'cannot start. Remove this member from the cluster, delete its data directory, and add ' +
        'it again',
    );
  });

  it.each([1, 2, 3, 4])(
    'in record %i is reported because a valid record follows it',
    async (recordIndex) => {
      const disk = await createSmallLog();
      const [name = ''] = await listSegments(disk);
      const records = findRecords(disk, name);
      const { path = '', offset = 0 } = records[recordIndex] ?? {};
      flipBit(disk, path, offset + 30);

      await expect(openStorage(disk)).rejects.toThrow(
        `damaged at offset ${offset}: the record there is damaged, and a valid record follows at offset ` +
          `${records[recordIndex + 1]?.offset}.`,
      );
    },
  );

  it('in the last record of a killed member is treated as a torn tail', async () => {
    const disk = await createSmallLog('unclean');
    const [name = ''] = await listSegments(disk);
    const last = findRecords(disk, name).at(-1);
    flipBit(disk, last?.path ?? '', (last?.end ?? 0) - 6);

    const { recovered } = await openStorage(disk);

    expect(recovered.entries.at(-1)?.index).toBe(5);
  });

  it('in a segment before the last is never treated as a torn tail', async () => {
    const disk = await createLongLog();
    const [first = ''] = await listSegments(disk);
    const last = findRecords(disk, first).at(-1);
    flipBit(disk, last?.path ?? '', (last?.end ?? 0) - 6);

    await expect(openStorage(disk)).rejects.toThrow(
      `${walDir}/${first} is damaged at offset ${last?.offset}: the record there is damaged. Entries`,
    );
  });

  it('in the only record of a segment is never treated as a torn tail', async () => {
    const { disk } = await openNewStorage({ entries: entries(1, 2, 1) });
    const [name = ''] = await listSegments(disk);
    flipBit(disk, `${walDir}/${name}`, 100);

    await expect(openStorage(disk)).rejects.toThrow('its first record is missing');
  });

  it('is reported for a missing segment', async () => {
    const disk = await createLongLog();
    const names = await listSegments(disk);
    await disk.remove(`${walDir}/${names[1] ?? ''}`);

    await expect(openStorage(disk)).rejects.toThrow(
      `a segment is missing in ${walDir} between ${names[0] ?? ''} and ${names[2] ?? ''}`,
    );
  });

  it('is reported for a segment that was overwritten by another', async () => {
    const disk = await createLongLog();
    const [first = '', second = ''] = await listSegments(disk);
    disk.overwrite(`${walDir}/${second}`, disk.bytes(`${walDir}/${first}`));

    await expect(openStorage(disk)).rejects.toThrow(`its original name was ${first}`);
  });

  it('is reported for a segment from a different history of the log', async () => {
    const disk = await createLongLog();
    const [, second = ''] = await listSegments(disk);
    const path = `${walDir}/${second}`;
    disk.overwrite(path, (await createLongLog('y')).bytes(path));

    await expect(openStorage(disk)).rejects.toThrow(
      `${path} is damaged at offset 0: it does not continue the previous segment`,
    );
  });

  it('is reported for a WAL directory without segments', async () => {
    const disk = await createSmallLog();
    for (const name of await listSegments(disk)) await disk.remove(`${walDir}/${name}`);

    await expect(openStorage(disk)).rejects.toThrow(`${walDir} contains no log segment`);
  });

  it.each([
    ['an unknown type', 9, 100],
    ['an absurd length', recordType.batch, 0xffff_fff0],
  ])(
    'is reported for a record with %s that is followed by a valid record',
    async (_scenario, type, length) => {
      const disk = await createSmallLog('clean');
      const [name = ''] = await listSegments(disk);
      const record = findRecords(disk, name)[3];
      const bytes = Buffer.from(disk.bytes(record?.path ?? ''));
      bytes.writeUInt32BE(length, record?.offset);
      bytes.writeUInt8(type, (record?.offset ?? 0) + 4);
      disk.overwrite(record?.path ?? '', bytes);

      await expect(openStorage(disk)).rejects.toMatchObject({
        code: 'E_WAL_DAMAGED',
        details: { offset: record?.offset },
      });
    },
  );

  it('is reported for a well-formed record that breaks the checksum chain', async () => {
    const disk = await createSmallLog('clean');
    const [name = ''] = await listSegments(disk);
    const records = findRecords(disk, name);
    const [, second, third] = records;
    const path = `${walDir}/${name}`;
    const bytes = disk.bytes(path);
    // Remove the second record, and shift the later ones into its place.
    const shortened = Buffer.concat([
      bytes.subarray(0, second?.offset),
      bytes.subarray(third?.offset),
      Buffer.alloc((third?.offset ?? 0) - (second?.offset ?? 0)),
    ]);
    disk.overwrite(path, shortened);

    await expect(openStorage(disk)).rejects.toMatchObject({ code: 'E_WAL_DAMAGED' });
  });

  it('is reported for a trailing record from a different history of the log', async () => {
    const disk = await createSmallLog('unclean');
    const [name = ''] = await listSegments(disk);
    const path = `${walDir}/${name}`;
    const end = findRecords(disk, name).at(-1)?.end ?? 0;
    const bytes = Buffer.from(disk.bytes(path));
    const foreignRecord = encodeRecord(
      recordType.snapshotMarker,
      5,
      0xabcd,
      encodeMarker({ index: 1, term: 1 }),
    );
    foreignRecord.bytes.copy(bytes, end);
    disk.overwrite(path, bytes);

    await expect(openStorage(disk)).rejects.toThrow('does not continue the previous one');
  });

  it('is reported for a complete last record of an unknown type', async () => {
    const disk = await createSmallLog('unclean');
    const [name = ''] = await listSegments(disk);
    const { path = '', offset = 0, end = 0 } = findRecords(disk, name).at(-1) ?? {};
    const bytes = Buffer.from(disk.bytes(path));
    const last = readRecord(bytes, offset);
    const next = encodeRecord(9, (last?.sequence ?? 0) + 1, last?.crc ?? 0, [Buffer.from('new')]);
    next.bytes.copy(bytes, end);
    disk.overwrite(path, bytes);

    await expect(openStorage(disk)).rejects.toMatchObject({
      code: 'E_WAL_DAMAGED',
      message: expect.stringContaining('the record has the unknown type 9') as string,
      details: { offset: end },
    });
  });

  it('is reported for a snapshot marker beyond the end of the log', async () => {
    const disk = await createSmallLog('unclean');
    const { storage } = await openStorage(disk);

    await storage.commitSnapshot({ index: 99, term: 1, voters: [] });

    await expect(openStorage(disk)).rejects.toThrow(
      'a snapshot of entry 99 is newer than the log, which ends at 6',
    );
  });

  it('is reported for a decreasing term', async () => {
    const disk = await createSmallLog('unclean');
    const { storage } = await openStorage(disk);

    await save(storage, [[entry(7, 1)]], makeHardState(0));

    await expect(openStorage(disk)).rejects.toThrow('the term decreases');
  });
});

describe('segment headers', () => {
  it.each([
    [
      'a wrong magic number',
      0,
      'E_WAL_DAMAGED',
      'it has no valid segment header (it is damaged, or',
    ],
    ['a newer format', 7, 'E_WAL_VERSION', 'has format 17; this server reads formats up to 3'],
    ['a corrupt member ID', 20, 'E_WAL_DAMAGED', 'the checksum of its header does not match'],
  ])('rejects a header with %s', async (_scenario, offset, code, message) => {
    const disk = await createSmallLog();
    const [name = ''] = await listSegments(disk);
    flipBit(disk, `${walDir}/${name}`, offset);

    const openPromise = openStorage(disk);

    await expect(openPromise).rejects.toMatchObject({ code });
    await expect(openPromise).rejects.toThrow(message);
  });

  it('rejects a truncated header', async () => {
    const disk = await createSmallLog();
    const path = `${walDir}/${await lastSegment(disk)}`;
    disk.overwrite(path, disk.bytes(path).subarray(0, 55));

    await expect(openStorage(disk)).rejects.toMatchObject({ code: 'E_WAL_DAMAGED' });
  });

  it('identifies a log written by a real etcd, and does not advise deleting it', async () => {
    const disk = await createSmallLog();
    const [name = ''] = await listSegments(disk);
    const path = `${walDir}/${name}`;
    disk.overwrite(path, Buffer.from(`040000000000008408041000${'00'.repeat(100)}`, 'hex'));

    const openPromise = openStorage(disk);

    await expect(openPromise).rejects.toThrow(`${path} is not a Corral log`);
    await expect(openPromise).rejects.toThrow('it was written by real etcd');
    await expect(openPromise).rejects.toThrow('Copy the data directory before');
    await expect(openPromise).rejects.not.toThrow('delete');
  });

  it.each([
    ['another member', { ...identity, memberId: 'b2' }],
    ['another cluster', { ...identity, clusterId: 'c2' }],
  ])('rejects a segment that belongs to %s', async (_scenario, otherIdentity) => {
    const disk = await createLongLog();
    const path = `${walDir}/${(await listSegments(disk))[1] ?? ''}`;
    const bytes = Buffer.from(disk.bytes(path));
    encodeSegmentHeader({ ...decodeSegmentHeader(bytes, path), identity: otherIdentity }).copy(
      bytes,
    );
    disk.overwrite(path, bytes);

    const openPromise = openStorage(disk);

    await expect(openPromise).rejects.toMatchObject({ code: 'E_WAL_FOREIGN' });
    await expect(openPromise).rejects.toThrow(
      `belongs to member ${otherIdentity.memberId} of cluster ${otherIdentity.clusterId}`,
    );
  });
});

describe('snapshots during recovery', () => {
  async function createTwoSnapshots(): Promise<MemoryDisk> {
    const { disk, storage } = await openNewStorage();
    await save(storage, [entries(1, 10, 1)], makeHardState(1, 10));
    await saveSnapshot(storage, { index: 4, term: 1 }, 'state at four');
    await saveSnapshot(storage, { index: 8, term: 1 }, 'state at eight');
    await storage.close();
    return disk;
  }

  const newestPath = `${snapDir}/0000000000000001-0000000000000008.snap`;

  it('loads the newest committed snapshot', async () => {
    const { recovered } = await openStorage(await createTwoSnapshots());

    expect(recovered.snapshot?.meta).toEqual({ index: 8, term: 1, voters: ['a1'] });
    expect(snapshotText(recovered)).toBe('state at eight');
  });

  it('falls back to the previous snapshot if the newest is corrupt, and keeps the corrupt file', async () => {
    const disk = await createTwoSnapshots();
    const log = new RecordingLog();
    flipBit(disk, newestPath, disk.bytes(newestPath).length - 3);

    const { recovered } = await openStorage(disk, { logger: log });

    expect(snapshotText(recovered)).toBe('state at four');
    expect(recovered.entries.map(({ index }) => index)).toContain(5);
    expect(disk.has(`${newestPath}.broken`)).toBe(true);
    expect(log.lines.map(({ message }) => message)).toContain(
      'a snapshot is damaged; trying the previous one',
    );
  });

  it('falls back to the previous snapshot if the newest has no metadata', async () => {
    const disk = await createTwoSnapshots();
    const bytes = Buffer.from('CRLS0001\0\0\0\0\0\0\0\0\x03', 'latin1');
    bytes.writeUInt32BE(crc32(Buffer.from('CRLS0001\x03', 'latin1')), 12);
    disk.overwrite(newestPath, bytes);

    expect(snapshotText((await openStorage(disk)).recovered)).toBe('state at four');
    expect(disk.has(newestPath), 'not renamed, because its checksums are valid').toBe(true);
  });

  describe('with a snapshot that covers many segments', () => {
    /** Creates a long log whose newest snapshot covers the entries up to `index`. */
    async function createLongLogWithSnapshot(index: number): Promise<MemoryDisk> {
      const { disk, storage } = await openNewStorage({}, { maxWals: 1 });
      for (let i = 1; i <= 60; i += 1) {
        await save(storage, [[entry(i, 1, 'x'.repeat(500))]], makeHardState(1, i));
      }
      await saveSnapshot(storage, { index: 2, term: 1 }, 'two');
      await saveSnapshot(storage, { index, term: 1 }, 'newest');
      await storage.close();
      return disk;
    }

    it.each([
      ['within a segment', 0],
      ['at the end of a segment', -1],
    ])(
      'reads only the last few segments before a snapshot taken %s',
      async (_scenario, indexOffset) => {
        const names = await listSegments(await createLongLogWithSnapshot(55));
        const boundaryIndex = parseSegmentName(names[7] ?? '')?.firstIndex ?? 0;
        const disk = await createLongLogWithSnapshot(boundaryIndex + indexOffset);
        const paths: string[] = [];
        disk.interceptRead = (path) => void paths.push(path);

        const { recovered } = await openStorage(disk);

        expect(recovered.entries.at(-1)?.index).toBe(60);
        const segmentsRead = names.filter((name) => paths.includes(`${walDir}/${name}`));
        expect(segmentsRead).toEqual(names.slice(3));
      },
    );

    it('reads the whole log if the snapshot is corrupt', async () => {
      const disk = await createLongLogWithSnapshot(55);
      const path = `${snapDir}/0000000000000001-0000000000000037.snap`;
      flipBit(disk, path, disk.bytes(path).length - 3);

      const { recovered } = await openStorage(disk);

      expect(snapshotText(recovered)).toBe('two');
      const indexes = recovered.entries.map(({ index }) => index);
      expect(indexes.slice(-58)).toEqual(Array.from({ length: 58 }, (_, i) => i + 3));
    });
  });

  it('reports the snapshot’s size and reads its chunks lazily', async () => {
    const disk = await createTwoSnapshots();

    const { recovered } = await openStorage(disk);
    const paths: string[] = [];
    disk.interceptRead = (path) => void paths.push(path);

    expect(recovered.snapshot?.bytes).toBe('state at eight'.length);
    expect(snapshotText(recovered)).toBe('state at eight');
    expect(paths).toEqual([newestPath]);
  });

  it('does not treat a read error as a corrupt snapshot', async () => {
    const disk = await createTwoSnapshots();
    disk.interceptRead = (path) => {
      if (path === newestPath) throw systemError('EMFILE', { kind: 'create', path });
    };

    const openPromise = openStorage(disk);

    await expect(openPromise).rejects.toMatchObject({ code: 'E_DATA_DIR_ACCESS' });
    await expect(openPromise).rejects.toThrow('EMFILE');
    expect(disk.has(newestPath)).toBe(true);
  });

  it('ignores a snapshot that has no marker in the log', async () => {
    const disk = await createTwoSnapshots();
    const { storage } = await openStorage(disk);
    const writer = await storage.createSnapshot({ index: 9, term: 1, voters: ['a1'] });
    await writer.write(Buffer.from('never took effect'));
    await writer.finish();

    const { recovered } = await openStorage(disk);

    expect(snapshotText(recovered)).toBe('state at eight');
  });

  it('fails if the log was purged and all snapshots are missing', async () => {
    const { disk, storage } = await openNewStorage({}, { maxWals: 1 });
    for (let i = 1; i <= 30; i += 1)
      await save(storage, [[entry(i, 1, 'x'.repeat(500))]], makeHardState(1));
    await saveSnapshot(storage, { index: 20, term: 1 }, 'twenty');
    await saveSnapshot(storage, { index: 25, term: 1 }, 'twenty-five');
    await storage.close();
    for (const name of await disk.list(snapDir)) await disk.remove(`${snapDir}/${name}`);

    const openPromise = openStorage(disk);

    await expect(openPromise).rejects.toMatchObject({ code: 'E_SNAPSHOT_MISSING' });
    await expect(openPromise).rejects.toThrow(
      'remove it from the cluster, delete its data directory',
    );
  });

  it('fails if the log starts after the only remaining snapshot', async () => {
    const { disk, storage } = await openNewStorage({}, { maxWals: 1, maxSnapshots: 0 });
    for (let i = 1; i <= 30; i += 1)
      await save(storage, [[entry(i, 1, 'x'.repeat(500))]], makeHardState(1));
    for (const index of [2, 20, 25]) await saveSnapshot(storage, { index, term: 1 }, 'state');
    await storage.close();
    for (const name of (await disk.list(snapDir)).sort().slice(1)) {
      await disk.remove(`${snapDir}/${name}`);
    }

    await expect(openStorage(disk)).rejects.toMatchObject({ code: 'E_SNAPSHOT_MISSING' });
  });

  it('rejects a snapshot of another cluster and leaves it in place', async () => {
    const disk = await createTwoSnapshots();
    const foreignOptions = {
      fs: disk,
      dir: '/',
      identity: { ...identity, clusterId: 'c2' },
      token: '1',
    };
    const writer = await createSnapshotFile({
      ...foreignOptions,
      meta: { index: 8, term: 1, voters: [] },
    });
    await writer.finish();
    await disk.rename(newestPath.replace(snapDir, ''), newestPath);

    await expect(openStorage(disk)).rejects.toMatchObject({ code: 'E_WAL_FOREIGN' });

    expect(disk.has(newestPath)).toBe(true);
  });

  it('does not purge the log for a snapshot that was received but never installed', async () => {
    const { disk, storage } = await openNewStorage({}, { maxWals: 1 });
    for (let i = 1; i <= 30; i += 1)
      await save(storage, [[entry(i, 1, 'x'.repeat(500))]], makeHardState(1));
    await saveSnapshot(storage, { index: 3, term: 1 }, 'three');
    const receivedWriter = await storage.createSnapshot({ index: 20, term: 1, voters: ['a1'] });
    await receivedWriter.finish();
    await saveSnapshot(storage, { index: 25, term: 1 }, 'twenty-five');
    await storage.close();
    const path = `${snapDir}/0000000000000001-0000000000000019.snap`;
    flipBit(disk, path, disk.bytes(path).length - 3);

    const { recovered } = await openStorage(disk);

    expect(snapshotText(recovered)).toBe('three');
    expect(recovered.entries.at(-1)?.index).toBe(30);
  });

  it('purges an old snapshot only after the marker of its replacement is durable', async () => {
    const disk = await createTwoSnapshots();
    const { storage } = await openStorage(disk, { maxSnapshots: 2 });
    disk.intercept = ({ kind, path }) => {
      if (kind === 'write' && path.endsWith('.wal')) throw new MachineStoppedError('stopped');
    };
    const thirdSnapshot = saveSnapshot(storage, { index: 10, term: 1 }, 'state at ten');
    await expect(thirdSnapshot).rejects.toMatchObject({ code: 'E_STORAGE_FAILED' });

    const crashedDisk = disk.crash({ kind: 'process' });
    flipBit(crashedDisk, newestPath, crashedDisk.bytes(newestPath).length - 3);
    const { recovered } = await openStorage(crashedDisk);

    expect(snapshotText(recovered)).toBe('state at four');
  });

  it('removes snapshots that a crash left partially written', async () => {
    const disk = await createTwoSnapshots();
    const { storage } = await openStorage(disk);
    const writer = await storage.createSnapshot({ index: 9, term: 1, voters: ['a1'] });
    await writer.write(Buffer.from('half'));

    await openStorage(disk.crash({ kind: 'process' }));
    const crashedDisk = disk.crash({ kind: 'process' });
    await openStorage(crashedDisk);

    expect((await crashedDisk.list(snapDir)).filter((name) => name.endsWith('.tmp'))).toEqual([]);
  });
});
