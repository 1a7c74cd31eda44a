// Tests starting on the data directory of a real etcd: the import into a sibling directory, and the
// checks that precede it.
import {
  existsSync,
  readdirSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { seededPrng, silentLogger, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { backUp } from '../../src/backup/backup.js';
import { acquireDataDirLock } from '../../src/disk/acquire-data-dir.js';
import { segmentName } from '../../src/disk/segment.js';
import { snapshotName } from '../../src/disk/snapshot-file.js';
import { createFromEtcd } from '../../src/etcd-data/new-member.js';
import { isEtcdData } from '../../src/etcd-data/detect.js';
import { readEtcdData } from '../../src/etcd-data/state.js';
import {
  checksums,
  unpackFixture,
  readV2State,
  startWithDataDir,
} from '../support/etcd-data/etcd-data.js';
import {
  EtcdLogWriter,
  memberChange,
  snapshotFile,
  v2Request,
} from '../support/etcd-data/etcd-files.js';
import { sendForm, get, parseV2Response } from '../support/api/exchange.js';
import { createTestDir } from '../support/test-dir.js';

const stopOptions = { graceMs: 0 };

function writeEtcdDataDir(dataDir: string, count: number): void {
  const writer = new EtcdLogWriter({ memberId: 1n, version: 3 });
  const ids = Array.from({ length: count }, (_, i) => BigInt(i + 1));
  writer.entries(
    ids.map((id) => ({ type: 1, data: memberChange(0, id, `http://10.0.0.${id}:2380`) })),
  );
  const publishRequest = (id: bigint): Buffer => {
    const value = `{"name":"n${id}","clientURLs":[]}`;
    return v2Request({ method: 'PUT', path: `/0/members/${id}/attributes`, value });
  };
  writer.entries(ids.map((id) => ({ data: publishRequest(id) })));
  writer.entries([{ data: v2Request({ method: 'PUT', path: '/1/a', value: 'kept' }) }]);
  writer.write(dataDir);
}

describe('importing the data of a real etcd 3.4', () => {
  it('serves an imported copy across restarts, and leaves the original unchanged', async () => {
    const dataDir = join(createTestDir(), 'real');
    const before = unpackFixture(dataDir);
    const checksumsBefore = checksums(dataDir);
    const log = new RecordingLog();

    const first = await startWithDataDir(dataDir, [], log);
    const after = await readV2State(first.clientUrls[0]!);
    await sendForm(first.clientUrls[0]!, 'PUT', '/v2/keys/new', 'value=1');
    await first.stop(stopOptions);
    const second = await startWithDataDir(dataDir, [], log);
    const newKey = await get(second.clientUrls[0]!, '/v2/keys/new');
    await second.stop(stopOptions);
    const checksumsAfter = checksums(dataDir);
    // The member must keep using the imported copy after the original is deleted.
    rmSync(dataDir, { recursive: true });
    const third = await startWithDataDir(dataDir, [], log);
    await third.stop(stopOptions);

    expect(after.tree).toEqual(before.tree);
    expect(parseV2Response(newKey).node?.value).toBe('1');
    expect([second.memberId, third.memberId]).toEqual([first.memberId, first.memberId]);
    const logText = log.lines.map(({ message }) => message).join('\n');
    expect(logText).toContain(`of a real etcd 3.4 from ${dataDir}, which was not modified`);
    expect(logText).toContain(`using ${dataDir}.corral, which was imported from the etcd data in`);
    expect(checksumsAfter).toEqual(checksumsBefore);
  });

  it('rejects a directory whose data was replaced by another etcd’s after the import', async () => {
    const dataDir = join(createTestDir(), 'real');
    unpackFixture(dataDir);
    await (await startWithDataDir(dataDir)).stop(stopOptions);
    rmSync(dataDir, { recursive: true });
    writeEtcdDataDir(dataDir, 1);

    await expect(startWithDataDir(dataDir)).rejects.toMatchObject({
      code: 'E_ETCD_CHANGED',
      message: expect.stringContaining(`${dataDir} contains keys of another real etcd`) as string,
    });
  });

  it.each([
    ['log files', (dataDir: string) => rmSync(join(dataDir, 'member', 'wal', segmentName(0, 0)))],
    ['entries in the middle of a log file', () => undefined],
  ])(
    'detects that etcd wrote after the import, even if it has since purged %s',
    async (_scenario, purge) => {
      const dataDir = join(createTestDir(), 'real');
      writeEtcdDataDir(dataDir, 1);
      await (await startWithDataDir(dataDir)).stop(stopOptions);
      const writer = new EtcdLogWriter({ memberId: 1n, version: 3 });
      // The leader sent a snapshot that covers all earlier entries.
      writer.rewindTo(10);
      writer.entries([{ data: v2Request({ method: 'PUT', path: '/1/a', value: 'later' }) }]);
      writer.cut();
      writer.write(dataDir, { [snapshotName({ term: 1, index: 9 })]: snapshotFile(9, 1, {}) });
      purge(dataDir);

      await expect(startWithDataDir(dataDir)).rejects.toMatchObject({
        code: 'E_ETCD_CHANGED',
        message: expect.stringContaining(
          `${dataDir} contains later writes of a real etcd`,
        ) as string,
      });
    },
  );

  it('starts with a warning if etcd’s original log has become unreadable', async () => {
    const dataDir = join(createTestDir(), 'real');
    writeEtcdDataDir(dataDir, 1);
    await (await startWithDataDir(dataDir)).stop(stopOptions);
    const path = join(dataDir, 'member', 'wal', segmentName(0, 0));
    writeFileSync(path, Buffer.from(readFileSync(path)).fill('?', 28, 29));
    const log = new RecordingLog();

    await (await startWithDataDir(dataDir, [], log)).stop(stopOptions);

    const warnings = log.lines.filter(({ level }) => level === 'warn');
    expect(warnings.map(({ message }) => message)).toContainEqual(
      expect.stringMatching(
        /^cannot determine whether a real etcd wrote to .*real after .* is damaged at/,
      ),
    );
  });

  it('imports a separate WAL directory into a sibling directory too', async () => {
    const dir = createTestDir();
    const [dataDir, walDir] = [join(dir, 'real'), join(dir, 'log')];
    const before = unpackFixture(dataDir);
    renameSync(join(dataDir, 'member', 'wal'), walDir);

    const member = await startWithDataDir(dataDir, ['--wal-dir', walDir]);
    const after = await readV2State(member.clientUrls[0]!);
    await member.stop(stopOptions);

    expect(after.tree).toEqual(before.tree);
    expect(existsSync(join(`${dataDir}.corral`, 'member', 'wal'))).toBe(false);
    expect(isEtcdData({ dataDir, walDir })).toBe(true);
    expect(isEtcdData({ dataDir: `${dataDir}.corral`, walDir: `${walDir}.corral` })).toBe(false);
  });

  it("keeps the user's member.tmp in the directory for the import", async () => {
    const dataDir = join(createTestDir(), 'real');
    unpackFixture(dataDir);
    const userDir = join(`${dataDir}.corral`, 'member.tmp', 'notes');
    mkdirSync(userDir, { recursive: true });

    await expect(startWithDataDir(dataDir)).rejects.toThrow(
      /member\.tmp is in the way[^]*elsewhere$/,
    );
    expect(existsSync(userDir)).toBe(true);
  });

  it('completes an import that was interrupted by a kill', async () => {
    const dir = createTestDir();
    const [dataDir, walDir] = [join(dir, 'real'), join(dir, 'log')];
    const before = unpackFixture(dataDir);
    renameSync(join(dataDir, 'member', 'wal'), walDir);
    const args = ['--wal-dir', walDir];
    const first = await startWithDataDir(dataDir, args);
    await first.stop(stopOptions);
    // Simulate a kill just before the last step: the log exists, but member.tmp has not been
    // renamed yet.
    const [memberDir, importedWalDir] = [join(`${dataDir}.corral`, 'member'), `${walDir}.corral`];
    renameSync(memberDir, `${memberDir}.tmp`);
    for (const name of readdirSync(`${memberDir}.tmp`))
      if (name !== 'snap') rmSync(join(`${memberDir}.tmp`, name));
    rmSync(importedWalDir, { recursive: true });
    const data = await readEtcdData({ dataDir, walDir }, silentLogger);
    const diskOptions = {
      dataDir: join(dir, 'x'),
      walDir: importedWalDir,
      clock: systemClock,
      pid: process.pid,
    };
    const newMember = { peerUrls: [], token: `corral ${data.memberId}` };
    await createFromEtcd({ ...diskOptions, logger: silentLogger }, data, newMember);

    const second = await startWithDataDir(dataDir, args);
    const after = await readV2State(second.clientUrls[0]!);
    await second.stop(stopOptions);

    expect(after.tree).toEqual(before.tree);
    expect(second.memberId).toBe(first.memberId);
  });

  it('creates a backup that starts as a single-member cluster', async () => {
    const dir = createTestDir();
    const [dataDir, backupDir] = [join(dir, 'real'), join(dir, 'copy')];
    const before = unpackFixture(dataDir);
    const checksumsBefore = checksums(dir);

    await backUp({
      from: { dataDir },
      to: { dataDir: backupDir },
      clock: systemClock,
      prng: seededPrng(1),
      logger: silentLogger,
      pid: process.pid,
    });
    const member = await startWithDataDir(backupDir, ['--force-new-cluster']);
    const after = await readV2State(member.clientUrls[0]!);
    await member.stop(stopOptions);

    expect(after.tree).toEqual(before.tree);
    expect(checksums(dir)).toMatchObject(checksumsBefore);
  });
});

it('does not back up into a directory that another process holds', async () => {
  const dir = createTestDir();
  const [dataDir, backupDir] = [join(dir, 'real'), join(dir, 'copy')];
  unpackFixture(dataDir);
  const deps = { clock: systemClock, logger: silentLogger, pid: process.pid };
  const lock = await acquireDataDirLock({ dataDir: backupDir, ...deps });
  onTestFinished(() => lock.release());

  const backupPromise = backUp({
    from: { dataDir },
    to: { dataDir: backupDir },
    prng: seededPrng(1),
    ...deps,
  });

  await expect(backupPromise).rejects.toMatchObject({ code: 'E_DATA_DIR_LOCKED' });
  expect(existsSync(join(backupDir, 'member'))).toBe(false);
});

it('does not back up into a directory that was filled while the source was read', async () => {
  const dir = createTestDir();
  const [dataDir, backupDir] = [join(dir, 'real'), join(dir, 'copy')];
  writeEtcdDataDir(dataDir, 1);

  const backupPromise = backUp({
    from: { dataDir },
    to: { dataDir: backupDir },
    clock: systemClock,
    prng: seededPrng(1),
    logger: silentLogger,
    pid: process.pid,
  });
  mkdirSync(join(backupDir, 'proxy'), { recursive: true });

  await expect(backupPromise).rejects.toThrow('it already contains the data of a proxy');
  expect(existsSync(join(backupDir, 'member'))).toBe(false);
});

describe('importing one member of a multi-member cluster', () => {
  it('is rejected with migration instructions, and succeeds with --force-new-cluster', async () => {
    const dataDir = join(createTestDir(), 'real');
    writeEtcdDataDir(dataDir, 3);

    await expect(startWithDataDir(dataDir)).rejects.toMatchObject({
      code: 'E_ETCD_MEMBERS',
      message: expect.stringMatching(
        /one of 3 members .* start once with --force-new-cluster on the directory of a member .*"etcdctl member add n2 http:\/\/10\.0\.0\.2:2380" or "etcdctl member add n3 /,
      ) as string,
    });
    expect(existsSync(`${dataDir}.corral`)).toBe(false);
    const member = await startWithDataDir(dataDir, ['--force-new-cluster']);
    const url = member.clientUrls[0]!;
    const [membersResponse, keyResponse] = [
      await get(url, '/v2/members'),
      await get(url, '/v2/keys/a'),
    ];
    await member.stop(stopOptions);

    expect(JSON.parse(membersResponse.body)).toMatchObject({
      members: [{ id: member.memberId, peerURLs: ['http://10.0.0.1:2380'] }],
    });
    expect((JSON.parse(membersResponse.body) as { members: unknown[] }).members).toHaveLength(1);
    expect(parseV2Response(keyResponse).node?.value).toBe('kept');
  });
});

describe('the import target directory', () => {
  it('fails with advice to copy the data elsewhere if it cannot be written', async () => {
    const dataDir = join(createTestDir(), 'real');
    writeEtcdDataDir(dataDir, 1);
    writeFileSync(`${dataDir}.corral`, 'a file');

    await expect(startWithDataDir(dataDir)).rejects.toMatchObject({
      code: 'E_ETCD_PLACE',
      message: expect.stringMatching(
        /EEXIST.*copy it to another location: run "etcd2 backup --data-dir .*real --backup-dir DIR"/,
      ) as string,
    });
  });

  it('is rejected if it would be on another file system', async ({ skip }) => {
    const dir = createTestDir();
    const otherMount = existsSync('/dev/shm') ? '/dev/shm' : dir;
    const isOtherFs = statSync(otherMount).dev !== statSync(dir).dev;
    if (!isOtherFs) skip('there is no second file system in /dev/shm');
    const volume = createTestDir(otherMount);
    writeEtcdDataDir(volume, 1);
    symlinkSync(volume, join(dir, 'real'));

    await expect(startWithDataDir(join(dir, 'real'))).rejects.toMatchObject({
      code: 'E_ETCD_PLACE',
      message: expect.stringContaining(
        'on another file system. To migrate the data, copy',
      ) as string,
    });
  });
});
