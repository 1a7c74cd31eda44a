// Tests a member that is killed just as a request for it arrives. The test with a real cluster is
// packages/cluster/test/leader-killed.slow.test.ts.
import { systemClock } from '@corral/kit';
import { rawFetch } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { Witness } from '../src/index.js';
import { GrpcClient, until } from './support/client.js';
import { stores } from './support/store.js';

it.each(stores)('fails the request and closes the port when %s is killed', async (_, start) => {
  const [store, other] = [await start(), await start()];
  onTestFinished(() => other.stop());
  const killed: string[] = [];
  await using witness = await Witness.open({
    members: [store.url, other.url],
    clock: systemClock,
    killLeader: async (member) => {
      killed.push(member);
      await store.stop();
    },
  });
  const [url = '', otherUrl = ''] = witness.urls;
  witness.begin({ failure: { name: 'Put a', count: 2, kind: 'leader-killed' } });
  using client = new GrpcClient(url);
  using otherClient = new GrpcClient(otherUrl);

  await client.call('put', { key: 'a' });
  await expect(client.call('put', { key: 'a' })).rejects.toMatchObject({ code: 14 });
  let again: unknown;
  const isRefused = (): boolean =>
    (again as { code?: string } | undefined)?.code === 'ECONNREFUSED';
  while (!isRefused()) again = await rawFetch(`${url}/version`).catch((error: unknown) => error);
  await otherClient.call('put', { key: 'a' });

  expect(killed).toEqual([store.url]);
  expect(witness.seen.map(({ text, answer, failure }) => [text, answer, failure])).toEqual([
    ['Put a', 'taken', undefined],
    ['Put a', undefined, 'leader-killed'],
    ['Put a', 'taken', undefined],
  ]);
});

it.each(stores)('ends a watch without delivering its event when %s is killed', async (_, start) => {
  const store = await start();
  const killLeader = (): Promise<void> => store.stop();
  await using witness = await Witness.open({
    members: [store.url],
    clock: systemClock,
    killLeader,
  });
  witness.begin({ failure: { name: 'Watch a: put a', count: 1, kind: 'leader-killed' } });
  using client = new GrpcClient(witness.urls[0]!);
  const watch = client.open('watch');
  watch.send({ createRequest: { key: 'a' } });
  await until(() => watch.got.length === 1);

  await client.call('put', { key: 'a' }).catch(() => undefined);

  expect(await watch.ended).toMatchObject({ code: 14 });
  expect(watch.got.length).toBe(1);
  expect(witness.seen.find(({ sort }) => sort === 'event')).toMatchObject({
    answer: undefined,
    failure: 'leader-killed',
  });
});

it('forwards the request and reports a problem if killLeader is missing', async () => {
  const [[, start]] = stores as [(typeof stores)[number]];
  const store = await start();
  onTestFinished(() => store.stop());
  await using witness = await Witness.open({ members: [store.url], clock: systemClock });
  witness.begin({ failure: { name: 'Put a', count: 1, kind: 'leader-killed' } });
  using client = new GrpcClient(witness.urls[0]!);

  await client.call('put', { key: 'a' });

  expect(witness.seen).toMatchObject([
    { answer: 'taken', problem: expect.stringContaining('without killLeader') as string },
  ]);
  expect(witness.seen[0]).not.toHaveProperty('failure');
});
