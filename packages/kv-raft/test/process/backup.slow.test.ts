// Runs `etcdctl backup` against running member processes, and checks its output and the backup that
// it writes.
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { silentLogger, systemClock } from '@corral/kit';
import { runBackup } from '../../src/backup/backup-command.js';
import { lockDataDir, openMember } from '../../src/disk/data-dir.js';
import { planCluster, spawnEtcd2 } from '../support/etcd2.js';
import { form, get, membersOf, parsed } from '../support/exchange.js';
import { settled, temporaryDirectory } from '../support/member.js';
import { ownEtcdctl, run } from '../support/programs.js';
import type { Ran } from '../support/programs.js';

function backup(...words: string[]): Promise<Ran> {
  return etcdctl('http://127.0.0.1:1', 'backup', ...words);
}

function etcdctl(endpoints: string, ...words: string[]): Promise<Ran> {
  return run(ownEtcdctl, words, { ETCDCTL_ENDPOINTS: endpoints });
}

it('backs up a running member with etcdctl, without disturbing it', async () => {
  await using directory = await temporaryDirectory();
  const [plan] = await planCluster(directory.path, ['one']);
  await using etcd2 = spawnEtcd2(plan!.words);
  await settled(plan!.url);
  await form(plan!.url, 'PUT', '/v2/keys/kept', 'value=safe');
  const to = join(directory.path, 'copy');

  const ran = await backup('--data-dir', join(directory.path, 'one'), '--backup-dir', to);
  const written = await form(plan!.url, 'PUT', '/v2/keys/later', 'value=1');
  const read = await get(plan!.url, '/v2/keys/kept?quorum=true');

  expect([ran.code, ran.stdout]).toEqual([0, '']);
  expect(ran.stderr).toContain('"msg":"backed up"');
  expect([written.status, read.status, etcd2.child.exitCode]).toEqual([201, 200, null]);
  const options = { dataDir: to, clock: systemClock, logger: silentLogger, pid: process.pid };
  const lock = lockDataDir(options);
  const copy = await openMember(options, () => lock.release());
  await copy.storage.close();
  const bytes = copy.recovered.entries.map(({ data }) => Buffer.from(data).toString('latin1'));
  expect(bytes.filter((text) => text.includes('/1/kept'))).toHaveLength(1);
  expect(bytes.filter((text) => text.includes('/1/later'))).toEqual([]);
});

describe('a backup of one of three members', () => {
  let directory: Awaited<ReturnType<typeof temporaryDirectory>>;
  const copyOf = (name: string): string => join(directory.path, `copy-${name}`);
  const before: string[] = [];

  beforeAll(async () => {
    directory = await temporaryDirectory();
    const plan = await planCluster(directory.path, ['log', 'snapshot', 'third']);
    const often = ['--snapshot-count', '5'];
    const members = plan.map(({ name, words }) =>
      spawnEtcd2([...words, ...(name === 'snapshot' ? often : [])]),
    );
    const { url } = plan[0]!;
    try {
      await Promise.all(plan.map((member) => settled(member.url)));
      before.push(...(await memberIds(url)));
      for (let i = 0; i < 20; i += 1) await form(url, 'PUT', `/v2/keys/k${i}`, 'value=v');
      for (const [i, name] of ['log', 'snapshot'].entries()) {
        // Applied entries may not all be on disk until the member has stopped.
        await get(plan[i]!.url, '/v2/keys/k19?quorum=true');
        members[i]!.child.kill('SIGTERM');
        await members[i]!.ended();
        await backup('--data-dir', join(directory.path, name), '--backup-dir', copyOf(name));
      }
    } finally {
      for (const one of members) await one[Symbol.asyncDispose]();
    }
  });
  afterAll(() => directory[Symbol.asyncDispose]());

  it.each([
    ['log', 0],
    ['snapshot', 1],
  ])(
    'restores from its %s as a single-member cluster that can then add members',
    async (name, snapshotCount) => {
      const snapshots = await readdir(join(copyOf(name), 'member', 'snap'));
      const [fresh, second] = await planCluster(directory.path, [`copy-${name}`, `new-${name}`]);
      const words = fresh!.words.slice(0, -2);
      await using restored = spawnEtcd2([...words, '--force-new-cluster']);
      await restored.logged('ready to serve');
      await settled(fresh!.url);
      const keys = parsed(await get(fresh!.url, '/v2/keys?quorum=true')).node?.nodes ?? [];
      const [id = '', ...others] = await memberIds(fresh!.url);
      const moved = await etcdctl(fresh!.url, 'member', 'update', id, fresh!.peerUrl);
      const added = await etcdctl(fresh!.url, 'member', 'add', second!.name, second!.peerUrl);
      const cluster = /ETCD_INITIAL_CLUSTER="([^"]+)"/.exec(added.stdout)?.[1] ?? '';
      await using joined = spawnEtcd2([
        ...second!.words.slice(0, -2),
        '--initial-cluster',
        cluster,
        '--initial-cluster-state',
        'existing',
      ]);
      await joined.logged('ready to serve');
      const late = await get(second!.url, '/v2/keys/k7?quorum=true');

      expect(snapshots).toHaveLength(snapshotCount);
      expect(keys.map(({ key }) => key).sort()).toEqual(
        Array.from({ length: 20 }, (_, i) => `/k${i}`).sort(),
      );
      expect([others, before.includes(id)]).toEqual([[], false]);
      expect(moved.stdout).toBe(`Updated member with ID ${id} in cluster\n`);
      expect(late.status).toBe(200);
    },
    120_000,
  );
});

async function memberIds(url: string): Promise<string[]> {
  return (await membersOf(url)).map(({ id }) => id);
}

it.each([
  [[], 'cannot back up: --data-dir is required\n'],
  [['--data-dir', '/nowhere'], 'cannot back up: --backup-dir is required\n'],
  [
    ['--data-dir', '/nowhere', '--backup-dir', '/tmp/never'],
    'cannot back up /nowhere: it contains no member',
  ],
])('exits with 1 and explains the problem for etcd2 backup %j', async (words, message) => {
  let stderr = '';

  const code = await runBackup(words, (text) => (stderr += text));

  expect(code).toBe(1);
  expect(stderr).toContain(message);
});

it('exits with 2 and prints the usage when etcd2 backup gets an invalid argument', async () => {
  await using etcd2 = spawnEtcd2(['backup', '--data', '/d']);
  let extra = '';

  expect(await etcd2.ended()).toBe(2);
  expect(await runBackup(['now'], (text) => (extra += text))).toBe(2);
  expect(etcd2.stderr()).toBe(
    'flag provided but not defined: -data\nusage: etcd2 backup --data-dir DIR --wal-dir DIR ' +
      '--backup-dir DIR --backup-wal-dir DIR\n',
  );
  expect(extra).toContain('unexpected argument now\n');
});
