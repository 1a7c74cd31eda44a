import { systemClock } from '@corral/kit';
import { rawFetch } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { FaultProxy, WitnessError } from '../../src/index.js';
import type { RecordedRequest } from '../../src/index.js';
import { GrpcClient, waitUntil } from '../support/grpc-client.js';
import { stores } from '../support/store.js';
import type { TestStore } from '../support/store.js';

const summarize = (requests: readonly RecordedRequest[]): readonly unknown[] =>
  requests.map(({ text, answer }) => `${text} -> ${answer ?? '...'}`);

describe.each(stores)('the fault proxy recording requests to %s', (_, start) => {
  let store: TestStore;
  let proxy: FaultProxy;
  let url: string;
  beforeAll(async () => {
    store = await start();
    proxy = await FaultProxy.open({ members: [store.url], clock: systemClock });
    url = proxy.urls[0]!;
  });
  afterAll(async () => {
    await proxy.close();
    await store.stop();
  });

  it('records requests with their responses', async () => {
    proxy.begin();
    using client = new GrpcClient(url);

    await client.call('put', { key: 'queue/0', value: 'x' });
    const { kvs } = await client.call('range', { key: 'queue/0' });
    const conditionalDelete = {
      compare: [{ target: 2, key: 'queue/0', modRevision: 1 }],
      success: [{ requestDeleteRange: { key: 'queue/0' } }],
    };
    const { succeeded } = await client.call('txn', conditionalDelete);
    const rejection = await client.call('put', { key: '' }).catch(String);

    expect(kvs[0]?.value).toBe('x');
    expect(succeeded).toBe(false);
    expect(rejection).toContain('etcdserver: key is not provided');
    expect(summarize(proxy.seen)).toEqual([
      'Put queue/0 -> taken',
      'Get queue/0 -> found',
      'Txn: if queue/0 is unchanged: delete queue/0 -> condition did not hold',
      'Put  -> refused: key is not provided',
    ]);
  });

  it('records watches, watch events and lease renewals', async () => {
    proxy.begin();
    using client = new GrpcClient(url);
    const watch = client.open('watch');
    watch.send({ createRequest: { key: 'hosts/', rangeEnd: 'hosts0' } });
    await waitUntil(() => watch.responses.length === 1);

    const { id } = await client.call('leaseGrant', { ttl: 60 });
    await client.call('put', { key: `hosts/${id}`, lease: id });
    const renewals = client.open('leaseKeepAlive');
    renewals.send({ id });
    await waitUntil(() => renewals.responses.length === 1 && watch.responses.length === 2);
    await client.call('leaseRevoke', { id });
    await waitUntil(() => watch.responses.length === 3);

    expect(proxy.seen.map(({ name, answer }) => `${name} -> ${answer ?? ''}`)).toEqual([
      'Watch all below hosts/ -> watching',
      'LeaseGrant -> taken',
      'Put hosts/{lease} -> taken',
      'Watch all below hosts/: put hosts/{lease} -> delivered',
      'LeaseKeepAlive {lease} -> renewed',
      'LeaseRevoke {lease} -> taken',
      'Watch all below hosts/: delete hosts/{lease} -> delivered',
    ]);
    expect(proxy.seen[1]).toMatchObject({ ttlMs: 60_000 });
  });

  it('records JSON gateway and v2 requests', async () => {
    proxy.begin();
    const post = (path: string, body: object): Promise<unknown> =>
      rawFetch(`${url}/v3/${path}`, { method: 'POST', body: JSON.stringify(body) });

    await post('kv/put', { key: 'YQ==', value: 'Yg==' });
    await post('kv/range', { key: 'YQ==' });
    const form = { 'Content-Type': 'application/x-www-form-urlencoded' };
    await rawFetch(`${url}/v2/keys/q/1?prevExist=false`, {
      method: 'PUT',
      headers: form,
      body: 'value=1',
    });
    await rawFetch(`${url}/v2/keys/q/1`, {
      method: 'PUT',
      headers: form,
      body: 'value=2&prevExist=false',
    });
    await rawFetch(`${url}/v2/keys/q/2`);
    const version = await rawFetch(`${url}/version`);

    expect(version.body).toBe((await rawFetch(`${store.url}/version`)).body);
    expect(summarize(proxy.seen)).toEqual([
      'Put a -> taken',
      'Get a -> found',
      'PUT /v2/keys/q/1 if it does not exist -> taken',
      'PUT /v2/keys/q/1 if it does not exist -> condition did not hold',
      'GET /v2/keys/q/2 -> no such key',
    ]);
  });

  it("returns the proxy's URL in member lists", async () => {
    proxy.begin();
    using client = new GrpcClient(url);

    const { members } = await client.call('memberList', {});
    const path = `${url}/v3/cluster/member/list`;
    const { body } = await rawFetch(path, { method: 'POST', body: '{}' });
    const v2 = await rawFetch(`${url}/v2/members`);
    const machines = await rawFetch(`${url}/v2/machines`);

    expect(members.map(({ clientUrls }) => clientUrls)).toEqual([[url]]);
    for (const text of [body, v2.body]) {
      expect(text).toContain(url);
      expect(text).not.toContain(store.url);
    }
    expect(machines.body).toBe(url);
  });
});

it('rejects a member URL that uses https', async () => {
  const opening = FaultProxy.open({ members: ['https://127.0.0.1:2379'], clock: systemClock });

  await expect(opening).rejects.toThrow(WitnessError);
  await expect(opening).rejects.toMatchObject({ code: 'E_WITNESS_MEMBER' });
});
