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
