// Tests two etcd errors that applications must handle: a full database, and a watch on a compacted
// revision.
//
//     npx vitest run examples/limits
import { expect, test } from 'corral/vitest';

// The long election timeout keeps a busy machine from causing an election, which could fail a write.
test.override('spec', { set: { 'quota-backend-bytes': 2_000_000, 'election-timeout': 5_000 } });

test(
  'accepts writes again after a full database is compacted and defragmented',
  { timeout: 60_000 },
  async ({ cluster }) => {
    await using etcd = await cluster.etcd3();
    const quotaError = 'etcdserver: mvcc: database space exceeded';
    const write = () => etcd.put('big', 'x'.repeat(100_000));
    const fill = async (): Promise<never> => {
      for (;;) await write();
    };
    await expect(fill()).rejects.toThrow(quotaError);

    const { revision } = await etcd.list('big');
    await etcd.call('compact', { revision, physical: true });
    await expect(write()).rejects.toThrow(quotaError);

    for (const { name } of (await cluster.status()).nodes) {
      await using member = await cluster.etcd3({ node: name });
      await member.call('defragment', {});
    }
    const { alarms } = await etcd.call('alarm', {});
    // Action 2 is DEACTIVATE, which clears the alarm.
    for (const alarm of alarms) await etcd.call('alarm', { ...alarm, action: 2 });
    await write();
  },
);

test(
  'fails a watch that resumes after its revision was compacted',
  { timeout: 60_000 },
  async ({ cluster }) => {
    await using etcd = await cluster.etcd3();
    const { name: followerName } = await cluster.resolve('follower');
    await using follower = await cluster.etcd3({ node: followerName });
    const { revision } = await etcd.put('color', 'blue');
    const changes = follower.watch('color', { fromRevision: revision });
    expect((await changes.next()).value).toMatchObject({ kv: { value: 'blue' } });

    await cluster.kill(followerName);
    await etcd.put('color', 'green');
    const lastWrite = await etcd.put('color', 'red');
    await etcd.call('compact', { revision: lastWrite.revision });
    await cluster.heal();

    await expect(changes.next()).rejects.toThrow('required revision has been compacted');
  },
);
