// Tests the etcd-specific fields of recorded requests, for gRPC, the JSON gateway and the v2 API.
import { request as httpRequest } from 'node:http';
import type { ClientRequest } from 'node:http';
import { systemClock } from '@corral/kit';
import { rawFetch } from '@corral/kit/testing';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { FaultProxy, digestValue, singleKeyRange } from '../../src/index.js';
import type { EtcdRequestRecord, RequestFaultKind } from '../../src/index.js';
import { GrpcClient, waitUntil } from '../support/grpc-client.js';
import { stores } from '../support/store.js';
import type { TestStore } from '../support/store.js';

const anyTime: unknown = expect.any(Number);
const digest = (value: string): string => digestValue(Buffer.from(value));

const sendV2 = async (url: string, method: string, path: string, body = ''): Promise<number> => {
  const headers = { 'Content-Type': 'application/x-www-form-urlencoded' };
  const response = await rawFetch(`${url}/v2/keys/${path}`, { method, headers, body });
  return (
    (JSON.parse(response.body) as { node?: { modifiedIndex: number } }).node?.modifiedIndex ?? 0
  );
};

async function putV3(url: string, key: string): Promise<number> {
  const body = JSON.stringify({ key: btoa(key), value: btoa('x') });
  const response = await rawFetch(`${url}/v3/kv/put`, { method: 'POST', body });
  return Number((JSON.parse(response.body) as { header: { revision: string } }).header.revision);
}

function openHttp(url: string, body?: object): () => void {
  const method = body === undefined ? 'GET' : 'POST';
  const request: ClientRequest = httpRequest(url, { method, agent: false }, (response) => {
    response.on('error', () => undefined).resume();
  });
  request.on('error', () => undefined).end(body && JSON.stringify(body));
  onTestFinished(() => void request.destroy());
  return () => void request.destroy();
}

/** Each API watches and writes the key `w`. `watch` returns a function that closes the connection. */
const apis = [
  {
    api: 'gRPC',
    key: 'w',
    watchName: 'Watch w',
    eventName: 'Watch w: put w',
    put: (url: string) => putV3(url, 'w'),
    watch: (url: string, startRevision = 0): (() => void) => {
      const client = new GrpcClient(url);
      const call = client.open('watch');
      call.send({ createRequest: { key: 'w', startRevision } });
      onTestFinished(() => client.close());
      return () => call.stream.cancel();
    },
  },
  {
    api: 'the JSON gateway',
    key: 'w',
    watchName: 'Watch w',
    eventName: 'Watch w: put w',
    put: (url: string) => putV3(url, 'w'),
    watch: (url: string, startRevision = 0) =>
      openHttp(`${url}/v3/watch`, {
        create_request: { key: btoa('w'), start_revision: startRevision },
      }),
  },
  {
    api: 'the v2 API',
    key: '/v2/keys/w',
    watchName: 'Watch /v2/keys/w',
    eventName: 'Watch /v2/keys/w: set w',
    put: (url: string) => sendV2(url, 'PUT', 'w', 'value=x'),
    watch: (url: string, waitIndex = 0) =>
      openHttp(`${url}/v2/keys/w?wait=true&waitIndex=${waitIndex}`),
  },
];

async function waitForRecord(
  proxy: FaultProxy,
  index: number,
  field: keyof EtcdRequestRecord,
): Promise<EtcdRequestRecord> {
  const getRecord = (): EtcdRequestRecord | undefined => proxy.seen[index];
  await waitUntil(() => getRecord()?.[field] !== undefined);
  return getRecord()!;
}

describe.each(stores)('the details of requests to %s', (_, start) => {
  let store: TestStore;
  let proxy: FaultProxy;
  let url: string;
  const getRecords = (): readonly EtcdRequestRecord[] => proxy.seen;
  const beginWithFault = (name: string, kind: RequestFaultKind): void =>
    proxy.begin({ failure: { name, count: 1, kind } });
  beforeAll(async () => {
    store = await start();
    const killLeader = (): Promise<void> => Promise.resolve();
    proxy = await FaultProxy.open({ members: [store.url], clock: systemClock, killLeader });
    url = proxy.urls[0]!;
  });
  afterAll(async () => {
    await proxy.close();
    await store.stop();
  });

  it('records the lease of each lease request, and the writes of a transaction', async () => {
    proxy.begin();
    using client = new GrpcClient(url);

    const { id } = await client.call('leaseGrant', { ttl: 60 });
    await client.call('put', { key: 'old' });
    const { header } = await client.call('txn', {
      success: [
        { requestPut: { key: 'new', value: '\u00c3\u00a4', lease: id } },
        { requestDeleteRange: { key: 'old' } },
        { requestDeleteRange: { key: 'missing' } },
      ],
    });
    await client.call('put', { key: 'new', ignoreValue: true, ignoreLease: true });
    const renewals = client.open('leaseKeepAlive');
    renewals.send({ id });
    await waitUntil(() => renewals.responses.length === 1);
    await client.call('leaseTimeToLive', { id });
    await client.call('leaseRevoke', { id });
    await client.call('leaseRevoke', { id }).catch(String);

    const records = JSON.parse(JSON.stringify(proxy.seen)) as EtcdRequestRecord[];
    const lease = id.toString(16);
    const none = undefined;
    expect(records.map((record) => record.lease)).toEqual([
      lease,
      none,
      none,
      none,
      lease,
      lease,
      lease,
      lease,
    ]);
    expect(records.filter(({ at, respondedAt = -1 }) => respondedAt < at)).toEqual([]);
    expect(records[2]?.revision).toBe(header?.revision);
    expect(records[2]?.writes).toEqual([
      { keys: singleKeyRange('new'), isDelete: false, lease, digest: digest('ä') },
      { keys: singleKeyRange('old'), isDelete: true },
    ]);
    expect(records[3]?.writes).toEqual([
      { keys: singleKeyRange('new'), isDelete: false, keepsLease: true },
    ]);
  });

  it('records the key that a v2 POST created, and the keys below a deleted directory', async () => {
    proxy.begin();

    const created = await sendV2(url, 'POST', 'queue', 'value=%C3%A4');
    await sendV2(url, 'GET', 'queue');
    await sendV2(url, 'PUT', 'queue/x?prevExist=true', 'value=1');
    const deleted = await sendV2(url, 'DELETE', 'queue?recursive=true');

    const key = `/v2/keys/queue/${String(created).padStart(20, '0')}`;
    const keysBelow = { from: '/v2/keys/queue/', to: '/v2/keys/queue0' };
    expect(getRecords().map(({ revision, writes }) => [revision, writes])).toEqual([
      [created, [{ keys: singleKeyRange(key), isDelete: false, digest: digest('ä') }]],
      [created, undefined],
      [created, undefined],
      [
        deleted,
        [
          { keys: singleKeyRange('/v2/keys/queue'), isDelete: true },
          { keys: keysBelow, isDelete: true },
        ],
      ],
    ]);
  });

  it('records a gRPC write whose response is dropped', async () => {
    beginWithFault('Put lost', 'answer-lost');
    using client = new GrpcClient(url);

    await expect(client.call('put', { key: 'lost', value: 'x' })).rejects.toThrow('server stopped');

    const { kvs } = await client.call('range', { key: 'lost' });
    expect(proxy.seen[0]).toMatchObject({
      respondedAt: anyTime,
      revision: kvs[0]?.modRevision,
      writes: [{ digest: digest('x') }],
    });
  });

  it.each([
    ['Put w', apis[1]!],
    ['PUT /v2/keys/w', apis[2]!],
  ])('records `%s` over HTTP/1.1 if its response is dropped', async (name, { key, put }) => {
    beginWithFault(name, 'answer-lost');

    await put(url).catch(String);

    expect(proxy.seen[0]).toMatchObject({
      failure: 'answer-lost',
      respondedAt: anyTime,
      revision: (await put(store.url)) - 1,
      writes: [{ keys: singleKeyRange(key), isDelete: false, digest: digest('x') }],
    });
  });

  it('ends only the canceled watch of a stream, and interrupts one that starts too early', async () => {
    using client = new GrpcClient(url);
    await putV3(store.url, 'a');
    const revision = await putV3(store.url, 'a');
    await rawFetch(`${store.url}/v3/kv/compaction`, {
      method: 'POST',
      body: JSON.stringify({ revision }),
    });
    proxy.begin();
    const call = client.open('watch');

    call.send({ createRequest: { key: 'a' } });
    call.send({ createRequest: { key: 'b' } });
    await waitUntil(() => call.responses.length === 2);
    call.send({ cancelRequest: { watchId: call.responses[0]!.watchId } });
    call.send({ createRequest: { key: 'a', startRevision: 1 } });
    await waitForRecord(proxy, 2, 'endedAt');

    expect(
      getRecords().map(({ watch, endedAt, isInterrupted }) => [watch, endedAt, isInterrupted]),
    ).toEqual([
      [1, anyTime, undefined],
      [2, undefined, undefined],
      [3, anyTime, true],
    ]);
  });

  it('ends a v2 long poll with its event', async () => {
    proxy.begin();

    await sendV2(url, 'GET', `poll?wait=true&waitIndex=${await sendV2(store.url, 'PUT', 'poll')}`);

    expect(await waitForRecord(proxy, 0, 'endedAt')).not.toHaveProperty('isInterrupted');
  });

  it('interrupts a v2 watch that the server rejects', async () => {
    proxy.begin();

    await sendV2(url, 'GET', 'poll?wait=true&waitIndex=x');

    expect(proxy.seen[0]).toMatchObject({ endedAt: anyTime, isInterrupted: true });
  });

  describe.each(apis)('through $api', ({ api, key, watchName, eventName, put, watch }) => {
    it('links an event to its watch', async () => {
      const revision = await put(store.url);
      proxy.begin();

      watch(url, revision);

      expect(await waitForRecord(proxy, 1, 'answer')).toMatchObject({
        watch: 1,
        revision,
        eventKey: singleKeyRange(key),
      });
      expect(proxy.seen[0]).toMatchObject({
        watch: 1,
        startRevision: revision,
        respondedAt: anyTime,
      });
    });

    it('does not count a watch that its client closes as interrupted', async () => {
      proxy.begin();
      const close = watch(url);
      const record = await waitForRecord(proxy, 0, 'answer');
      expect([record.startRevision, record.endedAt]).toEqual([undefined, undefined]);

      close();

      expect(await waitForRecord(proxy, 0, 'endedAt')).not.toHaveProperty('isInterrupted');
    });

    const eventFaults: RequestFaultKind[] = ['watch-ended', 'leader-killed', 'unavailable'];
    if (api !== 'the v2 API') eventFaults.push('watch-compacted');
    it.each(eventFaults)(
      'records the event that `%s` drops, and interrupts its watch',
      async (kind) => {
        const revision = await put(store.url);
        beginWithFault(eventName, kind);

        watch(url, revision);

        expect(await waitForRecord(proxy, 0, 'endedAt')).toMatchObject({ isInterrupted: true });
        expect(proxy.seen[1]).toMatchObject({
          answer: undefined,
          watch: 1,
          revision,
          eventKey: singleKeyRange(key),
        });
        // The compaction must not overlap with the next test.
        if (kind === 'watch-compacted') await waitForCompaction(store.url, revision);
        await proxy.end();
      },
    );

    it.each(['refused', 'answer-lost', 'unavailable'] as const)(
      'interrupts a watch whose request gets `%s`',
      async (kind) => {
        beginWithFault(watchName, kind);

        watch(url);

        expect(await waitForRecord(proxy, 0, 'endedAt')).toMatchObject({ isInterrupted: true });
        await proxy.end();
      },
    );
  });

  it('interrupts the watches of a member that stops', async () => {
    const ownStore = await start();
    await using ownProxy = await FaultProxy.open({ members: [ownStore.url], clock: systemClock });
    for (const { watch } of apis) watch(ownProxy.urls[0]!);
    for (const index of apis.keys()) await waitForRecord(ownProxy, index, 'answer');

    await ownStore.stop();

    for (const index of apis.keys()) {
      expect(await waitForRecord(ownProxy, index, 'endedAt')).toMatchObject({
        isInterrupted: true,
      });
    }
  });
});

async function waitForCompaction(url: string, revision: number): Promise<void> {
  const options = { method: 'POST', body: JSON.stringify({ key: btoa('w'), revision }) };
  while ((await rawFetch(`${url}/v3/kv/range`, options)).status === 200) await systemClock.sleep(2);
}
