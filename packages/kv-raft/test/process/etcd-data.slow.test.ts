// Runs the built programs on the data directory of a real etcd.
import { renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createMemberConfigs, spawnEtcd2 } from '../support/etcd2.js';
import { unpackFixture, readV2State } from '../support/etcd-data/etcd-data.js';
import { sendRawRequest, listMembers } from '../support/api/exchange.js';
import { EtcdLogWriter, memberChange } from '../support/etcd-data/etcd-files.js';
import { waitForStartup, temporaryDirectory } from '../support/member.js';
import { corralEtcdctl, run } from '../support/programs.js';

it('serves a real etcd’s data from a sibling directory, and backs it up with etcdctl', async () => {
  await using directory = await temporaryDirectory();
  const [memberConfig, restoreConfig] = await createMemberConfigs(directory.path, ['one', 'two']);
  const dataDir = join(directory.path, 'one');
  const before = unpackFixture(dataDir);
  await using etcd2 = spawnEtcd2(memberConfig!.args);
  await waitForStartup(memberConfig!.url);

  const importLog = await etcd2.waitForLog('imported the keys, users and roles of a real etcd 3.4');
  const after = await readV2State(memberConfig!.url);
  const args = ['backup', '--data-dir', dataDir, '--backup-dir', join(directory.path, 'two')];
  expect(await run(corralEtcdctl, args)).toMatchObject({ code: 0 });
  await using restored = spawnEtcd2([...restoreConfig!.args, '--force-new-cluster']);
  await waitForStartup(restoreConfig!.url);
  const restoredData = await readV2State(restoreConfig!.url);

  expect(importLog.msg).toContain(`${dataDir}.corral`);
  expect(after.tree).toEqual(before.tree);
  expect(restoredData.tree).toEqual(before.tree);
  expect(restored.child.exitCode).toBeNull();
});

it('names the imported directories, not etcd’s originals, when the member is removed', async () => {
  await using directory = await temporaryDirectory();
  const [firstConfig, secondConfig] = await createMemberConfigs(directory.path, ['one', 'two']);
  const [dataDir, walDir] = [join(directory.path, 'one'), join(directory.path, 'log')];
  const writer = new EtcdLogWriter({ memberId: 1n, version: 3 });
  writer.entries([{ type: 1, data: memberChange(0, 1n, firstConfig!.peerUrl) }]);
  writer.write(dataDir);
  renameSync(join(dataDir, 'member', 'wal'), walDir);
  await using removedMember = spawnEtcd2([...firstConfig!.args, '-wal-dir', walDir]);
  await removedMember.waitForLog('published');
  const [member] = await listMembers(firstConfig!.url);
  const headers = { 'Content-Type': 'application/json' };
  const body = JSON.stringify({ peerURLs: [secondConfig!.peerUrl] });
  await sendRawRequest(firstConfig!.url, { method: 'POST', path: '/v2/members', headers, body });
  await using secondMember = spawnEtcd2([
    ...secondConfig!.args,
    '-initial-cluster-state',
    'existing',
  ]);
  await secondMember.waitForLog('published');

  const removeRequest = { method: 'DELETE', path: `/v2/members/${member!.id}` };
  const response = await sendRawRequest(secondConfig!.url, removeRequest);

  expect([response.status, response.body]).toEqual([204, '']);
  expect(await removedMember.waitForLog('the data-dir used by this member')).toMatchObject({
    dataDir: `${dataDir}.corral`,
    walDir: `${walDir}.corral`,
  });
  await removedMember.waitForLog(
    `use a different data-dir for a new member: ${dataDir} contains the data of`,
  );
});
