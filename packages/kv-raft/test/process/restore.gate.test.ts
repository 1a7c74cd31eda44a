// Tests `etcdctl snapshot restore`, which seeds a new cluster from a snapshot of Corral or of a
// real etcd.
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { silentLogger, systemClock } from '@corral/kit';
import { RecordingLog } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runBackup } from '../../src/backup/backup-command.js';
import { exportForEtcd } from '../../src/etcd-data/export-to-etcd.js';
import { runRestore } from '../../src/etcd-data/restore-command.js';
import { writeV2Data, readV2State, startWithDataDir } from '../support/etcd-data/etcd-data.js';
import type { V2State } from '../support/etcd-data/etcd-data.js';
import { createMemberConfigs, spawnEtcd2, stableLeaderArgs } from '../support/etcd2.js';
import type { MemberConfig } from '../support/etcd2.js';
import { sendRawRequest, sendForm, get, parseV2Response } from '../support/api/exchange.js';
import type { V2Node } from '../support/api/exchange.js';
import { waitForStartup, temporaryDirectory } from '../support/member.js';
import { hasEtcd, hasEtcdctl, corralEtcdctl, run, startEtcd } from '../support/programs.js';
import type { RunResult } from '../support/programs.js';
import { V3Client } from '../support/api/v3-client.js';

function etcdctlSnapshot(...args: string[]): Promise<RunResult> {
  return run(corralEtcdctl, ['snapshot', ...args], { ETCDCTL_API: '3' });
}

/** Runs the restore command that etcdctl would spawn, but in this process. */
async function restoreInProcess(path: string, ...flags: string[]): Promise<RunResult> {
  let stderr = '';
  const code = await runRestore([...flags, path], (text) => (stderr += text));
  return { code, stdout: '', stderr };
}

/** Writes keys with a partly compacted history, a lease and a user. */
async function populateV3(client: V3Client): Promise<void> {
  for (const value of ['1', '2', '3']) await client.call('put', { key: 'a', value });
  await client.call('leaseGrant', { id: 7n, ttl: 900 });
  await client.call('put', { key: 'leased', value: 'x', lease: 7n });
  await client.call('put', { key: 'gone' });
  await client.call('compact', { revision: 3 });
  await client.call('deleteRange', { key: 'gone' });
  await client.call('userAdd', { name: 'root', password: 'pw' });
  await client.call('userGrantRole', { user: 'root', role: 'root' });
}

/** Reads everything that a client can observe of the data from `populateV3`. */
async function readV3State(client: V3Client): Promise<unknown> {
  const allKeys = { key: '\0', rangeEnd: '\0' };
  const { header, kvs } = await client.call('range', allKeys);
  const historical = await client.call('range', { ...allKeys, revision: 4 });
  const tooOld = await client.call('range', { ...allKeys, revision: 2 }).catch(String);
  const lease = await client.call('leaseTimeToLive', { id: 7n, keys: true });
  const { users } = await client.call('userList', {});
  const { grantedTtl, keys } = lease;
  return { revision: header?.revision, kvs, past: historical.kvs, tooOld, grantedTtl, keys, users };
}

let directory: Awaited<ReturnType<typeof temporaryDirectory>>;
let snapshotPath: string;
beforeAll(async () => {
  directory = await temporaryDirectory();
  snapshotPath = join(directory.path, 'ours.db');
});
afterAll(() => directory[Symbol.asyncDispose]());

async function restore(
  path: string,
  members: readonly MemberConfig[],
  allMembers = members,
): Promise<void> {
  const cluster = allMembers.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  for (const [i, { name, peerUrl }] of members.entries()) {
    const memberArgs = ['--name', name, '--initial-advertise-peer-urls', peerUrl];
    const clusterArgs = ['--data-dir', join(directory.path, name), '--initial-cluster', cluster];
    const flags = [...memberArgs, ...clusterArgs];
    const result = await (i === 0
      ? etcdctlSnapshot('restore', path, ...flags)
      : restoreInProcess(path, ...flags));
    expect([result.code, result.stdout], result.stderr).toEqual([0, '']);
    expect(result.stderr).toContain('"msg":"restored snapshot"');
  }
}

async function startAll(
  members: readonly MemberConfig[],
  ...extraArgs: string[]
): Promise<AsyncDisposable & { readonly members: readonly MemberConfig[] }> {
  const servers = members.map(({ args }) => spawnEtcd2([...args, '--enable-v3', ...extraArgs]));
  const stopAll = async (): Promise<void> => {
    for (const server of servers) await server[Symbol.asyncDispose]();
  };
  try {
    for (const server of servers) await server.waitForLog('ready to serve client requests');
  } catch (error) {
    await stopAll();
    throw error;
  }
  return { members, [Symbol.asyncDispose]: stopAll };
}

/** Lists every key under a node as "path value". */
function listValues({ key = '/', value, nodes = [] }: V2Node): readonly string[] {
  return [...(value === undefined ? [] : [`${key} ${value}`]), ...nodes.flatMap(listValues)];
}

describe('seeding a new cluster', () => {
  let sourceState: { readonly v3: unknown; readonly v2: V2State };

  it('restores v2 and v3 data from the backup of a running member', async () => {
    const dataDir = join(directory.path, 'running');
    const source = await startWithDataDir(dataDir, ['--enable-v3']);
    const url = source.clientUrls[0]!;
    await waitForStartup(url);
    using client = new V3Client(url);
    await populateV3(client);
    await writeV2Data(url, 0);
    const [before, v2Before] = [await readV3State(client), await readV2State(url)];
    sourceState = { v3: before, v2: v2Before };
    const saveResult = await etcdctlSnapshot('save', snapshotPath, `--endpoints=${url}`);
    expect(saveResult.code, saveResult.stderr).toBe(0);
    const backupDir = join(directory.path, 'copy');
    const backupExitCode = await runBackup(
      ['--data-dir', dataDir, '--backup-dir', backupDir],
      () => undefined,
    );
    await source.stop({ graceMs: 0 });
    const members = await createMemberConfigs(directory.path, ['x', 'y', 'z'], stableLeaderArgs);

    // Restore the first member, and let the others load the backup through --initial-data. They
    // must still form one cluster.
    await restore(backupDir, members.slice(0, 1), members);
    await using cluster = await startAll(members, '--initial-data', backupDir);

    const firstIndex = v2Before.tree.nodes![0]!.createdIndex!;
    const watchPath = `/v2/keys/app?wait=true&recursive=true&waitIndex=${firstIndex}`;
    for (const member of cluster.members) {
      using restored = new V3Client(member.url);
      expect(await readV3State(restored)).toEqual(before);
      expect((await readV2State(member.url)).tree).toEqual(v2Before.tree);
      expect(parseV2Response(await get(member.url, watchPath)).node?.createdIndex).toBe(firstIndex);
    }
    const { url: lastUrl } = members[2]!;
    const putResponse = await sendForm(lastUrl, 'PUT', '/v2/keys/later', 'value=1');
    const aliceHeaders = { Authorization: `Basic ${btoa('alice:pw')}` };
    const path = '/v2/auth/users/alice';
    const userResponse = await sendRawRequest(lastUrl, {
      method: 'GET',
      path,
      headers: aliceHeaders,
    });
    expect(backupExitCode).toBe(0);
    expect(parseV2Response(putResponse).node!.createdIndex).toBeGreaterThan(v2Before.index);
    expect(JSON.parse(userResponse.body)).toMatchObject({
      user: 'alice',
      roles: [{ role: 'app' }],
    });
  });

  it.runIf(hasEtcd && hasEtcdctl)(
    'exports the same backup in a form that a real etcd can restore',
    async () => {
      const dir = join(directory.path, 'for-etcd');
      mkdirSync(dir);
      const deps = { clock: systemClock, logger: silentLogger };
      const files = await exportForEtcd(join(directory.path, 'copy'), dir, deps);
      const dataDir = join(directory.path, 'etcd');
      const flags = ['snapshot', 'restore', files.snapshot!, '--data-dir', dataDir];
      expect(await run('etcdctl', flags, { ETCDCTL_API: '3' })).toMatchObject({ code: 0 });
      await using etcd = await startEtcd(['--data-dir', dataDir]);
      const { path, hidden } = files.v2Keys!;
      const hiddenArgs = hidden.flatMap((key) => ['--hidden', key]);
      const args = ['--no-sync', '--endpoints', etcd.url, 'import', '--snap', path, ...hiddenArgs];
      expect(await run(corralEtcdctl, args)).toMatchObject({ code: 0 });

      const laterDir = join(dir, 'later');
      mkdirSync(laterDir);
      const clock = { ...systemClock, wallTime: () => systemClock.wallTime() + 3_100_000_000_000 };
      await exportForEtcd(join(directory.path, 'copy'), laterDir, { ...deps, clock });

      using client = new V3Client(etcd.url);
      // `etcdctl import` ignores directory TTLs, so the export gives a key its directory's expiration.
      expect(readFileSync(path, 'utf8')).toMatch(
        /"lease":\{.*"below":\{"Value":"x","ExpireTime":"2/,
      );
      // Keys that expired while no cluster was running are not exported.
      expect(readFileSync(join(laterDir, 'v2-keys.json'), 'utf8')).not.toContain('"lease"');
      expect(files.hasV2Users).toBe(true);
      expect(await readV3State(client)).toEqual(sourceState.v3);
      expect(listValues((await readV2State(etcd.url)).tree)).toEqual(
        listValues(sourceState.v2.tree),
      );
      expect(parseV2Response(await get(etcd.url, '/v2/keys/_hidden')).node?.value).toBe('h');
    },
  );

  it.runIf(hasEtcd)('restores the snapshot of a real etcd', async () => {
    await using source = await startEtcd();
    using client = new V3Client(source.url);
    await populateV3(client);
    const before = await readV3State(client);
    const path = join(directory.path, 'real.db');
    const saveResult = await etcdctlSnapshot('save', path, `--endpoints=${source.url}`);
    expect(saveResult.code, saveResult.stderr).toBe(0);
    const members = await createMemberConfigs(directory.path, ['a', 'b', 'c'], stableLeaderArgs);

    await restore(path, members);
    await using cluster = await startAll(members);

    for (const { url } of cluster.members) {
      using restored = new V3Client(url);
      expect(await readV3State(restored)).toEqual(before);
    }
    using lastClient = new V3Client(members[2]!.url);
    await lastClient.call('authEnable', {});
    const { token } = await lastClient.call('authenticate', { name: 'root', password: 'pw' });
    const { header } = await lastClient.call('put', { key: 'new' }, { token });
    const { revision } = before as { readonly revision: number };
    expect(header?.revision).toBe(revision + 1);
  });
});

describe('--initial-data and snapshot restore', () => {
  const tempPath = (name: string): string => join(directory.path, name);
  const dataDirArg = (name: string): string => `--data-dir=${tempPath(name)}`;

  it.each([
    [
      'that does not exist',
      () => tempPath('none'),
      /cannot initialize the cluster from .* no such file/,
    ],
    [
      'with v3 keys if the v3 API is disabled',
      () => snapshotPath,
      /contains v3 keys: start all .* -enable-v3/,
    ],
  ])('rejects initial data %s, and creates no member', async (_scenario, path, message) => {
    const startPromise = startWithDataDir(tempPath('rejected'), ['--initial-data', path()]);

    await expect(startPromise).rejects.toMatchObject({
      code: 'E_INITIAL_DATA',
      message: expect.stringMatching(message) as string,
    });
    expect(existsSync(join(tempPath('rejected'), 'member'))).toBe(false);
  });

  it('derives the same cluster ID from the same data, and another from different data', async () => {
    const restoreClusterId = async (name: string, ...args: string[]): Promise<string> => {
      let log = '';
      const code = await runRestore([dataDirArg(name), ...args], (text) => (log += text));
      expect(code, log).toBe(0);
      return /"clusterId":"(\w+)"/.exec(log)![1]!;
    };
    const backup = tempPath('copy');
    const firstClusterId = await restoreClusterId('first', backup);

    expect(await restoreClusterId('second', backup)).toBe(firstClusterId);
    expect(await restoreClusterId('without', snapshotPath)).not.toBe(firstClusterId);
  });

  it('bumps the revision, so that watches from the old cluster are canceled', async () => {
    const bumpArgs = ['--bump-revision', '1000000000', '--mark-compacted'];
    const result = await etcdctlSnapshot(
      'restore',
      snapshotPath,
      dataDirArg('bumped'),
      ...bumpArgs,
    );
    const initialDataArgs = [
      '--enable-v3',
      '--initial-data',
      snapshotPath,
      '--bump-revision',
      '1000000000',
    ];
    const members = [
      await startWithDataDir(tempPath('bumped'), ['--enable-v3']),
      await startWithDataDir(tempPath('seeded'), initialDataArgs),
    ];

    expect(result.code, result.stderr).toBe(0);
    for (const member of members) {
      using client = new V3Client(member.clientUrls[0]!);
      const watch = client.open('watch');
      watch.send({ createRequest: { key: 'a', startRevision: 100 } });
      await watch.next();
      const cancellation = await watch.next();
      expect(cancellation).toMatchObject({ canceled: true });
      expect(cancellation!.compactRevision).toBeGreaterThan(1_000_000_000);
      expect((await client.call('range', { key: 'a' })).kvs).toMatchObject([{ value: '3' }]);
      const savedPath = join(directory.path, 'bumped.db');
      await etcdctlSnapshot('save', savedPath, '--endpoints', member.clientUrls[0]!);
      const status = await etcdctlSnapshot('status', savedPath, '--write-out=json');
      expect(JSON.parse(status.stdout)).toMatchObject({ revision: cancellation!.compactRevision });
      await member.stop({ graceMs: 0 });
    }
  });

  it.each([
    [['--bump-revision', '7'], '--bump-revision needs --mark-compacted'],
    [['--mark-compacted'], '--mark-compacted needs --bump-revision N'],
    [['--bump-revision=-1', '--mark-compacted'], 'invalid value "-1" for --bump-revision'],
  ])('exits with 2 for the restore flags %j', async (args, message) => {
    const result = await restoreInProcess(snapshotPath, dataDirArg('never'), ...args);

    expect(result.code).toBe(2);
    expect(result.stderr).toContain(message);
    expect(existsSync(tempPath('never'))).toBe(false);
  });

  it('does not overwrite an existing directory', async () => {
    const result = await etcdctlSnapshot('restore', snapshotPath, `--data-dir=${directory.path}`);

    expect([result.code, result.stdout]).toEqual([1, '']);
    expect(result.stderr).toMatch(
      /^Error: data-dir ".*" exists\. Use --data-dir to specify a new directory\n$/,
    );
    expect(existsSync(join(directory.path, 'member'))).toBe(false);
  });

  it('rejects a corrupt, truncated, missing or unrelated file, and leaves nothing behind', async () => {
    const corruptPath = tempPath('damaged.db');
    copyFileSync(snapshotPath, corruptPath);
    writeFileSync(corruptPath, 'x', { flag: 'r+' });
    const truncatedPath = tempPath('cut.db');
    copyFileSync(snapshotPath, truncatedPath);
    truncateSync(truncatedPath, 8192);
    const nonDatabasePath = tempPath('other.db');
    writeFileSync(nonDatabasePath, 'x'.repeat(9000));
    const filesBefore = readdirSync(directory.path);

    const tryRestore = async (path: string, ...flags: string[]): Promise<string> => {
      const { code, stderr } = await restoreInProcess(path, ...flags, dataDirArg('never'));
      return `${code} ${stderr}`;
    };

    const outputs = await Promise.all([
      tryRestore(corruptPath),
      tryRestore(truncatedPath),
      tryRestore(truncatedPath, '--skip-hash-check'),
      tryRestore(nonDatabasePath, '--skip-hash-check'),
      tryRestore(tempPath('none')),
      tryRestore(snapshotPath, '--name=x', '--initial-cluster=y=http://127.0.0.1:1'),
    ]);
    const withoutPath = await etcdctlSnapshot('restore', dataDirArg('never'));

    expect(outputs).toEqual([
      expect.stringMatching(/^1 Error: .* its SHA-256 checksum does not match/),
      expect.stringMatching(/^1 Error: snapshot missing hash but --skip-hash-check=false/),
      expect.stringMatching(/^1 Error: .* it is truncated/),
      expect.stringMatching(/^1 Error: .* etcd database: it has no valid header/),
      expect.stringMatching(/^1 Error: open .*none: no such file or directory\n/),
      expect.stringMatching(/^1 Error: couldn't find local name "x" in the initial cluster/),
    ]);
    expect([withoutPath.code, withoutPath.stderr]).toEqual([
      128,
      'Error: snapshot restore requires exactly one argument\n',
    ]);
    expect(readdirSync(directory.path)).toEqual(filesBefore);
  });

  it('restores a snapshot that has no hash if --skip-hash-check is set', async () => {
    const hashlessPath = tempPath('copy.db');
    copyFileSync(snapshotPath, hashlessPath);
    truncateSync(hashlessPath, statSync(hashlessPath).size - 32);

    const result = await restoreInProcess(
      hashlessPath,
      '--skip-hash-check',
      dataDirArg('bare'),
      `--wal-dir=${tempPath('log')}`,
    );
    // A member that already has data ignores --initial-data, so that path need not exist anymore.
    const log = new RecordingLog();
    const args = ['--enable-v3', '--wal-dir', tempPath('log'), '--initial-data', tempPath('none')];
    const member = await startWithDataDir(tempPath('bare'), args, log);
    using client = new V3Client(member.clientUrls[0]!);
    const { kvs } = await client.call('range', { key: '\0', rangeEnd: '\0' });
    await member.stop({ graceMs: 0 });

    expect(result.code, result.stderr).toBe(0);
    expect(kvs.map(({ key }) => key)).toEqual(['a', 'leased']);
    expect(log.lines.map(({ message }) => message)).toContain(
      '-initial-data is ignored: this member already has data',
    );
  });
});
