// Tests when an etcd workload sends its requests, and what it records, on a fake clock.
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { LockJob } from '../../src/workload/lock.js';
import type { WorkloadEnvironment, WorkloadOptions } from '../../src/workload/options.js';
import { onWorkloadStart } from '../../src/workload/started-workloads.js';
import { Workload } from '../../src/workload/workload.js';
import { installFakeClock } from '../support/fake-clock.js';
import { MemoryApi } from '../support/memory-api.js';

const startedWorkloads = new WeakSet<object>();
onWorkloadStart(({ workload }) => startedWorkloads.add(workload));

/** The nodes n1 to n3 have the URLs u1 to u3. Each request takes 10 ms. */
function setUp(options: WorkloadOptions = {}, environment: Partial<WorkloadEnvironment> = {}) {
  const clock = installFakeClock();
  const apis = { v2: new MemoryApi('v2'), v3: new MemoryApi('v3') };
  const addresses = [1, 2, 3].map((i) => ({ name: `n${i}`, url: `u${i}` }));
  const mix = typeof options.keys === 'string' ? {} : { mix: { set: 1 } };
  const workload = new Workload(
    { clients: 1, keys: 1, seed: 1, ...mix, ...options },
    { stores: () => Promise.resolve(addresses), ...environment },
  );
  const start = (withinMs?: number): Promise<void> => {
    const started = clock.settle(workload.start(withinMs));
    onTestFinished(() => clock.settle(workload.halt()));
    return started;
  };
  const sendTimes = (): number[] => workload.history.operations.map(({ invokedAt }) => invokedAt);
  return { ...clock, apis, api: apis.v2, addresses, workload, start, sendTimes };
}

describe('connections', () => {
  it.for([
    [{}, {}, 'v2'],
    [{}, { api: 'v3' }, 'v3'],
    [{ api: 'v2' }, { api: 'v3' }, 'v2'],
  ] as const)('with %j on a cluster with %j use the %s API', async ([options, cluster, name]) => {
    const { start, apis } = setUp(options, { ...cluster, access: { username: 'root' } });

    await start();

    expect(apis[name].connections).toMatchObject([
      { username: 'root', timeoutMs: 3_000, writesPairs: false },
    ]);
  });

  it('prefer different nodes, and learn of new ones', async () => {
    const { start, api, addresses, workload, advance } = setUp({ clients: 5, probeTimeoutMs: 1 });
    await start();

    addresses.splice(0, 3, { name: 'n4', url: 'u4' });
    await workload.learn();
    api.endpoint = 'u4';
    await advance(10);

    expect(api.connections.map(({ endpoints }) => endpoints.join())).toEqual([
      'u1,u2,u3',
      'u2,u3,u1',
      'u3,u1,u2',
      'u1,u2,u3',
      'u2,u3,u1',
    ]);
    expect(api.connections[4]).toMatchObject({ addedUrls: ['u4'], timeoutMs: 3_000 });
    expect(workload.history.operations.at(-1)?.node).toBe('n4');
  });

  it('are pinned by `through`, and all but the first of a node are probes', async () => {
    const through = ['n1', 'n2', 'n3'];
    const { start, api, workload } = setUp({
      clients: 4,
      through,
      timeoutMs: 90,
      probeTimeoutMs: 20,
    });

    await start();
    await workload.learn();

    expect(api.connections).toMatchObject([
      { endpoints: ['u1'], timeoutMs: 90, addedUrls: [] },
      { endpoints: ['u2'], timeoutMs: 90 },
      { endpoints: ['u3'], timeoutMs: 90 },
      { endpoints: ['u1'], timeoutMs: 20 },
    ]);
  });

  it('are closed when the workload is disposed of', async () => {
    const { start, api, workload, settle } = setUp({ watchers: 1 });
    await start();
    expect(workload.isHalted).toBe(false);

    await settle(workload[Symbol.asyncDispose]());

    expect(workload.isHalted).toBe(true);
    expect(api.openConnections).toEqual([]);
  });
});

describe('the requests', () => {
  it('are spread evenly at the rate', async () => {
    const { start, advance, sendTimes } = setUp({ clients: 2, rate: 20 });

    await start();
    await advance(200);

    expect(sendTimes()).toEqual([0, 50, 100, 150, 200]);
  });

  it('catch up on only 50 ms after a stall', async () => {
    const { start, api, advance, sendTimes } = setUp({ rate: 25 });
    await start();

    api.latencyMs = 960;
    await advance(30);
    api.latencyMs = 10;
    await advance(1_040);

    expect(sendTimes()).toEqual([0, 40, 1_000, 1_010, 1_030, 1_070]);
  });

  it.for(['unknown', 'not-taken'] as const)('back off while they are %s', async (failure) => {
    const { start, api, advance, sendTimes } = setUp();
    await start();

    api.failure = failure;
    await advance(45);
    api.failure = undefined;
    await advance(30);
    api.failure = failure;
    await advance(25);

    expect(sendTimes()).toEqual([0, 10, 25, 45, 75, 85, 100]);
  });

  it.for([
    [1, 1, true],
    [1, 2, false],
    [undefined, undefined, false],
  ] as const)('are the same with the seeds %s and %s: %s', async ([first, second, isSame]) => {
    const listKeys = async (seed: number | undefined): Promise<string> => {
      const { start, workload, settle } = setUp({ seed, keys: 1_000, clients: 3 });
      await start();
      await settle(workload.halt());
      return workload.history.operations.map(({ key }) => key.split('/').at(-1)).join();
    };

    expect((await listKeys(first)) === (await listKeys(second))).toBe(isSame);
  });

  it('compare with the latest version of a shared key', async () => {
    const { start, workload, advance } = setUp({ mix: { cas: 1 } });

    await start();
    await advance(100);

    expect(JSON.stringify(workload.history.operations)).toMatch(/"previous":\{"value":"v\d/);
  });
});

describe('the history', () => {
  it('has a new client number after an unknown outcome or a reconnect', async () => {
    const { start, api, workload, advance } = setUp();
    await start();

    api.failure = 'unknown';
    await advance(15);
    api.failure = 'not-taken';
    await advance(20);
    api.failure = undefined;
    await advance(10);
    api.connections[0]?.onConnect?.();
    await advance(20);

    expect(workload.history.operations).toMatchObject([
      { client: 1, returnedAt: 10, node: 'n1' },
      { client: 1, returnedAt: undefined },
      { client: 2, returnedAt: 35 },
      { client: 2, returnedAt: 55 },
      { client: 3, returnedAt: 65 },
      { client: 3, returnedAt: 75 },
    ]);
  });

  it('names no node for an unknown endpoint', async () => {
    const { start, api, workload } = setUp();
    api.endpoint = 'u9';

    await start();

    expect(workload.history.operations[0]).not.toHaveProperty('node');
  });

  it('has only the events since the start', async () => {
    const events = [99, 100].map((at) => ({ kind: 'note', at, text: '' }) as const);
    const { start, workload, advance } = setUp({ timeoutMs: 90 }, { marks: () => events });

    await advance(100);
    await start();

    expect(workload.history.marks).toEqual([events[1]]);
    expect(Object.keys(workload.history)).toEqual(['operations', 'marks']);
  });

  it('is settled up to the request in flight', async () => {
    const { start, api, workload, settle } = setUp();
    api.latencyMs = 1;

    await start();
    await settle(workload.progress(1));
    expect(workload.settledHistory.operations.map(({ outcome }) => outcome.kind)).toEqual([
      'ok',
      'unknown',
    ]);

    await settle(workload.halt());
    expect(workload.settledHistory).toEqual(workload.history);
  });
});

describe('start() and progress()', () => {
  it('announce the workload, and start it only once', async () => {
    const { start, workload } = setUp();

    await start();

    expect(startedWorkloads.has(workload)).toBe(true);
    await expect(start()).rejects.toThrow('already been started');
  });

  it('time out without a first write', async () => {
    const { start, now } = setUp();

    await expect(start(5)).rejects.toThrow(/^only 0 of 1 .* within 5 ms; last error: none$/);
    expect(now()).toBe(5);
  });

  it('report the writes since the call, the last error and advice', async () => {
    const { start, api, workload, settle, advance } = setUp(
      { timeoutMs: 90 },
      { couldBeQuicker: true },
    );
    await start();
    api.failure = 'not-taken';
    await advance(35);
    api.failure = undefined;

    await expect(settle(workload.progress(5, 25))).rejects.toThrow(
      /^only 2 of 5 writes were acknowledged within 25 ms; last error: failed at 35\. .*'quick'/,
    );
    expect(workload.history.couldBeQuicker).toBe(true);
  });

  it('reject with the reason of the signal', async () => {
    const { workload, settle } = setUp();
    const signal = AbortSignal.abort(new Error('enough'));

    await expect(settle(workload.progress(1, 50, signal))).rejects.toThrow('enough');
  });
});

describe('stop()', () => {
  it('fetches the events, and reads the keys once as a new client', async () => {
    const catchUp = vi.fn(() => Promise.resolve());
    const { start, api, workload, settle } = setUp({}, { catchUp });
    await start();

    await settle(workload.stop());
    const { operations } = await settle(workload.stop());

    expect(operations.slice(2)).toMatchObject([
      { client: 2, action: { kind: 'get' }, invokedAt: 20 },
    ]);
    expect(catchUp).toHaveBeenCalledTimes(2);
    expect(api.openConnections).toEqual([]);
  });

  it('finds the key of an enqueue that got no response', async () => {
    const { start, api, workload, settle } = setUp({ keys: 'queue' });
    await start();
    api.failure = 'unknown';
    await settle(workload.halt());
    api.failure = undefined;

    const { operations } = await settle(workload.stop());

    expect(operations[1]?.key).toBe(`${workload.directory}/entry-v2`);
  });

  it.for([
    ['the reads fail', 0, { failure: 'not-taken' }, 'no leader'],
    ['the reads hang', 0, { latencyMs: 500 }, 'no response'],
    ['the last write fails', 1, { failure: 'not-taken' }, 'failed at 40'],
  ] as const)('gives the reason if %s', async ([, watchers, behavior, reason]) => {
    const { start, api, workload, settle, now } = setUp({ watchers }, { couldBeQuicker: true });
    await start();
    await settle(workload.halt());
    const haltedAt = now();
    Object.assign(api, behavior);

    await expect(settle(workload.stop(20))).rejects.toThrow(
      `within 20 ms: ${reason}. As with etcd`,
    );
    expect(now()).toBe(haltedAt + 20);
  });

  it.for([
    [true, 3],
    [false, 0],
  ] as const)(
    'gives the watchers a last write to reach (delivered: %s)',
    async ([delivers, count]) => {
      const { start, api, workload, settle } = setUp({ watchers: 1 });
      api.deliversChanges = delivers;
      await start();

      const { operations, watchers = [] } = await settle(workload.stop(100));

      expect(operations[2]).toMatchObject({
        client: 2,
        action: { value: 'end-2' },
        returnedAt: 40,
      });
      expect(watchers.map(({ from, until, changes }) => [from, until, changes.length])).toEqual([
        [1, 3, count],
        [1, 3, count],
      ]);
      expect(api.connections.filter(({ writesPairs }) => writesPairs)).toHaveLength(1);
    },
  );
});

describe('a lock workload', () => {
  it('needs the v3 API', () => {
    expect(() => setUp({ keys: 'lock' })).toThrow('need the v3 API');
  });

  it('finishes its clients, and then waits for their leases', async () => {
    const steps: string[] = [];
    const action = { kind: 'set', value: 'a' } as const;
    const spies = [
      vi.spyOn(LockJob.prototype, 'createWorker').mockReturnValue({
        async performNext(client, clientNumber) {
          steps.push(`client ${clientNumber}`);
          return { key: '/a', action, invokedAt: 0, ...(await client.perform('/a', action)) };
        },
        finish: (client) => client.list('/', 0).then(() => void steps.push('finish')),
      }),
      vi
        .spyOn(LockJob.prototype, 'drain')
        .mockImplementation((_, withinMs) => Promise.resolve(void steps.push(`drain ${withinMs}`))),
    ];
    onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
    const { start, workload, settle } = setUp({ keys: 'lock', api: 'v3' });
    await start();

    const { holds } = await settle(workload.stop(100));

    expect(steps).toEqual(['client 1', 'client 1', 'finish', 'drain 100']);
    expect(holds).toEqual([]);
  });
});
