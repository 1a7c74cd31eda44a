// Tests that a workload's history accurately records successful, rejected and unknown operations.
// Like users, these tests run the checker on it, with a correct store and a misbehaving one.
import { checkHistory } from '@corral/checker';
import type { Operation } from '@corral/checker';
import { systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Workload } from '../src/workload/workload.js';
import type { WorkloadOptions } from '../src/workload/options.js';
import { FakeStore } from './support/fake-store.js';
import { patienceMs } from './support/lying.js';

const everything = { set: 4, create: 2, update: 2, cas: 4, delete: 2, cad: 2, get: 3, localGet: 1 };

async function begin(
  options: WorkloadOptions = {},
): Promise<{ readonly store: FakeStore; readonly load: Workload }> {
  const store = await FakeStore.start();
  const addresses = [{ name: 'n1', url: store.url }];
  const load = new Workload({ seed: 7, ...options }, { stores: () => Promise.resolve(addresses) });
  onTestFinished(() => load.halt());
  await load.start();
  return { store, load };
}

function outcomes(operations: readonly Operation[]): ReadonlySet<string> {
  return new Set(
    operations.map(({ outcome }) => (outcome.kind === 'refused' ? outcome.reason : outcome.kind)),
  );
}

describe('Workload', () => {
  it('runs every operation in the mix, and records a linearizable history', async () => {
    const { store, load } = await begin({ clients: 5, mix: everything });

    await load.progress(400, patienceMs);
    const history = await load.stop();

    const kinds = new Set(history.operations.map(({ action }) => action.kind));
    expect([...kinds].sort()).toEqual([
      'compareAndDelete',
      'compareAndSwap',
      'create',
      'delete',
      'get',
      'set',
      'update',
    ]);
    expect(outcomes(history.operations)).toEqual(
      new Set(['ok', 'not-found', 'exists', 'compare-failed']),
    );
    expect(store.busiest).toBeLessThanOrEqual(5);
    expect(history.operations[0]?.node).toBe('n1');
    expect(checkHistory(history)).toMatchObject({ kind: 'linearizable', open: 0 });
  });

  it('runs twelve clients without a listener leak warning', async () => {
    const warnings: string[] = [];
    const note = ({ message }: Error): number => warnings.push(message);
    process.on('warning', note);
    onTestFinished(() => void process.off('warning', note));

    const { load } = await begin({ clients: 12, rate: 24 });
    await load.progress(12, patienceMs);
    await load.halt();

    expect(warnings).toEqual([]);
  });

  it('sends the same requests for the same seed', async () => {
    const asked = async (seed: number): Promise<readonly string[]> => {
      const { load } = await begin({ clients: 1, mix: { set: 1, create: 1, get: 1 }, seed });
      await load.progress(20, patienceMs);
      const { operations } = await load.stop();
      return operations
        .slice(0, 20)
        .map(({ key, action }) => `${action.kind} ${key.slice(load.directory.length)}`);
    };

    const first = await asked(3);

    expect(await asked(3)).toEqual(first);
    expect(await asked(4)).not.toEqual(first);
  });

  it('writes each fresh key once, and reads all of them back across directories', async () => {
    const { store, load } = await begin({ clients: 8, keys: 'fresh' });

    await load.progress(1_100, patienceMs);
    const { operations } = await load.stop();

    const written = operations.filter(({ action }) => action.kind === 'create');
    const last = new Set(operations.slice(-written.length).map(({ key }) => key));
    expect(new Set(written.map(({ key }) => key)).size).toBe(written.length);
    expect(last).toEqual(new Set(store.keys.keys()));
  });

  it.each(['mute-before', 'mute-after'] as const)(
    'records a write without a response as unknown, and switches clients (%s)',
    async (mood) => {
      const { store, load } = await begin({ clients: 2, mix: { set: 1 } });

      store.mood = mood;
      await expect.poll(() => load.counts.unknown).toBeGreaterThan(3);
      store.mood = 'well';
      await load.progress(20, patienceMs);
      const history = await load.stop();

      const lost = history.operations.filter(({ outcome }) => outcome.kind === 'unknown');
      const after = history.operations.filter(({ client, invokedAt }) =>
        lost.some((one) => one.client === client && one.invokedAt < invokedAt),
      );
      expect(new Set(lost.map(({ returnedAt }) => returnedAt))).toEqual(new Set([undefined]));
      expect(after).toEqual([]);
      expect(checkHistory(history)).toMatchObject({ kind: 'linearizable' });
    },
  );

  it('records a write that the store rejected as not-taken', async () => {
    const { store, load } = await begin({ mix: { set: 1 } });

    store.mood = 'leaderless';
    await expect.poll(() => load.counts.notTaken).toBeGreaterThan(3);
    store.mood = 'well';
    await load.progress(5, patienceMs);
    const { operations } = await load.stop();

    const writes = operations.filter(({ action }) => action.kind === 'set');
    expect(outcomes(writes)).toEqual(new Set(['ok', 'not-taken']));
    expect(load.failures.at(-1)).toMatch(/no leader/);
  });

  it('does not exceed its request rate', async () => {
    const begunAt = systemClock.now();
    const { load } = await begin({ clients: 4, rate: 200, mix: { set: 1 } });

    await load.progress(100, patienceMs);
    const { operations } = load.history;

    // Each of the four clients sends at most one request every 20 ms. A timer may fire slightly early.
    const invoked = operations.map(({ invokedAt }) => invokedAt).sort((a, b) => a - b);
    const tooEarly = invoked.filter((at, i) => at < begunAt + Math.floor(i / 4) * 20 - 2);
    expect(tooEarly).toEqual([]);
  });
});

describe('Workload errors', () => {
  it.each<readonly [WorkloadOptions, RegExp]>([
    [
      { mix: { put: 1 } as object },
      /unknown operation "put" .*; expected one of: set create update cas/,
    ],
    [{ mix: { set: 0 } }, /at least one weight above 0, and no negative weights/],
    [{ mix: { set: 2, get: -1 } }, /at least one weight above 0, and no negative weights/],
    [{ keys: 'fresh', mix: { cas: 1 } }, /written only once, so the mix cannot contain "cas"/],
  ])('rejects the options %j', (options, message) => {
    expect(() => new Workload(options, { stores: () => Promise.resolve([]) })).toThrow(message);
  });

  it('reports how many writes were acknowledged when progress() times out', async () => {
    const { store, load } = await begin({ mix: { set: 1 } });
    store.mood = 'leaderless';
    await expect.poll(() => load.counts.notTaken).toBeGreaterThan(3);

    await expect(load.progress(5, 100)).rejects.toThrow(
      /only 0 of 5 writes were acknowledged within 100 ms; last error: .*no leader/,
    );
  });

  it('fails stop() if the store is down, but keeps the history', async () => {
    const { store, load } = await begin({ mix: { set: 1 } });
    store.close();

    await expect(load.stop(200)).rejects.toMatchObject({
      code: 'E_TIMEOUT',
      message: expect.stringMatching(
        /could not read back the workload's keys within 200 ms: .*ECONNREFUSED/,
      ) as string,
    });
    expect(load.history.operations.length).toBeGreaterThan(0);
  });

  it('rejects a second start()', async () => {
    const { load } = await begin();

    await expect(load.start()).rejects.toThrow(/has already been started/);
  });
});
