// Tests a member that is killed just as a request for it arrives. The test with a real cluster is
// packages/harness/cluster/test/leader-killed.slow.test.ts.
import { systemClock } from '@corral/kit';
import { rawFetch } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { FaultProxy } from '../../src/index.js';
import { GrpcClient, waitUntil } from '../support/grpc-client.js';
import { stores } from '../support/store.js';

it.each(stores)(
  "fails the request and closes the member's proxy port on a `leader-killed` fault (%s)",
  async (_, start) => {
    const [store, otherStore] = [await start(), await start()];
    onTestFinished(() => otherStore.stop());
    const killed: string[] = [];
    await using proxy = await FaultProxy.open({
      members: [store.url, otherStore.url],
      clock: systemClock,
      killLeader: async (member) => {
        killed.push(member);
        await store.stop();
      },
    });
    const [url = '', otherUrl = ''] = proxy.urls;
    proxy.begin({ failure: { name: 'Put a', count: 2, kind: 'leader-killed' } });
    using client = new GrpcClient(url);
    using otherClient = new GrpcClient(otherUrl);

    await client.call('put', { key: 'a' });
    await expect(client.call('put', { key: 'a' })).rejects.toMatchObject({ code: 14 });
    let lastError: unknown;
    const isRefused = (): boolean =>
      (lastError as { code?: string } | undefined)?.code === 'ECONNREFUSED';
    while (!isRefused())
      lastError = await rawFetch(`${url}/version`).catch((error: unknown) => error);
    await otherClient.call('put', { key: 'a' });

    expect(killed).toEqual([store.url]);
    expect(proxy.seen.map(({ text, answer, failure: fault }) => [text, answer, fault])).toEqual([
      ['Put a', 'taken', undefined],
      ['Put a', undefined, 'leader-killed'],
      ['Put a', 'taken', undefined],
    ]);
  },
);

it.each(stores)(
  'ends a watch without delivering its event on a `leader-killed` fault (%s)',
  async (_, start) => {
    const store = await start();
    const killLeader = (): Promise<void> => store.stop();
    await using proxy = await FaultProxy.open({
      members: [store.url],
      clock: systemClock,
      killLeader,
    });
    proxy.begin({ failure: { name: 'Watch a: put a', count: 1, kind: 'leader-killed' } });
    using client = new GrpcClient(proxy.urls[0]!);
    const watch = client.open('watch');
    watch.send({ createRequest: { key: 'a' } });
    await waitUntil(() => watch.responses.length === 1);

    await client.call('put', { key: 'a' }).catch(() => undefined);

    expect(await watch.ended).toMatchObject({ code: 14 });
    expect(watch.responses.length).toBe(1);
    expect(proxy.seen.find(({ sort }) => sort === 'event')).toMatchObject({
      answer: undefined,
      failure: 'leader-killed',
    });
  },
);

it('forwards the request and reports a problem on a `leader-killed` fault without `killLeader`', async () => {
  const [[, start]] = stores as [(typeof stores)[number]];
  const store = await start();
  onTestFinished(() => store.stop());
  await using proxy = await FaultProxy.open({ members: [store.url], clock: systemClock });
  proxy.begin({ failure: { name: 'Put a', count: 1, kind: 'leader-killed' } });
  using client = new GrpcClient(proxy.urls[0]!);

  await client.call('put', { key: 'a' });

  expect(proxy.seen).toMatchObject([
    { answer: 'taken', problem: expect.stringContaining('without killLeader') as string },
  ]);
  expect(proxy.seen[0]).not.toHaveProperty('failure');
});
