// Tests how `RecordingClient` sends, retries and records requests through two APIs, on a fake clock.
import type { TimelineEvent } from '@corral/history-checker';
import { describe, expect, it } from 'vitest';
import { RecordingClient } from '../../src/workload/recording-client.js';
import type { RecordingClientOptions } from '../../src/workload/recording-client.js';
import { installFakeClock } from '../support/fake-clock.js';
import { MemoryApi } from '../support/memory-api.js';

/** Each request takes 10 ms. */
function setUp(options: Partial<RecordingClientOptions> = {}) {
  const clock = installFakeClock();
  const [v2, v3] = [new MemoryApi('v2'), new MemoryApi('v3')];
  const lookups: string[] = [];
  const client = new RecordingClient({
    apis: ['v2', 'v3'],
    stores(name = 'all') {
      lookups.push(name);
      return Promise.resolve([{ name, url: `url of ${name}` }]);
    },
    ...options,
  });
  const operations = () => client.histories.get('v3')?.operations;
  return { ...clock, v2, v3, lookups, client, n1: client.via('n1'), operations };
}

describe('a request', () => {
  it('is recorded with its own client number, its node and its times', async () => {
    const { n1, settle, operations } = setUp();

    await settle(n1.put('a', '1'));
    expect(await settle(n1.get('a'))).toBe('1');
    expect(await settle(n1.tryGet('b'))).toEqual([undefined, undefined]);
    expect(await settle(n1.tryLocalGet('a'))).toEqual(['1', '1']);

    expect(operations()).toMatchObject([
      { client: 1, node: 'n1', action: { kind: 'set' }, invokedAt: 0, returnedAt: 10 },
      { client: 2, action: { quorum: true } },
      { client: 3, action: { quorum: true } },
      { client: 4, action: { quorum: false } },
    ]);
  });

  it('counts as successful if one API responds', async () => {
    const { n1, v2, v3, settle, operations } = setUp();

    v3.failure = 'unknown';
    expect(await settle(n1.tryPut('a', '1'))).toBe(true);
    expect(await settle(n1.tryGet('a'))).toEqual(['1']);
    v2.failure = 'not-taken';
    expect(await settle(n1.tryPut('a', '2'))).toBe(false);

    expect(operations()?.[0]).toMatchObject({ returnedAt: undefined });
  });

  it('reuses the connection with the same node and timeout', async () => {
    const { client, n1, v2, lookups, settle } = setUp({ apis: ['v2'] });

    for (const node of [n1, client.via('n1', { timeoutMs: 50 }), client.via('n2')]) {
      await settle(node.put('a', '1'));
      await settle(node.tryGet('a'));
    }

    expect(v2.connections).toMatchObject([
      { endpoints: ['url of n1'], timeoutMs: 3_000 },
      { endpoints: ['url of n1'], timeoutMs: 50 },
      { endpoints: ['url of n2'], timeoutMs: 3_000 },
    ]);
    expect(lookups).toEqual(['n1', 'n2']);
  });

  it.for(['a/b', '_hidden', ''])('is rejected for the key %j', async (key) => {
    const { n1, settle } = setUp();

    await expect(settle(n1.put(key, '1'))).rejects.toMatchObject({ code: 'E_USAGE' });
  });
});

describe('get() and put()', () => {
  it('report that the APIs disagree', async () => {
    const { n1, v3, settle } = setUp();
    await settle(n1.put('a', '1'));
    v3.keys.clear();

    await expect(settle(n1.get('a'))).rejects.toThrow('via n1 returned "1" (v2) and null (v3)');
  });

  it.for([
    ['put', 9_000, 'a v3 write of a via n1 did not succeed within 20000 ms: failed at 18005'],
    ['get', 30_000, 'a v3 read of a via n1 did not succeed within 20000 ms: no response'],
  ] as const)('retry for 20 s: %s', async ([method, latencyMs, message]) => {
    const { n1, v3, settle, now } = setUp();
    v3.failure = 'not-taken';
    v3.latencyMs = latencyMs;

    await expect(settle<unknown>(n1[method]('a', '1'))).rejects.toThrow(message);
    expect(now()).toBe(20_000);
  });
});

describe('the histories', () => {
  it('have the events since the client was created, and the faults that are still active', () => {
    const events: TimelineEvent[] = [
      { kind: 'fault', at: -5, until: -1, text: 'healed earlier' },
      { kind: 'fault', at: -5, text: 'active' },
      { kind: 'note', at: 0, text: 'new' },
    ];
    const { client } = setUp({ marks: () => events });

    expect(client.getSettledHistory('v2').marks.map(({ text }) => text)).toEqual(['active', 'new']);
  });

  it('are empty for an API that is not used', () => {
    const { client } = setUp({ apis: ['v2'] });

    expect(client.getSettledHistory('v3')).toEqual({ operations: [], marks: [] });
  });

  it.for([
    [0, 'unknown'],
    [1, 'ok'],
  ] as const)(
    'settle a write that ended %i ms before a request in flight as %s',
    async ([gapMs, kind]) => {
      const { client, n1, settle, advance } = setUp();
      await settle(n1.put('a', '1'));
      await advance(gapMs);

      const write = n1.tryPut('a', '2');
      const { operations } = client.getSettledHistory('v2');
      await settle(write);

      expect(operations).toMatchObject([{ outcome: { kind } }]);
    },
  );
});

describe('stop()', () => {
  it('waits for the requests in flight, reads their keys, and ends the client', async () => {
    const { client, n1, v3, settle, operations } = setUp();

    await settle(Promise.all([n1.tryPut('a', '1'), client.stop()]));

    expect(operations()).toMatchObject([{ client: 1 }, { client: 2, action: { kind: 'get' } }]);
    expect(v3.openConnections).toEqual([]);
    await expect(settle(n1.tryGet('a'))).rejects.toThrow('has been stopped');
  });

  it('needs no cluster if nothing was sent', async () => {
    const { client, lookups, settle } = setUp();

    await settle(client.stop());

    expect(lookups).toEqual([]);
  });

  it('rejects if one API cannot be read', async () => {
    const { client, n1, v3, settle } = setUp();
    await settle(n1.put('a', '1'));
    v3.failure = 'not-taken';

    await expect(settle(client.stop(50))).rejects.toThrow('reads (v3): timed out after 50 ms');
  });
});
