// Membership, alarms, quota and snapshots through the v3 API.
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { DatabaseReader } from '@corral/v3-protocol';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { alarmAction, alarmKind } from '../../../src/api/v3/machine/alarms.js';
import { sharedMember, temporaryDirectory } from '../../support/member.js';
import { cleanEnvironment, hasEtcdctl } from '../../support/programs.js';
import { CallFailure, V3Client } from '../../support/api/v3-client.js';

const run = promisify(execFile);

const member = sharedMember(['--enable-v3']);
let client: V3Client;
let id: bigint;
beforeAll(() => {
  client = new V3Client(member.url);
  id = BigInt(`0x${member.memberId}`);
});
afterAll(() => client[Symbol.dispose]());

describe('the Cluster service', () => {
  it('lists the members, with revision 0 in the header', async () => {
    const list = await client.call('memberList', { linearizable: true });

    expect(list.header?.revision).toBe(0);
    expect(list.members).toEqual([
      {
        id,
        name: 'one',
        peerUrls: ['http://127.0.0.1:2380'],
        clientUrls: ['http://127.0.0.1:2379'],
        isLearner: false,
      },
    ]);
  });

  it.each([
    [
      'an invalid URL',
      () => client.call('memberAdd', { peerUrls: ['nonsense'] }),
      3,
      'given member URLs are invalid',
    ],
    [
      'a URL that is already in use',
      () => client.call('memberAdd', { peerUrls: ['http://127.0.0.1:2380'] }),
      9,
      'Peer URLs already exists',
    ],
    [
      'an update of an unknown member',
      () => client.call('memberUpdate', { id: 5n, peerUrls: ['http://a:1'] }),
      5,
      'member not found',
    ],
    [
      'an update of an unknown member, before checking its URLs',
      () => client.call('memberUpdate', { id: 5n }),
      5,
      'member not found',
    ],
    [
      'the removal of an unknown member',
      () => client.call('memberRemove', { id: 5n }),
      5,
      'member not found',
    ],
    [
      'the promotion of a voter',
      () => client.call('memberPromote', { id }),
      9,
      'can only promote a learner member',
    ],
    [
      'a leadership transfer to an unknown member',
      () => client.call('moveLeader', { targetId: 5n }),
      9,
      'bad leader transferee',
    ],
    [
      'a login while auth is disabled',
      () => client.call('authenticate', { name: 'a' }),
      9,
      'authentication is not enabled',
    ],
  ])('rejects %s', async (_label, call, code, message) => {
    const error = await call().catch((rejection: unknown) => rejection);

    expect(error).toEqual(new CallFailure(code, `etcdserver: ${message}`));
  });
});

describe('the Maintenance service', () => {
  it('rejects puts while a NOSPACE alarm is active, and reports the alarm in Status', async () => {
    const alarm = { memberId: id, alarm: alarmKind.noSpace };
    const activated = await client.call('alarm', { ...alarm, action: alarmAction.activate });
    const status = await client.call('status', {});
    const rejected = await client
      .call('put', { key: 'a' })
      .catch((rejection: unknown) => rejection);
    const deleted = await client.call('deleteRange', { key: 'a' });
    await client.call('alarm', { ...alarm, action: alarmAction.deactivate });
    await client.call('put', { key: 'a' });

    expect(activated.alarms).toEqual([alarm]);
    expect(status).toMatchObject({ version: '3.6.14', leader: id });
    expect(status).toMatchObject({
      storageVersion: '3.6.0',
      dbSizeQuota: 2_147_483_648,
      downgradeInfo: { enabled: false, targetVersion: '' },
    });
    expect(status.errors).toEqual([`memberID:${id} alarm:NOSPACE `]);
    expect(rejected).toEqual(new CallFailure(8, 'etcdserver: mvcc: database space exceeded'));
    expect(deleted.deleted).toBe(0);
    expect((await client.call('alarm', {})).alarms).toEqual([]);
  });

  it('rejects all changes but serves reads while a CORRUPT alarm is active', async () => {
    const alarm = { memberId: 5n, alarm: alarmKind.corrupt };
    await client.call('alarm', { ...alarm, action: alarmAction.activate });
    const rejected = await Promise.allSettled([
      client.call('put', { key: 'a' }),
      client.call('deleteRange', { key: 'a' }),
      client.call('txn', { success: [{ requestDeleteRange: { key: 'a' } }] }),
      client.call('compact', { revision: 1 }),
      client.call('leaseGrant', { ttl: 100 }),
      client.call('leaseRevoke', { id: 5n }),
    ]);
    await client.call('range', { key: 'a' });
    await client.call('alarm', { ...alarm, action: alarmAction.deactivate });

    const corrupt = new CallFailure(15, 'etcdserver: corrupt cluster');
    expect(rejected).toEqual(rejected.map(() => ({ status: 'rejected', reason: corrupt })));
  });

  it('rejects every downgrade', async () => {
    const downgrade = (action: number, version = ''): Promise<unknown> =>
      client.call('downgrade', { action, version });

    await expect(downgrade(0, '3.4')).rejects.toThrow(
      'etcdserver: invalid downgrade target version',
    );
    await expect(downgrade(1, 'old')).rejects.toThrow(
      'etcdserver: wrong downgrade target version format',
    );
    await expect(downgrade(7)).rejects.toThrow('etcdserver: unknown method');
    expect(await downgrade(2)).toMatchObject({ version: '3.6' });
  });

  it('returns the same hash from Hash and HashKV', async () => {
    const [{ hash }, kv] = [await client.call('hash', {}), await client.call('hashKv', {})];

    expect(hash).toBe(kv.hash);
    expect(kv.hashRevision).toBe(kv.header?.revision);
    expect((await client.call('hashKv', { revision: 2 })).hashRevision).toBe(2);
  });

  it('streams a snapshot as an etcd database', async () => {
    await client.call('leaseGrant', { id: 77n, ttl: 500 });
    const { revision } = (await client.call('put', { key: 'old', value: '1' })).header!;
    await client.call('put', { key: 'gone', value: '2', lease: 77n });
    await client.call('compact', { revision: revision + 1 });
    await client.call('txn', {
      success: [
        { requestPut: { key: 'new', value: '3' } },
        { requestDeleteRange: { key: 'gone' } },
      ],
    });
    await using directory = await temporaryDirectory();
    const path = join(directory.path, 'backup.db');
    const blobs: Buffer[] = [];
    const remainingBytes: number[] = [];
    const stream = client.open('snapshot');
    stream.send({});
    stream.end();
    for (let chunk = await stream.next(); chunk !== undefined; chunk = await stream.next()) {
      blobs.push(Buffer.from(chunk.blob, 'latin1'));
      expect(chunk.version).toBe('3.6.0');
      remainingBytes.push(chunk.remainingBytes);
    }
    // The last chunk is a checksum, which `remainingBytes` does not count.
    expect(remainingBytes.slice(-2)).toEqual([0, 0]);
    expect(remainingBytes[0]).toBeGreaterThan(0);
    await writeFile(path, Buffer.concat(blobs));

    using database = new DatabaseReader(path);
    const revisions = [...database.revisions()].map(
      ({ kv, sub, deleted }) =>
        `${kv.modRevision - revision}.${sub} ${deleted ? '-' : '+'}${kv.key}`,
    );
    expect(revisions.slice(-4)).toEqual(['0.0 +old', '1.0 +gone', '2.0 +new', '2.1 -gone']);
    expect(database.leases()).toMatchObject([{ id: 77n, ttl: 500 }]);
    if (!hasEtcdctl) return;
    const env = cleanEnvironment({ ETCDCTL_API: '3' });
    const { stdout } = await run('etcdctl', ['snapshot', 'status', path, '-w', 'json'], { env });
    expect(JSON.parse(stdout)).toMatchObject({ revision: revision + 2 });
  });
});
