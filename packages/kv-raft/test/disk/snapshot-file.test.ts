import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { realDiskFs } from '../../src/disk/disk-fs.js';
import {
  createSnapshotFile,
  parseSnapshotName,
  readSnapshotFile,
  snapshotName,
} from '../../src/disk/snapshot-file.js';
import { MemoryDisk } from '../support/disk/memory-disk.js';
import { createTestDir } from '../support/test-dir.js';

const identity = { clusterId: 'c1', memberId: 'a' };
const meta = { index: 7, term: 2, voters: ['a'] };

async function writeSnapshot(dir: string, chunks: readonly string[]): Promise<string> {
  const writer = await createSnapshotFile({ fs: realDiskFs, dir, identity, meta, token: '1' });
  for (const chunk of chunks) await writer.write(Buffer.from(chunk));
  await writer.finish();
  return join(dir, snapshotName(meta));
}

async function readSnapshot(path: string, readerIdentity = identity): Promise<string[]> {
  const items: string[] = [];
  for await (const item of readSnapshotFile(realDiskFs, path, readerIdentity)) {
    items.push('chunk' in item ? item.chunk.toString() : `index ${item.meta.index}`);
  }
  return items;
}

describe('snapshot files', () => {
  it('round-trips chunks, including an empty last one', async () => {
    const path = await writeSnapshot(createTestDir(), ['first', 'second', '']);

    expect(await readSnapshot(path)).toEqual(['index 7', 'first', 'second', '']);
  });

  it('round-trips chunks that are larger than the read buffer', async () => {
    const chunks = [
      'small',
      'x'.repeat(1_500_000),
      'y'.repeat(700_000),
      'z'.repeat(700_000),
      'end',
    ];
    const path = await writeSnapshot(createTestDir(), chunks);

    const [, ...readChunks] = await readSnapshot(path);

    expect(readChunks.map((chunk) => chunk.length)).toEqual(chunks.map((chunk) => chunk.length));
    expect(readChunks.join() === chunks.join()).toBe(true);
  });

  it('gives the file its final name (term and index) only when it is complete', async () => {
    const dir = createTestDir();
    const writer = await createSnapshotFile({ fs: realDiskFs, dir, identity, meta, token: '4' });
    await writer.write(Buffer.from('half'));

    expect(readdirSync(dir)).toEqual(['0000000000000002-0000000000000007.snap.4.tmp']);

    await writer.finish();
    expect(readdirSync(dir)).toEqual(['0000000000000002-0000000000000007.snap']);
    expect(parseSnapshotName('0000000000000002-0000000000000007.snap')).toEqual({
      term: 2,
      index: 7,
    });
    expect(parseSnapshotName('0000000000000002-0000000000000007.snap.4.tmp')).toBeUndefined();
  });

  it('leaves no file behind when a snapshot is abandoned', async () => {
    const dir = createTestDir();
    const writer = await createSnapshotFile({ fs: realDiskFs, dir, identity, meta, token: '1' });
    await writer.write(Buffer.from('half'));

    await writer.abandon();

    expect(readdirSync(dir)).toEqual([]);
  });

  it('uses a running zlib CRC-32 over the whole file, as other versions expect', async () => {
    const bytes = readFileSync(await writeSnapshot(createTestDir(), ['text', '']));
    const covered: Buffer[] = [bytes.subarray(0, 8)];
    const crcDifferences: number[] = [];
    for (let offset = 8; offset < bytes.length; offset += 9 + bytes.readUInt32BE(offset)) {
      covered.push(bytes.subarray(offset + 8, offset + 9 + bytes.readUInt32BE(offset)));
      crcDifferences.push(bytes.readUInt32BE(offset + 4) - crc32(Buffer.concat(covered)));
    }

    expect(crcDifferences, 'metadata, two data chunks and the end chunk').toEqual([0, 0, 0, 0]);
  });

  it('rejects a file with any changed byte, or truncated at any offset', async () => {
    const path = await writeSnapshot(createTestDir(), ['first', 'second']);
    const original = readFileSync(path);

    for (let offset = 0; offset < original.length; offset += 1) {
      const flipped = Buffer.from(original);
      flipped.writeUInt8(flipped.readUInt8(offset) ^ 0x04, offset);
      writeFileSync(path, flipped);
      await expect(readSnapshot(path), `byte ${offset}`).rejects.toMatchObject({
        code: 'E_WAL_DAMAGED',
      });
      writeFileSync(path, original.subarray(0, offset));
      await expect(readSnapshot(path), `cut at ${offset}`).rejects.toMatchObject({
        code: 'E_WAL_DAMAGED',
      });
    }
  });

  it('rejects an oversized chunk before allocating memory for it', async () => {
    const path = await writeSnapshot(createTestDir(), ['first']);
    const bytes = readFileSync(path);
    bytes.writeUInt32BE(2 ** 31, 8);
    writeFileSync(path, bytes);

    await expect(readSnapshot(path)).rejects.toThrow('a chunk of 2147483648 bytes is not allowed');
  });

  it('does not report an I/O error as a full disk', async () => {
    const disk = new MemoryDisk();
    disk.failWith('EIO', ({ kind }) => kind === 'sync');
    const writer = await createSnapshotFile({ fs: disk, dir: '/', identity, meta, token: '1' });

    await expect(writer.finish()).rejects.toMatchObject({ code: 'EIO' });
  });

  it('rejects a snapshot of another cluster, and one with the wrong file name', async () => {
    const dir = createTestDir();
    const path = await writeSnapshot(dir, ['first']);
    const renamed = join(dir, snapshotName({ term: 2, index: 8 }));
    writeFileSync(renamed, readFileSync(path));

    await expect(readSnapshot(path, { ...identity, clusterId: 'c2' })).rejects.toMatchObject({
      code: 'E_WAL_FOREIGN',
    });
    await expect(readSnapshot(renamed)).rejects.toThrow(
      `its original name was ${snapshotName(meta)}`,
    );
  });

  it.each(['write', 'sync', 'create', 'rename'] as const)(
    'fails with E_NO_SPACE and leaves no file if the disk is full on %s',
    async (kind) => {
      const disk = new MemoryDisk();
      await disk.makeDirectory('/snap');
      disk.failWith('ENOSPC', (operation) => operation.kind === kind);

      let wasCreated = false;
      const writePromise = (async () => {
        const options = { fs: disk, dir: '/snap', identity, meta, token: '1' };
        const writer = await createSnapshotFile(options);
        wasCreated = true;
        try {
          await writer.finish();
        } catch (error) {
          await writer.abandon();
          throw error;
        }
      })();

      await expect(writePromise).rejects.toMatchObject({ code: 'E_NO_SPACE' });
      expect(wasCreated).toBe(kind === 'sync' || kind === 'rename');
      expect(disk.openFiles.size).toBe(0);
      expect(await disk.list('/snap')).toEqual([]);
    },
  );
});
