// Tests the v3 client against our server, and against the real etcd if it is installed.
import { ManualClock } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Etcd3Client } from '../../src/v3/index.js';
import { waitUntil } from '../support/clients.js';
import { areInstalled, corralEtcd2, realEtcd, startServer } from '../support/servers.js';
import type { RunningServer } from '../support/servers.js';

const programs = [corralEtcd2, ...(areInstalled(realEtcd) ? [realEtcd] : [])];

describe.each(programs)('Etcd3Client against %s', (program) => {
  let server: RunningServer;
  let etcd: Etcd3Client;
  beforeAll(async () => {
    server = await startServer(program);
    etcd = new Etcd3Client({ endpoints: [server.clientUrl] });
  });
  afterAll(async () => {
    etcd.close();
    await server.stop();
  });

  it('stores text and bytes, and lists them by range', async () => {
    const bytes = Uint8Array.of(0x62, 0x2f, 0xff);
    await etcd.put('b/ü', 'grün');
    await etcd.put(bytes, Uint8Array.of(0, 255));
    await etcd.put('c', '');

    const { kvs, count } = await etcd.list({ prefix: 'b/' });
    const [text, raw] = kvs;

    expect(count).toBe(2);
    expect(text).toMatchObject({ key: 'b/ü', value: 'grün', version: 1, lease: 0n });
    expect(raw?.keyBytes).toEqual(Buffer.from(bytes));
    expect(raw?.valueBytes).toEqual(Buffer.of(0, 255));
    expect((await etcd.list({ from: 'b', to: 'c' })).kvs).toEqual(kvs);
    expect((await etcd.list({ from: 'b/' }, { limit: 1, sortBy: 'modRevision' })).kvs).toEqual([
      text,
    ]);
    expect(await etcd.get('b')).toBeUndefined();
    expect(await etcd.delete({ prefix: 'b/' }, { previous: true })).toMatchObject({
      deleted: 2,
      previous: kvs,
    });
  });

  it('sorts the whole range before it applies the limit', async () => {
    // Use three keys. etcd reads one key more than the limit, so two keys would hide a limit that
    // is applied before sorting.
    for (const key of ['c', 'b', 'a']) await etcd.put(`sorted/${key}`, key);

    const { kvs, count } = await etcd.list(
      { prefix: 'sorted/' },
      { limit: 1, sortBy: 'createRevision' },
    );

    expect(kvs.map(({ value }) => value)).toEqual(['c']);
    expect(count).toBe(3);
  });

  it('applies a transaction atomically, depending on its conditions', async () => {
    await etcd.put('t', '1');
    const swap = (from: string): ReturnType<Etcd3Client['txn']> =>
      etcd.txn({
        if: [
          { key: 't', value: from },
          { key: 'new', version: 0 },
        ],
        then: [{ put: 't', value: '2', previous: true }, { delete: 'none' }, { get: 't' }],
        else: [{ get: 't' }],
      });

    const [committed, failed] = [await swap('1'), await swap('1')];

    expect(committed.succeeded).toBe(true);
    expect(committed.results.map(({ kvs }) => kvs.map(({ value }) => value))).toEqual([
      ['1'],
      [],
      ['2'],
    ]);
    expect(failed).toMatchObject({ succeeded: false, results: [{ kvs: [{ value: '2' }] }] });
  });

  it('watches from a revision, with previous values', async () => {
    const { revision } = await etcd.put('w/a', '1');
    await etcd.txn({ then: [{ put: 'w/b', value: '2' }, { delete: 'w/a' }] });

    const events: string[] = [];
    const options = { fromRevision: revision, previous: true };
    for await (const { type, kv, previous } of etcd.watch({ prefix: 'w/' }, options)) {
      events.push(`${type} ${kv.key} ${kv.value} ${previous?.value ?? ''}`);
      if (events.length === 3) break;
    }

    expect(events).toEqual(['put w/a 1 ', 'put w/b 2 ', 'delete w/a  1']);
  });

  it('keeps leases alive, and detects when another client revokes one', async () => {
    const clock = new ManualClock();
    await using holder = new Etcd3Client({ endpoints: [server.clientUrl], clock });
    const [keptLease, revokedLease] = [await holder.lease(60), await holder.lease(60)];
    await etcd.put('leased', '1', { lease: keptLease.id });
    // Without successful renewals, both leases would be lost after a minute.
    for (let i = 0; i < 4; i++) {
      await clock.advance(20_000);
      await waitUntil('both renewals', () => clock.pendingTimers === 2);
    }
    const wereLost = [keptLease.lost.aborted, revokedLease.lost.aborted];
    await etcd.call('leaseRevoke', { id: revokedLease.id });
    await clock.advance(20_000);
    await waitUntil('the lease to be lost', () => revokedLease.lost.aborted);

    expect(wereLost).toEqual([false, false]);
    expect(String(revokedLease.lost.reason)).toContain('requested lease not found');
    expect((await etcd.get('leased'))?.lease).toBe(keptLease.id);
    await keptLease.revoke();
    expect(keptLease.lost.aborted).toBe(false);
    expect(await etcd.get('leased')).toBeUndefined();
  });

  it('grants a lock to one holder at a time, in arrival order', async () => {
    const order: string[] = [];
    const hold = async (name: string): Promise<void> => {
      const lock = await etcd.lock('job');
      order.push(`${name} holds`);
      expect((await etcd.list({ prefix: 'job/' }, { sortBy: 'createRevision' })).kvs[0]?.key).toBe(
        lock.key,
      );
      order.push(`${name} leaves`);
      await lock.release();
    };
    const first = await etcd.lock('job');
    const waiters: Promise<void>[] = [];
    for (const [i, name] of ['b', 'c'].entries()) {
      waiters.push(hold(name));
      await waitUntil('the queue', async () => {
        return (await etcd.list({ prefix: 'job/' })).count === i + 2;
      });
    }
    const abandoned = etcd.lock('job', { signal: AbortSignal.timeout(50) });
    await expect(abandoned).rejects.toThrow();

    expect(order).toEqual([]);
    await first.release();
    await Promise.all(waiters);

    expect(order).toEqual(['b holds', 'b leaves', 'c holds', 'c leaves']);
    expect((await etcd.list({ prefix: 'job/' })).count).toBe(0);
  });
});
