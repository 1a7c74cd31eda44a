// Tests the `fail-next` routes, which inject a fault into an application's next request.
import { rawFetch } from '@corral/kit/testing';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { startDashboard } from '../../src/index.js';
import type { RunningDashboard } from '../../src/index.js';
import { startFailNextServer } from '../../src/server/fail-next-server.js';
import { FakeSource } from '../support/fake-source.js';

const source = new FakeSource();
const headers = { 'content-type': 'application/json' };
const faultRequest = { name: 'Put /jobs/*', kind: 'answer-lost' };

let server: RunningDashboard;
beforeAll(async () => {
  server = await startDashboard({ source, token: 'secret' });
});
afterAll(() => server.close());

async function call(
  method: string,
  suffix: string,
  payload?: object,
): Promise<readonly [number, unknown]> {
  const init = { method, headers, ...(payload && { body: JSON.stringify(payload) }) };
  const { status, body } = await rawFetch(`${server.url}api/v1/fail-next${suffix}`, init);
  return [status, JSON.parse(body)];
}

it('cancels a pending request fault on DELETE', async () => {
  const created = await call('POST', '', faultRequest);
  // This request has a content type but no body.
  const [deleteStatus] = await call('DELETE', '');
  const polled = await call('GET', '/1?waitMs=1000');

  expect(created).toMatchObject([200, { id: 1, ...faultRequest, count: 1, problem: null }]);
  expect(deleteStatus).toBe(200);
  expect(polled).toMatchObject([200, { id: 1, hit: null, problem: 'undone' }]);
});

it.each([
  [{ ...faultRequest, name: '' }, '"name" in the request body must be'],
  [
    { ...faultRequest, kind: 'killed-after' },
    '"kind" in the request body must be one of answer-lost, ',
  ],
  [
    { ...faultRequest, count: 0 },
    '"count" in the request body must be a whole number of 1 or more',
  ],
])('rejects the invalid body %j', async (payload, expectedMessage) => {
  expect(await call('POST', '', payload)).toMatchObject([
    400,
    { message: expect.stringContaining(expectedMessage) as unknown },
  ]);
});

it.each([
  ['/99', 404],
  ['/first', 404],
  ['/1?waitMs=soon', 400],
  ['/1?waitMs=600001', 400],
])('responds to `GET fail-next%s` with status %i', async (suffix, status) => {
  expect((await call('GET', suffix))[0]).toBe(status);
});

it('rejects a body over 2 MiB on both the dashboard and the `fail-next` server', async () => {
  const { requests } = source;
  const failNextServer = await startFailNextServer({
    page: server.url,
    requests,
    kinds: ['answer-lost'],
  });
  onTestFinished(() => failNextServer.close());
  const post = async (url: string, length: number): Promise<unknown> => {
    const body = '{}'.padEnd(length);
    const response = await rawFetch(`${url}api/v1/fail-next`, { method: 'POST', headers, body });
    return [response.status, JSON.parse(response.body)];
  };

  for (const { url } of [server, failNextServer]) {
    expect(await post(url, 2 * 1024 * 1024)).toMatchObject([400, { id: 'E_CONFIG' }]);
    expect(await post(url, 2 * 1024 * 1024 + 1)).toMatchObject([
      413,
      { message: 'the request body is larger than the limit of 2 MiB' },
    ]);
  }
});

it('accepts a POST with a content type but no body, as Go clients send', async () => {
  const { status } = await fetch(`${server.url}api/v1/heal`, { method: 'POST', headers });

  expect(status).toBe(200);
});
