// Locks and elections, which use the same keys as etcd's client library.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import { sharedMember } from '../../support/member.js';
import { CallFailure, V3Client } from '../../support/api/v3-client.js';

const member = sharedMember(['--enable-v3']);
let client: V3Client;
beforeAll(async () => {
  client = new V3Client(member.url);
  for (const id of [1n, 2n, 3n]) await client.call('leaseGrant', { id, ttl: 900 });
});
afterAll(() => client[Symbol.dispose]());

/** Resolves when the queue has `count` entries. */
const waitForQueueLength = (name: string, count: number): Promise<true> =>
  poll(
    async () => {
      const { kvs } = await client.call('range', { key: `${name}/`, rangeEnd: `${name}0` });
      return kvs.length === count ? true : undefined;
    },
    { what: `${count} entries in the queue`, timeoutMs: 20_000, clock: systemClock },
  );

const captureError = (call: Promise<unknown>): Promise<unknown> =>
  call.catch((error: unknown) => error);

describe('a lock', () => {
  it('is granted in request order', async () => {
    const acquisitionOrder: bigint[] = [];
    const acquire = async (lease: bigint): Promise<string> => {
      const { key } = await client.call('lock', { name: 'l', lease });
      acquisitionOrder.push(lease);
      return key;
    };
    const first = await acquire(1n);
    const second = acquire(2n);
    await waitForQueueLength('l', 2);
    const third = acquire(3n);
    await waitForQueueLength('l', 3);

    expect([first, acquisitionOrder]).toEqual(['l/1', [1n]]);
    await client.call('unlock', { key: first });
    await client.call('unlock', { key: await second });
    expect(await third).toBe('l/3');
    expect(acquisitionOrder).toEqual([1n, 2n, 3n]);
    await client.call('unlock', { key: 'l/3' });
  });

  it('can be acquired again with the same lease, but not with an unknown lease', async () => {
    const first = await client.call('lock', { name: 'm', lease: 1n });
    const second = await client.call('lock', { name: 'm', lease: 1n });
    const withAutoLease = await client.call('lock', { name: 'own' });

    expect(second.key).toBe(first.key);
    expect(withAutoLease.key).toMatch(/^own\/[0-9a-f]+$/);
    expect(await captureError(client.call('lock', { name: 'm', lease: 99n }))).toEqual(
      new CallFailure(2, 'etcdserver: requested lease not found'),
    );
  });

  it('removes a waiter from its queue when it cancels or its lease is revoked', async () => {
    await client.call('leaseGrant', { id: 7n, ttl: 900 });
    await client.call('lock', { name: 'w', lease: 1n });
    const canceledCall = client.open('lock');
    canceledCall.send({ name: 'w', lease: 2n });
    canceledCall.end();
    await waitForQueueLength('w', 2);
    const expired = captureError(client.call('lock', { name: 'w', lease: 7n }));
    await waitForQueueLength('w', 3);

    canceledCall.raw.close(8);
    await waitForQueueLength('w', 2);
    await client.call('leaseRevoke', { id: 7n });

    expect(await expired).toEqual(new CallFailure(2, 'mutex: session is expired'));
    await waitForQueueLength('w', 1);
  });
});

describe('an election', () => {
  it('has one leader at a time, which others can observe', async () => {
    const watcher = client.open('observe');
    watcher.send({ name: 'e' });
    watcher.end();
    const nextValue = async (): Promise<string | undefined> => (await watcher.next())?.kv?.value;
    const { leader } = await client.call('campaign', { name: 'e', lease: 1n, value: 'one' });
    const next = client.call('campaign', { name: 'e', lease: 2n, value: 'two' });
    await waitForQueueLength('e', 2);

    expect(await nextValue()).toBe('one');
    await client.call('proclaim', { leader, value: 'first' });
    expect(await nextValue()).toBe('first');
    expect((await client.call('leader', { name: 'e' })).kv?.value).toBe('first');
    await client.call('resign', { leader });
    expect(await nextValue()).toBe('two');
    expect((await next).leader).toMatchObject({ name: 'e', key: 'e/2', lease: 2n });
    expect(await captureError(client.call('proclaim', { leader, value: 'late' }))).toEqual(
      new CallFailure(2, 'election: not leader'),
    );
    watcher.raw.close();
  });

  it('rejects Leader without candidates, and Resign or Proclaim without a leader key', async () => {
    const missingLeaderError = new CallFailure(2, '"leader" field must be provided');

    expect(await captureError(client.call('leader', { name: 'none' }))).toEqual(
      new CallFailure(2, 'election: no leader'),
    );
    expect(await captureError(client.call('resign', {}))).toEqual(missingLeaderError);
    expect(await captureError(client.call('proclaim', {}))).toEqual(missingLeaderError);
  });
});
