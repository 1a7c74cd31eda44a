// Tests the disk space that a member reserves for a full disk.
import { expect, it } from 'vitest';
import { ReserveFile } from '../../src/disk/reserve.js';
import { MemoryDisk } from '../support/disk/memory-disk.js';

const path = '/reserve';

async function writeFile(disk: MemoryDisk, name: string, content: Buffer): Promise<void> {
  const file = await disk.open(name, 'create');
  await file.writeAt(content, 0);
  await file.close();
}

it('writes a durable reserve of random bytes, replacing a leftover temporary file', async () => {
  const disk = new MemoryDisk();
  await writeFile(disk, '/reserve.tmp', Buffer.from('left'));

  expect(await new ReserveFile(disk, '/', 4096).fill()).toBe(true);

  const content = disk.bytes(path);
  expect(content).toHaveLength(4096);
  expect(new Set(content).size).toBeGreaterThan(100);
  expect(disk.operations.slice(-3).map(({ kind }) => kind)).toEqual(['write', 'sync', 'rename']);
  expect(disk.openFiles.size).toBe(0);
});

it.each([
  ['recreates a zero-filled reserve from an older version', Buffer.alloc(4096), false],
  ['keeps a reserve that is only partly zeros', Buffer.alloc(4096).fill(7, 0, 3), true],
])('%s', async (_scenario, content, isKept) => {
  const disk = new MemoryDisk();
  await writeFile(disk, path, content);

  expect(await new ReserveFile(disk, '/', 4096).fill()).toBe(true);

  expect(disk.bytes(path).equals(content)).toBe(isKept);
  expect(disk.openFiles.size).toBe(0);
});

it.each([
  ['returns false and leaves no file', undefined],
  ['keeps the old reserve', Buffer.alloc(4096)],
])('%s if there is no space for a new reserve', async (_scenario, oldContent) => {
  const disk = new MemoryDisk();
  if (oldContent !== undefined) await writeFile(disk, path, oldContent);
  disk.failWith('ENOSPC', ({ kind }) => kind === 'write');

  expect(await new ReserveFile(disk, '/', 4096).fill()).toBe(oldContent !== undefined);

  expect(await disk.list('/')).toEqual(oldContent === undefined ? [] : ['reserve']);
});

it('creates no file for a reserve of 0 bytes', async () => {
  const disk = new MemoryDisk();

  expect(await new ReserveFile(disk, '/', 0).fill()).toBe(true);

  expect(await disk.list('/')).toEqual([]);
});

it('reports freed space only for the first release, even during a fill', async () => {
  const disk = new MemoryDisk();
  const reserve = new ReserveFile(disk, '/', 4096);
  void reserve.fill();

  expect([await reserve.release(), await reserve.release()]).toEqual([true, false]);
  expect(await disk.list('/')).toEqual([]);

  await reserve.fill();
  expect(await disk.list('/')).toEqual(['reserve']);
  disk.failWith('EIO', ({ kind }) => kind === 'remove');
  expect(await reserve.release()).toBe(false);
});
