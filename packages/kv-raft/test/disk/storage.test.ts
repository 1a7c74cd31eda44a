import { onTestFinished } from 'vitest';
import { realDiskFs } from '../../src/disk/disk-fs.js';
import { describeStorage } from './storage.contract.js';
import { identity } from '../support/entries.js';
import { create, open, openNew } from '../support/members.js';
import { MemoryStorage } from '../support/memory-storage.js';
import { temporaryFolder } from '../support/temporary-folder.js';

describeStorage('memory', (initial) => {
  const storage = new MemoryStorage(identity, initial.entries, initial.hardState);
  return Promise.resolve({
    storage,
    again: () => Promise.resolve({ storage, recovered: storage.recover() }),
  });
});

describeStorage('files on a simulated disk, across a power failure', async (initial) => {
  const { disk, storage } = await openNew(initial);
  return { storage, again: () => open(disk.crash({ kind: 'power' })) };
});

describeStorage('files', async (initial) => {
  const dataDir = temporaryFolder();
  await create(realDiskFs, initial, { dataDir });
  const { storage } = await open(realDiskFs, { dataDir });
  onTestFinished(() => storage.close());
  return {
    storage,
    async again() {
      await storage.close();
      const reopened = await open(realDiskFs, { dataDir });
      onTestFinished(() => reopened.storage.close());
      return reopened;
    },
  };
});
