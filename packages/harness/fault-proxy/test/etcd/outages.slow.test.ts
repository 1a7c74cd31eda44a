// The expected behavior of the `no-leader` fault was measured on three members of etcd 3.5.30.
import { once } from 'node:events';
import { connect } from 'node:net';
import { Metadata } from '@grpc/grpc-js';
import { systemErrorCode } from '@corral/kit';
import { ManualClock, rawFetch } from '@corral/kit/testing';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { FaultProxy, outageMs } from '../../src/index.js';
import type { RequestFaultKind } from '../../src/index.js';
import { GrpcClient, waitUntil } from '../support/grpc-client.js';
import { startCorralStore } from '../support/store.js';
import type { TestStore } from '../support/store.js';

const noLeader = { code: 14, details: 'etcdserver: no leader' };
const serverStopped = { code: 14, details: 'etcdserver: server stopped' };
const hasLeader = Metadata.fromHttp2Headers({ hasleader: 'true' });

let store: TestStore;
let directClient: GrpcClient;
let clock: ManualClock;
let proxy: FaultProxy;
let url: string;

beforeAll(async () => {
  store = await startCorralStore();
  directClient = new GrpcClient(store.url);
});
beforeEach(async () => {
  await directClient.call('deleteRange', { key: '\0', rangeEnd: '\0' });
  clock = new ManualClock();
  proxy = await FaultProxy.open({ members: [store.url, store.url], clock });
  url = proxy.urls[0]!;
});
afterEach(async () => {
  let isClosed = false;
  void proxy.close().then(() => (isClosed = true));
  await vi.waitUntil(() => clock.advance(100).then(() => isClosed), {
    interval: 1,
    timeout: 30_000,
  });
});
afterAll(async () => {
  directClient.close();
  await store.stop();
});

function startRun(kind: RequestFaultKind, name: string, count = 1): GrpcClient {
  proxy.begin({ failure: { name, count, kind } });
  return new GrpcClient(url);
}

const waitForRequests = (count: number): Promise<void> =>
  waitUntil(() => proxy.seen.length === count);
const getFaultedRequests = (): readonly string[] =>
  proxy.seen.flatMap(({ text, failure: fault }) => (fault === undefined ? [] : text));
const catchError = (call: Promise<unknown>): Promise<unknown> =>
  call.catch((error: unknown) => error);
const post = (path: string, body: string, headers = {}): ReturnType<typeof rawFetch> =>
  rawFetch(`${url}/v3/${path}`, { method: 'POST', body, headers });

describe('the `no-leader` fault', () => {
  it('does not count as injected if the request needs no leader', async () => {
    using client = startRun('no-leader', 'Get a');

    await client.call('range', { key: 'a', serializable: true });

    expect(proxy.seen[0]).not.toHaveProperty('failure');
  });

  it('delays a put, but serves requests that need no leader', async () => {
    using client = startRun('no-leader', 'Put a');

    const put = client.call('put', { key: 'a' });
    await waitForRequests(1);
    await clock.advance(outageMs - 1);
    const local = await client.call('range', { key: 'a', serializable: true });
    await client.call('txn', { success: [{ requestRange: { key: 'a', serializable: true } }] });
    await client.call('memberList', {});
    const watch = client.open('watch');
    watch.send({ createRequest: { key: 'a' } });
    await waitUntil(() => watch.responses.length === 1);
    await clock.advance(1);
    await put;
    await waitUntil(() => watch.responses.length === 2);

    expect(local.count).toBe(0);
    expect(getFaultedRequests()).toEqual(['Put a']);
    expect(proxy.seen[0]).toMatchObject({ failure: 'no-leader', answer: 'taken' });
  });

  it('fails the first linearizable read and delays the second', async () => {
    using client = startRun('no-leader', 'Get a');

    const first = catchError(client.call('range', { key: 'a' }));
    const second = client.call('range', { key: 'b' });
    await waitForRequests(2);
    await directClient.call('put', { key: 'b' });
    await clock.advance(outageMs);

    expect(await first).toMatchObject({ code: 14, details: 'etcdserver: leader changed' });
    expect((await second).count).toBe(1);
    expect(getFaultedRequests()).toEqual(['Get a', 'Get b']);
  });

  it('rejects new calls with `hasleader` metadata, but keeps existing streams open', async () => {
    using client = startRun('no-leader', 'Put a');
    const [openWatch, newWatch] = [
      client.open('watch', hasLeader),
      client.open('watch', hasLeader),
    ];
    openWatch.send({ createRequest: { key: 'b' } });
    await waitUntil(() => openWatch.responses.length === 1);

    const put = await catchError(client.call('put', { key: 'a' }, hasLeader));
    const get = await catchError(client.call('range', { key: 'a', serializable: true }, hasLeader));
    newWatch.send({ createRequest: { key: 'a' } });
    const newWatchStatus = await newWatch.ended;
    openWatch.send({ createRequest: { key: 'a' } });
    await waitUntil(() => openWatch.responses.length === 2);
    await clock.advance(outageMs);
    await client.call('put', { key: 'a' }, hasLeader);
    await waitUntil(() => openWatch.responses.length === 3);

    expect([put, get, newWatchStatus]).toMatchObject([noLeader, noLeader, noLeader]);
  });

  it('delays and records each lease renewal on an open stream', async () => {
    using client = startRun('no-leader', 'LeaseKeepAlive {lease}', 2);
    const { id } = await client.call('leaseGrant', { ttl: 60 });
    const renewals = client.open('leaseKeepAlive', hasLeader);
    renewals.send({ id });
    await waitUntil(() => renewals.responses.length === 1);

    renewals.send({ id });
    await waitForRequests(3);
    renewals.send({ id });
    await client.call('status', {});
    const countDuringOutage = renewals.responses.length;
    await clock.advance(outageMs);
    await waitUntil(() => renewals.responses.length === 3);

    expect(countDuringOutage).toBe(1);
    expect(proxy.seen.filter(({ answer }) => answer === 'renewed').length).toBe(3);
  });

  it('delays and rejects requests through the JSON gateway too', async () => {
    startRun('no-leader', 'Get a').close();
    const headers = { 'Grpc-Metadata-Hasleader': 'true' };

    const get = post('kv/range', '{"key":"YQ=="}');
    await waitForRequests(1);
    const put = post('kv/put', '{"key":"YQ=="}');
    const refused = await post('kv/put', '{"key":"Yg=="}', headers);
    const watch = await post('watch', '{"create_request":{"key":"YQ=="}}', headers);
    await waitForRequests(4);
    await clock.advance(outageMs);

    const responses = [await get, await put, refused, watch].map(({ status, body }) => [
      status,
      JSON.parse(body) as unknown,
    ]);
    expect(responses).toMatchObject([
      [503, { code: 14, message: 'etcdserver: leader changed' }],
      [200, {}],
      [503, { code: 14, message: noLeader.details }],
      [503, { error: { code: 14, message: noLeader.details } }],
    ]);
  });

  it('delays v2 writes and quorum reads, and serves other reads', async () => {
    startRun('no-leader', 'PUT /v2/keys/a').close();

    const put = rawFetch(`${url}/v2/keys/a?value=1`, { method: 'PUT' });
    await waitForRequests(1);
    const quorum = rawFetch(`${url}/v2/keys/?quorum=true`);
    const local = await rawFetch(`${url}/v2/keys/a`);
    await waitForRequests(3);
    await clock.advance(outageMs);

    expect([local.status, (await put).status, (await quorum).status]).toEqual([404, 201, 200]);
    expect(getFaultedRequests()).toEqual(['PUT /v2/keys/a', 'GET /v2/keys/']);
  });

  it('resolves the promise from `failNext` for a read that fails with "leader changed"', async () => {
    proxy.begin({ isNoted: false });
    using client = new GrpcClient(url);
    const { came: triggered } = proxy.failNext('Get a', 'no-leader');

    const get = catchError(client.call('range', { key: 'a' }));
    await catchError(client.call('status', {}, hasLeader));
    await clock.advance(outageMs);

    expect(await triggered).toMatchObject({ text: 'Get a', failure: 'no-leader' });
    expect(await get).toMatchObject({ code: 14 });
  });
});

describe('the `unavailable` fault', () => {
  it('closes all connections and refuses new ones for two seconds', async () => {
    using client = startRun('unavailable', 'Put a');
    using other = new GrpcClient(proxy.urls[1]!);
    const idleSocket = connect(Number(new URL(url).port), '127.0.0.1').on('error', () => undefined);
    const closed = new Promise((resolve) => idleSocket.resume().on('close', resolve));
    await once(idleSocket, 'connect');
    const watch = other.open('watch');
    watch.send({ createRequest: { key: 'a' } });
    await waitUntil(() => watch.responses.length === 1);

    const put = await catchError(client.call('put', { key: 'a' }));
    await closed;
    await clock.advance(outageMs - 1);
    const errorsDuringOutage = await Promise.all(
      proxy.urls.map((proxyUrl) => catchError(rawFetch(`${proxyUrl}/version`))),
    );
    await clock.advance(1);
    await proxy.ready();
    using newClient = new GrpcClient(url);

    expect([put, await watch.ended]).toMatchObject([serverStopped, serverStopped]);
    expect(errorsDuringOutage).toMatchObject([{ code: 'ECONNREFUSED' }, { code: 'ECONNREFUSED' }]);
    expect((await newClient.call('range', { key: 'a' })).count).toBe(0);
    expect(getFaultedRequests()).toEqual(['Put a']);
  });

  it('closes an HTTP/1.1 connection without a response', async () => {
    proxy.begin({ isNoted: false });
    const { came: triggered } = proxy.failNext('Put a', 'unavailable');

    await expect(post('kv/put', '{"key":"YQ=="}')).rejects.toMatchObject({ code: 'ECONNRESET' });
    await expect(post('kv/put', '{"key":"YQ=="}')).rejects.toThrow();

    expect(await triggered).toMatchObject({ failure: 'unavailable' });
    expect((await directClient.call('range', { key: 'a' })).count).toBe(0);
  });
});

it('refuses connections for two seconds after the first attempt on a `late-start` fault', async () => {
  const tryRequest = (): Promise<unknown> =>
    rawFetch(`${url}/version`).then(() => 'served', systemErrorCode);
  proxy.begin({ failure: { name: '', count: 1, kind: 'late-start' } });
  await clock.advance(5_000);
  expect(proxy.outage).toBeUndefined();

  expect(await tryRequest()).toBe('ECONNRESET');
  await clock.advance(1_999);
  expect(await tryRequest()).toBe('ECONNREFUSED');
  await clock.advance(1);

  await expect.poll(tryRequest).toBe('served');
  expect(proxy.outage?.from).toBe(5_000);
});
