import { onTestFinished } from 'vitest';
import { realDiskFs } from '../../src/disk/disk-fs.js';
import { describeStorage } from './storage.contract.js';
import { identity } from '../support/disk/entries.js';
import { createStorage, openStorage, openNewStorage } from '../support/disk/storage-helpers.js';
import { MemoryStorage } from '../support/disk/memory-storage.js';
import { createTestDir } from '../support/test-dir.js';

describeStorage('memory', (initial) => {
  const storage = new MemoryStorage(identity, initial.entries, initial.hardState);
  return Promise.resolve({
    storage,
    reopen: () => Promise.resolve({ storage, recovered: storage.recover() }),
  });
});

describeStorage('files on a simulated disk, across a power failure', async (initial) => {
  const { disk, storage } = await openNewStorage(initial);
  return { storage, reopen: () => openStorage(disk.crash({ kind: 'power' })) };
});

describeStorage('files', async (initial) => {
  const dataDir = createTestDir();
  await createStorage(realDiskFs, initial, { dataDir });
  const { storage } = await openStorage(realDiskFs, { dataDir });
  onTestFinished(() => storage.close());
  return {
    storage,
    async reopen() {
      await storage.close();
      const reopened = await openStorage(realDiskFs, { dataDir });
      onTestFinished(() => reopened.storage.close());
      return reopened;
    },
  };
});
