// Tests the order of a set workload's steps, and how it records each add.
import type { TimelineEvent } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished } from 'vitest';
import { evaluateHistory } from '../../src/report/report.js';
import { IdSequence } from '../../src/workload/id-sequence.js';
import type { SetWorkloadOptions } from '../../src/workload/service-options.js';
import { SetWorkload } from '../../src/workload/set-workload.js';
import { listEventsSince } from '../../src/workload/cluster-events.js';
import { onWorkloadStart } from '../../src/workload/started-workloads.js';
import { createGate } from '../support/gate.js';

type Environment = Partial<ConstructorParameters<typeof SetWorkload>[1]>;

const clusters = new WeakMap<object, unknown>();
onWorkloadStart(({ workload, cluster }) => clusters.set(workload, cluster));

const hang = (): Promise<never> => new Promise(() => undefined);
const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

function createLoad(
  options: Partial<SetWorkloadOptions> = {},
  environment: Environment = {},
): SetWorkload {
  const load = new SetWorkload(
    {
      add: () => Promise.resolve(),
      read: () => Promise.resolve([]),
      timeoutMs: 60_000,
      ...options,
    },
    { ids: new IdSequence(), ...environment },
  );
  onTestFinished(() => load.halt());
  return load;
}

/** Starts one client, whose first add succeeds. Resolves when its second add, `lastAdd`, is in flight. */
async function startUntilSecondAdd(
  lastAdd: SetWorkloadOptions['add'],
  options: Partial<SetWorkloadOptions> = {},
): Promise<SetWorkload> {
  const sent = createGate();
  let calls = 0;
  const add: SetWorkloadOptions['add'] = (id, context) => {
    if (++calls === 1) return Promise.resolve();
    sent.open();
    return lastAdd(id, context);
  };
  const load = createLoad({ add, clients: 1, ...options });
  await Promise.all([load.start(), sent.opened]);
  return load;
}

describe('stopping a set workload', () => {
  it.for(['stop', 'halt'] as const)(
    '`%s` waits for the adds in flight before anything is read',
    async (method) => {
      const steps: string[] = [];
      const response = createGate();
      const read = (): Promise<number[]> => Promise.resolve([steps.push('read')]);
      const load = await startUntilSecondAdd(() => response.opened, { read });

      const ended = load[method]().then(() => steps.push('ended'));
      await nextTurn();
      steps.push('response');
      response.open();
      await ended;

      expect(steps).toEqual(
        method === 'stop' ? ['response', 'read', 'ended'] : ['response', 'ended'],
      );
      expect(load.counts).toEqual({ operations: 2, acknowledged: 2, notTaken: 0, unknown: 0 });
    },
  );

  it('keeps its first final read, including duplicates', async () => {
    const reads = [['later'], ['a', 'a']];
    const load = createLoad({ read: () => Promise.resolve(reads.pop() ?? []) });
    await load.start();

    expect(load.history.set).toStrictEqual({});
    expect((await load.stop()).set).toEqual({ finalRead: ['a', 'a'] });
    expect((await load.stop()).set).toEqual({ finalRead: ['a', 'a'] });
    expect(reads).toHaveLength(1);
  });

  it('can be repeated after a timeout, and fetches the events both times', async () => {
    const events: TimelineEvent[] = [];
    const rows: number[] = [];
    let isUp = false;
    const load = createLoad(
      {
        add: (id) => Promise.resolve(rows.push(id)),
        read: () => (isUp ? Promise.resolve(rows) : hang()),
      },
      {
        marks: () => events,
        catchUp: () =>
          nextTurn().then(
            () => void events.push({ kind: 'note', at: systemClock.now(), text: '' }),
          ),
      },
    );
    await load.start();

    await expect(load.stop(0)).rejects.toMatchObject({
      code: 'E_TIMEOUT',
      message: 'the final read did not succeed within 0 ms; last error: no response',
      remedies: [expect.stringContaining('heal')],
    });
    isUp = true;
    const history = await load.stop();

    expect(evaluateHistory(history).verdict).toBe('passed');
    expect(history.marks).toHaveLength(2);
  });

  it('aborts the signal of a read that it no longer waits for', async () => {
    const signals: AbortSignal[] = [];
    const load = createLoad({
      read: ({ signal }) => (signals.push(signal) > 0 ? hang() : Promise.resolve([])),
    });
    await load.start();

    await expect(load.stop(1)).rejects.toThrow('did not succeed');

    await expect.poll(() => signals[0]?.aborted, { timeout: 2_000, interval: 1 }).toBe(true);
  });

  it("ends its waits with the reason of the caller's signal", async () => {
    const load = createLoad({ read: hang });
    const signal = AbortSignal.abort(new Error('enough'));
    await load.start();

    await expect(load.progress(1e9, 60_000, signal)).rejects.toThrow('enough');
    await expect(load.stop(60_000, signal)).rejects.toThrow('enough');
  });

  it('happens at the end of `await using`', async () => {
    const load = createLoad();
    {
      await using disposed = load;
      await disposed.start();
      expect(load.isHalted).toBe(false);
    }

    await expect(load.progress(1)).rejects.toMatchObject({
      code: 'E_USAGE',
      message:
        'only 0 of 1 writes were acknowledged before the workload was halted; last error: none',
    });
  });
});

describe('the history of a set workload', () => {
  it('records an add from its call to its response', async () => {
    const times: number[] = [];
    const load = await startUntilSecondAdd(async (id) => {
      times.push(id, systemClock.now());
      await nextTurn();
      times.push(systemClock.now());
    });
    await load.halt();

    const [id, calledAt = NaN, respondedAt = NaN] = times;
    const [first, second] = load.history.operations;
    expect(second).toMatchObject({
      client: first?.client,
      key: `${id}`,
      action: { kind: 'create', value: `${id}` },
    });
    expect(second?.invokedAt).toBeLessThanOrEqual(calledAt);
    expect(second?.returnedAt).toBeGreaterThanOrEqual(respondedAt);
  });

  it('continues under a new client number after an indeterminate add, and never repeats an ID', async () => {
    let calls = 0;
    const load = createLoad({
      clients: 1,
      add: () => (++calls === 2 ? Promise.reject(new Error('reset')) : Promise.resolve()),
    });
    await load.start();
    await load.progress(2);

    const operations = load.history.operations.slice(0, 4);
    expect(operations.map(({ client, outcome }) => `${client} ${outcome.kind}`)).toEqual([
      '1 ok',
      '1 unknown',
      '2 ok',
      '2 ok',
    ]);
    expect(new Set(operations.map(({ key }) => key)).size).toBe(4);
    expect(operations[1]?.returnedAt).toBeLessThanOrEqual(operations[2]?.invokedAt ?? NaN);
  });

  it('counts an add that fails after the halt as a write gap only until the halt', async () => {
    const failure = createGate();
    const load = await startUntilSecondAdd(() =>
      failure.opened.then(() => Promise.reject(new Error('late'))),
    );

    const inFlightAt = systemClock.now();
    const halted = load.halt();
    const haltedAt = systemClock.now();
    await nextTurn();
    const { operations } = load.settledHistory;
    void load.halt();
    failure.open();
    await halted;

    expect(operations).toEqual(load.history.operations);
    expect(load.settledHistory).toMatchObject({ operations, set: {} });
    expect(operations[1]?.outcome).toEqual({ kind: 'unknown' });
    expect(operations[1]?.returnedAt).toBeGreaterThanOrEqual(inFlightAt);
    expect(operations[1]?.returnedAt).toBeLessThanOrEqual(haltedAt);
  });

  it('has the events since its start, and the faults that are still active', async () => {
    const at = systemClock.now() - 10;
    const events: TimelineEvent[] = [
      { kind: 'fault', at, until: at + 1, text: 'healed earlier' },
      { kind: 'election', at, text: 'earlier' },
      { kind: 'fault', at, text: 'active' },
    ];
    const load = createLoad({}, { marks: () => events });
    await load.start();
    const until = systemClock.now();
    events.push(
      { kind: 'fault', at, until, text: 'healed' },
      { kind: 'note', at: until, text: 'later' },
    );

    const [active, ...others] = load.history.marks;
    expect(others).toEqual(events.slice(3));
    expect(active?.until).toBeGreaterThanOrEqual(until);
    expect(listEventsSince(until, { marks: () => others })).toEqual(others);
    expect(createLoad().history.marks).toEqual([]);
  });
});

describe('the errors of a set workload', () => {
  it('keeps the last hundred distinct failures, and reports the newest', async () => {
    const messages = [...Array.from({ length: 100 }, (_, i) => `error ${i}.`), 'error 0.', 'last'];
    const load = createLoad({
      clients: messages.length,
      add: () => Promise.reject(new Error(messages.shift() ?? 'last')),
    });

    await expect(load.start(0)).rejects.toMatchObject({
      code: 'E_TIMEOUT',
      message: 'only 0 of 1 writes were acknowledged within 0 ms; last error: last',
    });
    expect(load.failures).toHaveLength(100);
    expect([load.failures[0], load.failures[98]]).toEqual(['error 2.', 'error 0.']);
  });

  it('rejects calls in the wrong order, and invalid arguments', async () => {
    const load = createLoad();

    await expect(load.progress(1)).rejects.toThrow('has not been started');
    await expect(load.stop()).rejects.toThrow('has not been started');
    await load.start();
    await expect(load.start()).rejects.toThrow('has already been started');
    await expect(load.progress(1.5)).rejects.toThrow('needs a number of writes, not 1.5');
    await expect(load.stop(-1)).rejects.toThrow('number of milliseconds, not -1');
    await expect(load.progress(1, -1)).rejects.toThrow('number of milliseconds, not -1');
    await expect(load.stop('5' as unknown as number)).rejects.toThrow(
      'number of milliseconds, not "5"',
    );
  });
});

it("a set workload announces its start, and takes its IDs from the cluster's sequence", async () => {
  const [cluster, ids] = [{}, new IdSequence()];
  const load = createLoad({}, { cluster, ids });

  await load.start();
  await load.halt();

  expect(clusters.get(load)).toBe(cluster);
  expect(load.history.operations.filter(({ key }) => !ids.has(key))).toEqual([]);
});

it('an ID sequence knows exactly the IDs that it has issued', () => {
  const ids = new IdSequence();
  const [first, second] = [ids.next(), ids.next()];

  const candidates = [first - 1, first, second, second + 1, `0${first}`, `${first}.0`].map(String);

  expect(candidates.filter((id) => ids.has(id))).toEqual([`${first}`, `${first + 1}`]);
});
