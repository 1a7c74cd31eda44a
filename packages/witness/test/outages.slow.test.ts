// Tests the two outage faults. The expected behavior of `no-leader` was measured on three members
// of etcd 3.5.30.
import { once } from 'node:events';
import { connect } from 'node:net';
import { Metadata } from '@grpc/grpc-js';
import { ManualClock, rawFetch } from '@corral/kit/testing';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { Witness, outageMs } from '../src/index.js';
import type { FailureKind } from '../src/index.js';
import { GrpcClient, until } from './support/client.js';
import { startOurs } from './support/store.js';
import type { TestStore } from './support/store.js';

const noLeader = { code: 14, details: 'etcdserver: no leader' };
const stopped = { code: 14, details: 'etcdserver: server stopped' };
const hasLeader = Metadata.fromHttp2Headers({ hasleader: 'true' });

let store: TestStore;
let direct: GrpcClient;
let clock: ManualClock;
let witness: Witness;
let url: string;

beforeAll(async () => {
  store = await startOurs();
  direct = new GrpcClient(store.url);
});
beforeEach(async () => {
  await direct.call('deleteRange', { key: '\0', rangeEnd: '\0' });
  clock = new ManualClock();
  witness = await Witness.open({ members: [store.url, store.url], clock });
  url = witness.urls[0]!;
});
afterEach(async () => {
  let isClosed = false;
  void witness.close().then(() => (isClosed = true));
  await vi.waitUntil(() => clock.advance(100).then(() => isClosed), {
    interval: 1,
    timeout: 30_000,
  });
});
afterAll(async () => {
  direct.close();
  await store.stop();
});

function begin(kind: FailureKind, name: string, count = 1): GrpcClient {
  witness.begin({ failure: { name, count, kind } });
  return new GrpcClient(url);
}

const noted = (count: number): Promise<void> => until(() => witness.seen.length === count);
const hit = (): readonly string[] =>
  witness.seen.flatMap(({ text, failure }) => (failure === undefined ? [] : text));
const errorOf = (call: Promise<unknown>): Promise<unknown> => call.catch((error: unknown) => error);
const post = (path: string, body: string, headers = {}): ReturnType<typeof rawFetch> =>
  rawFetch(`${url}/v3/${path}`, { method: 'POST', body, headers });

describe('no-leader', () => {
  it('does not count as injected if the request needs no leader', async () => {
    using client = begin('no-leader', 'Get a');

    await client.call('range', { key: 'a', serializable: true });

    expect(witness.seen[0]).not.toHaveProperty('failure');
  });

  it('delays a put, but serves requests that need no leader', async () => {
    using client = begin('no-leader', 'Put a');

    const put = client.call('put', { key: 'a' });
    await noted(1);
    await clock.advance(outageMs - 1);
    const local = await client.call('range', { key: 'a', serializable: true });
    await client.call('txn', { success: [{ requestRange: { key: 'a', serializable: true } }] });
    await client.call('memberList', {});
    const watch = client.open('watch');
    watch.send({ createRequest: { key: 'a' } });
    await until(() => watch.got.length === 1);
    await clock.advance(1);
    await put;
    await until(() => watch.got.length === 2);

    expect(local.count).toBe(0);
    expect(hit()).toEqual(['Put a']);
    expect(witness.seen[0]).toMatchObject({ failure: 'no-leader', answer: 'taken' });
  });

  it('fails the first linearizable read with "leader changed", and delays the next', async () => {
    using client = begin('no-leader', 'Get a');

    const first = errorOf(client.call('range', { key: 'a' }));
    const second = client.call('range', { key: 'b' });
    await noted(2);
    await direct.call('put', { key: 'b' });
    await clock.advance(outageMs);

    expect(await first).toMatchObject({ code: 14, details: 'etcdserver: leader changed' });
    expect((await second).count).toBe(1);
    expect(hit()).toEqual(['Get a', 'Get b']);
  });

  it('rejects new hasleader calls immediately, but keeps open streams', async () => {
    using client = begin('no-leader', 'Put a');
    const [old, fresh] = [client.open('watch', hasLeader), client.open('watch', hasLeader)];
    old.send({ createRequest: { key: 'b' } });
    await until(() => old.got.length === 1);

    const put = await errorOf(client.call('put', { key: 'a' }, hasLeader));
    const get = await errorOf(client.call('range', { key: 'a', serializable: true }, hasLeader));
    fresh.send({ createRequest: { key: 'a' } });
    const ended = await fresh.ended;
    old.send({ createRequest: { key: 'a' } });
    await until(() => old.got.length === 2);
    await clock.advance(outageMs);
    await client.call('put', { key: 'a' }, hasLeader);
    await until(() => old.got.length === 3);

    expect([put, get, ended]).toMatchObject([noLeader, noLeader, noLeader]);
  });

  it('delays and records each renewal on an open stream', async () => {
    using client = begin('no-leader', 'LeaseKeepAlive {lease}', 2);
    const { id } = await client.call('leaseGrant', { ttl: 60 });
    const renewals = client.open('leaseKeepAlive', hasLeader);
    renewals.send({ id });
    await until(() => renewals.got.length === 1);

    renewals.send({ id });
    await noted(3);
    renewals.send({ id });
    await client.call('status', {});
    const during = renewals.got.length;
    await clock.advance(outageMs);
    await until(() => renewals.got.length === 3);

    expect(during).toBe(1);
    expect(witness.seen.filter(({ answer }) => answer === 'renewed').length).toBe(3);
  });

  it('delays and rejects requests through the JSON gateway too', async () => {
    begin('no-leader', 'Get a').close();
    const headers = { 'Grpc-Metadata-Hasleader': 'true' };

    const get = post('kv/range', '{"key":"YQ=="}');
    await noted(1);
    const put = post('kv/put', '{"key":"YQ=="}');
    const refused = await post('kv/put', '{"key":"Yg=="}', headers);
    const watch = await post('watch', '{"create_request":{"key":"YQ=="}}', headers);
    await noted(4);
    await clock.advance(outageMs);

    const said = [await get, await put, refused, watch].map(({ status, body }) => [
      status,
      JSON.parse(body) as unknown,
    ]);
    expect(said).toMatchObject([
      [503, { code: 14, message: 'etcdserver: leader changed' }],
      [200, {}],
      [503, { code: 14, message: noLeader.details }],
      [503, { error: { code: 14, message: noLeader.details } }],
    ]);
  });

  it('delays v2 writes and quorum reads, and serves other reads', async () => {
    begin('no-leader', 'PUT /v2/keys/a').close();

    const put = rawFetch(`${url}/v2/keys/a?value=1`, { method: 'PUT' });
    await noted(1);
    const quorum = rawFetch(`${url}/v2/keys/?quorum=true`);
    const local = await rawFetch(`${url}/v2/keys/a`);
    await noted(3);
    await clock.advance(outageMs);

    expect([local.status, (await put).status, (await quorum).status]).toEqual([404, 201, 200]);
    expect(hit()).toEqual(['PUT /v2/keys/a', 'GET /v2/keys/']);
  });

  it('reports a read that fails with "leader changed" to failNext', async () => {
    witness.begin({ isNoted: false });
    using client = new GrpcClient(url);
    const { came } = witness.failNext('Get a', 'no-leader');

    const get = errorOf(client.call('range', { key: 'a' }));
    await errorOf(client.call('status', {}, hasLeader));
    await clock.advance(outageMs);

    expect(await came).toMatchObject({ text: 'Get a', failure: 'no-leader' });
    expect(await get).toMatchObject({ code: 14 });
  });
});

describe('unavailable', () => {
  it('closes all connections to all members, and refuses new ones for two seconds', async () => {
    using client = begin('unavailable', 'Put a');
    using other = new GrpcClient(witness.urls[1]!);
    const idle = connect(Number(new URL(url).port), '127.0.0.1').on('error', () => undefined);
    const closed = new Promise((resolve) => idle.resume().on('close', resolve));
    await once(idle, 'connect');
    const watch = other.open('watch');
    watch.send({ createRequest: { key: 'a' } });
    await until(() => watch.got.length === 1);

    const put = await errorOf(client.call('put', { key: 'a' }));
    await closed;
    await clock.advance(outageMs - 1);
    const during = await Promise.all(
      witness.urls.map((one) => errorOf(rawFetch(`${one}/version`))),
    );
    await clock.advance(1);
    await witness.ready();
    using next = new GrpcClient(url);

    expect([put, await watch.ended]).toMatchObject([stopped, stopped]);
    expect(during).toMatchObject([{ code: 'ECONNREFUSED' }, { code: 'ECONNREFUSED' }]);
    expect((await next.call('range', { key: 'a' })).count).toBe(0);
    expect(hit()).toEqual(['Put a']);
  });

  it('closes an HTTP/1.1 connection without a response', async () => {
    witness.begin({ isNoted: false });
    const { came } = witness.failNext('Put a', 'unavailable');

    await expect(post('kv/put', '{"key":"YQ=="}')).rejects.toMatchObject({ code: 'ECONNRESET' });
    await expect(post('kv/put', '{"key":"YQ=="}')).rejects.toThrow();

    expect(await came).toMatchObject({ failure: 'unavailable' });
    expect((await direct.call('range', { key: 'a' })).count).toBe(0);
  });
});
