// Tests the reboot lock's value in etcd, as other clients see it, and its behavior under concurrent
// use.
import { ClientError, EtcdClient } from '@corral/etcd-client';
import { seededPrng, systemClock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { RebootLock } from '../src/index.js';
import type { RebootLockOptions } from '../src/index.js';
import { home, key, useStore } from './support/store.js';

const store = useStore();

function lockOf(more: Partial<RebootLockOptions> = {}): RebootLock {
  const etcd = store().client;
  return new RebootLock({ etcd, clock: systemClock, prng: seededPrng(1), ...more });
}

describe('the lock’s value', () => {
  it('matches what locksmith writes after each change', async () => {
    const lock = lockOf();
    const values: (string | undefined)[] = [];
    const after = async (change: Promise<unknown>): Promise<void> => {
      await change;
      values.push(await store().value(key));
    };

    await after(lock.setMax(2));
    await after(lock.lock('b', 'test'));
    await after(lock.lock('a', 'test'));
    await after(lock.setMax(1));
    await after(lock.unlock('b'));
    await after(lock.unlock('a'));

    expect(values).toEqual([
      '{"semaphore":2,"max":2,"holders":null}',
      '{"semaphore":1,"max":2,"holders":["b"]}',
      '{"semaphore":0,"max":2,"holders":["a","b"]}',
      '{"semaphore":-1,"max":1,"holders":["a","b"]}',
      '{"semaphore":0,"max":1,"holders":["a"]}',
      '{"semaphore":1,"max":1,"holders":[]}',
    ]);
  });

  it('sorts holders bytewise and escapes strings like Go', async () => {
    const lock = lockOf();
    await lock.setMax(4);

    for (const id of ['\u{1F600}', '\uFFFD', '<a>', 'B']) await lock.lock(id, 'test');

    expect(await store().value(key)).toBe(
      '{"semaphore":0,"max":4,"holders":["\\u003ca\\u003e","B","\uFFFD","\u{1F600}"]}',
    );
  });

  it.each([
    ['{"semaphore":1,"max":1,"holders":null}', 1, []],
    ['{"semaphore":0,"max":1,"holders":["m1"]}', 0, ['m1']],
    ['{"semaphore":1,"max":1,"holders":[]}', 1, []],
    ['{"semaphore":1,"max":1}', 1, []],
    ['{"max":1,"holders":["m1"]}', 0, ['m1']],
  ])('is read correctly when another client wrote %s', async (text, available, ids) => {
    await store().client.keys.set(key, text);

    const status = await lockOf().status();

    expect(status).toMatchObject({ available, max: 1, problem: undefined });
    expect(status.holders.map(({ id }) => id)).toEqual(ids);
    expect(await store().value(key)).toBe(text);
  });

  it.each(['no JSON', '', '[]', 'null', '{"semaphore":"1"}', '{"holders":[1]}', '{"max":1.5}'])(
    'is rejected with E_LOCK_VALUE and left unchanged if it is %j',
    async (text) => {
      await store().client.keys.set(key, text);
      const lock = lockOf();
      const refused = { code: 'E_LOCK_VALUE', message: expect.stringContaining(key) as string };

      await expect(lock.status()).rejects.toMatchObject(refused);
      await expect(lock.lock('a', 'test')).rejects.toMatchObject(refused);
      await expect(lock.unlock('a')).rejects.toMatchObject(refused);
      await expect(lock.setMax(2)).rejects.toMatchObject(refused);
      expect(await store().value(key)).toBe(text);
    },
  );

  it('is reported and left unchanged if it is inconsistent', async () => {
    const text = '{"max":2,"semaphore":2,"holders":["a"]}';
    await store().client.keys.set(key, text);
    const lock = lockOf();
    const right = '{"semaphore":1,"max":2,"holders":["a"]}';

    expect(await lock.status()).toMatchObject({
      available: 2,
      max: 2,
      problem:
        'The lock is inconsistent: 2 free and 1 held do not add up to 2. If the list of holders is correct, fix it with: ' +
        `etcdctl set --swap-with-value '${text}' ${key} '${right}'`,
    });
    await expect(lock.unlock('a')).rejects.toMatchObject({ code: 'E_LOCK_VALUE' });
    expect(await store().value(key)).toBe(text);
  });
});

describe('lock holders', () => {
  it('lets a holder lock again, even when no slot is free', async () => {
    const lock = lockOf();

    expect(await lock.lock('a', 'test')).toEqual({ kind: 'taken' });
    expect(await lock.lock('a', 'test')).toEqual({ kind: 'held' });
    expect(await lock.lock('b', 'test')).toMatchObject({ kind: 'full', available: 0 });
    expect(await lock.unlock('b')).toBe(false);
    expect(await lock.unlock('a')).toBe(true);
  });

  it.each(['a', '', '..', '_a', 'a/b c'])(
    'stores the time and reason for holder %j next to the lock',
    async (id) => {
      const clock = new ManualClock({ wallTime: Date.UTC(2026, 0, 2) });
      const lock = lockOf({ clock });
      await lock.lock(id, 'a new kernel');

      const note = { since: Date.UTC(2026, 0, 2), reason: 'a new kernel' };
      expect((await lock.status()).holders).toEqual([{ id, note }]);

      await lock.unlock(id);
      const { node } = await store().client.keys.get(`${home}/holders`);
      expect(node.nodes).toEqual([]);
    },
  );

  it('reports no note for another client’s holder or an unparsable note', async () => {
    await store().client.keys.set(key, '{"semaphore":0,"max":2,"holders":["a","b"]}');
    await store().client.keys.set(`${home}/holders/a`, 'since yesterday');

    expect((await lockOf().status()).holders).toEqual([
      { id: 'a', note: undefined },
      { id: 'b', note: undefined },
    ]);
  });
});

describe('lock groups', () => {
  it('gives each group its own lock, at the key that locksmith uses', async () => {
    await lockOf({ group: "a/b c*'" }).lock('m1', 'test');

    const { node } = await store().client.keys.get(`${home}/groups`);
    expect(node.nodes.map((one) => one.key)).toEqual([`${home}/groups/a%2Fb+c%2A%27`]);
    expect(await store().value(`${home}/groups/a%2Fb+c%2A%27/semaphore`)).toContain('["m1"]');
    expect((await lockOf().status()).holders).toEqual([]);
  });

  it.each(['.', '..'])('rejects the group name "%s" with E_LOCK_GROUP', (group) => {
    expect(() => lockOf({ group })).toThrow(expect.objectContaining({ code: 'E_LOCK_GROUP' }));
  });
});

it('reports the status of an unused lock without creating it', async () => {
  expect(await lockOf().status()).toEqual({
    available: 1,
    max: 1,
    holders: [],
    problem: undefined,
  });

  await expect(store().client.keys.get(home)).rejects.toMatchObject({ errorCode: 100 });
});

describe('concurrent updates', () => {
  /** Returns a client that passes each write of the lock key through `intercept`. */
  function withWrites(
    write: (pass: () => Promise<unknown>) => Promise<unknown>,
  ): RebootLockOptions['etcd'] {
    const { client } = store();
    const { keys } = client;
    const set = (...words: Parameters<typeof keys.set>): Promise<unknown> =>
      words[0] === key ? write(() => keys.set(...words)) : keys.set(...words);
    const get = keys.get.bind(keys);
    const remove = keys.delete.bind(keys);
    return {
      keys: { get, set, delete: remove } as unknown as typeof keys,
      watch: client.watch.bind(client),
    };
  }

  it('retries an update that loses a race', async () => {
    let races = 3;
    const etcd = withWrites(async (pass) => {
      if (races > 0) await lockOf().setMax((races -= 1) + 5);
      return pass();
    });

    expect(await lockOf({ etcd }).lock('a', 'test')).toEqual({ kind: 'taken' });
    expect(await store().value(key)).toBe('{"semaphore":4,"max":5,"holders":["a"]}');
  });

  it('fails with E_LOCK_RACES if every attempt loses a race', async () => {
    let max = 1;
    const etcd = withWrites(async (pass) => {
      await lockOf().setMax((max += 1));
      return pass();
    });
    const clock = { ...systemClock, sleep: () => Promise.resolve() };

    await expect(lockOf({ etcd, clock }).lock('a', 'test')).rejects.toMatchObject({
      code: 'E_LOCK_RACES',
    });
  });

  it.each(['written', 'lost'])(
    'rereads the lock after an unknown outcome, when the update was %s',
    async (fate) => {
      let answers = 0;
      const etcd = withWrites(async (pass) => {
        answers += 1;
        if (answers % 2 === 0) return pass();
        if (fate === 'written') await pass();
        if (fate === 'written') answers += 1;
        throw new ClientError('E_UNKNOWN_OUTCOME', 'no response');
      });
      const lock = lockOf({ etcd });

      expect(await lock.setMax(2)).toBe(1);
      expect(await lock.lock('a', 'test')).toEqual({ kind: 'taken' });
      expect(await lock.unlock('a')).toBe(true);
      expect(await store().value(key)).toBe('{"semaphore":2,"max":2,"holders":[]}');
    },
  );
});

it('never grants more than 3 slots to 50 machines spread across all members', async () => {
  await lockOf().setMax(3);
  const { etcdIndex } = await store().client.keys.get(key, { quorum: true });
  const machines = Array.from({ length: 50 }, (_, i) => {
    const etcd = new EtcdClient({ endpoints: [store().urls[i % 3] ?? ''] });
    onTestFinished(() => etcd.close());
    return { id: `m${i}`, lock: lockOf({ etcd, prng: seededPrng(i) }) };
  });
  const ask = (): Promise<readonly string[]> =>
    Promise.all(
      machines.map(async ({ id, lock }) => `${id} ${(await lock.lock(id, 'test')).kind}`),
    );

  const first = await ask();
  const winners = machines.filter(({ id }) => first.includes(`${id} taken`));
  // The other machines retry while the winners unlock.
  await Promise.all([ask(), ...winners.map(({ id, lock }) => lock.unlock(id))]);

  expect(winners).toHaveLength(3);
  const last = await store().client.keys.get(key, { quorum: true });
  let changes = 0;
  for await (const { node } of store().client.watch(key, { waitIndex: etcdIndex + 1 })) {
    const { semaphore, holders } = JSON.parse(node.value ?? '') as {
      readonly semaphore: number;
      readonly holders: readonly string[];
    };
    expect(semaphore).toBe(3 - holders.length);
    expect(semaphore).toBeGreaterThanOrEqual(0);
    changes += 1;
    if (node.modifiedIndex >= last.node.modifiedIndex) break;
  }
  expect(changes).toBeGreaterThanOrEqual(6);
});
