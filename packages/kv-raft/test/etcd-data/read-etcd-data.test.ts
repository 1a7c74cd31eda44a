// Tests reading the files of a real etcd: the 2.3 and 3.4 formats, etcd's rules for applying
// entries, and corruption.
import { readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseFile, rangeRequest } from '@corral/v3-protocol';
import { RecordingLog } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { extendCrc32c, systemClock } from '@corral/kit';
import { isEtcdData } from '../../src/etcd-data/detect.js';
import { readEtcdData } from '../../src/etcd-data/state.js';
import type { EtcdData } from '../../src/etcd-data/state.js';
import { readV3Data } from '../../src/etcd-data/v3-data.js';
import { segmentName } from '../../src/disk/segment.js';
import { snapshotName } from '../../src/disk/snapshot-file.js';
import {
  EtcdLogWriter,
  memberChange,
  encodeMessage,
  snapshotFile,
  v2Request,
} from '../support/etcd-data/etcd-files.js';
import type { V2Request } from '../support/etcd-data/etcd-files.js';
import { createTestDir } from '../support/test-dir.js';

const memberId = 0xb8fc_9da1_2462_0778n;

const addMemberEntry = { type: 1, data: memberChange(0, memberId, 'http://127.0.0.1:2380') };

function putEntry(
  key: string,
  value: string,
  overrides: Partial<V2Request> = {},
): { data: Buffer } {
  return { data: v2Request({ method: 'PUT', path: `/1/${key}`, value, ...overrides }) };
}

function createLog(version: 2 | 3 = 3): EtcdLogWriter {
  const writer = new EtcdLogWriter({ memberId, version });
  writer.entries([addMemberEntry, { data: Buffer.alloc(0) }]);
  return writer;
}

async function writeAndRead(writer: EtcdLogWriter, snapshots = {}): Promise<EtcdData> {
  const dataDir = createTestDir();
  writer.write(dataDir, snapshots);
  return readEtcdData({ dataDir }, new RecordingLog());
}

function emptyDatabase(): Buffer {
  const progress = { compactRevision: 0, appliedIndex: 0, appliedTerm: 0 };
  return Buffer.concat([
    ...new DatabaseFile({ revisions: () => [], leases: [], progress }).chunks(),
  ]);
}

function keyValue(key: string, revision: number) {
  const revisionFields = { createRevision: revision, modRevision: revision, version: 1, lease: 0n };
  return { key, value: '', ...revisionFields };
}

const zeroTime = '0001-01-01T00:00:00Z';
const emptyRootNode = {
  Path: '/',
  CreatedIndex: 0,
  ModifiedIndex: 0,
  ExpireTime: zeroTime,
  Value: '',
  Children: {},
};

/** Lists the keys under "/1" with their values, created indexes and modified indexes. */
function listKeys({ state }: EtcdData): readonly string[] {
  const result = state.store.get('/1', { recursive: true, sorted: true });
  const walk = (nodes: readonly NonNullable<typeof root>[]): string[] =>
    nodes.flatMap(({ key, value = '/', createdIndex, modifiedIndex, nodes: children = [] }) => {
      return [`${key.slice(2)}=${value} ${createdIndex} ${modifiedIndex}`, ...walk(children)];
    });
  const root = result.ok ? result.event.node : undefined;
  return walk(root?.nodes ?? []);
}

describe('extendCrc32c', () => {
  it('computes the Castagnoli CRC incrementally', () => {
    const text = Buffer.from('123456789');

    expect(extendCrc32c(0, text)).toBe(0xe3069283);
    expect(extendCrc32c(extendCrc32c(0, text.subarray(0, 4)), text.subarray(4))).toBe(0xe3069283);
  });
});

describe.each([2, 3] as const)('reading the log of etcd %s', (version) => {
  it('produces the same keys as etcd', async () => {
    const writer = createLog(version);
    writer.entries([
      putEntry('a', 'one'),
      putEntry('a', 'two', { prevExist: true }),
      putEntry('a', 'three', { prevValue: 'nothing' }),
      putEntry('a', 'four', { prevIndex: 3 }),
      putEntry('a', 'five', { prevExist: false }),
      putEntry('dir', '', { dir: true }),
      putEntry('dir/x', 'x'),
    ]);
    writer.cut();
    writer.entries([
      { data: v2Request({ method: 'POST', path: '/1/queue', value: 'job' }) },
      { data: v2Request({ method: 'QGET', path: '/1/queue' }) },
      // A v2 request in etcd 3's wrapper.
      { data: encodeMessage({ 1: 7, 2: v2Request({ method: 'PUT', path: '/1/w', value: 'w' }) }) },
      {
        data: encodeMessage({
          100: encodeMessage({ 1: 7 }),
          4: encodeMessage({ 1: 'v3', 2: 'x' }),
        }),
      },
      putEntry('soon', 's', { expiration: 5_000 }),
      putEntry('late', 'l', { expiration: 9_000 }),
      { data: v2Request({ method: 'SYNC', time: 6_000 }) },
      { data: v2Request({ method: 'DELETE', path: '/1/dir', recursive: true }) },
      { data: v2Request({ method: 'DELETE', path: '/1/w', prevValue: 'other' }) },
    ]);

    const data = await writeAndRead(writer);

    expect(listKeys(data)).toEqual([
      '/a=four 2 4',
      '/late=l 10 10',
      '/queue=/ 7 7',
      '/queue/00000000000000000007=job 7 7',
      '/w=w 8 8',
    ]);
    expect([data.state.store.index, data.state.v3RequestCount, data.index]).toEqual([12, 1, 18]);
    expect(data.members.map(({ id }) => id)).toEqual([memberId.toString(16)]);
  });

  it('applies the latest version of overwritten entries, even if it is uncommitted', async () => {
    const writer = createLog(version);
    writer.entries([putEntry('a', 'old'), putEntry('b', 'old')], 2);
    writer.rewindTo(4);
    writer.entries([putEntry('b', 'new')], 3, 2);

    const data = await writeAndRead(writer);

    expect(listKeys(data)).toEqual(['/a=old 2 2', '/b=new 3 3']);
    expect([data.index, data.term, data.keptUncommitted]).toEqual([4, 2, 1]);
  });

  it('stops at a record that was torn by a crash', async () => {
    const writer = createLog(version);
    writer.entries([putEntry('a', 'one')]);
    const tornRecord = Buffer.alloc(40);
    tornRecord.writeUInt32LE(5_000);
    writer.append(tornRecord);

    expect(listKeys(await writeAndRead(writer))).toEqual(['/a=one 2 2']);
  });
});

describe('membership', () => {
  const otherId = 0xc2n;

  it('applies membership changes by etcd’s rules, ignoring conflicting ones', async () => {
    const writer = createLog();
    const publishEntry = (id: bigint): { data: Buffer } => {
      const path = `/0/members/${id.toString(16)}/attributes`;
      return { data: v2Request({ method: 'PUT', path, value: `{"name":"n${id}"}` }) };
    };
    writer.entries([
      { type: 1, data: memberChange(0, otherId, 'http://127.0.0.1:2380') },
      { type: 1, data: memberChange(0, otherId, 'http://127.0.0.1:1') },
      { type: 1, data: memberChange(2, otherId, 'http://127.0.0.1:2') },
      publishEntry(otherId),
      { type: 1, data: memberChange(0, 0xc3n, 'http://127.0.0.1:3') },
      { type: 1, data: memberChange(1, 0xc3n) },
      { type: 1, data: memberChange(0, 0xc3n, 'http://127.0.0.1:3') },
      publishEntry(0xc3n),
    ]);

    const { members, state } = await writeAndRead(writer);

    expect(members.map(({ id, name, peerUrls }) => [id, name, ...peerUrls])).toEqual([
      ['c2', 'n194', 'http://127.0.0.1:2'],
      [memberId.toString(16), '', 'http://127.0.0.1:2380'],
    ]);
    expect(state.store.index).toBe(7);
  });

  it('reads member attributes and the cluster version from the requests of etcd 3.5', async () => {
    const writer = createLog();
    const header = { 100: encodeMessage({ 1: 7 }) };
    const attributes = encodeMessage({ 1: 'one', 2: 'http://127.0.0.1:2379' });
    writer.entries([
      { data: encodeMessage({ ...header, 1301: encodeMessage({ 1: memberId, 2: attributes }) }) },
      { data: encodeMessage({ ...header, 1300: encodeMessage({ 1: '3.6.0' }) }) },
      { data: encodeMessage({ ...header, 1302: encodeMessage({ 1: 1, 2: '3.5.0' }) }) },
      { data: encodeMessage({ ...header, 9900: encodeMessage({ 1: '3.5.0' }) }) },
    ]);

    const { members, version } = await writeAndRead(writer);

    expect(version).toBe('3.6');
    expect(members).toMatchObject([{ name: 'one', clientUrls: ['http://127.0.0.1:2379'] }]);
  });

  it('keeps members as learners until they are promoted', async () => {
    const writer = createLog();
    const learnerJson = ',"isLearner":true';
    writer.entries([
      { type: 1, data: memberChange(3, otherId, 'http://127.0.0.1:2', learnerJson) },
      { type: 1, data: memberChange(0, otherId, '', `${learnerJson},"isPromote":true`) },
      { type: 1, data: memberChange(3, 0xc3n, 'http://127.0.0.1:3', learnerJson) },
      { type: 1, data: memberChange(2, 0xc3n, 'http://127.0.0.1:4') },
    ]);

    const { members } = await writeAndRead(writer);

    expect(members.map(({ id, isLearner, peerUrls }) => [id, isLearner, ...peerUrls])).toEqual([
      ['c2', undefined, 'http://127.0.0.1:2'],
      ['c3', true, 'http://127.0.0.1:4'],
      [memberId.toString(16), undefined, 'http://127.0.0.1:2380'],
    ]);
  });
});

describe('snapshots', () => {
  const fileNode = (path: string, value: string, index: number, expireTime = zeroTime): object => {
    const indexes = { CreatedIndex: index, ModifiedIndex: index };
    return { Path: path, ...indexes, ExpireTime: expireTime, Value: value, Children: null };
  };
  const dirNode = (path: string, children: Readonly<Record<string, object>>): object => {
    return { ...fileNode(path, '', 0), Children: children };
  };
  const event = { action: 'set', node: { key: '/1/a', value: 'v', modifiedIndex: 9 } };
  const store = {
    Root: dirNode('/', {
      0: dirNode('/0', {}),
      1: dirNode('/1', { a: fileNode('/1/a', 'v', 9, '2100-01-01T01:00:00.0005+01:00') }),
    }),
    WatcherHub: {
      EventHistory: { Queue: { Events: [event, null], Size: 1, Front: 0, Capacity: 2 } },
    },
    CurrentIndex: 9,
    Stats: { setsSuccess: 3, watchers: 1 },
    CurrentVersion: 2,
  };
  const snapshotFileName = (index: number): string => snapshotName({ term: 1, index });

  it('falls back from a corrupt snapshot to the previous one plus the log', async () => {
    const writer = createLog();
    writer.entries([putEntry('a', 'x'), putEntry('b', 'y')]);
    const validSnapshot = snapshotFile(3, 1, store);
    const snapshots = {
      [snapshotFileName(3)]: validSnapshot,
      [snapshotFileName(4)]: Buffer.from(validSnapshot).fill(1, 40, 50),
    };

    const data = await writeAndRead(writer, snapshots);

    expect(listKeys(data)).toEqual(['/a=v 9 9', '/b=y 10 10']);
    const result = data.state.store.get('/1/a', { recursive: false, sorted: false });
    const expiration = Date.parse('2100-01-01T00:00:00Z') + 0.5;
    expect(result).toMatchObject({ event: { node: { expiration } } });
    expect(data.state.store.stats()).toMatchObject({ setsSuccess: 4, watchers: 0 });
  });
});

describe('v3 data', () => {
  it('applies the v3 requests in the log and ignores the v2 requests among them', async () => {
    const dataDir = createTestDir();
    const v3PutEntry = (value: string): { data: Buffer } => ({
      data: encodeMessage({
        4: encodeMessage({ 1: 'key', 2: value }),
        100: encodeMessage({ 1: 7 }),
      }),
    });
    const writer = createLog();
    writer.entries([
      v3PutEntry('one'),
      putEntry('a', ''),
      putEntry('a', '\n\x01b'),
      v3PutEntry('two'),
    ]);
    writer.write(dataDir, { db: emptyDatabase() });

    const { v3 } = await readEtcdData({ dataDir }, new RecordingLog(), (path, entries) =>
      readV3Data(path, entries, systemClock),
    );

    const rangeResult = v3?.store.range(rangeRequest.decode(rangeRequest.encode({ key: 'key' })));
    expect(rangeResult).toMatchObject({
      response: { header: { revision: 3 }, kvs: [{ key: 'key', value: 'two', version: 2 }] },
    });
  });

  it('reads the database received from the leader if etcd was killed before installing it', async () => {
    const dataDir = createTestDir();
    const writer = createLog();
    writer.entries([putEntry('a', 'x')]);
    const receivedDatabase = new DatabaseFile({
      revisions: () => [{ sub: 0, deleted: false, kv: keyValue('sent', 2) }],
      leases: [],
      progress: { compactRevision: 0, appliedIndex: 3, appliedTerm: 1 },
    });
    writer.write(dataDir, {
      db: emptyDatabase(),
      [snapshotName({ term: 1, index: 3 })]: snapshotFile(3, 1, {
        Root: emptyRootNode,
        CurrentIndex: 0,
      }),
      '0000000000000003.snap.db': Buffer.concat([...receivedDatabase.chunks()]),
    });

    const { v3 } = await readEtcdData({ dataDir }, new RecordingLog(), (path, entries) =>
      readV3Data(path, entries, systemClock),
    );

    expect(v3?.store.keys).toBe(1);
  });

  it('uses the database’s hash for a password logged in plaintext, and fails without one', async () => {
    const dataDir = createTestDir();
    const writer = createLog();
    const userAddEntry = (name: string) => ({
      data: encodeMessage({ 1100: encodeMessage({ 1: name, 2: 'pw' }) }),
    });
    const hashedUser = { name: 'alice', password: 'HASH', roles: [], noPassword: false };
    const progress = { compactRevision: 0, appliedIndex: 0, appliedTerm: 0 };
    const auth = { enabled: false, revision: 2, users: [hashedUser], roles: [] };
    const database = new DatabaseFile({ revisions: () => [], leases: [], progress, auth });
    const readAlicePassword = async (): Promise<string | undefined> => {
      writer.write(dataDir, { db: Buffer.concat([...database.chunks()]) });
      const { v3 } = await readEtcdData({ dataDir }, new RecordingLog(), (path, entries) =>
        readV3Data(path, entries, systemClock),
      );
      return v3?.auth.user('alice')?.password;
    };

    writer.entries([userAddEntry('alice')]);
    const passwordHash = await readAlicePassword();
    writer.entries([userAddEntry('bob')]);

    expect(passwordHash).toBe('HASH');
    await expect(readAlicePassword()).rejects.toThrow(
      `the user bob was added just before the etcd in ${dataDir} was killed, so the password ` +
        'hash was not saved. Start that etcd once more and stop it with SIGTERM',
    );
  });
});

describe('corrupt etcd data', () => {
  it('reports the file, offset and last readable entry of a checksum mismatch', async () => {
    const dataDir = createTestDir();
    const writer = createLog();
    const [[name, validBytes]] = [...writer.files] as [[string, Buffer]];
    writer.entries([putEntry('a', 'one'), putEntry('b', 'two')]);
    writer.write(dataDir);
    const path = join(dataDir, 'member', 'wal', name);
    const bytes = readFileSync(path);
    bytes.writeUInt8(bytes.readUInt8(validBytes.length + 40) ^ 1, validBytes.length + 40);
    writeFileSync(path, bytes);

    const thrown: unknown = await readEtcdData({ dataDir }, new RecordingLog()).catch(
      (error: unknown) => error,
    );
    const errorText = String(thrown);

    expect(thrown).toMatchObject({ code: 'E_ETCD_DAMAGED' });
    expect(errorText).toContain(
      `${path} is damaged at offset ${validBytes.length}: the checksum does not match. Entries up to 2 are`,
    );
    expect(errorText).toContain('Nothing was changed. Use the data directory of another member');
    expect(errorText).not.toMatch(/delete|remove/);
    expect(isEtcdData({ dataDir })).toBe(true);
  });

  it('rejects a log file far larger than any that etcd writes', async () => {
    const dataDir = createTestDir();
    createLog().write(dataDir);
    const path = join(dataDir, 'member', 'wal', segmentName(0, 0));
    truncateSync(path, 2 ** 30 + 1);

    await expect(readEtcdData({ dataDir }, new RecordingLog())).rejects.toMatchObject({
      code: 'E_ETCD_DAMAGED',
      message: expect.stringContaining(`${path} is larger than the limit of 1 GiB`) as string,
    });
  });

  it('rejects an oversized .snap file instead of falling back to an older one', async () => {
    const dataDir = createTestDir();
    createLog().write(dataDir);
    const path = join(dataDir, 'member', 'snap', '0000000000000001-0000000000000001.snap');
    writeFileSync(path, '');
    truncateSync(path, 2 ** 30 + 1);

    await expect(readEtcdData({ dataDir }, new RecordingLog())).rejects.toThrow(
      `${path} is larger than the limit of 1 GiB`,
    );
  });

  it('reports unreadable files as E_ETCD_ACCESS, not as corruption', async () => {
    const dataDir = createTestDir();
    createLog().write(dataDir);
    rmSync(join(dataDir, 'member', 'snap'), { recursive: true });

    await expect(readEtcdData({ dataDir }, new RecordingLog())).rejects.toMatchObject({
      code: 'E_ETCD_ACCESS',
      message: expect.stringContaining(`in ${dataDir}: ENOENT`) as string,
    });
  });

  it('rejects a missing log file, and a log that ends before the commit index', async () => {
    const writer = createLog();
    writer.entries([putEntry('a', 'one')], 9);
    const logWithGap = createLog();
    logWithGap.cut();
    logWithGap.cut();
    logWithGap.files.delete(segmentName(1, 3));
    const logWithoutStart = createLog();
    logWithoutStart.cut();
    logWithoutStart.files.delete(segmentName(0, 0));

    await expect(writeAndRead(writer)).rejects.toThrow(
      'ends at entry 3, but entry 9 was committed',
    );
    await expect(writeAndRead(logWithGap)).rejects.toThrow('a log file is missing in');
    await expect(writeAndRead(logWithoutStart)).rejects.toThrow('after entry 0');
  });
});

describe('data from a newer etcd version', () => {
  const versionRequest = v2Request({ method: 'PUT', path: '/0/version', value: '3.8.0' });

  it.each([
    ['its cluster version', [{ data: versionRequest }], 'was written by etcd 3.8'],
    [
      'an unknown request',
      [{ data: encodeMessage({ 1303: encodeMessage({ 1: 'x' }) }) }],
      'a newer version of etcd (1303)',
    ],
    ['an unknown entry type', [{ type: 2, data: Buffer.alloc(0) }], 'unknown type 2'],
  ])('is detected from %s', async (_scenario, entries, expectedMessage) => {
    const writer = createLog();
    writer.entries(entries);

    await expect(writeAndRead(writer)).rejects.toMatchObject({
      code: 'E_ETCD_VERSION',
      message: expect.stringContaining(expectedMessage) as string,
    });
  });
});
