// Runs the checker on workload histories from a correct store and from a misbehaving one.
import { checkHistory } from '@corral/history-checker';
import type { Operation } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Workload } from '../src/workload/workload.js';
import type { WorkloadOptions } from '../src/workload/options.js';
import { FakeStore } from './support/fake-store.js';
import { progressTimeoutMs } from './support/record-history.js';

const allOperationsMix = {
  set: 4,
  create: 2,
  update: 2,
  cas: 4,
  delete: 2,
  cad: 2,
  get: 3,
  localGet: 1,
};

async function startWorkload(
  options: WorkloadOptions = {},
): Promise<{ readonly store: FakeStore; readonly workload: Workload }> {
  const store = await FakeStore.start();
  const addresses = [{ name: 'n1', url: store.url }];
  const workload = new Workload(
    { seed: 7, ...options },
    { stores: () => Promise.resolve(addresses) },
  );
  onTestFinished(() => workload.halt());
  await workload.start();
  return { store, workload };
}

function collectOutcomes(operations: readonly Operation[]): ReadonlySet<string> {
  return new Set(
    operations.map(({ outcome }) => (outcome.kind === 'refused' ? outcome.reason : outcome.kind)),
  );
}

describe('Workload', () => {
  it('runs every operation in the mix, and records a linearizable history', async () => {
    const { store, workload } = await startWorkload({ clients: 5, mix: allOperationsMix });

    await workload.progress(400, progressTimeoutMs);
    const history = await workload.stop();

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
    expect(collectOutcomes(history.operations)).toEqual(
      new Set(['ok', 'not-found', 'exists', 'compare-failed']),
    );
    expect(store.concurrencyMax).toBeLessThanOrEqual(5);
    expect(history.operations[0]?.node).toBe('n1');
    expect(checkHistory(history)).toMatchObject({ kind: 'linearizable', open: 0 });
  });

  it('runs twelve clients without a listener leak warning', async () => {
    const warnings: string[] = [];
    const onWarning = ({ message }: Error): number => warnings.push(message);
    process.on('warning', onWarning);
    onTestFinished(() => void process.off('warning', onWarning));

    const { workload } = await startWorkload({ clients: 12, rate: 24 });
    await workload.progress(12, progressTimeoutMs);
    await workload.halt();

    expect(warnings).toEqual([]);
  });

  it('sends the same requests for the same seed', async () => {
    const recordRequests = async (seed: number): Promise<readonly string[]> => {
      const { workload } = await startWorkload({
        clients: 1,
        mix: { set: 1, create: 1, get: 1 },
        seed,
      });
      await workload.progress(20, progressTimeoutMs);
      const { operations } = await workload.stop();
      return operations
        .slice(0, 20)
        .map(({ key, action }) => `${action.kind} ${key.slice(workload.directory.length)}`);
    };

    const first = await recordRequests(3);

    expect(await recordRequests(3)).toEqual(first);
    expect(await recordRequests(4)).not.toEqual(first);
  });

  it("writes each key once with `keys: 'fresh'`, and reads them all back at the end", async () => {
    const { store, workload } = await startWorkload({ clients: 8, keys: 'fresh' });

    await workload.progress(1_100, progressTimeoutMs);
    const { operations } = await workload.stop();

    const writes = operations.filter(({ action }) => action.kind === 'create');
    const finalReadKeys = new Set(operations.slice(-writes.length).map(({ key }) => key));
    expect(new Set(writes.map(({ key }) => key)).size).toBe(writes.length);
    expect(finalReadKeys).toEqual(new Set(store.keys.keys()));
  });

  it.each(['drop-request', 'drop-response'] as const)(
    'records a write with no response as `unknown`, and never reuses its client number (`%s`)',
    async (mode) => {
      const { store, workload } = await startWorkload({ clients: 2, mix: { set: 1 } });

      store.mode = mode;
      await expect.poll(() => workload.counts.unknown).toBeGreaterThan(3);
      store.mode = 'healthy';
      await workload.progress(20, progressTimeoutMs);
      const history = await workload.stop();

      const unknownWrites = history.operations.filter(({ outcome }) => outcome.kind === 'unknown');
      const laterOperations = history.operations.filter(({ client, invokedAt }) =>
        unknownWrites.some((write) => write.client === client && write.invokedAt < invokedAt),
      );
      expect(new Set(unknownWrites.map(({ returnedAt }) => returnedAt))).toEqual(
        new Set([undefined]),
      );
      expect(laterOperations).toEqual([]);
      expect(checkHistory(history)).toMatchObject({ kind: 'linearizable' });
    },
  );

  it('records a write that the store rejected as `not-taken`', async () => {
    const { store, workload } = await startWorkload({ mix: { set: 1 } });

    store.mode = 'leaderless';
    await expect.poll(() => workload.counts.notTaken).toBeGreaterThan(3);
    store.mode = 'healthy';
    await workload.progress(5, progressTimeoutMs);
    const { operations } = await workload.stop();

    const writes = operations.filter(({ action }) => action.kind === 'set');
    expect(collectOutcomes(writes)).toEqual(new Set(['ok', 'not-taken']));
    expect(workload.failures.at(-1)).toMatch(/no leader/);
  });

  it('does not exceed its request rate', async () => {
    const startedAt = systemClock.now();
    const { workload } = await startWorkload({ clients: 4, rate: 200, mix: { set: 1 } });

    await workload.progress(100, progressTimeoutMs);
    const { operations } = workload.history;

    // Each of the four clients is due to send one request every 20 ms. A timer may fire slightly early.
    const invocationTimes = operations.map(({ invokedAt }) => invokedAt).sort((a, b) => a - b);
    const tooEarly = invocationTimes.filter(
      (time, i) => time < startedAt + Math.floor(i / 4) * 20 - 2,
    );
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

  it('reports how many writes were acknowledged when `progress()` times out', async () => {
    const { store, workload } = await startWorkload({ mix: { set: 1 } });
    store.mode = 'leaderless';
    await expect.poll(() => workload.counts.notTaken).toBeGreaterThan(3);

    await expect(workload.progress(5, 100)).rejects.toThrow(
      /only 0 of 5 writes were acknowledged within 100 ms; last error: .*no leader/,
    );
  });

  it('rejects `stop()` if the store is down, but keeps the history', async () => {
    const { store, workload } = await startWorkload({ mix: { set: 1 } });
    store.close();

    await expect(workload.stop(200)).rejects.toMatchObject({
      code: 'E_TIMEOUT',
      message: expect.stringMatching(
        /could not read back the workload's keys within 200 ms: .*ECONNREFUSED/,
      ) as string,
    });
    expect(workload.history.operations.length).toBeGreaterThan(0);
  });

  it('rejects a second `start()`', async () => {
    const { workload } = await startWorkload();

    await expect(workload.start()).rejects.toThrow(/has already been started/);
  });
});
