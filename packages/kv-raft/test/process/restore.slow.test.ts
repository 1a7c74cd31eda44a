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
import { writeForEtcd } from '../../src/etcd-data/for-etcd.js';
import { runRestore } from '../../src/etcd-data/restore-command.js';
import { fill as fillV2, served, startOn } from '../support/etcd-data.js';
import type { Served } from '../support/etcd-data.js';
import { planCluster, spawnEtcd2 } from '../support/etcd2.js';
import type { ClusterMember } from '../support/etcd2.js';
import { exchange, form, get, parsed } from '../support/exchange.js';
import type { V2Node } from '../support/exchange.js';
import { settled, temporaryDirectory } from '../support/member.js';
import { etcdFound, etcdctlFound, ownEtcdctl, run, startEtcd } from '../support/programs.js';
import type { Ran } from '../support/programs.js';
import { V3Client } from '../support/v3-client.js';

function snapshot(...words: string[]): Promise<Ran> {
  return run(ownEtcdctl, ['snapshot', ...words], { ETCDCTL_API: '3' });
}

/** Runs the restore command that etcdctl would spawn, but in this process. */
async function restoreHere(path: string, ...flags: string[]): Promise<Ran> {
  let stderr = '';
  const code = await runRestore([...flags, path], (text) => (stderr += text));
  return { code, stdout: '', stderr };
}

/** Writes keys with a partly compacted history, a lease and a user. */
async function fill(client: V3Client): Promise<void> {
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
async function seen(client: V3Client): Promise<unknown> {
  const everything = { key: '\0', rangeEnd: '\0' };
  const { header, kvs } = await client.call('range', everything);
  const past = await client.call('range', { ...everything, revision: 4 });
  const tooOld = await client.call('range', { ...everything, revision: 2 }).catch(String);
  const lease = await client.call('leaseTimeToLive', { id: 7n, keys: true });
  const { users } = await client.call('userList', {});
  const { grantedTtl, keys } = lease;
  return { revision: header?.revision, kvs, past: past.kvs, tooOld, grantedTtl, keys, users };
}

let directory: Awaited<ReturnType<typeof temporaryDirectory>>;
let file: string;
beforeAll(async () => {
  directory = await temporaryDirectory();
  file = join(directory.path, 'ours.db');
});
afterAll(() => directory[Symbol.asyncDispose]());

async function restore(
  path: string,
  members: readonly ClusterMember[],
  all = members,
): Promise<void> {
  const cluster = all.map(({ name, peerUrl }) => `${name}=${peerUrl}`).join(',');
  for (const [i, { name, peerUrl }] of members.entries()) {
    const own = ['--name', name, '--initial-advertise-peer-urls', peerUrl];
    const place = ['--data-dir', join(directory.path, name), '--initial-cluster', cluster];
    const flags = [...own, ...place];
    const ran = await (i === 0 ? snapshot('restore', path, ...flags) : restoreHere(path, ...flags));
    expect([ran.code, ran.stdout], ran.stderr).toEqual([0, '']);
    expect(ran.stderr).toContain('"msg":"restored snapshot"');
  }
}

async function startAll(
  members: readonly ClusterMember[],
  ...more: string[]
): Promise<AsyncDisposable & { readonly members: readonly ClusterMember[] }> {
  const started = members.map(({ words }) => spawnEtcd2([...words, '--enable-v3', ...more]));
  const end = async (): Promise<void> => {
    for (const one of started) await one[Symbol.asyncDispose]();
  };
  try {
    for (const one of started) await one.logged('ready to serve client requests');
  } catch (error) {
    await end();
    throw error;
  }
  return { members, [Symbol.asyncDispose]: end };
}

/** Lists every key under a node as "path value". */
function valuesIn({ key = '/', value, nodes = [] }: V2Node): readonly string[] {
  return [...(value === undefined ? [] : [`${key} ${value}`]), ...nodes.flatMap(valuesIn)];
}

describe('seeding a new cluster', () => {
  let whole: { readonly v3: unknown; readonly v2: Served };

  it('restores v2 and v3 data from the backup of a running member', async () => {
    const dataDir = join(directory.path, 'running');
    const source = await startOn(dataDir, ['--enable-v3']);
    const url = source.clientUrls[0]!;
    await settled(url);
    using client = new V3Client(url);
    await fill(client);
    await fillV2(url, 0);
    const [before, v2Before] = [await seen(client), await served(url)];
    whole = { v3: before, v2: v2Before };
    const saved = await snapshot('save', file, `--endpoints=${url}`);
    expect(saved.code, saved.stderr).toBe(0);
    const copy = join(directory.path, 'copy');
    const backedUp = await runBackup(
      ['--data-dir', dataDir, '--backup-dir', copy],
      () => undefined,
    );
    await source.stop({ graceMs: 0 });
    const members = await planCluster(directory.path, ['x', 'y', 'z']);

    // A restored member and members that use --initial-data must form one cluster.
    await restore(copy, members.slice(0, 1), members);
    await using cluster = await startAll(members, '--initial-data', copy);

    const first = v2Before.tree.nodes![0]!.createdIndex!;
    const past = `/v2/keys/app?wait=true&recursive=true&waitIndex=${first}`;
    for (const member of cluster.members) {
      using restored = new V3Client(member.url);
      expect(await seen(restored)).toEqual(before);
      expect((await served(member.url)).tree).toEqual(v2Before.tree);
      expect(parsed(await get(member.url, past)).node?.createdIndex).toBe(first);
    }
    const { url: last } = members[2]!;
    const written = await form(last, 'PUT', '/v2/keys/later', 'value=1');
    const alice = { Authorization: `Basic ${btoa('alice:pw')}` };
    const path = '/v2/auth/users/alice';
    const user = await exchange(last, { method: 'GET', path, headers: alice });
    expect(backedUp).toBe(0);
    expect(parsed(written).node!.createdIndex).toBeGreaterThan(v2Before.index);
    expect(JSON.parse(user.body)).toMatchObject({ user: 'alice', roles: [{ role: 'app' }] });
  });

  it.runIf(etcdFound && etcdctlFound)(
    'exports the same backup in a form that a real etcd can restore',
    async () => {
      const folder = join(directory.path, 'for-etcd');
      mkdirSync(folder);
      const tools = { clock: systemClock, logger: silentLogger };
      const files = await writeForEtcd(join(directory.path, 'copy'), folder, tools);
      const dataDir = join(directory.path, 'etcd');
      const flags = ['snapshot', 'restore', files.snapshot!, '--data-dir', dataDir];
      expect(await run('etcdctl', flags, { ETCDCTL_API: '3' })).toMatchObject({ code: 0 });
      await using etcd = await startEtcd(['--data-dir', dataDir]);
      const { path, hidden } = files.v2Keys!;
      const named = hidden.flatMap((key) => ['--hidden', key]);
      const words = ['--no-sync', '--endpoints', etcd.url, 'import', '--snap', path, ...named];
      expect(await run(ownEtcdctl, words)).toMatchObject({ code: 0 });

      const later = join(folder, 'later');
      mkdirSync(later);
      const clock = { ...systemClock, wallTime: () => systemClock.wallTime() + 3_100_000_000_000 };
      await writeForEtcd(join(directory.path, 'copy'), later, { ...tools, clock });

      using client = new V3Client(etcd.url);
      // Directories are not imported, so a key inherits its directory's expiration.
      expect(readFileSync(path, 'utf8')).toMatch(
        /"lease":\{.*"below":\{"Value":"x","ExpireTime":"2/,
      );
      // Keys that expired while no cluster was running are not exported.
      expect(readFileSync(join(later, 'v2-keys.json'), 'utf8')).not.toContain('"lease"');
      expect(files.hasV2Users).toBe(true);
      expect(await seen(client)).toEqual(whole.v3);
      expect(valuesIn((await served(etcd.url)).tree)).toEqual(valuesIn(whole.v2.tree));
      expect(parsed(await get(etcd.url, '/v2/keys/_hidden')).node?.value).toBe('h');
    },
  );

  it.runIf(etcdFound)('restores the snapshot of a real etcd', async () => {
    await using source = await startEtcd();
    using client = new V3Client(source.url);
    await fill(client);
    const before = await seen(client);
    const path = join(directory.path, 'real.db');
    const saved = await snapshot('save', path, `--endpoints=${source.url}`);
    expect(saved.code, saved.stderr).toBe(0);
    const members = await planCluster(directory.path, ['a', 'b', 'c']);

    await restore(path, members);
    await using cluster = await startAll(members);

    for (const { url } of cluster.members) {
      using restored = new V3Client(url);
      expect(await seen(restored)).toEqual(before);
    }
    using last = new V3Client(members[2]!.url);
    await last.call('authEnable', {});
    const { token } = await last.call('authenticate', { name: 'root', password: 'pw' });
    const { header } = await last.call('put', { key: 'new' }, { token });
    const { revision } = before as { readonly revision: number };
    expect(header?.revision).toBe(revision + 1);
  });
});

describe('--initial-data and snapshot restore', () => {
  const place = (name: string): string => join(directory.path, name);
  const to = (name: string): string => `--data-dir=${place(name)}`;

  it.each([
    [
      'that does not exist',
      () => place('none'),
      /cannot initialize the cluster from .* no such file/,
    ],
    [
      'with v3 keys if the v3 API is disabled',
      () => file,
      /contains v3 keys: start all .* -enable-v3/,
    ],
  ])('rejects initial data %s, and creates no member', async (_why, path, message) => {
    const started = startOn(place('refused'), ['--initial-data', path()]);

    await expect(started).rejects.toMatchObject({
      code: 'E_INITIAL_DATA',
      message: expect.stringMatching(message) as string,
    });
    expect(existsSync(join(place('refused'), 'member'))).toBe(false);
  });

  it('derives the cluster ID from the data, so members with different data cannot join each other', async () => {
    const begun = async (name: string, ...words: string[]): Promise<string> => {
      let log = '';
      const code = await runRestore([to(name), ...words], (text) => (log += text));
      expect(code, log).toBe(0);
      return /"clusterId":"(\w+)"/.exec(log)![1]!;
    };
    const backup = place('copy');
    const first = await begun('first', backup);

    expect(await begun('second', backup)).toBe(first);
    expect(await begun('without', file)).not.toBe(first);
  });

  it('bumps the revision, so that watches from the old cluster are canceled', async () => {
    const bump = ['--bump-revision', '1000000000', '--mark-compacted'];
    const ran = await snapshot('restore', file, to('bumped'), ...bump);
    const begun = ['--enable-v3', '--initial-data', file, '--bump-revision', '1000000000'];
    const members = [
      await startOn(place('bumped'), ['--enable-v3']),
      await startOn(place('begun'), begun),
    ];

    expect(ran.code, ran.stderr).toBe(0);
    for (const member of members) {
      using client = new V3Client(member.clientUrls[0]!);
      const watch = client.open('watch');
      watch.send({ createRequest: { key: 'a', startRevision: 100 } });
      await watch.next();
      const end = await watch.next();
      expect(end).toMatchObject({ canceled: true });
      expect(end!.compactRevision).toBeGreaterThan(1_000_000_000);
      expect((await client.call('range', { key: 'a' })).kvs).toMatchObject([{ value: '3' }]);
      const saved = join(directory.path, 'bumped.db');
      await snapshot('save', saved, '--endpoints', member.clientUrls[0]!);
      const status = await snapshot('status', saved, '--write-out=json');
      expect(JSON.parse(status.stdout)).toMatchObject({ revision: end!.compactRevision });
      await member.stop({ graceMs: 0 });
    }
  });

  it.each([
    [['--bump-revision', '7'], '--bump-revision needs --mark-compacted'],
    [['--mark-compacted'], '--mark-compacted needs --bump-revision N'],
    [['--bump-revision=-1', '--mark-compacted'], 'invalid value "-1" for --bump-revision'],
  ])('rejects %j', async (words, why) => {
    const ran = await restoreHere(file, to('never'), ...words);

    expect(ran.code).toBe(2);
    expect(ran.stderr).toContain(why);
    expect(existsSync(place('never'))).toBe(false);
  });

  it('does not overwrite an existing directory', async () => {
    const ran = await snapshot('restore', file, `--data-dir=${directory.path}`);

    expect([ran.code, ran.stdout]).toEqual([1, '']);
    expect(ran.stderr).toMatch(
      /^Error: data-dir ".*" exists\. Use --data-dir to specify a new directory\n$/,
    );
    expect(existsSync(join(directory.path, 'member'))).toBe(false);
  });

  it('rejects a corrupt, truncated, missing or unrelated file, and leaves nothing behind', async () => {
    const damaged = place('damaged.db');
    copyFileSync(file, damaged);
    writeFileSync(damaged, 'x', { flag: 'r+' });
    const cut = place('cut.db');
    copyFileSync(file, cut);
    truncateSync(cut, 8192);
    const other = place('other.db');
    writeFileSync(other, 'x'.repeat(9000));
    const left = readdirSync(directory.path);

    const told = async (path: string, ...flags: string[]): Promise<string> => {
      const { code, stderr } = await restoreHere(path, ...flags, to('never'));
      return `${code} ${stderr}`;
    };

    const answers = await Promise.all([
      told(damaged),
      told(cut),
      told(cut, '--skip-hash-check'),
      told(other, '--skip-hash-check'),
      told(place('none')),
      told(file, '--name=x', '--initial-cluster=y=http://127.0.0.1:1'),
    ]);
    const unnamed = await snapshot('restore', to('never'));

    expect(answers).toEqual([
      expect.stringMatching(/^1 Error: .* its SHA-256 checksum does not match/),
      expect.stringMatching(/^1 Error: snapshot missing hash but --skip-hash-check=false/),
      expect.stringMatching(/^1 Error: .* it is truncated/),
      expect.stringMatching(/^1 Error: .* etcd database: it has no valid header/),
      expect.stringMatching(/^1 Error: open .*none: no such file or directory\n/),
      expect.stringMatching(/^1 Error: couldn't find local name "x" in the initial cluster/),
    ]);
    expect([unnamed.code, unnamed.stderr]).toEqual([
      128,
      'Error: snapshot restore requires exactly one argument\n',
    ]);
    expect(readdirSync(directory.path)).toEqual(left);
  });

  it('restores a file without a hash with --skip-hash-check, into a separate WAL directory', async () => {
    const copy = place('copy.db');
    copyFileSync(file, copy);
    truncateSync(copy, statSync(copy).size - 32);

    const ran = await restoreHere(
      copy,
      '--skip-hash-check',
      to('bare'),
      `--wal-dir=${place('log')}`,
    );
    // A member that already has data ignores --initial-data, so that path need not exist anymore.
    const log = new RecordingLog();
    const words = ['--enable-v3', '--wal-dir', place('log'), '--initial-data', place('none')];
    const member = await startOn(place('bare'), words, log);
    using client = new V3Client(member.clientUrls[0]!);
    const { kvs } = await client.call('range', { key: '\0', rangeEnd: '\0' });
    await member.stop({ graceMs: 0 });

    expect(ran.code, ran.stderr).toBe(0);
    expect(kvs.map(({ key }) => key)).toEqual(['a', 'leased']);
    expect(log.lines.map(({ message }) => message)).toContain(
      '-initial-data is ignored: this member already has data',
    );
  });
});
