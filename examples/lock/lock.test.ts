// Tests a lease-based lock that lets only one worker run at a time. The holder keeps the lock when
// etcd's leader is killed, and the next worker gets it once it is released.
//
//     npx vitest run examples/lock
import { expect, test } from 'corral/vitest';

test('gives the lock to one worker at a time', { timeout: 120_000 }, async ({ cluster }) => {
  await using etcd = await cluster.etcd3();
  // The TTL must outlast an election on a busy host.
  const options = { ttlSeconds: 60 };
  const firstLock = await etcd.lock('jobs', options);
  await etcd.put('done', 'nothing', { lease: firstLock.lease.id });
  const pendingLock = etcd.lock('jobs', options);

  await cluster.kill('leader');
  await cluster.waitFor.leader();
  expect(firstLock.lost.aborted).toBe(false);
  expect(await etcd.get('done')).toMatchObject({ value: 'nothing' });

  // Releasing the lock revokes its lease, which deletes the keys attached to it.
  await firstLock.release();
  await using secondLock = await pendingLock;
  expect(secondLock.key).not.toBe(firstLock.key);
  expect(await etcd.get('done')).toBeUndefined();
});
