// Tests `realDiskFs` against a real disk.
import fs, { readFileSync, readdirSync, readlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { realDiskFs } from '../../src/disk/disk-fs.js';
import { replace } from '../support/replace.js';
import { temporaryFolder } from '../support/temporary-folder.js';

const mebibyte = 1024 * 1024;
/** `readFile` scans for the end of the content in chunks of this size. */
const pieceBytes = 256 * 1024;

it.each([
  ['no content', 0, []],
  ['only zeros', mebibyte, []],
  ['a few bytes', 10, [3]],
  ['data on both sides of many zeros', 3 * mebibyte + 7, [0, 2 * mebibyte]],
  ['a byte at the start of a scan chunk', 2 * mebibyte, [2 * mebibyte - pieceBytes]],
  ['a byte just before a scan chunk', 2 * mebibyte, [2 * mebibyte - pieceBytes - 1]],
  ['a nonzero last byte', 2 * mebibyte, [2 * mebibyte - 1]],
])(
  'reads a file with %s and reports its length without trailing zeros',
  async (_what, size, places) => {
    const path = join(temporaryFolder(), 'file');
    const content = Buffer.alloc(size);
    for (const at of places) content[at] = 7;
    writeFileSync(path, content);

    const { bytes, used } = await realDiskFs.readFile(path);

    expect(bytes.equals(content)).toBe(true);
    expect(used).toBe((places.at(-1) ?? -1) + 1);
  },
);

it.each([
  ['shrinks during the read', 10, Infinity],
  ['returns short reads', 3 * pieceBytes, pieceBytes - 1],
])('reads all available bytes of a file that %s', async (_what, left, most) => {
  const path = join(temporaryFolder(), 'file');
  const content = Buffer.from(Array.from({ length: 3 * pieceBytes }, (_, i) => 1 + (i % 251)));
  writeFileSync(path, content);
  replace(fs.promises, 'open', (open) => async (...given) => {
    const handle = await open(...given);
    const [stat, read] = [handle.stat.bind(handle), handle.read.bind(handle)];
    const statThenCut = async (): Promise<fs.Stats> => {
      const before = await stat();
      truncateSync(path, left);
      return before;
    };
    const readLess = (bytes: Buffer, from: number, length: number, at: number): unknown =>
      read(bytes, from, Math.min(length, most), at);
    return Object.assign(handle, { stat: statThenCut, read: readLess });
  });

  const { bytes, used } = await realDiskFs.readFile(path);

  expect(bytes.equals(content.subarray(0, left))).toBe(true);
  expect(used).toBe(left);
});

it('writes and reads at explicit positions, and returns fewer bytes at the end of a file', async () => {
  const path = join(temporaryFolder(), 'file');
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

it('leaks no file descriptors when reading or syncing', async () => {
  const folder = temporaryFolder();
  const path = join(folder, 'file');
  writeFileSync(path, 'content');

  await realDiskFs.readFile(path);
  expect(realDiskFs.readNow(path, 3, 0).toString()).toBe('con');
  await realDiskFs.syncDirectory(folder);

  const open = readdirSync('/proc/self/fd').map((fd) => {
    try {
      return readlinkSync(`/proc/self/fd/${fd}`);
    } catch {
      return 'closed by now';
    }
  });
  expect(open.filter((target) => target.startsWith(folder))).toEqual([]);
});

it.each([
  ['completes a write if the disk accepts only a few bytes at a time', 3, 'written'],
  ['fails a write if the disk accepts no bytes', 0, 'nothing could be written'],
  ['fails a write if the disk returns an error', new Error('EIO'), 'EIO'],
])('%s', async (_what, most, outcome) => {
  const path = join(temporaryFolder(), 'file');
  const file = await realDiskFs.open(path, 'create');
  onTestFinished(() => file.close());
  type Done = (error: Error | null, written: number) => void;
  const write = (fd: number, bytes: Buffer, ...rest: [number, number, number, Done]): void => {
    const [from, length, position, done] = rest;
    if (typeof most !== 'number') done(most, bytes.length);
    else done(null, fs.writeSync(fd, bytes, from, Math.min(length, most), position));
  };
  replace(fs, 'write', () => write as never);

  const writing = file.writeAt(Buffer.from('all of it'), 2);

  if (outcome !== 'written') await expect(writing).rejects.toThrow(outcome);
  else await writing;
  expect(readFileSync(path, 'latin1')).toBe(outcome === 'written' ? '\0\0all of it' : '');
});

it('copies a file and reports whether it exists', async () => {
  const [from, to] = ['from', 'to'].map((name) => join(temporaryFolder(), name)) as [
    string,
    string,
  ];
  writeFileSync(from, 'content');
  expect(await realDiskFs.exists(to)).toBe(false);

  await realDiskFs.copy(from, to);

  expect(await realDiskFs.exists(to)).toBe(true);
  expect(readFileSync(to, 'utf8')).toBe('content');
});
