// Tests which outcome each response of a store becomes. An outcome must never claim more than the
// response proves.
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Action, Outcome } from '@corral/history-checker';
import { freePorts } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { StoreClient } from '../../src/store/store-api.js';
import { storeApis } from '../../src/store/store-apis.js';
import type { ApiName } from '../../src/store/store-apis.js';
import { FakeGateway } from '../support/fake-gateway.js';
import { FakeStore } from '../support/fake-store.js';

const write = { kind: 'set', value: '1' } as const;
const read = { kind: 'get', quorum: true } as const;

function connect(api: ApiName, url: string): StoreClient {
  const client = storeApis[api].connect({ endpoints: [url], timeoutMs: 60_000 });
  onTestFinished(() => client.close());
  return client;
}

/** Gives every request the same response. Without `status`, it closes the connection instead. */
async function serve(
  status?: number,
  body = {},
): Promise<{ readonly url: string; readonly requests: string[] }> {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    void request.toArray().then((chunks) => {
      requests.push(`${request.url} ${chunks.join('')}`);
      if (status === undefined) request.socket.destroy();
      else response.writeHead(status).end(JSON.stringify(body));
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}

function summarize(outcome: Outcome): string {
  if (outcome.kind === 'refused') return outcome.reason;
  if (outcome.kind !== 'ok') return outcome.kind;
  return `${outcome.previous?.value ?? 'none'} -> ${outcome.node?.value ?? 'none'}`;
}

describe.for([
  ['v2', () => FakeStore.start()],
  ['v3', () => FakeGateway.start()],
] as const)('the %s client', ([api, startStore]) => {
  it('records what each kind of action found and changed', async () => {
    const { url } = await startStore();
    const client = connect(api, url);
    const steps: readonly (readonly [Action, string])[] = [
      [read, 'not-found'],
      [{ kind: 'delete' }, 'not-found'],
      [{ kind: 'update', value: 'x' }, 'not-found'],
      [{ kind: 'compareAndSwap', value: 'x', previous: { value: 'x' } }, 'not-found'],
      [{ kind: 'create', value: 'a' }, 'none -> a'],
      [{ kind: 'create', value: 'x' }, 'exists'],
      [{ kind: 'update', value: 'b' }, 'a -> b'],
      [{ kind: 'compareAndSwap', value: 'x', previous: { value: 'a' } }, 'compare-failed'],
      [{ kind: 'compareAndSwap', value: 'x', previous: { modifiedIndex: 99 } }, 'compare-failed'],
      [{ kind: 'compareAndSwap', value: 'c', previous: { value: 'b' } }, 'b -> c'],
      [read, 'none -> c'],
      [{ kind: 'compareAndDelete', previous: { value: 'b' } }, 'compare-failed'],
      [{ kind: 'compareAndDelete', previous: { modifiedIndex: 99 } }, 'compare-failed'],
      [{ kind: 'compareAndDelete', previous: { value: 'c' } }, 'c -> none'],
      [write, 'none -> 1'],
      [{ kind: 'set', value: 'd' }, '1 -> d'],
      [{ kind: 'delete' }, 'd -> none'],
    ];

    const outcomes: string[] = [];
    for (const [action] of steps)
      outcomes.push(summarize((await client.perform('/d/k', action)).outcome));

    expect(outcomes).toEqual(steps.map(([, expected]) => expected));
  });

  it('compares with the exact index of a write, and reports the replaced version', async () => {
    const client = connect(api, (await startStore()).url);
    const perform = async (action: Action) => {
      const { outcome } = await client.perform('/d/k', action);
      return outcome.kind === 'ok' ? outcome : undefined;
    };

    const created = (await perform({ kind: 'create', value: 'a' }))?.node;
    const swapped = await perform({
      kind: 'compareAndSwap',
      value: 'b',
      previous: { modifiedIndex: created?.modifiedIndex ?? 99 },
    });
    const deleted = await perform({
      kind: 'compareAndDelete',
      previous: { modifiedIndex: swapped?.node?.modifiedIndex ?? 99 },
    });

    expect(swapped).toMatchObject({ previous: created, node: { value: 'b' } });
    expect(deleted).toMatchObject({ previous: swapped?.node, node: undefined });
    expect((await client.list('/d', 60_000)).keys.size).toBe(0);
  });

  it('hashes different contents differently, each with its index', async () => {
    const client = connect(api, (await startStore()).url);
    const firstIndex = api === 'v2' ? 0 : 1;

    const digests = [await client.content('/d')];
    for (const value of ['a', 'b']) {
      await client.perform('/d/k', { kind: 'set', value });
      digests.push(await client.content('/d'));
    }

    expect(new Set(digests.map(({ hash }) => hash)).size).toBe(3);
    expect(digests.map(({ index }) => index - firstIndex)).toEqual([0, 1, 2]);
  });

  it('records the indexes and the endpoint of each response', async () => {
    const { url } = await startStore();
    const client = connect(api, url);
    const index = api === 'v2' ? 1 : 2;
    const node = { value: '1', modifiedIndex: index, createdIndex: api === 'v2' ? index : 0 };

    expect(await client.list('/d', 60_000)).toEqual({ keys: new Map(), index: index - 1 });
    expect(await client.perform('/d/k', write)).toEqual({
      outcome: { kind: 'ok', node, index },
      endpoint: url,
    });
    expect(await client.perform('/d/other', read)).toMatchObject({
      outcome: { index },
      endpoint: url,
    });
    expect(await client.list('/d', 60_000)).toEqual({ keys: new Map([['/d/k', node]]), index });
    expect(await client.first('/d')).toMatchObject({ key: '/d/k', modifiedIndex: index });
  });

  it.for([
    ['a lost connection', undefined, 'unknown'],
    ['an internal error', 500, 'unknown'],
    ['a rejected request', 400, 'not-taken'],
  ] as const)(
    'after %s, does not repeat a write, and records a read as not taken',
    async ([, status, kind]) => {
      const body =
        api === 'v2' ? { errorCode: status === 400 ? 209 : 300, message: 'failed', index: 3 } : {};
      const { url, requests } = await serve(status, body);
      const client = connect(api, url);

      expect(await client.perform('/k', write)).toEqual({
        outcome: { kind },
        endpoint: url,
        failure: expect.any(String) as string,
      });
      expect(requests).toHaveLength(1);
      expect((await client.enqueue('/d', '1')).outcome).toEqual({ kind });
      expect((await client.perform('/k', read)).outcome).toEqual({ kind: 'not-taken' });
      expect(await client.first('/d')).toBeUndefined();
      for (const call of [
        () => client.list('/d', 1_000),
        () => client.content('/d'),
        () => client.remove('/d'),
      ])
        await expect(call()).rejects.toThrow();
    },
  );

  it('records a write that was never sent as not taken', async () => {
    const [port] = await freePorts(1);

    expect((await connect(api, `http://127.0.0.1:${port}`).perform('/k', write)).outcome).toEqual({
      kind: 'not-taken',
    });
  });

  it('reads linearizably, except for local reads and the contents of one member', async () => {
    const { url, requests } = await serve(api === 'v2' ? 404 : 200, {
      errorCode: 100,
      message: '',
      index: 1,
      header: { revision: '1' },
    });
    const client = connect(api, url);

    await client.perform('/k', read);
    await client.list('/d', 60_000);
    await client.perform('/k', { kind: 'get', quorum: false });
    await client.content('/d');

    const isLinearizable = (request: string): boolean =>
      api === 'v2' ? request.includes('quorum=true') : !request.includes('"serializable":true');
    expect(requests.map(isLinearizable)).toEqual([true, true, false, false]);
  });
});

it('the v2 client takes an error with status 500 for an unknown outcome, and a missing directory for removed', async () => {
  const failing = await serve(500, {
    errorCode: 300,
    message: 'failed',
    cause: 'etcdserver: request timed out',
    index: 1,
  });
  const empty = await serve(404, { errorCode: 100, message: '', index: 1 });

  await connect('v2', empty.url).remove('/d');
  await connect('v2', empty.url).first('/d');

  expect((await connect('v2', failing.url).perform('/k', write)).outcome.kind).toBe('unknown');
  expect(empty.requests).toEqual([
    expect.stringContaining('recursive=true'),
    expect.stringMatching(/^(?=.*quorum=true)(?=.*sorted=true)/),
  ]);
});

it('the v2 client takes an error during an election for an unknown outcome', async () => {
  const { url } = await serve(500, { errorCode: 301, message: 'During Leader Election', index: 1 });

  expect((await connect('v2', url).perform('/k', write)).outcome.kind).toBe('unknown');
});

it('the v3 client records a read with a malformed response as not taken', async () => {
  const { url } = await serve(200, { header: { revision: 'none' } });

  expect((await connect('v3', url).perform('/k', read)).outcome.kind).toBe('not-taken');
});

it('the v2 client learns the key of an entry from the response, and lists no directories', async () => {
  const node = { key: '/d/7', value: 'a', modifiedIndex: 7, createdIndex: 7 };
  const { url } = await serve(200, {
    action: 'create',
    node: { ...node, nodes: [node, { key: '/d/sub', dir: true }] },
  });
  const client = connect('v2', url);

  expect(await client.enqueue('/d', 'a')).toMatchObject({ key: '/d/7', outcome: { kind: 'ok' } });
  expect([...(await client.list('/d', 60_000)).keys.keys()]).toEqual(['/d/7']);
});

it.for([false, true])(
  'with writesPairs %s, the v3 client lists only the key that was set',
  async (writesPairs) => {
    const store = await FakeGateway.start();
    const client = storeApis.v3.connect({ endpoints: [store.url], writesPairs });
    onTestFinished(() => client.close());

    await client.perform('/d/k', write);
    const { outcome } = await client.perform('/d/k', { kind: 'set', value: '2' });

    expect(outcome).toMatchObject({
      previous: { value: '1' },
      node: { value: '2', modifiedIndex: store.revision },
    });
    expect(store.keys.size).toBe(writesPairs ? 2 : 1);
    expect([...(await client.list('/d', 60_000)).keys.keys()]).toEqual(['/d/k']);
  },
);

it('the v3 client requests the version that each write replaces', async () => {
  const { url, requests } = await serve(200, { header: { revision: '1' } });
  const client = storeApis.v3.connect({ endpoints: [url], writesPairs: true });
  onTestFinished(() => client.close());

  await connect('v3', url).perform('/k', write);
  for (const action of [
    write,
    { kind: 'delete' },
    { kind: 'update', value: '' },
    { kind: 'compareAndDelete', previous: {} },
  ] as const)
    await client.perform('/k', action);

  expect(requests.map((request) => /"prev_?kv":true/i.test(request))).toEqual([
    true,
    true,
    true,
    true,
    true,
  ]);
});
