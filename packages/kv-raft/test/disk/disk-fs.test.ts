// Tests `realDiskFs` against a real disk.
import fs, { readFileSync, readdirSync, readlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { realDiskFs } from '../../src/disk/disk-fs.js';
import { replaceBuiltin } from '../support/replace-builtin.js';
import { createTestDir } from '../support/test-dir.js';

const mebibyte = 1024 * 1024;
/** `readFile` scans for the end of the content in chunks of this size. */
const scanChunkBytes = 256 * 1024;

it.each([
  ['no content', 0, []],
  ['only zeros', mebibyte, []],
  ['a few bytes', 10, [3]],
  ['data on both sides of many zeros', 3 * mebibyte + 7, [0, 2 * mebibyte]],
  ['a byte at the start of a scan chunk', 2 * mebibyte, [2 * mebibyte - scanChunkBytes]],
  ['a byte just before a scan chunk', 2 * mebibyte, [2 * mebibyte - scanChunkBytes - 1]],
  ['a nonzero last byte', 2 * mebibyte, [2 * mebibyte - 1]],
])(
  'reads a file with %s and reports its length without trailing zeros',
  async (_scenario, size, nonZeroOffsets) => {
    const path = join(createTestDir(), 'file');
    const content = Buffer.alloc(size);
    for (const position of nonZeroOffsets) content[position] = 7;
    writeFileSync(path, content);

    const { bytes, used } = await realDiskFs.readFile(path);

    expect(bytes.equals(content)).toBe(true);
    expect(used).toBe((nonZeroOffsets.at(-1) ?? -1) + 1);
  },
);

it.each([
  ['shrinks during the read', 10, Infinity],
  ['returns short reads', 3 * scanChunkBytes, scanChunkBytes - 1],
])(
  'reads all available bytes of a file that %s',
  async (_scenario, remainingBytes, bytesPerCallMax) => {
    const path = join(createTestDir(), 'file');
    const content = Buffer.from(
      Array.from({ length: 3 * scanChunkBytes }, (_, i) => 1 + (i % 251)),
    );
    writeFileSync(path, content);
    replaceBuiltin(fs.promises, 'open', (open) => async (...args) => {
      const handle = await open(...args);
      const [stat, read] = [handle.stat.bind(handle), handle.read.bind(handle)];
      const statThenTruncate = async (): Promise<fs.Stats> => {
        const stats = await stat();
        truncateSync(path, remainingBytes);
        return stats;
      };
      const shortRead = (
        bytes: Buffer,
        offset: number,
        length: number,
        position: number,
      ): unknown => read(bytes, offset, Math.min(length, bytesPerCallMax), position);
      return Object.assign(handle, { stat: statThenTruncate, read: shortRead });
    });

    const { bytes, used } = await realDiskFs.readFile(path);

    expect(bytes.equals(content.subarray(0, remainingBytes))).toBe(true);
    expect(used).toBe(remainingBytes);
  },
);

it('writes and reads at explicit positions, and returns fewer bytes at the end of a file', async () => {
  const path = join(createTestDir(), 'file');
  const file = await realDiskFs.open(path, 'create');
  onTestFinished(() => file.close());

  await file.writeAt(Buffer.from('hello'), 3);
  await file.writeAt(Buffer.from('y'), 7);
  await file.sync();

  expect(readFileSync(path, 'latin1')).toBe('\0\0\0helly');
  expect((await file.readAt(3, 4)).toString()).toBe('ell');
  expect((await file.readAt(100, 6)).toString()).toBe('ly');
  expect(realDiskFs.readNow(path, 2, 3).toString()).toBe('he');
  expect(realDiskFs.readNow(path, 100, 6).toString()).toBe('ly');
  expect(await file.size()).toBe(8);
  await expect(realDiskFs.open(path, 'create')).rejects.toMatchObject({ code: 'EEXIST' });
});

it('makes writes durable with O_DSYNC or fdatasync', async () => {
  const path = join(createTestDir(), 'file');
  writeFileSync(path, '');
  const calls: string[] = [];
  replaceBuiltin(fs.promises, 'open', (open) => async (file, flags, mode) => {
    if (typeof flags === 'number' && (flags & fs.constants.O_DSYNC) !== 0) calls.push('O_DSYNC');
    const handle = await open(file, flags, mode);
    const datasync = handle.datasync.bind(handle);
    return Object.assign(handle, {
      datasync: () => datasync().then(() => void calls.push('fdatasync')),
    });
  });
  const file = await realDiskFs.open(path, 'durable');
  onTestFinished(() => file.close());

  await file.sync();

  expect(calls).toEqual(['O_DSYNC', 'fdatasync']);
});

it('leaks no file descriptors when reading or syncing', async ({ skip }) => {
  skip(process.platform !== 'linux', 'only Linux has /proc');
  const dir = createTestDir();
  const path = join(dir, 'file');
  writeFileSync(path, 'content');

  await realDiskFs.readFile(path);
  expect(realDiskFs.readNow(path, 3, 0).toString()).toBe('con');
  await realDiskFs.syncDirectory(dir);

  const openPaths = readdirSync('/proc/self/fd').map((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`);
    } catch {
      return 'closed by now';
    }
  });
  expect(openPaths.filter((target) => target.startsWith(dir))).toEqual([]);
});

it.each([
  ['completes a write if the disk accepts only a few bytes at a time', 3, 'written'],
  ['fails a write if the disk accepts no bytes', 0, 'nothing could be written'],
  ['fails a write if the disk returns an error', new Error('EIO'), 'EIO'],
])('%s', async (_scenario, bytesPerCallMax, outcome) => {
  const path = join(createTestDir(), 'file');
  const file = await realDiskFs.open(path, 'create');
  onTestFinished(() => file.close());
  type WriteCallback = (error: Error | null, written: number) => void;
  const write = (
    fd: number,
    bytes: Buffer,
    ...rest: [number, number, number, WriteCallback]
  ): void => {
    const [offset, length, position, callback] = rest;
    if (typeof bytesPerCallMax !== 'number') callback(bytesPerCallMax, bytes.length);
    else
      callback(null, fs.writeSync(fd, bytes, offset, Math.min(length, bytesPerCallMax), position));
  };
  replaceBuiltin(fs, 'write', () => write as never);

  const writePromise = file.writeAt(Buffer.from('all of it'), 2);

  if (outcome !== 'written') await expect(writePromise).rejects.toThrow(outcome);
  else await writePromise;
  expect(readFileSync(path, 'latin1')).toBe(outcome === 'written' ? '\0\0all of it' : '');
});

it('copies a file and reports whether it exists', async () => {
  const [source, destination] = ['from', 'to'].map((name) => join(createTestDir(), name)) as [
    string,
    string,
  ];
  writeFileSync(source, 'content');
  expect(await realDiskFs.exists(destination)).toBe(false);

  await realDiskFs.copy(source, destination);

  expect(await realDiskFs.exists(destination)).toBe(true);
  expect(readFileSync(destination, 'utf8')).toBe('content');
});
