// Tests leases and their attached keys.
import { MvccStore } from '@corral/mvcc';
import { expect, it } from 'vitest';
import { deleteRange, put, range } from './support/requests.js';
import { watch } from './support/recorded-watch.js';

function storeWithLeases(...ids: bigint[]): MvccStore {
  const store = new MvccStore();
  for (const id of ids) store.grant(id, 10);
  return store;
}

it('attaches a key to the lease of its last put', () => {
  const store = storeWithLeases(1n, -2n);
  for (const key of ['a', 'b', 'c', 'd']) store.put(put(key, '', { lease: 1n }));
  store.put(put('a', '', { lease: -2n }));
  store.put(put('b'));
  store.put(put('c', '', { ignoreLease: true }));
  store.deleteRange(deleteRange('d'));

  expect([...(store.lease(1n)?.keys ?? [])]).toEqual(['c']);
  expect([...(store.lease(-2n)?.keys ?? [])]).toEqual(['a']);
});

it("deletes a revoked lease's keys in one revision, in key order", () => {
  const store = storeWithLeases(1n, 2n);
  for (const key of ['c', 'a', 'b']) store.put(put(key, '', { lease: 1n }));
  const { lines } = watch(store, {});

  expect(store.revoke([2n, 3n, 1n])).toEqual({ ok: true, response: { header: { revision: 5 } } });

  expect(lines).toEqual(['5: delete a, delete b, delete c']);
  expect(store.leases()).toEqual([]);
  expect(store.revoke([1n])).toEqual({ ok: false, error: 'leaseNotFound' });
});

it('records the log index of a lease renewal', () => {
  const store = storeWithLeases(1n);
  store.renew(1n, 4);

  expect(store.lease(1n)).toMatchObject({ grantedTtl: 10, renewedAt: 4 });
  expect(store.renew(2n, 4)).toEqual({ ok: false, error: 'leaseNotFound' });
});

it('rejects a duplicate lease ID, ID 0, and a put with an unknown lease', () => {
  const store = storeWithLeases(1n);

  expect(store.grant(1n, 5)).toEqual({ ok: false, error: 'leaseExists' });
  expect(store.grant(0n, 5)).toEqual({ ok: false, error: 'leaseNotFound' });
  expect(store.put(put('a', '', { lease: 2n }))).toEqual({ ok: false, error: 'leaseNotFound' });
  expect(store.range(range('a'))).toMatchObject({ response: { count: 0 } });
});
