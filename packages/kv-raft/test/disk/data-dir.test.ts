// Tests data directories: errors, warnings, and the creation of a new member.
import fs, { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { acquireDataDirLock } from '../../src/disk/acquire-data-dir.js';
import { createMember, inspectDataDir, openMember } from '../../src/disk/data-dir.js';
import { realDiskFs } from '../../src/disk/disk-fs.js';
import { entries, entry, makeHardState, identity, formatEntries } from '../support/disk/entries.js';
import { MemoryDisk, systemError } from '../support/disk/memory-disk.js';
import {
  createStorage,
  openStorage,
  openNewStorage,
  dataDirOptions,
  save,
  saveSnapshot,
} from '../support/disk/storage-helpers.js';
import { replaceBuiltin } from '../support/replace-builtin.js';
import { createTestDir } from '../support/test-dir.js';

async function lock(
  dataDir: string,
  pid = process.pid,
  logger = new RecordingLog(),
): Promise<void> {
  const held = await acquireDataDirLock(dataDirOptions(realDiskFs, { dataDir, pid, logger }));
  onTestFinished(() => held.release());
}

describe('data directory', () => {
  it('is created with mode 0700', async () => {
    const dataDir = join(createTestDir(), 'a', 'b');

    const log = new RecordingLog();

    await lock(dataDir, process.pid, log);

    expect(statSync(dataDir).mode & 0o777).toBe(0o700);
    expect(log.lines).toEqual([]);
  });

  it('is rejected with the holder’s PID if another process has locked it', async () => {
    const dataDir = createTestDir();
    await lock(dataDir, process.ppid);

    await expect(lock(dataDir)).rejects.toThrow(
      expect.objectContaining({
        code: 'E_DATA_DIR_LOCKED',
        details: { folder: dataDir, pid: process.ppid },
      }),
    );
  });

  it('is rejected with the path and reason if it is not a directory', () => {
    const file = join(createTestDir(), 'file');
    writeFileSync(file, '');

    expect(() => inspectDataDir(file)).toThrow(`cannot access data directory ${file}: ENOTDIR`);
  });

  it('is rejected with the path and reason if the lock cannot be created', async () => {
    const dataDir = createTestDir();
    replaceBuiltin(fs, 'symlinkSync', () => (_from, path) => {
      throw systemError('EIO', { kind: 'create', path: String(path) });
    });

    await expect(lock(dataDir)).rejects.toThrow(`cannot write to data directory ${dataDir}: EIO`);
  });

  it('causes a warning if other users can access it', async () => {
    const dataDir = createTestDir();
    chmodSync(dataDir, 0o755);
    const log = new RecordingLog();

    await lock(dataDir, process.pid, log);

    expect(log.lines).toEqual([
      {
        level: 'warn',
        message: 'the data directory is accessible to other users; mode 0700 is recommended',
        fields: { dataDir, mode: '755' },
      },
    ]);
  });

  it('is rejected with the path and reason if it cannot be created', async () => {
    const file = join(createTestDir(), 'file');
    writeFileSync(file, '');

    const lockUnderFile = lock(join(file, 'data'));

    await expect(lockUnderFile).rejects.toThrow(
      `cannot create data directory ${join(file, 'data')}: ENOTDIR`,
    );
    await expect(lockUnderFile).rejects.toThrow(
      expect.objectContaining({ code: 'E_DATA_DIR_ACCESS' }),
    );
  });

  it.each([
    [[], 'empty'],
    [['member'], 'member'],
    [['proxy'], 'proxy'],
    [['member', 'proxy'], 'both'],
  ])('with entries %j is classified as %s', (names, content) => {
    const dataDir = createTestDir();
    for (const name of [...names, '.corral-lock.7', 'lost+found']) mkdirSync(join(dataDir, name));

    expect(inspectDataDir(dataDir)).toEqual({ content, unknownFiles: ['lost+found'] });
  });

  it('counts as empty if it does not exist', () => {
    expect(inspectDataDir(join(createTestDir(), 'missing'))).toEqual({
      content: 'empty',
      unknownFiles: [],
    });
  });
});

describe('creating and opening a member', () => {
  it('persists entries in files with mode 0600', async () => {
    const dataDir = createTestDir();

    await createStorage(
      realDiskFs,
      { entries: entries(1, 2, 1), hardState: makeHardState(1, 2) },
      { dataDir },
    );

    const { recovered, storage } = await openStorage(realDiskFs, { dataDir });
    await save(storage, [entries(3, 4, 1)], makeHardState(1, 2));
    await storage.close();
    expect(formatEntries(recovered.entries)).toEqual(formatEntries(entries(1, 2, 1)));
    const walDir = join(dataDir, 'member', 'wal');
    for (const name of await realDiskFs.list(walDir)) {
      expect(statSync(join(walDir, name)).mode & 0o777, name).toBe(0o600);
    }
    const reopened = await openStorage(realDiskFs, { dataDir });
    expect(formatEntries(reopened.recovered.entries)).toEqual(formatEntries(entries(1, 4, 1)));
    await reopened.storage.close();
  });

  it('starts over after an interrupted creation', async () => {
    const dataDir = createTestDir();
    mkdirSync(join(dataDir, 'member.tmp', 'wal'), { recursive: true });
    writeFileSync(join(dataDir, 'member.tmp', 'wal', 'first.tmp'), 'rubbish');

    await createStorage(realDiskFs, {}, { dataDir });
    expect(await realDiskFs.list(join(dataDir, 'member', 'wal'))).toHaveLength(1);

    const { recovered, storage } = await openStorage(realDiskFs, { dataDir });
    expect(recovered.entries).toEqual([]);
    await storage.close();
  });

  it('starts over after a creation that was interrupted before its last step', async () => {
    const dataDir = createTestDir();
    await createStorage(realDiskFs, {}, { dataDir });
    fs.renameSync(join(dataDir, 'member'), join(dataDir, 'member.tmp'));

    await createStorage(realDiskFs, {}, { dataDir });

    expect(fs.readdirSync(dataDir)).toEqual(['member']);
  });

  it.each(['notes', 'wal/notes', 'snap/db'])(
    'keeps a member.tmp that contains %s',
    async (name) => {
      const dataDir = createTestDir();
      const file = join(dataDir, 'member.tmp', name);
      mkdirSync(dirname(file), { recursive: true });
      writeFileSync(file, 'mine');

      await expect(createStorage(realDiskFs, {}, { dataDir })).rejects.toThrow(
        `${dataDir}/member.tmp is in the way`,
      );
      expect(fs.readFileSync(file, 'utf8')).toBe('mine');
    },
  );

  it('keeps a used member that was renamed to member.tmp', async () => {
    const dataDir = createTestDir();
    await createStorage(realDiskFs, {}, { dataDir });
    const { storage } = await openStorage(realDiskFs, { dataDir });
    await storage.save({
      runs: [[entry(1, 1)]],
      hardState: makeHardState(1),
      installed: undefined,
    });
    await storage.close();
    const tempDir = join(dataDir, 'member.tmp');
    fs.renameSync(join(dataDir, 'member'), tempDir);
    // Without these files, only the log shows that the member has run.
    for (const name of ['reserve', 'wal/next.tmp']) fs.rmSync(join(tempDir, name), { force: true });

    await expect(createStorage(realDiskFs, {}, { dataDir })).rejects.toThrow('is in the way');
    expect(fs.readdirSync(join(tempDir, 'wal'))).toHaveLength(1);
  });

  it('fails with the path and reason if there is no space for the first segment', async () => {
    const disk = new MemoryDisk();
    disk.failWith('ENOSPC', ({ kind }) => kind === 'write');

    const promise = createStorage(disk);

    await expect(promise).rejects.toMatchObject({ code: 'E_DATA_DIR_ACCESS' });
    await expect(promise).rejects.toThrow('cannot create a member in data directory /data: ENOSPC');
    expect(disk.has('/data/member')).toBe(false);
  });

  it('fails without leaking open files if the log cannot be written', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    disk.failWith('EIO', ({ kind }) => kind === 'write');

    await expect(openStorage(disk)).rejects.toThrow('cannot read data directory /data: EIO');

    expect(disk.openFiles.size).toBe(0);
  });

  it('fails with the path and reason if the files cannot be read', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk);
    disk.interceptRead = (path) => {
      throw systemError('EACCES', { kind: 'create', path });
    };

    const promise = openStorage(disk);

    await expect(promise).rejects.toMatchObject({ code: 'E_DATA_DIR_ACCESS' });
    await expect(promise).rejects.toThrow('cannot read data directory /data: EACCES');
  });
});

it('writes a version marker when creating a member from a snapshot with v3 data', async () => {
  const disk = new MemoryDisk();
  const chunks = ['{"format":2,"index":7}', 'state'].map((text) => Buffer.from(text));
  const meta = { index: 7, term: 2, voters: ['a1'] };
  const snapshot = { meta, chunks };
  const member = { identity, hardState: makeHardState(2, 7), snapshot, entries: entries(8, 9, 2) };

  await createMember(dataDirOptions(disk), member);

  expect(disk.openFiles.size).toBe(0);
  expect(disk.has('/data/needs-corral-0.2.0')).toBe(true);
  const log = disk.bytes('/data/member/wal/0000000000000000-0000000000000008.wal');
  expect(log.readUInt32BE(4), 'the segment format').toBe(2);
  const { recovered } = await openStorage(disk);
  expect(recovered.snapshot?.meta).toEqual(meta);
  expect([...(recovered.snapshot?.chunks ?? [])]).toEqual(chunks);
  expect(formatEntries(recovered.entries)).toEqual(formatEntries(entries(8, 9, 2)));
});

it('does not require a newer version for a member created from a v2-only snapshot', async () => {
  const disk = new MemoryDisk();
  const meta = { index: 7, term: 2, voters: ['a1'] };
  const snapshot = { meta, chunks: [Buffer.from('state')] };

  await createMember(dataDirOptions(disk), {
    identity,
    hardState: makeHardState(2, 7),
    snapshot,
    entries: [],
  });

  expect(await disk.list('/data')).toEqual(['member']);
});

it.each([
  ['no entries', [], 4096],
  ['an entry larger than a segment', [entry(1, 1, 'x'.repeat(9_000))], undefined],
])('sizes the first segment correctly and syncs it, for a log with %s', async (_, log, size) => {
  const disk = new MemoryDisk();

  await createStorage(disk, { entries: log });

  const crashedDisk = disk.crash({ kind: 'power' });
  const { bytes, used } = await crashedDisk.readFile(
    '/data/member/wal/0000000000000000-0000000000000001.wal',
  );
  expect(bytes).toHaveLength(size ?? used);
  const { recovered, storage } = await openStorage(crashedDisk);
  expect(formatEntries(recovered.entries)).toEqual(formatEntries(log));
  expect(storage.stats.lastSavedIndex).toBe(log.length);
});

it('defaults to a small first segment, 8 MiB for the next and a 4 MiB reserve', async () => {
  const disk = new MemoryDisk();
  const { segmentBytes: _, reserveBytes: _reserveBytes, ...defaultOptions } = dataDirOptions(disk);
  const clock = new ManualClock();

  await createMember(defaultOptions, { identity, hardState: makeHardState(0), entries: [] });
  const { storage } = await openMember({ ...defaultOptions, clock }, () => undefined);
  await clock.advance(1_000);
  await storage.close();

  const sizes = (await disk.list('/data/member/wal')).map(
    (name) => disk.bytes(`/data/member/wal/${name}`).length,
  );
  expect(sizes).toEqual([256 * 1024, 8 * 1024 * 1024]);
  expect(disk.bytes('/data/member/reserve')).toHaveLength(4 * 1024 * 1024);
});

it('raises the recovered commit index to the snapshot index', async () => {
  const { disk, storage } = await openNewStorage({
    entries: entries(1, 3, 1),
    hardState: makeHardState(1, 1),
  });
  await saveSnapshot(storage, { index: 2, term: 1 }, 'state');

  expect((await openStorage(disk)).recovered.hardState).toEqual(makeHardState(1, 2));
});

it('waits for space when opening a member on a full disk, and warns only once', async () => {
  const disk = new MemoryDisk();
  await createStorage(disk);
  disk.failWith('ENOSPC', ({ kind }) => kind === 'write');
  const [clock, logger] = [new ManualClock(), new RecordingLog()];
  const openPromise = openStorage(disk, { clock, logger });
  await clock.advance(3_000);

  disk.intercept = () => undefined;
  await clock.advance(1_000);

  await (await openPromise).storage.close();
  expect(logger.lines.map(({ message }) => message)).toEqual([
    'disk is full: the member will start when space is available',
  ]);
  expect(disk.openFiles.size).toBe(0);
});

it('syncs a log that was just copied into place, so it survives a power failure', async () => {
  const disk = new MemoryDisk();
  await createStorage(disk, { entries: entries(1, 2, 1) });
  const path = '/data/member/wal/0000000000000000-0000000000000001.wal';
  await disk.copy(path, `${path}.copy`);
  await disk.rename(`${path}.copy`, path);

  const { storage } = await openStorage(disk);
  await save(storage, [entries(3, 3, 1)], makeHardState(1));

  const { recovered } = await openStorage(disk.crash({ kind: 'power' }));
  expect(formatEntries(recovered.entries)).toEqual(formatEntries(entries(1, 3, 1)));
});

it.each(['/data/member.tmp/wal', '/data', '/'])(
  'loses no writes if member creation was killed before it synced %s',
  async (dir) => {
    const disk = new MemoryDisk();
    disk.intercept = ({ kind, path }) => {
      if (kind === 'syncDirectory' && path === dir) throw new Error('killed');
    };
    await expect(
      createStorage(disk, { entries: entries(1, 1, 1), hardState: makeHardState(1, 1) }),
    ).rejects.toThrow('killed');
    disk.intercept = () => undefined;
    if (!disk.has('/data/member')) await createStorage(disk, { entries: entries(1, 1, 1) });
    const { storage } = await openStorage(disk);
    await save(storage, [entries(2, 3, 1)], makeHardState(1, 3));

    const { recovered } = await openStorage(disk.crash({ kind: 'power' }));

    expect(formatEntries(recovered.entries)).toEqual(formatEntries(entries(1, 3, 1)));
  },
);

describe('a separate WAL directory', () => {
  const walDir = '/logs';
  const path = '/logs/0000000000000000-0000000000000001.wal';

  it('is used for the log instead of member/wal', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk, { entries: entries(1, 2, 1) }, { walDir });
    const { storage } = await openStorage(disk, { walDir });
    await storage.close();

    expect((await disk.list(walDir)).filter((name) => name.endsWith('.wal'))).toHaveLength(1);
    expect(disk.has('/data/member/wal')).toBe(false);
    expect(await disk.list('/data'), 'no version marker').toEqual(['member']);
  });

  it.each([
    ['that has been used', true, {}],
    ['of another member', false, { identity: { ...identity, memberId: 'b2' } }],
    ['of another cluster', false, { identity: { ...identity, clusterId: 'c2' } }],
    ['with different initial entries', false, { entries: entries(1, 3, 1) }],
  ])('is rejected and left intact if it has a log %s', async (_scenario, wasUsed, overrides) => {
    const disk = new MemoryDisk();
    await createStorage(disk, { entries: entries(1, 2, 1) }, { walDir });
    const { storage } = await openStorage(disk, { walDir });
    if (wasUsed) await save(storage, [], makeHardState(1, 0, 'b2'));
    await storage.close();
    await disk.remove('/data');
    const bytesBefore = disk.bytes(path);
    const member = {
      identity,
      hardState: makeHardState(0),
      entries: entries(1, 2, 1),
      ...overrides,
    };

    const promise = createMember(dataDirOptions(disk, { walDir }), member);

    await expect(promise).rejects.toMatchObject({ code: 'E_WAL_FOREIGN' });
    await expect(promise).rejects.toThrow(
      `the log directory /logs contains the log of member ${identity.memberId}`,
    );
    expect(disk.bytes(path).equals(bytesBefore)).toBe(true);
  });

  it('is reused after an interrupted creation of the same member', async () => {
    const disk = new MemoryDisk();
    const member = { identity, hardState: makeHardState(1, 2), entries: entries(1, 2, 1) };
    disk.failWith('EIO', ({ kind }) => kind === 'rename' && disk.has(path));
    await expect(createMember(dataDirOptions(disk, { walDir }), member)).rejects.toThrow('EIO');
    disk.intercept = () => undefined;
    await disk.makeDirectory('/logs/lost+found');
    // This time, the member starts from a snapshot.
    const meta = { index: 7, term: 1, voters: ['a1'] };
    const memberWithSnapshot = {
      ...member,
      snapshot: { meta, chunks: [] },
      entries: entries(8, 9, 1),
    };

    await createMember(dataDirOptions(disk, { walDir }), memberWithSnapshot);

    const { recovered } = await openStorage(disk, { walDir });
    expect(formatEntries(recovered.entries)).toEqual(formatEntries(entries(8, 9, 1)));
    expect(disk.has('/logs/lost+found')).toBe(true);
  });

  it('is reused after an interrupted creation of the same member from a snapshot', async () => {
    const disk = new MemoryDisk();
    const meta = { index: 7, term: 1, voters: ['a1'] };
    const snapshot = { meta, chunks: [] };
    const member = {
      identity,
      hardState: makeHardState(1, 7),
      snapshot,
      entries: entries(8, 9, 1),
    };
    await createMember(dataDirOptions(disk, { walDir }), member);
    await disk.remove('/data');

    await createMember(dataDirOptions(disk, { walDir }), member);

    const { recovered } = await openStorage(disk, { walDir });
    expect(formatEntries(recovered.entries)).toEqual(formatEntries(entries(8, 9, 1)));
  });

  it('is rejected if it holds a log with a partially written record', async () => {
    const disk = new MemoryDisk();
    await createStorage(disk, {}, { walDir });
    await disk.remove('/data');
    const bytes = disk.bytes(path);
    bytes[bytes.findLastIndex((byte) => byte !== 0) + 8] = 1;

    await expect(createStorage(disk, {}, { walDir })).rejects.toMatchObject({
      code: 'E_WAL_FOREIGN',
    });
  });

  it('is reused if creation failed before the first segment was renamed into place', async () => {
    const disk = new MemoryDisk();
    disk.failWith('EIO', ({ kind }) => kind === 'sync');
    await expect(createStorage(disk, {}, { walDir })).rejects.toThrow('EIO');
    disk.intercept = () => undefined;

    await createStorage(disk, {}, { walDir });

    expect((await openStorage(disk, { walDir })).recovered.entries).toEqual([]);
  });
});
