// Tests the reboot lock's value in etcd, as other clients see it, and its behavior under concurrent
// use.
import { ClientError, EtcdClient } from '@corral/etcd-client';
import { seededPrng, systemClock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { RebootLock } from '../src/index.js';
import type { RebootLockOptions } from '../src/index.js';
import { lockRoot, lockKey, useCluster } from './support/cluster.js';

const cluster = useCluster();

function createLock(overrides: Partial<RebootLockOptions> = {}): RebootLock {
  const etcd = cluster().client;
  return new RebootLock({ etcd, clock: systemClock, prng: seededPrng(1), ...overrides });
}

describe('the lock’s value', () => {
  it('matches what locksmith writes after each change', async () => {
    const lock = createLock();
    const values: (string | undefined)[] = [];
    const recordAfter = async (change: Promise<unknown>): Promise<void> => {
      await change;
      values.push(await cluster().readValue(lockKey));
    };

    await recordAfter(lock.setMax(2));
    await recordAfter(lock.lock('b', 'test'));
    await recordAfter(lock.lock('a', 'test'));
    await recordAfter(lock.setMax(1));
    await recordAfter(lock.unlock('b'));
    await recordAfter(lock.unlock('a'));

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
    const lock = createLock();
    await lock.setMax(4);

    for (const id of ['\u{1F600}', '\uFFFD', '<a>', 'B']) await lock.lock(id, 'test');

    expect(await cluster().readValue(lockKey)).toBe(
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
    await cluster().client.keys.set(lockKey, text);

    const status = await createLock().status();

    expect(status).toMatchObject({ available, max: 1, problem: undefined });
    expect(status.holders.map(({ id }) => id)).toEqual(ids);
    expect(await cluster().readValue(lockKey)).toBe(text);
  });

  it.each(['no JSON', '', '[]', 'null', '{"semaphore":"1"}', '{"holders":[1]}', '{"max":1.5}'])(
    'is rejected with E_LOCK_VALUE and left unchanged if it is %j',
    async (text) => {
      await cluster().client.keys.set(lockKey, text);
      const lock = createLock();
      const expectedError = {
        code: 'E_LOCK_VALUE',
        message: expect.stringContaining(lockKey) as string,
      };

      await expect(lock.status()).rejects.toMatchObject(expectedError);
      await expect(lock.lock('a', 'test')).rejects.toMatchObject(expectedError);
      await expect(lock.unlock('a')).rejects.toMatchObject(expectedError);
      await expect(lock.setMax(2)).rejects.toMatchObject(expectedError);
      expect(await cluster().readValue(lockKey)).toBe(text);
    },
  );

  it('is reported and left unchanged if it is inconsistent', async () => {
    const text = '{"max":2,"semaphore":2,"holders":["a"]}';
    await cluster().client.keys.set(lockKey, text);
    const lock = createLock();
    const repaired = '{"semaphore":1,"max":2,"holders":["a"]}';

    expect(await lock.status()).toMatchObject({
      available: 2,
      max: 2,
      problem:
        'The lock is inconsistent: 2 free and 1 held do not add up to 2. If the list of holders is correct, fix it with: ' +
        `etcdctl set --swap-with-value '${text}' ${lockKey} '${repaired}'`,
    });
    await expect(lock.unlock('a')).rejects.toMatchObject({ code: 'E_LOCK_VALUE' });
    expect(await cluster().readValue(lockKey)).toBe(text);
  });
});

describe('lock holders', () => {
  it('lets a holder lock again, even when no slot is free', async () => {
    const lock = createLock();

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
      const lock = createLock({ clock });
      await lock.lock(id, 'a new kernel');

      const note = { since: Date.UTC(2026, 0, 2), reason: 'a new kernel' };
      expect((await lock.status()).holders).toEqual([{ id, note }]);

      await lock.unlock(id);
      const { node } = await cluster().client.keys.get(`${lockRoot}/holders`);
      expect(node.nodes).toEqual([]);
    },
  );

  it('has no note for a holder whose note is missing or unparsable', async () => {
    await cluster().client.keys.set(lockKey, '{"semaphore":0,"max":2,"holders":["a","b"]}');
    await cluster().client.keys.set(`${lockRoot}/holders/a`, 'since yesterday');

    expect((await createLock().status()).holders).toEqual([
      { id: 'a', note: undefined },
      { id: 'b', note: undefined },
    ]);
  });
});

describe('lock groups', () => {
  it('gives each group its own lock, at the key that locksmith uses', async () => {
    await createLock({ group: "a/b c*'" }).lock('m1', 'test');

    const { node } = await cluster().client.keys.get(`${lockRoot}/groups`);
    expect(node.nodes.map((child) => child.key)).toEqual([`${lockRoot}/groups/a%2Fb+c%2A%27`]);
    expect(await cluster().readValue(`${lockRoot}/groups/a%2Fb+c%2A%27/semaphore`)).toContain(
      '["m1"]',
    );
    expect((await createLock().status()).holders).toEqual([]);
  });

  it.each(['.', '..'])('rejects the group name "%s" with E_LOCK_GROUP', (group) => {
    expect(() => createLock({ group })).toThrow(expect.objectContaining({ code: 'E_LOCK_GROUP' }));
  });
});

it('reports the status of an unused lock without creating it', async () => {
  expect(await createLock().status()).toEqual({
    available: 1,
    max: 1,
    holders: [],
    problem: undefined,
  });

  await expect(cluster().client.keys.get(lockRoot)).rejects.toMatchObject({ errorCode: 100 });
});

describe('concurrent updates', () => {
  /** Returns a client that passes each write of the lock key through `intercept`. */
  function interceptWrites(
    intercept: (forward: () => Promise<unknown>) => Promise<unknown>,
  ): RebootLockOptions['etcd'] {
    const { client } = cluster();
    const { keys } = client;
    const set = (...args: Parameters<typeof keys.set>): Promise<unknown> =>
      args[0] === lockKey ? intercept(() => keys.set(...args)) : keys.set(...args);
    const get = keys.get.bind(keys);
    const remove = keys.delete.bind(keys);
    return {
      keys: { get, set, delete: remove } as unknown as typeof keys,
      watch: client.watch.bind(client),
    };
  }

  it('retries an update that loses a race', async () => {
    let racesLeft = 3;
    const etcd = interceptWrites(async (forward) => {
      if (racesLeft > 0) await createLock().setMax((racesLeft -= 1) + 5);
      return forward();
    });

    expect(await createLock({ etcd }).lock('a', 'test')).toEqual({ kind: 'taken' });
    expect(await cluster().readValue(lockKey)).toBe('{"semaphore":4,"max":5,"holders":["a"]}');
  });

  it('fails with E_LOCK_RACES if every attempt loses a race', async () => {
    let max = 1;
    const etcd = interceptWrites(async (forward) => {
      await createLock().setMax((max += 1));
      return forward();
    });
    const clock = { ...systemClock, sleep: () => Promise.resolve() };

    await expect(createLock({ etcd, clock }).lock('a', 'test')).rejects.toMatchObject({
      code: 'E_LOCK_RACES',
    });
  });

  it.each(['written', 'lost'])(
    'recovers from a write with an unknown outcome that was in fact %s',
    async (actualOutcome) => {
      let writeCount = 0;
      const etcd = interceptWrites(async (forward) => {
        writeCount += 1;
        if (writeCount % 2 === 0) return forward();
        if (actualOutcome === 'written') await forward();
        if (actualOutcome === 'written') writeCount += 1;
        throw new ClientError('E_UNKNOWN_OUTCOME', 'no response');
      });
      const lock = createLock({ etcd });

      expect(await lock.setMax(2)).toBe(1);
      expect(await lock.lock('a', 'test')).toEqual({ kind: 'taken' });
      expect(await lock.unlock('a')).toBe(true);
      expect(await cluster().readValue(lockKey)).toBe('{"semaphore":2,"max":2,"holders":[]}');
    },
  );
});

it('never has more than 3 holders when 50 machines compete for 3 slots', async () => {
  await createLock().setMax(3);
  const { etcdIndex } = await cluster().client.keys.get(lockKey, { quorum: true });
  const machines = Array.from({ length: 50 }, (_, i) => {
    const etcd = new EtcdClient({ endpoints: [cluster().urls[i % 3] ?? ''] });
    onTestFinished(() => etcd.close());
    return { id: `m${i}`, lock: createLock({ etcd, prng: seededPrng(i) }) };
  });
  const lockAll = (): Promise<readonly string[]> =>
    Promise.all(
      machines.map(async ({ id, lock }) => `${id} ${(await lock.lock(id, 'test')).kind}`),
    );

  const firstResults = await lockAll();
  const winners = machines.filter(({ id }) => firstResults.includes(`${id} taken`));
  // The other machines retry while the winners unlock.
  await Promise.all([lockAll(), ...winners.map(({ id, lock }) => lock.unlock(id))]);

  expect(winners).toHaveLength(3);
  const finalState = await cluster().client.keys.get(lockKey, { quorum: true });
  let changes = 0;
  for await (const { node } of cluster().client.watch(lockKey, { waitIndex: etcdIndex + 1 })) {
    const { semaphore, holders } = JSON.parse(node.value ?? '') as {
      readonly semaphore: number;
      readonly holders: readonly string[];
    };
    expect(semaphore).toBe(3 - holders.length);
    expect(semaphore).toBeGreaterThanOrEqual(0);
    changes += 1;
    if (node.modifiedIndex >= finalState.node.modifiedIndex) break;
  }
  expect(changes).toBeGreaterThanOrEqual(6);
});

it('probes the lock without a quorum read, and still rejects an invalid value', async () => {
  const { keys } = cluster().client;
  await keys.set(lockKey, 'nonsense');
  // Waits until the member that serves the probe has applied the write.
  await keys.get(lockKey, { quorum: true });
  const get = vi.spyOn(keys, 'get');
  onTestFinished(() => get.mockRestore());

  await expect(createLock().probe()).rejects.toMatchObject({ code: 'E_LOCK_VALUE' });

  expect(get.mock.calls).toEqual([[lockKey, { quorum: false }]]);
});
