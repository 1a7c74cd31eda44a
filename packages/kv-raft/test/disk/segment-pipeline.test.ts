import { expect, it } from 'vitest';
import { SegmentPreallocator } from '../../src/disk/segment.js';
import { MemoryDisk } from '../support/disk/memory-disk.js';

const path = `/wal/${SegmentPreallocator.temporaryName}`;

async function createPipeline(disk: MemoryDisk, segmentBytes = 4096): Promise<SegmentPreallocator> {
  await disk.makeDirectory('/wal');
  return new SegmentPreallocator({
    fs: disk,
    dir: '/wal',
    segmentBytes,
    onSpace: () => undefined,
    onFailure: (error) => {
      throw error;
    },
  });
}

it.each([
  ['there is space', 4096],
  ['the disk is full', 1024],
])(
  'does not overwrite a segment that take() returned before it is renamed, when %s',
  async (_, freeBytes) => {
    const disk = new MemoryDisk();
    const pipeline = await createPipeline(disk);
    disk.failWith('ENOSPC', ({ kind, bytes = 0 }) => kind === 'write' && bytes > freeBytes);
    const file = await pipeline.take(freeBytes);
    await file?.writeAt(Buffer.from('mine'), 0);

    await pipeline.checkSpace();

    expect(disk.bytes(path).subarray(0, 4).toString()).toBe('mine');
  },
);

it('prepares only one segment if checkSpace() and take() overlap on a full disk', async () => {
  const disk = new MemoryDisk();
  const pipeline = await createPipeline(disk);
  let spaceCheck: Promise<void> | undefined;
  disk.failWith('ENOSPC', ({ kind, bytes = 0 }) => {
    if (isTaking) spaceCheck ??= pipeline.checkSpace();
    return kind === 'write' && bytes > 1024;
  });
  let isTaking = false;
  await pipeline.checkSpace();

  isTaking = true;
  const fullSize = await pipeline.take();
  const smallFile = await pipeline.take(1024);
  await spaceCheck;

  expect([fullSize, await smallFile?.size()]).toEqual([undefined, 1024]);
});

it('prepares a segment on the first checkSpace(), and does nothing on the second', async () => {
  const disk = new MemoryDisk();
  const pipeline = await createPipeline(disk);
  const existedBefore = disk.has(path);

  await pipeline.checkSpace();
  const { length } = disk.operations;
  await pipeline.checkSpace();

  expect([existedBefore, disk.has(path)]).toEqual([false, true]);
  expect(disk.operations).toHaveLength(length);
});

it('retries on the next checkSpace() after take() found the disk full', async () => {
  const disk = new MemoryDisk();
  const pipeline = await createPipeline(disk);
  disk.failWith('ENOSPC', ({ kind }) => kind === 'write');
  const noFile = await pipeline.take();
  const { length } = disk.operations;
  pipeline.prepareFirst();
  await pipeline.close();
  expect(disk.operations, 'no preparation was requested').toHaveLength(length);

  disk.intercept = () => undefined;
  await pipeline.checkSpace();

  expect([noFile, disk.has(path)]).toEqual([undefined, true]);
});

it.each([4096, 2_500_000])('durably prepares a segment of %i zero bytes', async (size) => {
  const disk = new MemoryDisk();
  const pipeline = await createPipeline(disk, size);

  await pipeline.checkSpace();

  await disk.syncDirectory('/');
  await disk.syncDirectory('/wal');
  expect(disk.crash({ kind: 'power' }).bytes(path).equals(Buffer.alloc(size))).toBe(true);
});

it('cleans up after a full disk, and retries', async () => {
  const disk = new MemoryDisk();
  const pipeline = await createPipeline(disk);
  disk.failWith('ENOSPC', ({ kind }) => kind === 'sync');

  await pipeline.checkSpace();
  const stateAfterFailure = [disk.has(path), disk.openFiles.size];
  disk.intercept = () => undefined;
  await pipeline.checkSpace();

  expect([stateAfterFailure, disk.has(path)]).toEqual([[false, 0], true]);
});
