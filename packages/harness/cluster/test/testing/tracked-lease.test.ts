// Tests how a tracked lease judges the responses of a store.
import { expect, it } from 'vitest';
import { TrackedLease } from '../../src/testing/tracked-lease.js';

/** A store without keys, which responds to renewals with these TTLs in turn, or fails them. */
function createStore(...renewals: (number | 'fail')[]): Parameters<typeof TrackedLease.grant>[0] {
  const call = (name: string): Promise<object> => {
    const ttl = name === 'leaseGrant' ? 0 : renewals.shift();
    return ttl === 'fail'
      ? Promise.reject(new Error('no leader'))
      : Promise.resolve({ id: 1n, ttl });
  };
  return { call, put: () => Promise.resolve(), get: () => Promise.resolve() } as never;
}

it('accepts an expiry after the TTL', async () => {
  const store = createStore();
  const lease = await TrackedLease.grant(store, 'key', 0);

  await expect(lease.waitForExpiry(store)).resolves.toBeUndefined();
});

it('rejects an expiry within the TTL of an acknowledged renewal', async () => {
  const store = createStore(60);
  const lease = await TrackedLease.grant(store, 'key', 0);

  expect(await lease.tryRenew(store)).toBe(true);
  await expect(lease.waitForExpiry(store)).rejects.toThrow(/ended \d+ ms before its TTL/);
});

it('does not count a failed renewal', async () => {
  const store = createStore('fail');
  const lease = await TrackedLease.grant(store, 'key', 0);

  expect(await lease.tryRenew(store)).toBe(false);
  expect(lease.isOverdue).toBe(true);
});

it('repeats a failed renewal, and rejects if the lease has ended', async () => {
  const store = createStore('fail', 0);
  const lease = await TrackedLease.grant(store, 'key', 0);

  await expect(lease.keepAlive(store, 0)).rejects.toThrow('after no renewal was acknowledged');
});
