// Tests the disk space that a member reserves for a full disk.
import { expect, it } from 'vitest';
import { Reserve } from '../../src/disk/reserve.js';
import { MemoryDisk } from '../support/memory-disk.js';

const path = '/reserve';

async function write(disk: MemoryDisk, name: string, content: Buffer): Promise<void> {
  const file = await disk.open(name, 'create');
  await file.writeAt(content, 0);
  await file.close();
}

it('is made of bytes that cannot be made smaller, whatever a crash left of it, and is there when it has its name', async () => {
  const disk = new MemoryDisk();
  await write(disk, '/reserve.tmp', Buffer.from('left'));

  expect(await new Reserve(disk, '/', 4096).fill()).toBe(true);

  const made = disk.bytes(path);
  expect(made).toHaveLength(4096);
  expect(new Set(made).size).toBeGreaterThan(100);
  expect(disk.operations.slice(-3).map(({ kind }) => kind)).toEqual(['write', 'sync', 'rename']);
  expect(disk.opened.size).toBe(0);
});

it.each([
  ['of zeros, as older versions left it, is made anew', Buffer.alloc(4096), false],
  ['with some zeros stays', Buffer.alloc(4096).fill(7, 0, 3), true],
])('one %s', async (_what, content, stays) => {
  const disk = new MemoryDisk();
  await write(disk, path, content);

  expect(await new Reserve(disk, '/', 4096).fill()).toBe(true);

  expect(disk.bytes(path).equals(content)).toBe(stays);
  expect(disk.opened.size).toBe(0);
});

it.each([
  ['nothing, and says so', undefined],
  ['the old one', Buffer.alloc(4096)],
])('leaves %s where there is no space for it', async (_what, old) => {
  const disk = new MemoryDisk();
  if (old !== undefined) await write(disk, path, old);
  disk.failWith('ENOSPC', ({ kind }) => kind === 'write');

  expect(await new Reserve(disk, '/', 4096).fill()).toBe(old !== undefined);

  expect(await disk.list('/')).toEqual(old === undefined ? [] : ['reserve']);
});

it('of no bytes is no file', async () => {
  const disk = new MemoryDisk();

  expect(await new Reserve(disk, '/', 0).fill()).toBe(true);

  expect(await disk.list('/')).toEqual([]);
});

it('is given back once, also while it is being made', async () => {
  const disk = new MemoryDisk();
  const reserve = new Reserve(disk, '/', 4096);
  void reserve.fill();

  expect([await reserve.release(), await reserve.release()]).toEqual([true, false]);
  expect(await disk.list('/')).toEqual([]);

  await reserve.fill();
  expect(await disk.list('/')).toEqual(['reserve']);
  disk.failWith('EIO', ({ kind }) => kind === 'remove');
  expect(await reserve.release()).toBe(false);
});
