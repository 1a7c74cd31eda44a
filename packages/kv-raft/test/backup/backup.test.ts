// Tests a backup's contents and IDs, and that the source directory is not modified.
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { seededPrng } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { backUp } from '../../src/backup/backup.js';
import type { BackupOptions, BackupResult } from '../../src/backup/backup.js';
import { realDiskFs } from '../../src/disk/disk-fs.js';
import type { DiskFs } from '../../src/disk/disk-fs.js';
import { entries, makeHardState, identity, formatEntries } from '../support/disk/entries.js';
import { MemoryDisk } from '../support/disk/memory-disk.js';
import {
  createStorage,
  dataDir,
  openStorage,
  dataDirOptions,
  openNewStorage,
  save,
  saveSnapshot,
  snapDir,
  snapshotText,
  walDir,
} from '../support/disk/storage-helpers.js';
import { createTestDir } from '../support/test-dir.js';

const backupDir = '/backup';

function runBackUp(fs: DiskFs, overrides: Partial<BackupOptions> = {}): Promise<BackupResult> {
  return backUp({
    ...dataDirOptions(fs),
    from: { dataDir },
    to: { dataDir: backupDir },
    prng: seededPrng(1),
    ...overrides,
  });
}

async function readFilesAsHex(fs: DiskFs, ...dirs: string[]): Promise<Record<string, string>> {
  const contents: Record<string, string> = {};
  for (const dir of dirs) {
    for (const name of await fs.list(dir)) {
      contents[`${dir}/${name}`] = (await fs.readFile(`${dir}/${name}`)).bytes.toString('hex');
    }
  }
  return contents;
}

describe('backUp', () => {
  it('copies all entries, including uncommitted ones, under new IDs', async () => {
    const { disk, storage } = await openNewStorage({
      entries: entries(1, 2, 1),
      hardState: makeHardState(1, 2),
    });
    await save(storage, [entries(3, 6, 2)], makeHardState(2, 4, 'a1'));

    const result = await runBackUp(disk);

    const backup = await openStorage(disk, { dataDir: backupDir });
    expect(formatEntries(backup.recovered.entries)).toEqual(
      formatEntries([...entries(1, 2, 1), ...entries(3, 6, 2)]),
    );
    expect(backup.recovered.hardState).toEqual({ term: 2, vote: undefined, commit: 4 });
    expect(backup.recovered.identity).toEqual(result.identity);
    expect([result.lastIndex, result.commitIndex]).toEqual([6, 4]);
    expect(result.identity.memberId).toMatch(/^[1-9a-f][0-9a-f]{8,15}$/);
    expect(new Set([...Object.values(result.identity), ...Object.values(identity)]).size).toBe(4);
  });

  it('generates different IDs for each backup', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk, { entries: entries(1, 1, 1), hardState: makeHardState(1, 1) });

    const first = await runBackUp(disk, { prng: seededPrng(1) });
    const second = await runBackUp(disk, { prng: seededPrng(2), to: { dataDir: '/other' } });

    expect(second.identity.clusterId).not.toBe(first.identity.clusterId);
    expect(second.identity.memberId).not.toBe(first.identity.memberId);
  });

  it('copies the newest snapshot and only the entries after it', async () => {
    const { disk, storage } = await openNewStorage({
      entries: entries(1, 1, 1),
      hardState: makeHardState(1, 1),
    });
    for (let lastIndex = 10; lastIndex <= 40; lastIndex += 10) {
      await save(storage, [entries(lastIndex - 8, lastIndex + 1, 1)], makeHardState(1, lastIndex));
      await saveSnapshot(storage, { index: lastIndex, term: 1 }, `state ${lastIndex}`);
    }

    await runBackUp(disk);

    const { recovered } = await openStorage(disk, { dataDir: backupDir });
    expect(snapshotText(recovered)).toBe('state 40');
    expect(recovered.snapshot?.meta).toEqual({ index: 40, term: 1, voters: ['a1'] });
    expect(formatEntries(recovered.entries)).toEqual(formatEntries(entries(41, 41, 1)));
    expect(recovered.hardState.commit).toBe(40);
  });

  it('skips a corrupt snapshot without renaming it', async () => {
    const { disk, storage } = await openNewStorage({
      entries: entries(1, 9, 1),
      hardState: makeHardState(1, 9),
    });
    await saveSnapshot(storage, { index: 4, term: 1 }, 'state 4');
    await saveSnapshot(storage, { index: 8, term: 1 }, 'state 8');
    const [, newest = ''] = (await disk.list(snapDir)).sort();
    const corruptPath = join(snapDir, newest);
    disk.overwrite(corruptPath, Buffer.from(disk.bytes(corruptPath)).fill('?', 20, 21));
    const before = await readFilesAsHex(disk, walDir, snapDir);

    await runBackUp(disk);

    const { recovered } = await openStorage(disk, { dataDir: backupDir });
    expect(snapshotText(recovered)).toBe('state 4');
    expect(formatEntries(recovered.entries)).toEqual(formatEntries(entries(5, 9, 1)));
    expect(await readFilesAsHex(disk, walDir, snapDir)).toEqual(before);
  });

  it('backs up a running member in the middle of a write without disturbing it', async () => {
    const { disk, storage } = await openNewStorage({
      entries: entries(1, 3, 1),
      hardState: makeHardState(1, 3),
    });
    await save(storage, [entries(4, 4, 1)], makeHardState(1, 4));
    const [segment = ''] = await disk.list(walDir);
    const path = join(walDir, segment);
    const { bytes } = await disk.readFile(path);
    const end = bytes.findLastIndex((byte) => byte !== 0) + 1;
    disk.overwrite(path, Buffer.from(bytes).fill(0xab, end, end + 7));

    await runBackUp(disk);
    disk.overwrite(path, bytes);
    await save(storage, [entries(5, 5, 1)], makeHardState(1, 5));
    await storage.close();

    expect(
      formatEntries((await openStorage(disk, { dataDir: backupDir })).recovered.entries),
    ).toEqual(formatEntries(entries(1, 4, 1)));
    expect(formatEntries((await openStorage(disk)).recovered.entries)).toEqual(
      formatEntries(entries(1, 5, 1)),
    );
    expect((await disk.list(walDir)).filter((name) => name.endsWith('.broken'))).toEqual([]);
  });

  it('retries if a running member deletes a file during the backup', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk, { entries: entries(1, 3, 1), hardState: makeHardState(1, 3) });
    const list = disk.list.bind(disk);
    disk.list = async (dir) => {
      disk.list = list;
      return [...(await list(dir)), '0000000000000001-0000000000000004.wal'];
    };

    await runBackUp(disk);

    const { recovered } = await openStorage(disk, { dataDir: backupDir });
    expect(formatEntries(recovered.entries)).toEqual(formatEntries(entries(1, 3, 1)));
  });

  it('reads the log from --wal-dir and writes it to --backup-wal-dir', async () => {
    const disk = new MemoryDisk();
    await createStorage(
      disk,
      { entries: entries(1, 3, 1), hardState: makeHardState(1, 3) },
      { walDir: '/wal' },
    );

    await runBackUp(disk, {
      from: { dataDir, walDir: '/wal' },
      to: { dataDir: backupDir, walDir: '/backup-wal' },
    });

    const { recovered } = await openStorage(disk, { dataDir: backupDir, walDir: '/backup-wal' });
    expect(formatEntries(recovered.entries)).toEqual(formatEntries(entries(1, 3, 1)));
  });
});

describe('backUp errors', () => {
  it('rejects a target that already contains a member, and leaves it intact', async () => {
    const dir = createTestDir();
    mkdirSync(join(dir, 'to', 'member'), { recursive: true });
    const to = { dataDir: join(dir, 'to') };

    const backupPromise = runBackUp(realDiskFs, { from: { dataDir: join(dir, 'from') }, to });

    await expect(backupPromise).rejects.toMatchObject({
      code: 'E_DATA_DIR_ACCESS',
      message:
        `cannot back up to ${to.dataDir}: it already contains the data of a member. Specify a ` +
        'new directory',
    });
    expect(await realDiskFs.list(to.dataDir)).toEqual(['member']);
  });

  it('rejects a target that contains both a member and a proxy', async () => {
    const to = { dataDir: createTestDir() };
    for (const name of ['member', 'proxy']) mkdirSync(join(to.dataDir, name));

    await expect(runBackUp(realDiskFs, { to })).rejects.toThrow(
      'it already contains the data of a member and a proxy.',
    );
  });

  it('rejects a source directory that has no member, with a hint about --data-dir', async () => {
    const dir = createTestDir();
    const to = { dataDir: join(dir, 'to') };

    const backupPromise = runBackUp(realDiskFs, { from: { dataDir: dir }, to });

    await expect(backupPromise).rejects.toMatchObject({
      code: 'E_DATA_DIR_ACCESS',
      message: expect.stringMatching(/it contains no member .*--data-dir/) as string,
    });
    expect(await realDiskFs.exists(to.dataDir)).toBe(false);
  });

  it.each([
    ['with a corrupt log', 'E_WAL_DAMAGED'],
    ['whose snapshots are missing', 'E_SNAPSHOT_MISSING'],
  ])('rejects a member %s', async (scenario, code) => {
    const { disk, storage } = await openNewStorage(
      { entries: entries(1, 1, 1), hardState: makeHardState(1, 1) },
      { maxWals: 1 },
    );
    for (let lastIndex = 41; lastIndex <= 241; lastIndex += 40) {
      await save(storage, [entries(lastIndex - 39, lastIndex, 1)], makeHardState(1, lastIndex));
      await saveSnapshot(storage, { index: lastIndex, term: 1 }, 'state');
    }
    await storage.close();
    if (scenario.includes('log')) {
      const [first = ''] = (await disk.list(walDir)).sort();
      const corruptPath = join(walDir, first);
      disk.overwrite(corruptPath, Buffer.from(disk.bytes(corruptPath)).fill('?', 80, 81));
    } else await disk.remove(snapDir).then(() => disk.makeDirectory(snapDir));
    const logger = new RecordingLog();

    const backupPromise = runBackUp(disk, { logger });

    await expect(backupPromise).rejects.toMatchObject({ code });
    expect(await disk.exists(`${backupDir}/member`)).toBe(false);
  });
});
