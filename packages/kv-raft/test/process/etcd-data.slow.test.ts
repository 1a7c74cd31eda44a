// Runs the built programs on the data directory of a real etcd.
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { planCluster, spawnEtcd2 } from '../support/etcd2.js';
import { layFixture, served } from '../support/etcd-data.js';
import { exchange, membersOf } from '../support/exchange.js';
import { EtcdLogWriter, memberChange } from '../support/etcd-files.js';
import { settled, temporaryDirectory } from '../support/member.js';
import { ownEtcdctl, run } from '../support/programs.js';

it('serves a real etcd’s data from a sibling directory, and backs it up with etcdctl', async () => {
  await using directory = await temporaryDirectory();
  const [plan, other] = await planCluster(directory.path, ['one', 'two']);
  const dataDir = join(directory.path, 'one');
  const before = layFixture(dataDir);
  await using etcd2 = spawnEtcd2(plan!.words);
  await settled(plan!.url);

  const line = await etcd2.logged('imported the keys, users and roles of a real etcd 3.4');
  const after = await served(plan!.url);
  const words = ['backup', '--data-dir', dataDir, '--backup-dir', join(directory.path, 'two')];
  expect(await run(ownEtcdctl, words)).toMatchObject({ code: 0 });
  await using copy = spawnEtcd2([...other!.words, '--force-new-cluster']);
  await settled(other!.url);
  const copied = await served(other!.url);

  expect(line.msg).toContain(`${dataDir}.corral`);
  expect(after.tree).toEqual(before.tree);
  expect(copied.tree).toEqual(before.tree);
  expect(copy.child.exitCode).toBeNull();
});

it('logs a removed member’s imported directories, not those of the real etcd', async () => {
  await using directory = await temporaryDirectory();
  const [one, two] = await planCluster(directory.path, ['one', 'two']);
  const [dataDir, walDir] = [join(directory.path, 'one'), join(directory.path, 'log')];
  const writer = new EtcdLogWriter({ memberId: 1n, version: 3 });
  writer.entries([{ type: 1, data: memberChange(0, 1n, one!.peerUrl) }]);
  writer.write(dataDir);
  renameSync(join(dataDir, 'member', 'wal'), walDir);
  await using removed = spawnEtcd2([...one!.words, '-wal-dir', walDir]);
  await removed.logged('published');
  const [member] = await membersOf(one!.url);
  const headers = { 'Content-Type': 'application/json' };
  const body = JSON.stringify({ peerURLs: [two!.peerUrl] });
  await exchange(one!.url, { method: 'POST', path: '/v2/members', headers, body });
  await using other = spawnEtcd2([...two!.words, '-initial-cluster-state', 'existing']);
  await other.logged('published');

  const removal = { method: 'DELETE', path: `/v2/members/${member!.id}` };
  const answer = await exchange(two!.url, removal);

  expect([answer.status, answer.body]).toEqual([204, '']);
  expect(await removed.logged('the data-dir used by this member')).toMatchObject({
    dataDir: `${dataDir}.corral`,
    walDir: `${walDir}.corral`,
  });
  await removed.logged(
    `use a different data-dir for a new member: ${dataDir} contains the data of`,
  );
});
