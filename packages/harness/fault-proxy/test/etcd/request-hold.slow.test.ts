// Tests when a hold starts, and how it delays its request.
import { systemClock } from '@corral/kit';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { FaultProxy } from '../../src/index.js';
import type { RequestFaultKind } from '../../src/index.js';
import { GrpcClient, waitUntil } from '../support/grpc-client.js';
import { startCorralStore } from '../support/store.js';
import type { TestStore } from '../support/store.js';

let store: TestStore;
let proxy: FaultProxy;
beforeAll(async () => {
  store = await startCorralStore();
  proxy = await FaultProxy.open({ members: [store.url], clock: systemClock });
});
afterAll(async () => {
  await proxy.close();
  await store.stop();
});

/** Injects the fault into `Put a`, and holds the second `Put b`. Each start adds a release function. */
function beginWithHold(kind: RequestFaultKind): readonly (() => void)[] {
  const releases: (() => void)[] = [];
  const start = (): Promise<void> => new Promise((resolve) => void releases.push(resolve));
  proxy.begin({
    failure: { name: 'Put a', count: 1, kind, withinMs: 60_000 },
    hold: { request: { name: 'Put b', count: 2 }, start },
  });
  return releases;
}

it.each(['answer-lost', 'no-leader'] as const)(
  'delays only the held request of a connection after `%s`',
  async (kind) => {
    const releases = beginWithHold(kind);
    using client = new GrpcClient(proxy.urls[0]!);
    await client.call('put', { key: 'b', value: 'first' });
    expect(releases).toHaveLength(0);

    const faulted = client.call('put', { key: 'a' }).catch(String);
    await waitUntil(() => releases.length > 0);
    const held = client.call('put', { key: 'b', value: 'held' });
    await client.call('put', { key: 'b', value: 'third' });
    await faulted;
    releases[0]?.();
    await held;

    expect((await client.call('range', { key: 'b' })).kvs[0]?.value).toBe('held');
    expect(proxy.seen[2]).toMatchObject({ name: 'Put b', count: 2, answer: 'taken' });
    expect(proxy.seen[2]).not.toHaveProperty('failure');
    expect(releases).toHaveLength(1);
  },
);

it('starts only once an `overtaken` request has been overtaken', async () => {
  const releases = beginWithHold('overtaken');
  using client = new GrpcClient(proxy.urls[0]!);
  const delayed = client.call('put', { key: 'a' });
  await waitUntil(() => proxy.seen.length === 1);
  expect(releases).toHaveLength(0);

  await Promise.all([delayed, client.call('put', { key: 'a' })]);

  expect(releases).toHaveLength(1);
});

it('does not start if the fault does not apply to its request', async () => {
  const releases = beginWithHold('renewal-lost');
  using client = new GrpcClient(proxy.urls[0]!);

  await client.call('put', { key: 'a' });

  expect(releases).toHaveLength(0);
});
