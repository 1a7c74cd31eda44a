// Tests that the saved peers are synced in an order that survives a power loss.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { peersFile, savePeerUrls } from '../src/saved-cluster.js';
import { makeTestDir } from './support/fixture.js';

it('syncs the file before its rename, then each changed directory, and closes them', () => {
  const parent = makeTestDir();
  const dataDir = join(parent, 'data');
  const file = peersFile(dataDir);
  const descriptors: number[] = [];
  const syncs: unknown[] = [];
  vi.spyOn(fs, 'fsyncSync').mockImplementation((descriptor) => {
    descriptors.push(descriptor);
    syncs.push({ inode: fs.fstatSync(descriptor).ino, isRenamed: fs.existsSync(file) });
  });
  const close = vi.spyOn(fs, 'closeSync');
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });

  savePeerUrls(dataDir, ['http://127.0.0.1:1']);

  const paths = [file, join(dataDir, 'proxy'), dataDir, parent];
  expect(syncs).toEqual(
    paths.map((path) => ({ inode: fs.statSync(path).ino, isRenamed: path !== file })),
  );
  expect(close.mock.calls.flat()).toEqual(descriptors);
});
