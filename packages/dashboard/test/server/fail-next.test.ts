// The paths by which a test lets the next request of its program fail.
import { ask } from '@corral/kit/testing';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startDashboard } from '../../src/index.js';
import type { RunningDashboard } from '../../src/index.js';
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
  const { status, body } = await ask(`${server.url}api/v1/fail-next${rest}`, asked);
  return [status, JSON.parse(body)];
}

it('a failure has an id, by which it tells that it was taken back', async () => {
  const asked = await call('POST', '', order);
  // It names a content type, and has no body.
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
])('%j is refused', async (sent, words) => {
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
])('fail-next%s has the status %i', async (rest, status) => {
  expect((await call('GET', rest))[0]).toBe(status);
});

it('takes a POST without a body whatever its content type says, as Go sends it', async () => {
  const { status } = await fetch(`${server.url}api/v1/heal`, { method: 'POST', headers });

  expect(status).toBe(200);
});
