// Runs `etcdctl backup` against running member processes, and checks its output and the backup that
// it writes.
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { silentLogger, systemClock } from '@corral/kit';
import { runBackup } from '../../src/backup/backup-command.js';
import { acquireDataDirLock } from '../../src/disk/acquire-data-dir.js';
import { openMember } from '../../src/disk/data-dir.js';
import { createMemberConfigs, spawnEtcd2, stableLeaderArgs } from '../support/etcd2.js';
import { sendForm, get, listMembers, parseV2Response } from '../support/api/exchange.js';
import { waitForStartup, temporaryDirectory } from '../support/member.js';
import { corralEtcdctl, run } from '../support/programs.js';
import type { RunResult } from '../support/programs.js';

function runEtcdctlBackup(...args: string[]): Promise<RunResult> {
  return etcdctl('http://127.0.0.1:1', 'backup', ...args);
}

function etcdctl(endpoints: string, ...args: string[]): Promise<RunResult> {
  return run(corralEtcdctl, args, { ETCDCTL_ENDPOINTS: endpoints });
}

it('backs up a running member with etcdctl, without disturbing it', async () => {
  await using directory = await temporaryDirectory();
  const [memberConfig] = await createMemberConfigs(directory.path, ['one']);
  await using etcd2 = spawnEtcd2(memberConfig!.args);
  await waitForStartup(memberConfig!.url);
  await sendForm(memberConfig!.url, 'PUT', '/v2/keys/kept', 'value=safe');
  const backupDir = join(directory.path, 'copy');

  const result = await runEtcdctlBackup(
    '--data-dir',
    join(directory.path, 'one'),
    '--backup-dir',
    backupDir,
  );
  const putResponse = await sendForm(memberConfig!.url, 'PUT', '/v2/keys/later', 'value=1');
  const getResponse = await get(memberConfig!.url, '/v2/keys/kept?quorum=true');

  expect([result.code, result.stdout]).toEqual([0, '']);
  expect(result.stderr).toContain('"msg":"backed up"');
  expect([putResponse.status, getResponse.status, etcd2.child.exitCode]).toEqual([201, 200, null]);
  const options = {
    dataDir: backupDir,
    clock: systemClock,
    logger: silentLogger,
    pid: process.pid,
  };
  const lock = await acquireDataDirLock(options);
  const opened = await openMember(options, () => lock.release());
  await opened.storage.close();
  const entryTexts = opened.recovered.entries.map(({ data }) =>
    Buffer.from(data).toString('latin1'),
  );
  expect(entryTexts.filter((text) => text.includes('/1/kept'))).toHaveLength(1);
  expect(entryTexts.filter((text) => text.includes('/1/later'))).toEqual([]);
});

describe('a backup of one of three members', () => {
  let directory: Awaited<ReturnType<typeof temporaryDirectory>>;
  const backupDirOf = (name: string): string => join(directory.path, `copy-${name}`);
  const originalIds: string[] = [];

  beforeAll(async () => {
    directory = await temporaryDirectory();
    const memberConfigs = await createMemberConfigs(
      directory.path,
      ['log', 'snapshot', 'third'],
      stableLeaderArgs,
    );
    const frequentSnapshotArgs = ['--snapshot-count', '5'];
    const members = memberConfigs.map(({ name, args }) =>
      spawnEtcd2([...args, ...(name === 'snapshot' ? frequentSnapshotArgs : [])]),
    );
    const { url } = memberConfigs[0]!;
    try {
      await Promise.all(memberConfigs.map((member) => waitForStartup(member.url)));
      originalIds.push(...(await listMemberIds(url)));
      for (let i = 0; i < 20; i += 1) await sendForm(url, 'PUT', `/v2/keys/k${i}`, 'value=v');
      for (const [i, name] of ['log', 'snapshot'].entries()) {
        // Wait until this member has applied all writes, then stop it so that they are all on disk.
        await get(memberConfigs[i]!.url, '/v2/keys/k19?quorum=true');
        members[i]!.child.kill('SIGTERM');
        await members[i]!.waitForExit();
        await runEtcdctlBackup(
          '--data-dir',
          join(directory.path, name),
          '--backup-dir',
          backupDirOf(name),
        );
      }
    } finally {
      for (const member of members) await member[Symbol.asyncDispose]();
    }
  });
  afterAll(() => directory[Symbol.asyncDispose]());

  it.each([
    ['log', 0],
    ['snapshot', 1],
  ])(
    'restores from its %s as a single-member cluster that can then add members',
    async (name, snapshotCount) => {
      const snapshots = await readdir(join(backupDirOf(name), 'member', 'snap'));
      const [restoredConfig, joinerConfig] = await createMemberConfigs(directory.path, [
        `copy-${name}`,
        `new-${name}`,
      ]);
      const args = restoredConfig!.args.slice(0, -2);
      await using restored = spawnEtcd2([...args, '--force-new-cluster']);
      await restored.waitForLog('ready to serve');
      await waitForStartup(restoredConfig!.url);
      const keys =
        parseV2Response(await get(restoredConfig!.url, '/v2/keys?quorum=true')).node?.nodes ?? [];
      const [id = '', ...otherIds] = await listMemberIds(restoredConfig!.url);
      const updateResult = await etcdctl(
        restoredConfig!.url,
        'member',
        'update',
        id,
        restoredConfig!.peerUrl,
      );
      const addResult = await etcdctl(
        restoredConfig!.url,
        'member',
        'add',
        joinerConfig!.name,
        joinerConfig!.peerUrl,
      );
      const cluster = /ETCD_INITIAL_CLUSTER="([^"]+)"/.exec(addResult.stdout)?.[1] ?? '';
      await using joiner = spawnEtcd2([
        ...joinerConfig!.args.slice(0, -2),
        '--initial-cluster',
        cluster,
        '--initial-cluster-state',
        'existing',
      ]);
      await joiner.waitForLog('ready to serve');
      const readOnJoiner = await get(joinerConfig!.url, '/v2/keys/k7?quorum=true');

      expect(snapshots).toHaveLength(snapshotCount);
      expect(keys.map(({ key }) => key).sort()).toEqual(
        Array.from({ length: 20 }, (_, i) => `/k${i}`).sort(),
      );
      expect([otherIds, originalIds.includes(id)]).toEqual([[], false]);
      expect(updateResult.stdout).toBe(`Updated member with ID ${id} in cluster\n`);
      expect(readOnJoiner.status).toBe(200);
    },
    120_000,
  );
});

async function listMemberIds(url: string): Promise<string[]> {
  return (await listMembers(url)).map(({ id }) => id);
}

it.each([
  [[], 'cannot back up: --data-dir is required\n'],
  [['--data-dir', '/nowhere'], 'cannot back up: --backup-dir is required\n'],
  [
    ['--data-dir', '/nowhere', '--backup-dir', '/tmp/never'],
    'cannot back up /nowhere: it contains no member',
  ],
])('exits with 1 and explains the problem for etcd2 backup %j', async (args, message) => {
  let stderr = '';

  const code = await runBackup(args, (text) => (stderr += text));

  expect(code).toBe(1);
  expect(stderr).toContain(message);
});

it('exits with 2 and prints the usage when etcd2 backup gets an invalid argument', async () => {
  await using etcd2 = spawnEtcd2(['backup', '--data', '/d']);
  let extraArgStderr = '';

  expect(await etcd2.waitForExit()).toBe(2);
  expect(await runBackup(['now'], (text) => (extraArgStderr += text))).toBe(2);
  expect(etcd2.stderr()).toBe(
    'flag provided but not defined: -data\nusage: etcd2 backup --data-dir DIR --wal-dir DIR ' +
      '--backup-dir DIR --backup-wal-dir DIR [--salvage]\n',
  );
  expect(extraArgStderr).toContain('unexpected argument now\n');
});
