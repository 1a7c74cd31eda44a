// Tests data directories freshly written by a real etcd 3.4. UPDATE_GOLDENS=1 regenerates the
// fixture that other tests use when etcd is not installed.
import { execFile } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { randomPrng, seededPrng, silentLogger, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { backUp } from '../../src/backup/backup.js';
import { importData } from '../../src/etcd-data/import-data.js';
import { hasV3Data, readEtcdData } from '../../src/etcd-data/state.js';
import { Connection } from '../fuzz/compare.js';
import { randomRequest } from '../fuzz/requests.js';
import {
  checksums,
  writeV2Data,
  readV2State,
  startWithDataDir,
  writeFixture,
} from '../support/etcd-data/etcd-data.js';
import { sendRawRequest, sendForm, get, parseV2Response } from '../support/api/exchange.js';
import type { V2Node } from '../support/api/exchange.js';
import { V3Client } from '../support/api/v3-client.js';
import { cleanEnvironment, hasEtcd, hasEtcdctl, startEtcd } from '../support/programs.js';

const seed = Number(process.env['FUZZ_SEED'] ?? randomPrng().below(2 ** 31));
const randomRequestCount = 600;

/** Delays etcd's periodic database commit beyond the end of the test, so recent writes are only in its log. */
const delayedCommitArgs = ['--backend-batch-interval', '1h'];

/**
 * Re-sorts the nodes of a tree for comparison. Corral replaces invalid UTF-8 with U+FFFD, so it can
 * list such keys in a different order than etcd.
 */
function normalizeOrder(tree: V2Node): unknown {
  return JSON.parse(JSON.stringify(tree), (name, value: unknown) => {
    return name === 'nodes' && Array.isArray(value)
      ? value.map((node) => JSON.stringify(node)).sort()
      : value;
  });
}

// The tests run concurrently, because most of them wait for a key to expire.
describe.runIf(hasEtcd)('importing from a real etcd 3.4', { concurrent: true }, () => {
  it.each([
    ['SIGKILL', 'its log', 1, []],
    ['SIGTERM', 'a snapshot and its log', 7, ['--snapshot-count', '50']],
  ] as const)(
    'serves the same data after %s, reading it from %s',
    async (signal, _source, rounds, args) => {
      await using etcd = await startEtcd(args);
      const { dataDir } = etcd;
      await writeV2Data(etcd.url, rounds);
      const before = await readV2State(etcd.url);
      await etcd.stop(signal);
      const checksumsBefore = checksums(dataDir);
      if (signal === 'SIGTERM' && process.env['UPDATE_GOLDENS'] === '1')
        writeFixture(dataDir, before);

      const member = await startWithDataDir(dataDir);
      const url = member.clientUrls[0]!;
      const after = await readV2State(url);
      const watchPath = `/v2/keys/app?wait=true&recursive=true&waitIndex=`;
      const watchResponse = await get(
        url,
        `${watchPath}${before.tree.nodes![0]!.createdIndex! + 1}`,
      );
      const aliceHeaders = { Authorization: `Basic ${Buffer.from('alice:pw').toString('base64')}` };
      const userResponse = await sendRawRequest(url, {
        method: 'GET',
        path: '/v2/auth/users/alice',
        headers: aliceHeaders,
      });
      await member.stop({ graceMs: 0 });

      expect(after.tree).toEqual(before.tree);
      expect(after.index).toBeGreaterThanOrEqual(before.index);
      expect(parseV2Response(watchResponse).node?.key).toMatch(/^\/app\//);
      expect(JSON.parse(userResponse.body)).toMatchObject({
        user: 'alice',
        roles: [{ role: 'app' }],
      });
      expect(checksums(dataDir)).toEqual(checksumsBefore);
    },
  );

  it.each([['50'], ['100000']])(
    `serves the same keys as etcd after random requests, with a snapshot every %s entries (FUZZ_SEED=${seed})`,
    async (snapshotCount) => {
      await using etcd = await startEtcd(['--snapshot-count', snapshotCount]);
      const { dataDir } = etcd;
      const prng = seededPrng(seed);
      using connection = new Connection(etcd.url);
      for (let i = 0, index = 0; i < randomRequestCount; i += 1) {
        const response = await connection.send(randomRequest(prng, index));
        index = Math.max(index, Number(response.index ?? 0));
      }
      const before = await readV2State(etcd.url);
      await etcd.stop('SIGKILL');

      const { state } = await readEtcdData({ dataDir }, silentLogger);
      const member = await startWithDataDir(dataDir);
      const after = await readV2State(member.clientUrls[0]!);
      await member.stop({ graceMs: 0 });

      expect(normalizeOrder(after.tree)).toEqual(normalizeOrder(before.tree));
      expect(state.store.index).toBe(before.index);
    },
    // 600 sequential requests can take more than a minute on a busy machine.
    180_000,
  );

  it.each([
    ['no', 0],
    ['a few', 3],
    ['many', 300],
  ])('warns about skipped v3 keys only if there are any (%s keys)', async (_label, count) => {
    await using etcd = await startEtcd();
    const { dataDir } = etcd;
    for (let i = 0; i < count; i += 1) {
      const [key, value] = [`k${i}`, 'v'.repeat(100)].map((text) => btoa(text));
      const body = JSON.stringify({ key, value });
      await sendRawRequest(etcd.url, { method: 'POST', path: '/v3/kv/put', body });
    }
    await etcd.stop('SIGTERM');
    const log = new RecordingLog();

    await readEtcdData({ dataDir }, log);

    const warning = `${dataDir} also contains v3 keys`;
    expect(hasV3Data(join(dataDir, 'member', 'snap', 'db'))).toBe(count > 0);
    expect(log.lines.filter(({ message }) => message.startsWith(warning))).toHaveLength(count && 1);
  });

  // After SIGKILL, the writes that follow the compaction are only in the log.
  it.each(['SIGTERM', 'SIGKILL'] as const)(
    'imports v3 keys, leases, users and history after %s',
    async (signal) => {
      await using etcd = await startEtcd(delayedCommitArgs);
      const { dataDir } = etcd;
      using etcdClient = new V3Client(etcd.url);
      await etcdClient.call('userAdd', { name: 'alice', password: 'pw' });
      await etcdClient.call('leaseGrant', { id: 7n, ttl: 500 });
      await etcdClient.call('put', { key: 'old', value: '1' });
      for (const value of ['1', '2', '3'])
        await etcdClient.call('put', { key: 'a', value, lease: 7n });
      await etcdClient.call('put', { key: 'gone', value: '1' });
      const { revision } = (await etcdClient.call('deleteRange', { key: 'gone' })).header!;
      await etcdClient.call('compact', { revision, physical: true });
      await etcdClient.call('put', { key: 'b', value: '1' });
      const txn = { success: [{ requestPut: { key: 'c' } }, { requestDeleteRange: { key: 'b' } }] };
      await etcdClient.call('txn', txn);
      const allKeys = { key: '\0', rangeEnd: '\0' };
      const before = await etcdClient.call('range', allKeys);
      await etcd.stop(signal);
      const checksumsBefore = checksums(dataDir);

      const member = await startWithDataDir(dataDir, ['--enable-v3']);
      using client = new V3Client(member.clientUrls[0]!);
      const after = await client.call('range', allKeys);
      const lease = await client.call('leaseTimeToLive', { id: 7n, keys: true });
      const { users } = await client.call('userList', {});
      const watch = client.open('watch');
      watch.send({ createRequest: { ...allKeys, startRevision: revision + 1 } });
      await watch.next();
      const pastEvents = await watch.next();
      const put = await client.call('put', { key: 'new' });
      await member.stop({ graceMs: 0 });
      const restarted = await startWithDataDir(dataDir, ['--enable-v3']);
      using restartedClient = new V3Client(restarted.clientUrls[0]!);
      const { count } = await restartedClient.call('range', allKeys);
      await restarted.stop({ graceMs: 0 });

      expect(after.kvs).toEqual(before.kvs);
      expect(put.header!.revision).toBe(before.header!.revision + 1);
      expect(lease).toMatchObject({ grantedTtl: 500, keys: ['a'] });
      expect(users).toEqual(['alice']);
      expect(pastEvents!.events.map(({ type, kv }) => `${type}${kv!.key}`)).toEqual([
        '0b',
        '0c',
        '1b',
      ]);
      expect(count).toBe(4);
      expect(checksums(dataDir)).toEqual(checksumsBefore);
    },
  );

  it('cannot import the data of a running etcd, but can back it up', async () => {
    await using etcd = await startEtcd();
    const { dataDir } = etcd;

    await expect(startWithDataDir(dataDir)).rejects.toMatchObject({
      code: 'E_ETCD_RUNNING',
      message: expect.stringContaining(`a real etcd is using ${dataDir}`) as string,
    });
    const deps = { clock: systemClock, logger: silentLogger, pid: process.pid };
    await expect(importData(dataDir, deps)).rejects.toMatchObject({ code: 'E_ETCD_RUNNING' });
    await sendForm(etcd.url, 'PUT', '/v2/keys/a', 'value=live');
    const to = { dataDir: `${dataDir}-copy` };
    await backUp({ from: { dataDir }, to, prng: seededPrng(1), ...deps });
    const member = await startWithDataDir(to.dataDir, ['--force-new-cluster']);
    const [backupData, originalData] = [
      await readV2State(member.clientUrls[0]!),
      await readV2State(etcd.url),
    ];
    await member.stop({ graceMs: 0 });

    expect(backupData.tree.nodes).toHaveLength(1);
    expect(backupData.tree).toEqual(originalData.tree);
  });

  it('rejects a data directory that etcd wrote to after the import', async () => {
    await using first = await startEtcd();
    const { dataDir } = first;
    await first.stop('SIGTERM');
    await (await startWithDataDir(dataDir)).stop({ graceMs: 0 });
    await using restarted = await startEtcd(['--data-dir', dataDir]);
    await restarted.stop('SIGTERM');
    await (await startWithDataDir(dataDir)).stop({ graceMs: 0 });
    await using third = await startEtcd(['--data-dir', dataDir]);
    await writeV2Data(third.url, 0);
    await third.stop('SIGTERM');

    await expect(startWithDataDir(dataDir)).rejects.toMatchObject({
      code: 'E_ETCD_CHANGED',
      message: expect.stringMatching(
        /contains \d+ later writes of a real etcd .* start with --data-dir .*real\.corral\. /,
      ) as string,
    });
  });

  it.runIf(hasEtcdctl).each([['50'], ['100000']])(
    'serves the same data as etcd from an etcdctl backup, with a snapshot every %s entries',
    async (snapshotCount) => {
      await using etcd = await startEtcd(['--snapshot-count', snapshotCount]);
      const { dataDir } = etcd;
      const [backupDir, etcdRestoreDir] = [`${dataDir}-copy`, `${dataDir}-theirs`];
      await writeV2Data(etcd.url, 7);
      await etcd.stop('SIGTERM');
      const args = ['backup', '--data-dir', dataDir, '--backup-dir', backupDir];
      const env = cleanEnvironment({ ETCDCTL_API: '2' });
      await promisify(execFile)('etcdctl', args, { env });
      cpSync(backupDir, etcdRestoreDir, { recursive: true });
      await using restored = await startEtcd(['--data-dir', etcdRestoreDir, '--force-new-cluster']);
      const expected = await readV2State(restored.url);

      await expect(startWithDataDir(backupDir)).rejects.toMatchObject({ code: 'E_ETCD_MEMBERS' });
      const member = await startWithDataDir(backupDir, ['--force-new-cluster']);
      const after = await readV2State(member.clientUrls[0]!);
      await member.stop({ graceMs: 0 });

      expect(after.tree).toEqual(expected.tree);
      expect(after.tree.nodes).not.toEqual([]);
    },
  );
});
