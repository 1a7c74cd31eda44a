// Tests importing data from each supported kind of source: the summary is correct, the copy has the
// same data, and the source is unchanged. Errors must mention the path that the user gave.
import {
  cpSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { silentLogger, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { importData } from '../../src/etcd-data/import-data.js';
import { readInitialData } from '../../src/etcd-data/initial-data.js';
import { checksums, unpackFixture } from '../support/etcd-data/etcd-data.js';
import {
  expectedAuthState,
  unpackRecordedFixture,
  readImportedState,
} from '../support/etcd-data/etcd3-data.js';
import { createTestDir } from '../support/test-dir.js';

const deps = { clock: systemClock, logger: silentLogger, pid: process.pid };
const v3Summary = { keys: 2, leases: 1, users: 2, isGuarded: true };

function createEtcdDataDir(release = '3.5'): {
  readonly dataDir: string;
  readonly revision: number;
} {
  const dataDir = join(createTestDir(), 'default.etcd');
  return { dataDir, revision: unpackRecordedFixture(release, dataDir).revision };
}

/** Returns a database as `etcdctl snapshot save` writes it, but without the hash. */
function readSnapshotBytes(): Buffer {
  return readFileSync(join(createEtcdDataDir().dataDir, 'member/snap/db'));
}

describe('importData', () => {
  it.each([
    ['a data directory', (dataDir: string) => dataDir],
    ['a member directory', (dataDir: string) => join(dataDir, 'member')],
    [
      'a renamed member directory',
      (dataDir: string) => {
        const renamedDir = join(createTestDir(), 'saved');
        renameSync(join(dataDir, 'member'), renamedDir);
        return renamedDir;
      },
    ],
    [
      'a symlink to a data directory',
      (dataDir: string) => {
        const link = join(createTestDir(), 'link');
        symlinkSync(dataDir, link);
        return link;
      },
    ],
  ])('imports %s without modifying it', async (_scenario, toSourcePath) => {
    const { dataDir, revision } = createEtcdDataDir('3.6');
    const path = toSourcePath(dataDir);
    const checksumsBefore = checksums(path);

    const { facts: summary, writeTo } = await importData(path, deps);
    const copyDir = join(createTestDir(), 'copy');
    await writeTo(copyDir);
    const imported = await readInitialData(copyDir, { skipsHash: false, ...deps });

    expect(summary).toEqual({
      origin: 'etcd 3.6',
      v3: { ...v3Summary, revision },
      alarmsLeftOut: [],
    });
    expect(readImportedState(imported.v3!)).toEqual({
      ...unpackRecordedFixture('3.6', createTestDir()),
      ...expectedAuthState,
    });
    expect(checksums(path)).toEqual(checksumsBefore);
  });

  it.each([
    ['uncompressed', (bytes: Buffer) => bytes],
    ['gzipped', (bytes: Buffer) => gzipSync(bytes)],
    [
      'gzipped with bbolt’s preallocated space',
      (bytes: Buffer) => gzipSync(Buffer.concat([bytes, Buffer.alloc(16 * 2 ** 20)])),
    ],
  ])('imports a snapshot that is %s', async (_scenario, compress) => {
    const path = join(createTestDir(), 'backup');
    writeFileSync(path, compress(readSnapshotBytes()));

    const { facts: summary } = await importData(path, deps);

    expect(summary).toMatchObject({ origin: 'etcd 3.5', v3: v3Summary });
  });

  it('imports v2 keys and users', async () => {
    const dataDir = createTestDir();
    unpackFixture(dataDir);
    // The fixture has no database, which only a log without snapshots can do without.
    rmSync(join(dataDir, 'member/snap'), { recursive: true });
    mkdirSync(join(dataDir, 'member/snap'));

    const { facts: summary } = await importData(dataDir, deps);

    expect(summary).toMatchObject({ origin: 'etcd 3.4', v2: { keys: 9, users: 2 } });
    expect(summary.v3).toBeUndefined();
  });
});

describe('importData errors', () => {
  const importError = async (path: string): Promise<string> => {
    const error: unknown = await importData(path, deps).catch((thrown: unknown) => thrown);
    const { code, message } = error as { code: string; message: string };
    return `${code} ${message.replaceAll(path, 'PATH')}`;
  };
  const tarHeader = Buffer.concat([Buffer.alloc(257), Buffer.from('ustar\0')]);
  const gzippedZeros = (mebibytes: number): Buffer =>
    Buffer.concat(Array<Buffer>(mebibytes).fill(gzipSync(Buffer.alloc(2 ** 20))));
  const writeTempFile = (bytes: Buffer | string): string => {
    const path = join(createTestDir(), 'file');
    writeFileSync(path, bytes);
    return path;
  };

  it.each([
    ['a missing path', () => join(createTestDir(), 'gone'), 'E_ETCD_MISSING PATH does not exist'],
    ['an empty file', () => writeTempFile(''), 'E_ETCD_DAMAGED PATH is empty'],
    [
      'a short text file',
      () => writeTempFile('k1=v1\n'),
      'E_ETCD_MISSING PATH is not an etcd snapshot',
    ],
    [
      'a symlink loop',
      () => {
        const path = join(createTestDir(), 'link');
        symlinkSync(path, path);
        return path;
      },
      "E_ETCD_ACCESS PATH cannot be read: ELOOP: too many symbolic links encountered, stat 'PATH'",
    ],
    [
      'a file that is not a database',
      () => writeTempFile('apiVersion: v1\n'.repeat(1_000)),
      'E_ETCD_DAMAGED Cannot read PATH as an etcd database: it has no valid header.',
    ],
    [
      'a truncated snapshot',
      () => writeTempFile(readSnapshotBytes().subarray(0, 9_000)),
      'E_ETCD_DAMAGED Cannot read PATH as an etcd database: it is truncated.',
    ],
    [
      'a truncated gzipped snapshot',
      () => writeTempFile(gzipSync(readSnapshotBytes()).subarray(0, 900)),
      'E_ETCD_DAMAGED PATH cannot be decompressed: unexpected end of file',
    ],
    [
      'a gzip file of zeros, without reading to its corrupt end',
      () => writeTempFile(gzippedZeros(8).subarray(0, -20)),
      'E_ETCD_MISSING PATH is not an etcd snapshot',
    ],
    [
      'a compressed archive, without reading to its corrupt end',
      () => writeTempFile(Buffer.concat([gzipSync(tarHeader), gzippedZeros(8).subarray(0, -20)])),
      'E_ETCD_MISSING PATH is a tar archive: extract it first',
    ],
    [
      'a gzip file that continues far past its snapshot',
      () =>
        writeTempFile(
          Buffer.concat([gzipSync(readSnapshotBytes()), gzippedZeros(70).subarray(0, -20)]),
        ),
      'E_ETCD_DAMAGED PATH decompresses to more than the limit of 66 MiB for a snapshot whose ' +
        'header declares 1 MiB or less',
    ],
    [
      'a gzip file whose damaged header declares a huge size',
      () => {
        const corruptSnapshot = Buffer.from(readSnapshotBytes());
        corruptSnapshot.writeUInt8(1, 16 + 40 + 4);
        return writeTempFile(
          Buffer.concat([gzipSync(corruptSnapshot), gzippedZeros(8).subarray(0, -20)]),
        );
      },
      'E_ETCD_MISSING PATH is not an etcd snapshot',
    ],
    [
      'a device',
      () => '/dev/zero',
      'E_ETCD_MISSING PATH is not a regular file or a directory: save the snapshot to a file first',
    ],
    [
      'a snapshot with a wrong hash',
      () => writeTempFile(Buffer.concat([readSnapshotBytes(), Buffer.alloc(32)])),
      'E_ETCD_DAMAGED Cannot read PATH as an etcd database: its SHA-256 checksum does not match.',
    ],
    [
      'an archive',
      () => writeTempFile(gzipSync(tarHeader)),
      'E_ETCD_MISSING PATH is a tar archive: extract it first',
    ],
    [
      'an empty directory',
      () => createTestDir(),
      'E_ETCD_MISSING PATH contains no etcd data: it has neither a "member" directory nor a ' +
        'snapshot.db file',
    ],
    [
      'the data directory of a proxy',
      () => {
        const path = createTestDir();
        mkdirSync(join(path, 'proxy'));
        return path;
      },
      'E_ETCD_MISSING PATH is the data directory of a proxy, which has no keys',
    ],
    [
      'the parent of a data directory',
      () => join(createEtcdDataDir().dataDir, '..'),
      'E_ETCD_MISSING PATH contains the data directories of members: specify one of them',
    ],
    [
      'a member without its log',
      () => {
        const { dataDir } = createEtcdDataDir();
        rmSync(join(dataDir, 'member/wal'), { recursive: true });
        return dataDir;
      },
      'E_ETCD_DAMAGED PATH has no write-ahead log: PATH/member/wal does not exist',
    ],
    [
      'a member without its database',
      () => {
        const { dataDir } = createEtcdDataDir();
        rmSync(join(dataDir, 'member/snap/db'));
        return dataDir;
      },
      expect.stringMatching(/^E_ETCD_DAMAGED the database PATH.member.snap.db is missing/),
    ],
    [
      'a member with an empty database',
      () => {
        const { dataDir } = createEtcdDataDir();
        writeFileSync(join(dataDir, 'member/snap/db'), '');
        return dataDir;
      },
      expect.stringMatching(/^E_ETCD_DAMAGED Cannot read PATH.member.snap.db/),
    ],
    [
      'a member whose database is older than its snapshot',
      () => {
        const { dataDir } = createEtcdDataDir();
        const path = join(dataDir, 'member/snap/db');
        const bytes = readFileSync(path);
        const key = 'consistent_index';
        for (let at = bytes.indexOf(key); at >= 0; at = bytes.indexOf(key, at + 1))
          bytes.writeBigUInt64BE(1n, at + key.length);
        writeFileSync(path, bytes);
        return dataDir;
      },
      expect.stringMatching(/^E_ETCD_DAMAGED the database \S+ ends at entry 1, but/),
    ],
    [
      'a member with a damaged database',
      () => {
        const { dataDir } = createEtcdDataDir();
        cpSync(writeTempFile('x'.repeat(9_000)), join(dataDir, 'member/snap/db'));
        return dataDir;
      },
      'E_ETCD_DAMAGED Cannot read PATH/member/snap/db as an etcd database: it has no valid ' +
        'header. Nothing was changed. Use the data directory of another member, or a backup',
    ],
  ])('rejects %s', async (_scenario, createSource, expected: unknown) => {
    expect(await importError(createSource())).toEqual(expected);
  });
});
