// Tests the `fail-next` routes, which inject a fault into an application's next request.
import { rawFetch } from '@corral/kit/testing';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startDashboard } from '../../src/index.js';
import type { RunningDashboard } from '../../src/index.js';
import { startFailNextFront } from '../../src/server/fail-next-front.js';
import { FakeSource } from '../support/fake-source.js';

const source = new FakeSource();
const headers = { 'content-type': 'application/json' };
const order = { name: 'Put /jobs/*', kind: 'answer-lost' };

let server: RunningDashboard;
beforeAll(async () => {
  server = await startDashboard({ source, token: 'secret' });
});
afterAll(() => server.close());

async function call(
  method: string,
  rest: string,
  sent?: object,
): Promise<readonly [number, unknown]> {
  const asked = { method, headers, ...(sent && { body: JSON.stringify(sent) }) };
  const { status, body } = await rawFetch(`${server.url}api/v1/fail-next${rest}`, asked);
  return [status, JSON.parse(body)];
}

it('returns a fault ID and reports the fault as undone after DELETE', async () => {
  const asked = await call('POST', '', order);
  // This request has a content type but no body.
  const [takenBack] = await call('DELETE', '');
  const later = await call('GET', '/1?waitMs=1000');

  expect(asked).toMatchObject([200, { id: 1, ...order, count: 1, problem: null }]);
  expect(takenBack).toBe(200);
  expect(later).toMatchObject([200, { id: 1, hit: null, problem: 'undone' }]);
});

it.each([
  [{ ...order, name: '' }, '"name" must be'],
  [{ ...order, kind: 'killed-after' }, '"kind" must be one of answer-lost, '],
  [{ ...order, count: 0 }, '"count" must be 1 or more'],
])('rejects the invalid body %j', async (sent, words) => {
  expect(await call('POST', '', sent)).toMatchObject([
    400,
    { message: expect.stringContaining(words) as unknown },
  ]);
});

it.each([
  ['/99', 404],
  ['/first', 404],
  ['/1?waitMs=soon', 400],
  ['/1?waitMs=600001', 400],
])('responds to GET fail-next%s with status %i', async (rest, status) => {
  expect((await call('GET', rest))[0]).toBe(status);
});

it('rejects a body over 2 MiB on both servers, naming the limit', async () => {
  const { requests } = source;
  const front = await startFailNextFront({ page: server.url, requests, kinds: ['answer-lost'] });
  onTestFinished(() => front.close());
  const post = async (url: string, length: number): Promise<unknown> => {
    const body = '{}'.padEnd(length);
    const response = await rawFetch(`${url}api/v1/fail-next`, { method: 'POST', headers, body });
    return [response.status, JSON.parse(response.body)];
  };

  for (const { url } of [server, front]) {
    expect(await post(url, 2 * 1024 * 1024)).toMatchObject([400, { id: 'E_CONFIG' }]);
    expect(await post(url, 2 * 1024 * 1024 + 1)).toMatchObject([
      413,
      { message: 'the request body is larger than the limit of 2 MiB' },
    ]);
  }
});

it('accepts a POST with a content type but no body, as Go sends it', async () => {
  const { status } = await fetch(`${server.url}api/v1/heal`, { method: 'POST', headers });

  expect(status).toBe(200);
});
