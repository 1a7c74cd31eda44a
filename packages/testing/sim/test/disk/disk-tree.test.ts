// Tests the contents of a file after a failed sync and a subsequent power failure.
import { seededPrng } from '@corral/kit';
import { expect, it } from 'vitest';
import { FileNode } from '../../src/disk/disk-tree.js';

const pageBytes = 4096;

function writeAndSync(file: FileNode, text: string, position: number): void {
  file.write(Buffer.from(text), position);
  file.markSynced(file.unsyncedCount);
}

function createFileWithPages(...texts: readonly string[]): FileNode {
  const bytes = Buffer.alloc(texts.length * pageBytes);
  for (const [i, text] of texts.entries()) bytes.write(text, i * pageBytes);
  return new FileNode(bytes);
}

it('loses data whose sync failed, even after other pages are synced', () => {
  const file = createFileWithPages('old', 'old');
  file.write(Buffer.from('new'), pageBytes);
  file.markSyncFailed();
  expect(file.read(pageBytes, 3).toString()).toBe('new');
  writeAndSync(file, 'more', 0);

  file.crash(seededPrng(1));

  expect(file.read(pageBytes, 3).toString()).toBe('old');
  expect(file.read(0, 4).toString()).toBe('more');
});

it('persists a page whose sync failed once it is written and synced again', () => {
  const file = createFileWithPages('old', 'old');
  file.write(Buffer.alloc(2 * pageBytes, 'n'), 0);
  file.markSyncFailed();
  writeAndSync(file, 'more', 10);

  file.crash(seededPrng(1));

  expect(file.read(0, 16).toString()).toBe('nnnnnnnnnnmorenn');
  expect(file.read(pageBytes, 3).toString()).toBe('old');
});
