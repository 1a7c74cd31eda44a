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
import { entries, hard, identity, texts } from '../support/entries.js';
import { MemoryDisk } from '../support/memory-disk.js';
import {
  create,
  dataDir,
  open,
  options,
  openNew,
  save,
  snapshot,
  snapFolder,
  snapshotText,
  walFolder,
} from '../support/members.js';
import { temporaryFolder } from '../support/temporary-folder.js';

const backupDir = '/backup';

function runBackUp(fs: DiskFs, overrides: Partial<BackupOptions> = {}): Promise<BackupResult> {
  return backUp({
    ...options(fs),
    from: { dataDir },
    to: { dataDir: backupDir },
    prng: seededPrng(1),
    ...overrides,
  });
}

/** Returns the contents of every file in `dirs`, by path. */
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
    const { disk, storage } = await openNew({ entries: entries(1, 2, 1), hardState: hard(1, 2) });
    await save(storage, [entries(3, 6, 2)], hard(2, 4, 'a1'));

    const result = await runBackUp(disk);

    const backup = await open(disk, { dataDir: backupDir });
    expect(texts(backup.recovered.entries)).toEqual(
      texts([...entries(1, 2, 1), ...entries(3, 6, 2)]),
    );
    expect(backup.recovered.hardState).toEqual({ term: 2, vote: undefined, commit: 4 });
    expect(backup.recovered.identity).toEqual(result.identity);
    expect([result.lastIndex, result.commitIndex]).toEqual([6, 4]);
    expect(result.identity.memberId).toMatch(/^[1-9a-f][0-9a-f]{8,15}$/);
    expect(new Set([...Object.values(result.identity), ...Object.values(identity)]).size).toBe(4);
  });

  it('generates different IDs for each backup', async () => {
    const disk = new MemoryDisk();
    await create(disk, { entries: entries(1, 1, 1), hardState: hard(1, 1) });

    const first = await runBackUp(disk, { prng: seededPrng(1) });
    const second = await runBackUp(disk, { prng: seededPrng(2), to: { dataDir: '/other' } });

    expect(second.identity.clusterId).not.toBe(first.identity.clusterId);
    expect(second.identity.memberId).not.toBe(first.identity.memberId);
  });

  it('copies the newest snapshot and only the entries after it', async () => {
    const { disk, storage } = await openNew({ entries: entries(1, 1, 1), hardState: hard(1, 1) });
    for (let lastIndex = 10; lastIndex <= 40; lastIndex += 10) {
      await save(storage, [entries(lastIndex - 8, lastIndex + 1, 1)], hard(1, lastIndex));
      await snapshot(storage, { index: lastIndex, term: 1 }, `state ${lastIndex}`);
    }

    await runBackUp(disk);

    const { recovered } = await open(disk, { dataDir: backupDir });
    expect(snapshotText(recovered)).toBe('state 40');
    expect(recovered.snapshot?.meta).toEqual({ index: 40, term: 1, voters: ['a1'] });
    expect(texts(recovered.entries)).toEqual(texts(entries(41, 41, 1)));
    expect(recovered.hardState.commit).toBe(40);
  });

  it('skips a corrupt snapshot without renaming it', async () => {
    const { disk, storage } = await openNew({ entries: entries(1, 9, 1), hardState: hard(1, 9) });
    await snapshot(storage, { index: 4, term: 1 }, 'state 4');
    await snapshot(storage, { index: 8, term: 1 }, 'state 8');
    const [, newest = ''] = (await disk.list(snapFolder)).sort();
    const corruptPath = join(snapFolder, newest);
    disk.overwrite(corruptPath, Buffer.from(disk.bytes(corruptPath)).fill('?', 20, 21));
    const before = await readFilesAsHex(disk, walFolder, snapFolder);

    await runBackUp(disk);

    const { recovered } = await open(disk, { dataDir: backupDir });
    expect(snapshotText(recovered)).toBe('state 4');
    expect(texts(recovered.entries)).toEqual(texts(entries(5, 9, 1)));
    expect(await readFilesAsHex(disk, walFolder, snapFolder)).toEqual(before);
  });

  it('omits a partial write and does not disturb a running member', async () => {
    const { disk, storage } = await openNew({ entries: entries(1, 3, 1), hardState: hard(1, 3) });
    await save(storage, [entries(4, 4, 1)], hard(1, 4));
    const [segment = ''] = await disk.list(walFolder);
    const path = join(walFolder, segment);
    const { bytes } = await disk.readFile(path);
    const end = bytes.findLastIndex((byte) => byte !== 0) + 1;
    disk.overwrite(path, Buffer.from(bytes).fill(0xab, end, end + 7));

    await runBackUp(disk);
    disk.overwrite(path, bytes);
    await save(storage, [entries(5, 5, 1)], hard(1, 5));
    await storage.close();

    expect(texts((await open(disk, { dataDir: backupDir })).recovered.entries)).toEqual(
      texts(entries(1, 4, 1)),
    );
    expect(texts((await open(disk)).recovered.entries)).toEqual(texts(entries(1, 5, 1)));
    expect((await disk.list(walFolder)).filter((name) => name.endsWith('.broken'))).toEqual([]);
  });

  it('retries if a running member deletes a file during the backup', async () => {
    const disk = new MemoryDisk();
    await create(disk, { entries: entries(1, 3, 1), hardState: hard(1, 3) });
    const list = disk.list.bind(disk);
    disk.list = async (dir) => {
      disk.list = list;
      return [...(await list(dir)), '0000000000000001-0000000000000004.wal'];
    };

    await runBackUp(disk);

    const { recovered } = await open(disk, { dataDir: backupDir });
    expect(texts(recovered.entries)).toEqual(texts(entries(1, 3, 1)));
  });

  it('reads the log from --wal-dir and writes it to --backup-wal-dir', async () => {
    const disk = new MemoryDisk();
    await create(disk, { entries: entries(1, 3, 1), hardState: hard(1, 3) }, { walDir: '/wal' });

    await runBackUp(disk, {
      from: { dataDir, walDir: '/wal' },
      to: { dataDir: backupDir, walDir: '/backup-wal' },
    });

    const { recovered } = await open(disk, { dataDir: backupDir, walDir: '/backup-wal' });
    expect(texts(recovered.entries)).toEqual(texts(entries(1, 3, 1)));
  });
});

describe('backUp errors', () => {
  it('rejects a target that already contains a member, and leaves it intact', async () => {
    const dir = temporaryFolder();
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

  it('rejects a source without a member, and names the flag to use', async () => {
    const dir = temporaryFolder();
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
    const { disk, storage } = await openNew(
      { entries: entries(1, 1, 1), hardState: hard(1, 1) },
      { maxWals: 1 },
    );
    for (let lastIndex = 41; lastIndex <= 241; lastIndex += 40) {
      await save(storage, [entries(lastIndex - 39, lastIndex, 1)], hard(1, lastIndex));
      await snapshot(storage, { index: lastIndex, term: 1 }, 'state');
    }
    await storage.close();
    if (scenario.includes('log')) {
      const [first = ''] = (await disk.list(walFolder)).sort();
      const corruptPath = join(walFolder, first);
      disk.overwrite(corruptPath, Buffer.from(disk.bytes(corruptPath)).fill('?', 80, 81));
    } else await disk.remove(snapFolder).then(() => disk.makeDirectory(snapFolder));
    const logger = new RecordingLog();

    const backupPromise = runBackUp(disk, { logger });

    await expect(backupPromise).rejects.toMatchObject({ code });
    expect(await disk.exists(`${backupDir}/member`)).toBe(false);
  });
});
