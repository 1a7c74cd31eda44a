// Contract tests for every `Storage` implementation, whether on disk or in memory.
import type { Entry, HardState } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import type { RecoveredState, Storage } from '../../src/disk/storage.js';
import { entries, makeHardState, formatEntries } from '../support/disk/entries.js';

export type ContractStorage = {
  readonly storage: Storage;
  /** Simulates a restart, and returns the state that was durable. */
  readonly reopen: () => Promise<{ readonly recovered: RecoveredState; readonly storage: Storage }>;
};

export type StorageFactory = (initial: {
  readonly entries: readonly Entry[];
  readonly hardState: HardState;
}) => Promise<ContractStorage>;

export function describeStorage(name: string, createStorage: StorageFactory): void {
  const initial = { entries: entries(1, 3, 1), hardState: makeHardState(1, 3) };
  const emptyBatch = { hardState: undefined, installed: undefined };

  describe(`storage: ${name}`, () => {
    it('recovers the initial entries and everything that was saved', async () => {
      const { storage, reopen } = await createStorage(initial);

      await storage.save({
        ...emptyBatch,
        runs: [entries(4, 5, 2)],
        hardState: makeHardState(2, 3, 'b'),
      });
      await storage.save({
        ...emptyBatch,
        runs: [entries(5, 6, 3)],
        hardState: makeHardState(3, 4),
      });

      const { recovered, storage: reopened } = await reopen();
      expect(formatEntries(recovered.entries)).toEqual(
        formatEntries([...entries(1, 3, 1), ...entries(4, 4, 2), ...entries(5, 6, 3)]),
      );
      expect(recovered.hardState).toEqual(makeHardState(3, 4));
      await reopened.close();
    });

    it('completes saves in call order', async () => {
      const { storage, reopen } = await createStorage(initial);
      const completed: number[] = [];

      await Promise.all(
        [4, 5, 6, 7].map(async (index) => {
          await storage.save({
            ...emptyBatch,
            runs: [entries(index, index, 1)],
            hardState: makeHardState(1),
          });
          completed.push(index);
        }),
      );

      expect(completed).toEqual([4, 5, 6, 7]);
      expect(storage.stats.lastSavedIndex).toBe(7);
      expect((await reopen()).recovered.entries).toHaveLength(7);
    });

    it('recovers a committed local snapshot and the log after it', async () => {
      const { storage, reopen } = await createStorage(initial);
      const meta = { index: 2, term: 1, voters: ['a1'] };
      const writer = await storage.createSnapshot(meta);
      await writer.write(Buffer.from('state '));
      await writer.write(Buffer.from('of two'));
      await writer.finish();

      await storage.commitSnapshot(meta);

      const readChunks: string[] = [];
      for await (const chunk of storage.readSnapshot(meta))
        readChunks.push(Buffer.from(chunk).toString());
      const { recovered } = await reopen();
      expect(readChunks.join('')).toBe('state of two');
      expect(recovered.snapshot?.meta).toEqual(meta);
      const chunks = Array.from(recovered.snapshot?.chunks ?? [], (chunk) => Buffer.from(chunk));
      expect(chunks.map(String)).toEqual(['state ', 'of two']);
      expect(recovered.entries.at(-1)?.index).toBe(3);
    });

    it('ignores a snapshot that was abandoned or not committed', async () => {
      const { storage, reopen } = await createStorage(initial);
      const abandoned = await storage.createSnapshot({ index: 2, term: 1, voters: ['a1'] });
      await abandoned.write(Buffer.from('half'));

      await abandoned.abandon();
      const finished = await storage.createSnapshot({ index: 3, term: 1, voters: ['a1'] });
      await finished.finish();

      expect((await reopen()).recovered.snapshot).toBeUndefined();
    });

    it('replaces the whole log with a snapshot from the leader', async () => {
      const { storage, reopen } = await createStorage(initial);
      const meta = { index: 50, term: 4, voters: ['a1', 'b2'] };
      const writer = await storage.createSnapshot(meta);
      await writer.write(Buffer.from('of the leader'));
      await writer.finish();

      await storage.save({
        ...emptyBatch,
        runs: [entries(51, 52, 4)],
        hardState: makeHardState(4, 50),
        installed: meta,
      });

      const { recovered } = await reopen();
      expect(recovered.snapshot?.meta).toEqual(meta);
      expect(recovered.entries.map(({ index }) => index)).toEqual([51, 52]);
      expect(recovered.hardState).toEqual(makeHardState(4, 50));
    });
  });
}
