// Tests the protocol of the lock workload's clients, and the evidence that they record for the checker.
import type { Prng } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import type { StoreClient } from '../../src/store/store-api.js';
import type { CompletedOperation } from '../../src/workload/job.js';
import { LockAttemptTracker } from '../../src/workload/lock-attempt.js';
import { LockJob } from '../../src/workload/lock.js';
import { Session } from '../../src/workload/session.js';
import { installFakeClock } from '../support/fake-clock.js';
import { FakeLockStore } from '../support/fake-lock-store.js';

/**
 * Leases last 3 s, and are renewed after 1 s. With the `lowest` choices, a client takes lock 0, and
 * writes once. With the `highest`, it takes lock 1, writes five times, and twice more without the lock.
 */
function setUp(choices: 'lowest' | 'highest' = 'lowest', renewsForMs = 8_000) {
  const clock = installFakeClock();
  const store = new FakeLockStore();
  const perform = () => store.receive('read').then(() => ({ outcome: { kind: 'not-taken' } }));
  const client = { etcd3: store, perform } as unknown as StoreClient;
  const prng: Prng = {
    next: () => renewsForMs / 16_000,
    below: (limit) => (choices === 'lowest' ? 0 : limit - 1),
    fork: () => prng,
  };
  const job = new LockJob('/d', () => 'v', 3);
  const operations: CompletedOperation[] = [];
  const listRequests = async (run: () => Promise<unknown>): Promise<string> => {
    store.requests.length = 0;
    await run();
    return store.requests.join(' ');
  };
  /** Like `wait` and `drain`, the client's functions return the requests that they caused. */
  const addClient = () => {
    const worker = job.createWorker(prng);
    return {
      step: (count = 1) =>
        listRequests(async () => {
          for (let i = 0; i < count; i += 1)
            operations.push(await clock.settle(worker.performNext(client, 7)));
        }),
      finish: () => listRequests(() => clock.settle(worker.finish!(client))),
    };
  };
  const wait = (ms: number) => listRequests(() => clock.advance(ms));
  const drain = (withinMs: number) => listRequests(() => clock.settle(job.drain(client, withinMs)));
  return { ...clock, ...addClient(), addClient, wait, drain, store, client, job, operations, prng };
}

const acquireWithNewLease = 'leaseGrant enqueue list write';
const read = { kind: 'get', quorum: true };

describe('a lock client', () => {
  it('acquires, writes, unlocks, and reuses its lease', async () => {
    const { step, wait, job, operations } = setUp();

    expect(await step()).toBe(acquireWithNewLease);
    expect(await step()).toBe('unlock read');
    expect(await step()).toBe('enqueue list write');
    expect(await wait(1_000)).toBe('leaseKeepAlive');

    const common = { client: 7, lock: '/d/locks/0', ttl: 3_000 };
    expect(job.lockAttempts).toStrictEqual([
      {
        ...common,
        createRevision: 101,
        heldFrom: 101,
        lastWrite: 102,
        goneFrom: 103,
        renewedAt: 0,
        leftAt: 10,
        seenAt: 30,
      },
      {
        ...common,
        createRevision: 104,
        heldFrom: 104,
        lastWrite: 105,
        renewedAt: 1_010,
        leftAt: 1_020,
        seenAt: 80,
      },
    ]);
    expect(job.finalize(operations).slice(0, 2)).toMatchObject([
      { key: '/d/guarded-0', action: { kind: 'set', value: 'v' }, invokedAt: 30 },
      { key: '/d/guarded-0', action: read },
    ]);
  });

  it('tries to write after unlocking, and records the rejected writes as reads', async () => {
    const { step, operations } = setUp('highest');

    expect(await step(6)).toBe(`${acquireWithNewLease} write write write write unlock read`);
    expect(await step(3)).toBe('write write enqueue list write');

    expect(operations[6]).toMatchObject({ action: read });
    expect(new Set(operations.map(({ key }) => key))).toEqual(new Set(['/d/guarded-1']));
  });

  it('records a late write that a broken store accepts', async () => {
    const { step, store, job } = setUp('highest');
    await step(6);

    store.keys.set('/d/locks/1/1', { value: '', createRevision: 101, modRevision: 101 });
    await step();

    expect(job.lockAttempts).toMatchObject([{ goneFrom: 107, lastWrite: 108 }]);
  });

  it('only reads while another client holds the lock', async () => {
    const { step, addClient, job } = setUp();
    const waiter = addClient();
    await step();

    expect(await waiter.step(2)).toBe('leaseGrant enqueue list read list read');
    expect(job.lockAttempts[1]).toMatchObject({ seenAt: 50 });
    expect(job.lockAttempts[1]).not.toHaveProperty('heldFrom');
    await step();

    expect(await waiter.step()).toBe('list write');
    expect(job.lockAttempts[1]).toMatchObject({ createRevision: 103, heldFrom: 104 });
  });

  it.for([
    [20, 'write'],
    [20.5, 'leaseKeepAlive unlock read'],
  ] as const)(
    'that renews for %d ms, and acquires after 20 ms, goes on with: %s',
    async ([ms, expected]) => {
      const { step, wait } = setUp('lowest', ms);

      await step();

      expect(`${await wait(1_000)} ${await step()}`.trim()).toBe(expected);
    },
  );

  it('renews its next lease after it has let one expire', async () => {
    const { step, wait, store } = setUp('lowest', 500);
    await wait(500);
    await step();

    store.expire(1n);

    expect(await step(3)).toBe(`write ${acquireWithNewLease} unlock read`);
  });

  it('needs the v3 API', async () => {
    const { job, prng } = setUp();

    await expect(job.createWorker(prng).performNext({} as StoreClient, 1)).rejects.toThrow('v3');
  });
});

describe('an expired lease', () => {
  it.for([
    ['an unlock', 'lowest', 1, 'unlock read'],
    ['a write', 'highest', 3, 'write write write'],
  ] as const)('is noticed by %s, and replaced', async ([, choices, count, requests]) => {
    const { step, store, job } = setUp(choices);
    await step();
    store.expire(1n);

    expect(await step(count)).toBe(requests);

    expect(job.lockAttempts).toMatchObject([
      {
        client: 7,
        ttl: 3_000,
        heldFrom: 101,
        lastWrite: 102,
        seenAt: 30,
        goneFrom: 103,
        goneAt: 50,
      },
    ]);
    expect(await step()).toBe(acquireWithNewLease);
  });

  it('is noticed by a waiting client', async () => {
    const { step, addClient, store, job } = setUp();
    await addClient().step();
    await step();
    for (const lease of [1n, 2n]) store.expire(lease);

    expect(await step()).toBe('list read');

    expect(job.lockAttempts[1]).toMatchObject({ goneFrom: 105, goneAt: 90 });
  });

  it('is dated by the renewal that failed', async () => {
    const { step, wait, store, job } = setUp();
    await step();
    store.expire(1n);

    await wait(2_000);
    await step();

    expect(job.lockAttempts).toMatchObject([{ renewedAt: 0, goneAt: 1_020 }]);
  });
});

describe('a request without a response', () => {
  it('is no evidence about the lock if it is a write', async () => {
    const { step, store, job, operations } = setUp();
    store.failingRequest = 'write';

    await step();

    expect(operations).toMatchObject([{ action: { kind: 'set' }, outcome: { kind: 'unknown' } }]);
    const [{ seenAt, lastWrite, goneFrom } = {}] = job.lockAttempts;
    expect([seenAt, lastWrite, goneFrom]).toEqual([20, undefined, undefined]);
  });

  it.for([
    ['enqueue', 2],
    ['unlock', 1],
  ] as const)('makes the client abandon its lease if it is an %s', async ([request, count]) => {
    const { step, drain, store, job } = setUp();
    await step();
    store.failingRequest = request;
    await step(count);
    store.failingRequest = undefined;
    store.expire(1n);

    expect(await step()).toBe(acquireWithNewLease);

    await drain(25);
    expect(job.lockAttempts.map(({ goneAt }) => goneAt)).toEqual([undefined, undefined]);
  });

  it('is not recorded as an attempt when its key turns up later', async () => {
    const { step, store, job } = setUp();
    store.keys.set('/d/locks/0/1', { value: '', createRevision: 1, modRevision: 1 });

    expect(await step()).toBe('leaseGrant enqueue read');
    expect(job.lockAttempts).toEqual([]);
  });
});

describe('the end of a lock workload', () => {
  it('revokes a lease, which does not count as an expiry', async () => {
    const { step, finish, wait, drain, job, now } = setUp();
    await step(3);

    expect(await finish()).toBe('leaseRevoke');
    expect(await drain(500)).toBe('list');

    expect(now()).toBe(110);
    expect(job.lockAttempts[1]).toMatchObject({ goneFrom: 106 });
    expect(job.lockAttempts[1]).not.toHaveProperty('goneAt');
    expect(await wait(2_000)).toBe('');
  });

  it('sends nothing for a client without a lease', async () => {
    expect(await setUp().finish()).toBe('');
  });

  it('revokes a lease whose lock was released', async () => {
    const { step, finish } = setUp();
    await step(2);

    expect(await finish()).toBe('leaseRevoke');
  });

  it('waits for an abandoned lease to expire', async () => {
    const { step, finish, wait, settle, store, client, job } = setUp('lowest', 50);
    await step(3);
    expect(await finish()).toBe('');

    const drained = job.drain(client, 500);
    await wait(10);
    store.failingRequest = 'list';
    await wait(15);
    store.failingRequest = undefined;
    store.expire(1n);
    await settle(drained);

    expect(job.lockAttempts[1]).toMatchObject({ seenAt: 90, goneFrom: 106, goneAt: 135 });
  });

  it('leaves a lease that never expires to the checker', async () => {
    const { step, drain, job, now } = setUp('lowest', 0);
    await step();

    await drain(50);

    expect(now()).toBe(90);
    expect(job.lockAttempts).toMatchObject([{ seenAt: 75 }]);
  });

  it('keeps the latest sighting of a key, and the first report of its loss', async () => {
    const { client, settle } = setUp();
    const session = await settle(Session.grant(client.etcd3!, 3));
    const lockKey = { lock: '/l', key: '/l/1', createRevision: 1 };
    const attempt = new LockAttemptTracker(7, lockKey, session, 20);

    attempt.markGone(5, 30);
    attempt.markGone(6, 40);
    attempt.markPresent(10);

    expect(attempt.record).toMatchObject({ seenAt: 20, goneFrom: 5, goneAt: 30 });
  });

  it('reads back the guarded keys', () => {
    const keys = [...setUp().job.listKeys()].map(({ key }) => key);

    expect(keys).toEqual(['/d/guarded-0', '/d/guarded-1']);
  });
});
