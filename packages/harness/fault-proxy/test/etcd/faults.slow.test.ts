// Tests faults from the application's point of view. Outages and kills have their own test files.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:http2';
import { promisify } from 'node:util';
import { rpcs } from '@corral/v3-protocol';
import { frameMessage } from '@corral/grpc/messages';
import { systemClock } from '@corral/kit';
import { rawFetch } from '@corral/kit/testing';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { FaultProxy } from '../../src/index.js';
import type { EtcdRequestRecord, RequestFaultKind } from '../../src/index.js';
import { GrpcClient, waitUntil } from '../support/grpc-client.js';
import { stores } from '../support/store.js';
import type { TestStore } from '../support/store.js';

const serverStopped = 'etcdserver: server stopped';

describe.each(stores)('the fault proxy in front of %s', (_, start) => {
  let store: TestStore;
  let proxy: FaultProxy;
  let url: string;
  let directClient: GrpcClient;
  beforeAll(async () => {
    store = await start();
    proxy = await FaultProxy.open({ members: [store.url], clock: systemClock });
    url = proxy.urls[0]!;
    directClient = new GrpcClient(store.url);
  });
  beforeEach(() => directClient.call('deleteRange', { key: '\0', rangeEnd: '\0' }));
  afterAll(async () => {
    directClient.close();
    await proxy.close();
    await store.stop();
  });

  const startRun = (kind: RequestFaultKind, name: string, count = 1): GrpcClient => {
    proxy.begin({ failure: { name, count, kind } });
    return new GrpcClient(url);
  };
  const readValue = async (key: string): Promise<string | undefined> =>
    (await directClient.call('range', { key })).kvs[0]?.value;

  it('applies the request but fails the call on an `answer-lost` fault', async () => {
    using client = startRun('answer-lost', 'Put a', 2);

    await client.call('put', { key: 'a', value: '1' });
    const other = client.call('range', { key: 'a' });
    const lostError = await client
      .call('put', { key: 'a', value: '2' })
      .catch((error: unknown) => error);
    await other;
    await client.call('put', { key: 'a', value: '3' });

    expect(lostError).toMatchObject({ code: 14, details: serverStopped });
    expect(await readValue('a')).toBe('3');
    expect(proxy.seen.filter(({ failure: fault }) => fault !== undefined)).toMatchObject([
      { text: 'Put a', count: 2, answer: 'taken', failure: 'answer-lost' },
    ]);
  });

  it('also fails the retry on an `answer-lost` fault with `times: 2`', async () => {
    proxy.begin({ failure: { name: 'Put a', count: 1, kind: 'answer-lost', times: 2 } });
    using client = new GrpcClient(url);

    const put = (): Promise<unknown> => client.call('put', { key: 'a' }).catch(() => 'lost');
    const results = [await put(), await put(), await put()];

    expect(results).toEqual(['lost', 'lost', expect.anything()]);
    expect(results[2]).not.toBe('lost');
  });

  it.each(['answer-lost', 'refused'] as const)(
    'delivers the error of the `%s` fault to a client that has shrunk its HPACK table',
    async (kind) => {
      proxy.begin({ failure: { name: 'Put a', count: 1, kind } });
      const session = connect(url, { settings: { headerTableSize: 0 } });
      const sessionError = once(session, 'error').then(([error]) => error as unknown);
      await once(session, 'localSettings');
      const put = async (): Promise<unknown> => {
        const headers = {
          ':method': 'POST',
          ':path': rpcs.put.path,
          'content-type': 'application/grpc',
          te: 'trailers',
        };
        const stream = session
          .request(headers)
          .end(frameMessage(rpcs.put.request.encode({ key: 'a' })));
        const responseFields: Record<string, unknown> = {};
        for (const event of ['response', 'trailers'])
          stream.on(event, (fields: object) => Object.assign(responseFields, fields));
        await once(stream.resume(), 'close');
        return responseFields['grpc-status'];
      };

      const codes = [
        await Promise.race([put(), sessionError]),
        await Promise.race([put(), sessionError]),
      ];

      session.close();
      expect(codes).toEqual(['14', '0']);
    },
  );

  it('fails the call without applying the request on a `refused` fault', async () => {
    using client = startRun('refused', 'Put a');

    const refused = client.call('put', { key: 'a', value: '1' });

    await expect(refused).rejects.toMatchObject({ code: 14, details: serverStopped });
    expect(await readValue('a')).toBeUndefined();
    await client.call('put', { key: 'a', value: '2' });
    expect(proxy.seen.map(({ answer }) => answer)).toEqual([undefined, 'taken']);
  });

  it('delays a write until another client writes the same key on an `overtaken` fault', async () => {
    proxy.begin({ failure: { name: 'Put a', count: 1, kind: 'overtaken', withinMs: 60_000 } });
    using client = new GrpcClient(url);
    using other = new GrpcClient(url);

    const first = client.call('put', { key: 'a', value: 'first' });
    await waitUntil(() => proxy.seen.length > 0);
    // Neither of these requests changes key `a`.
    await other.call('put', { key: 'b', value: '1' });
    await other.call('deleteRange', { key: 'a' });
    const valueWhileHeld = await readValue('a');
    await other.call('put', { key: 'a', value: 'second' });
    await first;

    expect(valueWhileHeld).toBeUndefined();
    expect(await readValue('a')).toBe('first');
    expect(proxy.seen[0]).toMatchObject({ answer: 'taken', failure: 'overtaken' });
  });

  it("delays a write until another client reads its key on an `overtaken` fault with `until: 'read'`", async () => {
    const fault = { name: 'Put a', count: 1, kind: 'overtaken', withinMs: 60_000 } as const;
    proxy.begin({ failure: { ...fault, until: 'read' } });
    using client = new GrpcClient(url);
    using other = new GrpcClient(url);

    const put = client.call('put', { key: 'a', value: 'first' });
    await waitUntil(() => proxy.seen.length > 0);
    await client.call('range', { key: 'a' });
    await other.call('range', { key: 'b' });
    const { count } = await other.call('range', { key: 'a' });
    await put;

    expect(count).toBe(0);
    expect(proxy.seen[0]).toMatchObject({ answer: 'taken', failure: 'overtaken' });
    expect(proxy.seen.map(({ connection }: EtcdRequestRecord) => connection)).toEqual([1, 1, 2, 2]);
  });

  it('releases a v2 write delayed by an `overtaken` fault when a read of its key returns 404', async () => {
    const fault = {
      name: 'PUT /v2/keys/r',
      count: 1,
      kind: 'overtaken',
      withinMs: 60_000,
    } as const;
    proxy.begin({ failure: { ...fault, until: 'read' } });

    const put = rawFetch(`${url}/v2/keys/r?value=1`, { method: 'PUT' });
    await waitUntil(() => proxy.seen.length > 0);
    const get = await rawFetch(`${url}/v2/keys/r`);

    expect([get.status, (await put).status]).toEqual([404, 201]);
    expect(proxy.seen[0]?.failure).toBe('overtaken');
  });

  it('does not mistake the retry of an abandoned request for a competing write', async () => {
    proxy.begin({ failure: { name: 'Put a', count: 1, kind: 'overtaken' } });
    const body = JSON.stringify({ key: 'YQ==', value: 'MQ==' });
    const controller = new AbortController();
    const { signal } = controller;
    const first = fetch(`${url}/v3/kv/put`, { method: 'POST', body, signal });
    void waitUntil(() => proxy.seen.length > 0).then(() => controller.abort());
    await expect(first).rejects.toThrow();

    await fetch(`${url}/v3/kv/put`, { method: 'POST', body });

    expect(proxy.seen.map(({ failure: fault }) => fault)).toEqual([undefined, undefined]);
  });

  it('injects the faults of `failNext` even when recording is disabled', async () => {
    proxy.begin({ isNoted: false });
    using client = new GrpcClient(url);
    const [first, second] = [
      proxy.failNext('Put jobs/*', 'refused', 2),
      proxy.failNext('Put jobs/*', 'answer-lost'),
    ];

    const lostError = await client.call('put', { key: 'jobs/1' }).catch((error: unknown) => error);
    const refused = await client.call('put', { key: 'jobs/2' }).catch((error: unknown) => error);
    await client.call('put', { key: 'jobs/3' });

    expect(lostError).toMatchObject({ code: 14 });
    expect(refused).toMatchObject({ code: 14 });
    expect(await second.came).toMatchObject({ text: 'Put jobs/1', failure: 'answer-lost' });
    expect(await first.came).toMatchObject({ text: 'Put jobs/2', failure: 'refused' });
    expect(await readValue('jobs/2')).toBeUndefined();
    expect(proxy.seen).toEqual([]);
  });

  it('reports a problem if no competing request arrives during an `overtaken` fault', async () => {
    const fault = { name: 'Put a', count: 1, kind: 'overtaken', withinMs: 20 } as const;
    proxy.begin({ failure: fault });
    using client = new GrpcClient(url);

    await client.call('put', { key: 'a', value: '1' });

    const [recorded] = proxy.seen;
    expect(recorded).toMatchObject({
      answer: 'taken',
      problem: 'no other request wrote these keys while this one was delayed',
    });
    expect(recorded?.failure).toBeUndefined();
  });

  it('revokes leases just before the request is applied on a `lease-expired` fault', async () => {
    using client = startRun('lease-expired', 'Get lock');
    const { id } = await client.call('leaseGrant', { ttl: 60 });
    await client.call('put', { key: 'lock', lease: id });

    const { count } = await client.call('range', { key: 'lock' });

    expect(count).toBe(0);
    expect(proxy.seen.at(-1)).toMatchObject({ answer: 'no such key', failure: 'lease-expired' });
  });

  it('skips a `lease-expired` fault if the leases have already expired', async () => {
    using client = startRun('lease-expired', 'Get lock');
    const { id } = await client.call('leaseGrant', { ttl: 60 });
    await directClient.call('leaseRevoke', { id });

    await client.call('range', { key: 'lock' });

    expect(proxy.seen.at(-1)?.problem).toBe("the application's leases had already expired");
    expect(proxy.seen.at(-1)).not.toHaveProperty('failure');
  });

  const getWritesAfterLeaseLoss = (): readonly string[] =>
    proxy.seen.flatMap((record: EtcdRequestRecord) =>
      record.isAfterLeaseLoss === true ? record.text : [],
    );

  it('flags puts by a client that lost its lock, until it reacquires one', async () => {
    using holder = startRun('lease-expired', 'Put held');
    using bystander = new GrpcClient(url);
    const acquire = async (client: GrpcClient, key: string): Promise<unknown> => {
      const { id: lease } = await client.call('leaseGrant', { ttl: 60 });
      return client.call('txn', { success: [{ requestPut: { key, lease } }] });
    };
    await acquire(holder, 'lock');
    await holder.call('put', { key: 'before' });
    await acquire(bystander, 'released');
    await bystander.call('deleteRange', { key: 'released' });

    await holder.call('put', { key: 'held' });
    await bystander.call('put', { key: 'other' });
    await acquire(bystander, 'lock');
    await holder.call('deleteRange', { key: 'before' });
    const compare = [{ key: 'lock', target: 1, createRevision: 1 }];
    await holder.call('txn', { compare, success: [{ requestPut: { key: 'fenced' } }] });
    await holder.call('leaseGrant', { ttl: 60 });
    await holder.call('txn', { success: [{ requestPut: { key: 'later' } }] });
    await acquire(holder, 'lock');
    await holder.call('put', { key: 'again' });

    expect(getWritesAfterLeaseLoss()).toEqual(['Put held', 'Txn: put later']);
  });

  it.each([
    ['lock', ['Put a']],
    ['unlock', []],
  ])(
    'after the Lock service call `%s`, flags %j as written after lease loss',
    async (lastCall, expected) => {
      using client = startRun('lease-expired', 'Put a');
      const { id: lease } = await client.call('leaseGrant', { ttl: 60 });
      const { key } = await client.call('lock', { name: 'lock', lease });
      if (lastCall === 'unlock') await client.call('unlock', { key });

      await client.call('put', { key: 'a' });

      expect(getWritesAfterLeaseLoss()).toEqual(expected);
    },
  );

  it('flags a put after lease loss even if the same process sends it on another HTTP/1.1 connection', async () => {
    startRun('lease-expired', 'Put b').close();
    const post = (path: string, body: string): Promise<unknown> =>
      rawFetch(`${url}/v3/${path}`, { method: 'POST', body });
    await post('lease/grant', '{"ID":41,"TTL":60}');
    await post('kv/put', '{"key":"YQ==","lease":41}');
    openHttpWatch(`${url}/v3/watch`, 'POST', '{"create_request":{"key":"eg=="}}');
    await waitUntil(() => proxy.seen.at(-1)?.answer === 'watching');

    await post('kv/put', '{"key":"Yg=="}');
    await promisify(execFile)('curl', ['-sf', `${url}/v3/kv/put`, '-d', '{"key":"Yw=="}']);

    expect(getWritesAfterLeaseLoss()).toEqual(['Put b']);
  });

  it('closes the watch stream without affecting other calls on a `watch-ended` fault', async () => {
    using client = startRun('watch-ended', 'Watch all below w/: put w/a', 2);
    const watch = client.open('watch');
    watch.send({ createRequest: { key: 'w/', rangeEnd: 'w0' } });
    await waitUntil(() => watch.responses.length === 1);

    await client.call('put', { key: 'w/a', value: '1' });
    await waitUntil(() => watch.responses.length === 2);
    await client.call('put', { key: 'w/a', value: '2' });

    expect(await watch.ended).toMatchObject({ code: 14 });
    expect(watch.responses.length).toBe(2);
    expect((await client.call('range', { key: 'w/a' })).kvs[0]?.value).toBe('2');
  });

  it('records no event of a response as delivered if a fault hits a later one', async () => {
    using client = startRun('watch-ended', 'Watch all below w/: put w/b');
    const watch = client.open('watch');
    watch.send({ createRequest: { key: 'w/', rangeEnd: 'w0' } });
    await waitUntil(() => watch.responses.length === 1);

    // The events of one transaction arrive in one response.
    await client.call('txn', {
      success: [{ requestPut: { key: 'w/a' } }, { requestPut: { key: 'w/b' } }],
    });
    await watch.ended;

    const events = proxy.seen.filter(({ sort }) => sort === 'event');
    expect(watch.responses.length).toBe(1);
    expect(events.map(({ answer }) => answer)).toEqual([undefined, undefined]);
  });

  it('closes the watch and compacts past the undelivered event on a `watch-compacted` fault', async () => {
    using client = startRun('watch-compacted', 'Watch c: put c');
    const watch = client.open('watch');
    watch.send({ createRequest: { key: 'c' } });
    await waitUntil(() => watch.responses.length === 1);

    const { header } = await client.call('put', { key: 'c' });
    const { code } = await watch.ended;
    const resumedWatch = client.open('watch');
    resumedWatch.send({ createRequest: { key: 'c', startRevision: header!.revision } });
    await waitUntil(() => resumedWatch.responses.at(-1)?.canceled === true);
    resumedWatch.stream.cancel();

    expect(code).toBe(14);
    expect(resumedWatch.responses.at(-1)?.compactRevision).toBeGreaterThan(header!.revision);
    expect(proxy.seen.every(({ problem }) => problem === undefined)).toBe(true);
  });

  it('closes the keep-alive stream on a `renewal-lost` fault', async () => {
    using client = startRun('renewal-lost', 'LeaseKeepAlive {lease}', 2);
    const { id } = await client.call('leaseGrant', { ttl: 60 });
    const renewals = client.open('leaseKeepAlive');

    renewals.send({ id });
    await waitUntil(() => renewals.responses.length === 1);
    renewals.send({ id });

    expect(await renewals.ended).toMatchObject({ code: 14 });
    expect(renewals.responses.length).toBe(1);
  });

  it('restores the flow-control window after dropping large messages', async () => {
    const value = 'x'.repeat(100_000);
    const keys = Array.from({ length: 20 }, (_, index) => `large/${index}`);
    const largeRange = { key: 'large/', rangeEnd: 'large0' };
    for (const key of keys) await directClient.call('put', { key, value });

    using reader = startRun('answer-lost', 'Get all below large/');
    await expect(reader.call('range', largeRange)).rejects.toMatchObject({ code: 14 });
    const { kvs } = await reader.call('range', largeRange);
    proxy.begin({ failure: { name: 'Put large/0', count: 1, kind: 'refused', times: 20 } });
    using writer = new GrpcClient(url);
    const put = (): Promise<unknown> => writer.call('put', { key: 'large/0', value });
    const refused = await Promise.allSettled(keys.map(put));
    await put();

    expect(refused.filter(({ status }) => status === 'rejected').length).toBe(20);
    expect(kvs.length).toBe(20);
  });

  it('closes an HTTP/1.1 connection on an `answer-lost` or `refused` fault', async () => {
    const put = (value: string): Promise<unknown> => {
      const body = JSON.stringify({ key: 'YQ==', value });
      return rawFetch(`${url}/v3/kv/put`, { method: 'POST', body }).catch(
        (error: unknown) => error,
      );
    };

    startRun('answer-lost', 'Put a').close();
    expect(await put('MQ==')).toMatchObject({ code: 'ECONNRESET' });
    expect(await readValue('a')).toBe('1');
    startRun('refused', 'Put a').close();
    expect(await put('Mg==')).toMatchObject({ code: 'ECONNRESET' });
    expect(await readValue('a')).toBe('1');
  });

  it('closes an HTTP/1.1 connection instead of delivering the event on a `watch-ended` fault', async () => {
    startRun('watch-ended', 'Watch a: put a').close();
    const create = JSON.stringify({ create_request: { key: 'YQ==' } });
    const gateway = openHttpWatch(`${url}/v3/watch`, 'POST', create);
    await waitUntil(() => gateway.text.includes('created'));
    await directClient.call('put', { key: 'a', value: 'lost' });
    await gateway.closed;
    startRun('watch-ended', 'Watch /v2/keys/b: set b').close();
    const v2 = openHttpWatch(`${url}/v2/keys/b?wait=true`, 'GET');
    await waitUntil(() => proxy.seen[0]?.answer === 'watching');
    await rawFetch(`${store.url}/v2/keys/b?value=lost`, { method: 'PUT' });
    await v2.closed;

    expect(gateway.text).not.toContain('put');
    expect(gateway.text.trim().split('\n').length).toBe(1);
    expect(v2.text).toBe('');
  });
});

type HttpWatch = { text: string; readonly closed: Promise<unknown> };

/** Opens a watch, and collects its response body until the connection closes. */
function openHttpWatch(url: string, method: string, body?: string): HttpWatch {
  const outgoing = request(url, { method, agent: false }, (response) => {
    response.on('data', (chunk: Buffer) => (watch.text += chunk.toString()));
    response.on('error', () => undefined);
  });
  const closed = new Promise((resolve) =>
    outgoing.on('error', () => undefined).on('close', resolve),
  );
  const watch = { text: '', closed };
  outgoing.end(body);
  return watch;
}
