// Tests the order of an etcd workload's steps, and where it sends its requests.
import type { TimelineEvent } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { evaluateHistory } from '../../src/report/report.js';
import type { WorkloadEnvironment, WorkloadOptions } from '../../src/workload/options.js';
import { onWorkloadStart } from '../../src/workload/started-workloads.js';
import { Workload } from '../../src/workload/workload.js';
import { FakeGateway } from '../support/fake-gateway.js';
import { FakeStore } from '../support/fake-store.js';
import { createGate } from '../support/gate.js';
import { progressTimeoutMs } from '../support/record-history.js';

const startedWorkloads = new WeakSet<object>();
onWorkloadStart(({ workload }) => startedWorkloads.add(workload));

async function start(
  stores: readonly { readonly url: string }[],
  options: WorkloadOptions = {},
  environment: Partial<WorkloadEnvironment> = {},
): Promise<Workload> {
  const workload = new Workload(
    { clients: 1, keys: 'fresh', mix: { create: 1 }, timeoutMs: progressTimeoutMs, ...options },
    {
      stores: () => Promise.resolve(stores.map(({ url }, i) => ({ name: `n${i + 1}`, url }))),
      ...environment,
    },
  );
  onTestFinished(() => workload.halt());
  await workload.start(progressTimeoutMs);
  return workload;
}

/** Resolves when the store has received a write that it holds. Returns the function that releases it. */
async function holdWrites(store: FakeStore): Promise<() => void> {
  const [received, released] = [createGate(), createGate()];
  store.beforeWrite = () => {
    received.open();
    return released.opened;
  };
  await received.opened;
  return released.open;
}

function listNodes({ history }: Workload): readonly (string | undefined)[] {
  return [...new Set(history.operations.map(({ node }) => node))].sort();
}

describe('stopping an etcd workload', () => {
  it('waits for the writes in flight, then fetches the events, and reads each key once', async () => {
    const store = await FakeStore.start();
    const steps: string[] = [];
    const catchUp = (): Promise<void> =>
      new Promise(setImmediate).then(() => void steps.push('events'));
    const workload = await start([store], {}, { catchUp });
    const release = await holdWrites(store);

    const stopped = workload.stop();
    await new Promise(setImmediate);
    await new Promise(setImmediate);
    steps.push('response');
    release();
    const history = await stopped;

    expect(steps).toEqual(['response', 'events']);
    expect(evaluateHistory(history)).toMatchObject({
      verdict: 'passed',
      acknowledged: store.keys.size,
    });
    expect((await workload.stop()).operations).toHaveLength(2 * store.keys.size);
    expect(startedWorkloads.has(workload)).toBe(true);
  });

  it('proves nothing without the final reads, and can be repeated after they failed', async () => {
    const store = await FakeStore.start();
    const workload = await start([store], {}, { couldBeQuicker: true });
    store.failsReads = true;

    await expect(workload.stop(1)).rejects.toMatchObject({
      message: expect.stringMatching(/within 1 ms: .*failover: 'quick'/) as string,
      remedies: ['heal the cluster first'],
    });
    expect(evaluateHistory(workload.history).verdict).toBe('undecided');
    store.failsReads = false;
    store.keys.clear();

    const history = await workload.stop();
    expect(evaluateHistory(history).lost).toHaveLength(workload.counts.acknowledged);
    expect(history.couldBeQuicker).toBe(true);
  });

  it("ends its waits with the caller's signal", async () => {
    const store = await FakeStore.start();
    const signal = AbortSignal.abort(new Error('enough'));
    await using workload = await start([store]);
    store.failsReads = true;

    await expect(workload.progress(1e9, 600_000, signal)).rejects.toThrow('enough');
    await expect(workload.stop(600_000, signal)).rejects.toThrow('could not read back');
  });

  it('requires each watcher to have seen its last write', async () => {
    const store = await FakeGateway.start();
    const workload = await start([store], { api: 'v3', watchers: 1 });

    const history = await workload.stop(progressTimeoutMs);

    expect(history.watchers?.map(({ from, until }) => [from, until])).toEqual([
      [2, store.revision],
      [2, store.revision],
    ]);
    expect(evaluateHistory(history).verdict).toBe('passed');
  });
});

describe('the history of an etcd workload', () => {
  it('has the events since its start, and the faults that are still active', async () => {
    const at = systemClock.now() - 10;
    const events: TimelineEvent[] = [
      { kind: 'fault', at, until: at + 1, text: 'healed earlier' },
      { kind: 'fault', at, text: 'active' },
    ];

    const workload = await start([await FakeStore.start()], {}, { marks: () => events });

    expect(workload.history.marks.map(({ text }) => text)).toEqual(['active']);
    expect(Object.keys(workload.history)).toEqual(['operations', 'marks']);
  });

  it('is settled only up to the oldest request in flight', async () => {
    const [slow, fast] = await Promise.all([FakeStore.start(), FakeStore.start()]);
    const workload = await start([slow, fast], { clients: 2, through: ['n1', 'n2'] });
    const release = await holdWrites(slow);
    const heldAt = systemClock.now();
    await workload.progress(3, progressTimeoutMs);

    const { operations } = workload.settledHistory;
    release();
    await workload.halt();

    expect(operations.filter(({ invokedAt }) => invokedAt > heldAt)).toEqual([]);
    expect(workload.settledHistory).toEqual(workload.history);
  });
});

describe('the clients of an etcd workload', () => {
  it('start at different nodes', async () => {
    const workload = await start(await Promise.all([FakeStore.start(), FakeStore.start()]), {
      clients: 2,
    });

    await workload.halt();

    expect(listNodes(workload)).toEqual(['n1', 'n2']);
  });

  it.for([
    ['move to a node that has joined', {}, ['n1', 'n2']],
    ['stay with the node in `through`', { through: ['n1'] }, ['n1']],
  ] as const)('%s', async ([, options, expected]) => {
    const [first, second] = await Promise.all([FakeStore.start(), FakeStore.start()]);
    const stores = [first];
    const workload = await start(stores, options);

    stores.push(second);
    await workload.learn();
    first.close();
    const { operations } = workload.counts;
    await expect
      .poll(() => workload.counts.operations, { interval: 5 })
      .toBeGreaterThan(operations + 3);

    expect(listNodes(workload)).toEqual(expected);
    expect(second.keys.size > 0).toBe(expected.length > 1);
  });

  it('give up early if they are probes', async () => {
    const store = await FakeStore.start();
    const workload = await start([store], { clients: 2, through: ['n1'], probeTimeoutMs: 20 });
    const release = await holdWrites(store);

    await expect.poll(() => workload.counts.unknown, { interval: 5 }).toBeGreaterThan(1);
    release();

    expect(listNodes(workload)).toEqual(['n1']);
  });
});
